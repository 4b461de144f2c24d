// Package kv is the client of the replicated key-value store (`replicate kv`), in the manner of
// HERD: it writes requests into the leader's memory, and polls its own for the answers.
//
//	c, err := kv.Open([]string{"127.0.0.1:6401", "127.0.0.1:6402", "127.0.0.1:6403"}, kv.Options{})
//	...
//	err = c.Put(kv.Key("color"), []byte("blue"))
//	value, found, err := c.Get(kv.Key("color"))
//
// Every request is executed exactly once, also when the leader changes: the client sends it again
// to the next one, and the store remembers what it has executed for each client: for the 1,024
// clients whose last requests are the newest.
//
// After a pause of 2 ms a request waits up to 0.5 ms, since nobody can wake the leader's loop. With
// tcp and verbs the leader connects to the client's host, which a firewall must allow. With verbs
// the store has run on Soft-RoCE only.
package kv

import (
	"bufio"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/consensus/thread"
	"exchange/kv/memory"
)

// MaxValue is the length of the longest value, and Window how many requests one Do has under way.
const (
	MaxValue = memory.MaxValue
	Window   = memory.Slots
)

// DefaultTimeout is how long a request may take, with all changes of leader. A client that gets no
// answer for a second repeats its requests at the next replica.
const DefaultTimeout = 10 * time.Second

var (
	// ErrTimeout: there was no answer in time. The request may have been executed.
	ErrTimeout = errors.New("kv: no answer in time; the request may or may not be executed")
	// ErrExpired: the store serves too many clients and has forgotten this one. Open another.
	ErrExpired = errors.New("kv: the store has forgotten this client; requests without an answer may or may not be executed: open another client")
	// ErrRefused: the replica has as many clients as it may, or cannot connect its memory.
	ErrRefused = errors.New("kv: refused")
	// ErrValue: the value is longer than MaxValue.
	ErrValue = fmt.Errorf("kv: value too long: at most %d bytes", MaxValue)
)

// KeyBytes is a key.
type KeyBytes = [memory.KeySize]byte

// Key makes a key of a text. Of a longer one only the first 16 bytes count.
func Key(text string) (k KeyBytes) {
	copy(k[:], text)
	return k
}

// Request is one operation, and its outcome after Do.
type Request struct {
	Kind  byte // KindGet, KindPut or KindDelete
	Key   KeyBytes
	Value []byte // of a put; of a get: its answer is appended to Value[:0]
	Found bool   // there was a value
}

// Options of a client.
type Options struct {
	Timeout time.Duration // 0: DefaultTimeout
}

// Client is one client of the store. One goroutine at a time may use it.
type Client struct {
	addresses []string
	at        int // of the address in use
	timeout   time.Duration
	session   uint64
	next      uint64 // number of the next request
	link      *memory.Link
	conn      net.Conn
	ended     *atomic.Bool // the replica closed the connection
	idleSince time.Time    // when the client began to wait for the next answer
	failed    error
	closing   sync.WaitGroup // of links
}

// Open connects to the store, whose replicas take clients at the addresses.
func Open(addresses []string, o Options) (*Client, error) {
	if len(addresses) == 0 {
		return nil, errors.New("kv: no address")
	}
	var id [8]byte
	_, _ = rand.Read(id[:])
	c := &Client{addresses: addresses, timeout: o.Timeout, session: binary.LittleEndian.Uint64(id[:]), next: 1}
	if c.timeout == 0 {
		c.timeout = DefaultTimeout
	}
	if err := c.connect(time.Now().Add(c.timeout)); err != nil {
		return nil, err
	}
	return c, nil
}

// Get returns the value of a key.
func (c *Client) Get(key KeyBytes) (value []byte, found bool, err error) {
	r := [1]Request{{Kind: KindGet, Key: key}}
	err = c.Do(r[:])
	return r[0].Value, r[0].Found, err
}

// Put sets the value of a key.
func (c *Client) Put(key KeyBytes, value []byte) error {
	return c.Do([]Request{{Kind: KindPut, Key: key, Value: value}})
}

// Delete removes a key, and tells whether it had a value.
func (c *Client) Delete(key KeyBytes) (found bool, err error) {
	r := [1]Request{{Kind: KindDelete, Key: key}}
	err = c.Do(r[:])
	return r[0].Found, err
}

// Do executes requests in their order, up to Window of them at a time; a put or delete waits for
// the answers to the gets before it. After an error, some may have been executed, and the client
// cannot be used any more.
func (c *Client) Do(requests []Request) error {
	if c.failed != nil {
		return c.failed
	}
	for i := range requests {
		if r := &requests[i]; r.Kind == KindPut && len(r.Value) > MaxValue {
			return ErrValue
		}
	}
	first, sent, answered := c.next, 0, 0
	reading := 0 // requests up to the last get that was sent
	until := time.Now().Add(c.timeout)
	for idle := 0; answered < len(requests); idle++ {
		for sent < len(requests) && sent-answered < Window && c.link != nil {
			// A get that is sent again reads again, and must not see a write that follows it.
			if requests[sent].Kind == KindGet {
				reading = sent + 1
			} else if answered < reading {
				break
			}
			if err := c.send(first+uint64(sent), &requests[sent]); err != nil {
				c.disconnect()
				break
			}
			sent++
		}
		if c.link != nil {
			if kind, ok := c.receive(first+uint64(answered), &requests[answered]); ok {
				if kind == Expired {
					return c.fail(ErrExpired)
				}
				answered++
				c.next++
				idle = 0
				continue
			}
		}
		if err := c.wait(idle, until); err != nil {
			return c.fail(err)
		}
		if c.link == nil {
			if err := c.connect(until); err != nil {
				return c.fail(err)
			}
			sent, reading, idle = answered, 0, 0 // the next leader may not have the others
		}
	}
	return nil
}

func (c *Client) fail(err error) error {
	c.failed = err
	c.disconnect()
	c.closing.Wait()
	return err
}

func (c *Client) send(number uint64, r *Request) error {
	b := c.link.Body(number)
	n := copy(b, r.Key[:])
	if r.Kind == KindPut {
		n += copy(b[n:], r.Value)
	}
	return c.link.Send(number, r.Kind, n)
}

func (c *Client) receive(number uint64, r *Request) (kind byte, ok bool) {
	if r.Kind != KindGet {
		_, kind, ok = c.link.Receive(nil, number)
	} else {
		r.Value, kind, ok = c.link.Receive(r.Value[:0], number)
	}
	r.Found = kind == Found
	return kind, ok
}

const (
	// lookEvery is how many polls there are between two looks at the connection and the clock.
	lookEvery = 64
	// spins and yields are polls without a pause, and with one as short as the system allows.
	spins, yields = 4 * lookEvery, 64 * lookEvery
	yieldEvery    = 8
	longPause     = 50 * time.Microsecond
)

// wait passes the time between two polls, and finds out whether the connection has ended.
func (c *Client) wait(idle int, until time.Time) error {
	if c.link != nil && (idle%lookEvery == lookEvery-1 || c.link.Unsent()) {
		if _, err := c.link.Poll(); err != nil || c.ended.Load() {
			c.disconnect()
		}
		now := time.Now()
		if now.After(until) {
			return ErrTimeout
		}
		c.leaveIfSilent(idle, now)
	}
	switch {
	case idle > yields:
		time.Sleep(longPause)
	case idle > spins:
		runtime.Gosched()
		if idle%yieldEvery == 0 {
			thread.Yield() // the leader may wait for this processor
		}
	}
	return nil
}

// silentAfter is how long a client waits for an answer before it tries the next replica.
const silentAfter = time.Second

// leaveIfSilent disconnects from a replica that has not answered for silentAfter. A frozen leader
// closes no connection. The store executes a repeated request only once, so leaving is always safe.
func (c *Client) leaveIfSilent(idle int, now time.Time) {
	if idle < lookEvery {
		c.idleSince = now
	} else if c.link != nil && now.Sub(c.idleSince) >= silentAfter {
		c.disconnect()
		c.at++
	}
}

// connectPause is the pause before the next replica is tried, handshakeTimeout how long one may
// take at first: to connect the memory of RDMA cards may take longer.
const (
	connectPause     = time.Millisecond
	handshakeTimeout = time.Second
)

// connect tries the replicas until one lets this client write into the leader's memory.
func (c *Client) connect(until time.Time) error {
	for patience := handshakeTimeout; ; {
		err := c.connectTo(c.addresses[c.at%len(c.addresses)], patience)
		if err == nil || c.next == 1 && errors.Is(err, ErrRefused) {
			return err // a client that was served waits for a place
		}
		c.at++
		if time.Now().After(until) {
			return fmt.Errorf("%w (%w)", ErrTimeout, err)
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			patience = max(min(2*patience, time.Until(until)), handshakeTimeout)
		}
		time.Sleep(connectPause)
	}
}

func (c *Client) connectTo(address string, patience time.Duration) (err error) {
	conn, err := net.DialTimeout("tcp", address, handshakeTimeout)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	_ = conn.SetDeadline(time.Now().Add(patience))
	host, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	hello := Hello{Session: c.session, Next: c.next}
	hello.Host, err = memory.FreeAddress(host)
	if err != nil {
		return err
	}
	if err := json.NewEncoder(conn).Encode(hello); err != nil {
		return err
	}
	in := bufio.NewReaderSize(conn, MaxHello)
	var welcome Welcome
	if err := welcome.read(in); err != nil {
		return err
	}
	link, err := memory.Open(welcome.Place, memory.Client)
	if err != nil {
		return err
	}
	ended, opened := new(atomic.Bool), make(chan error, 1)
	go func() {
		opened <- new(Welcome).read(in)
		_, _ = in.ReadByte() // the replica says nothing more
		ended.Store(true)
	}()
	if err := open(link, opened); err != nil {
		link.Close()
		return err
	}
	_ = conn.SetDeadline(time.Time{})
	c.link, c.conn, c.ended = link, conn, ended
	return nil
}

// open waits until both sides may write.
func open(link *memory.Link, opened <-chan error) error {
	told := false
	for {
		ready, err := link.Poll()
		if err != nil || ready && told {
			return err
		}
		select {
		case err := <-opened:
			told = true
			if err != nil {
				return err
			}
		case <-time.After(longPause):
		}
	}
}

func (w *Welcome) read(in *bufio.Reader) error {
	line, err := in.ReadSlice('\n')
	if err != nil {
		return fmt.Errorf("kv: the replica does not answer: %w", err)
	}
	if err = json.Unmarshal(line, w); err == nil && w.Refused != "" {
		err = fmt.Errorf("%w: %q", ErrRefused, w.Refused)
	}
	return err
}

func (c *Client) disconnect() {
	if c.link != nil {
		c.conn.Close()
		c.closing.Go(c.link.Close) // it takes milliseconds, in which the next leader is found
		c.link = nil
	}
}

// Close ends the client.
func (c *Client) Close() { _ = c.fail(net.ErrClosed) }
