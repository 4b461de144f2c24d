package drill

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"exchange/internal/wait"
	"exchange/marketdata/moldudp64"
	"exchange/ouch/soupbin"
)

// feedCheck listens to the feed in every way there is, and compares what came under each number:
// over SoupBinTCP from several replicas, going on at another one when a connection breaks, and on
// every replica's MoldUDP64 line.
type feedCheck struct {
	secure *tls.Config // for SoupBinTCP; nil: without TLS

	mu             sync.Mutex
	after          uint64         // the number before the first one that is read
	content        series[uint64] // by number from there; 0: never seen
	fills          []seenFill     // since firstFill was called
	contradictions int
	gaps           int // numbers passed over by a SoupBinTCP stream
	sessions       map[string]struct{}
	lineMessages   int
	reached        []uint64     // by stream: its last number
	record         record       // the first stream's messages
	auctions       *auctionFeed // nil: the drill has none
	findings
}

// see records a message. Under mu.
func (f *feedCheck) see(number uint64, message []byte, from string) {
	hash, was := hashOf(message), f.content.at(int(number-f.after))
	if *was == 0 {
		f.noteFill(message)
	} else if *was != hash {
		f.contradictions++
		f.fault("feed number %d has two contents; %s says %q", number, from, message)
	}
	*was = hash
}

const (
	feedDialTimeout = time.Second
	// feedHandshakeTimeout is long, because a busy replica answers late.
	feedHandshakeTimeout = 30 * time.Second
	feedRetry            = 5 * time.Millisecond
	feedBuffer           = 256 << 10
)

// join adds so many streams, and returns the number of the first.
func (f *feedCheck) join(streams int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reached = append(f.reached, make([]uint64, streams)...)
	return len(f.reached) - streams
}

// follow continues a stream until the context ends, from one address to the next.
func (f *feedCheck) follow(ctx context.Context, client *soupbin.Client, number, from int, addresses []string) {
	for at := from; ctx.Err() == nil; at++ {
		conn, err := f.dial(ctx, addresses[at%len(addresses)])
		if err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			if _, err := conn.Write(client.Login(nil, "drill", "", time.Now().UnixNano())); err == nil {
				f.read(conn, client, number)
			}
			stop()
			conn.Close()
		}
		wait.Sleep(ctx, feedRetry)
	}
}

func (f *feedCheck) dial(ctx context.Context, address string) (net.Conn, error) {
	if f.secure == nil {
		return net.DialTimeout("tcp", address, feedDialTimeout)
	}
	dialer := tls.Dialer{Config: f.secure, NetDialer: &net.Dialer{Timeout: feedHandshakeTimeout}}
	return dialer.DialContext(ctx, "tcp", address)
}

// read follows a stream that is logged in until its connection ends.
func (f *feedCheck) read(conn net.Conn, client *soupbin.Client, stream int) {
	buf, have := make([]byte, feedBuffer), 0
	var out []byte
	for {
		_ = conn.SetReadDeadline(time.Now().Add(500 * time.Millisecond))
		n, err := conn.Read(buf[have:])
		now := time.Now().UnixNano()
		have += n
		done := 0
		f.mu.Lock()
		for {
			e, used, bad := client.Receive(buf[done:have], now)
			if bad != nil {
				f.gaps++
				f.fault("feed stream %d from %s: %v", stream, conn.RemoteAddr(), bad)
				f.mu.Unlock()
				return
			}
			if used == 0 {
				break
			}
			done += used
			f.take(&e, stream)
		}
		f.mu.Unlock()
		have = copy(buf, buf[done:have])
		if timeout, ok := err.(net.Error); err != nil && !(ok && timeout.Timeout()) {
			return
		}
		if out, err = client.Tick(out[:0], now); err != nil {
			return
		}
		if len(out) > 0 {
			if _, err := conn.Write(out); err != nil {
				return
			}
		}
	}
}

// take follows one packet of a stream. Under mu.
func (f *feedCheck) take(e *soupbin.ClientEvent, stream int) {
	switch e.Kind {
	case soupbin.LoginWasAccepted:
		f.sessions[e.Session.String()] = struct{}{}
		if len(f.sessions) > 1 {
			f.fault("the feed's session id changed to %s", e.Session)
		}
	case soupbin.SequencedData:
		if e.Number != f.reached[stream]+1 {
			f.gaps += int(e.Number - f.reached[stream] - 1)
			f.fault("feed stream %d: number %d after %d", stream, e.Number, f.reached[stream])
		}
		f.reached[stream] = e.Number
		f.see(e.Number, e.Message, "a SoupBinTCP stream")
		if stream == 0 && !f.auctions.take(e.Message) {
			f.record.add(e.Message)
		}
	}
}

// line listens to one MoldUDP64 line until the context ends. Datagrams may be lost, so a number
// missing here is no fault; one that contradicts is.
func (f *feedCheck) line(ctx context.Context, address string) error {
	at, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		return err
	}
	conn, err := net.ListenUDP("udp", at)
	if err != nil {
		return fmt.Errorf("listen to the feed's line at %s: %w", address, err)
	}
	_ = conn.SetReadBuffer(4 << 20)
	context.AfterFunc(ctx, func() { conn.Close() })
	go func() {
		buf, from := make([]byte, 64<<10), "line "+address
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return
			}
			p, err := moldudp64.Parse(buf[:n])
			f.mu.Lock()
			if err != nil {
				f.contradictions++
				f.fault("line %s: %v", address, err)
			}
			for number := p.Number; err == nil; number++ {
				m, ok := p.Next()
				if !ok {
					break
				}
				f.lineMessages++
				f.see(number, m, from)
			}
			f.mu.Unlock()
		}
	}()
	return nil
}

// complete waits until every stream from the first one on has reached the number.
func (f *feedCheck) complete(ctx context.Context, first int, number uint64) error {
	var reached []uint64
	if !wait.Until(ctx, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		reached = slices.Clone(f.reached[first:])
		return slices.Min(reached) >= number
	}) {
		return fmt.Errorf("feed: streams are at %v, the replicas at %d", reached, number)
	}
	return nil
}

// missing counts numbers that came on no way at all.
func (f *feedCheck) missing() (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for number := 1; number < f.content.len; number++ {
		if *f.content.at(number) == 0 {
			n++
		}
	}
	return n
}
