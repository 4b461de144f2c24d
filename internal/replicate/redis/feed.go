package redis

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"exchange/internal/replicate/behind"
)

// feed is the decided replication stream on its way to redis-server, which takes this process for
// its master. Offsets are those of redis-server, the same on all replicas.
//
// While this replica leads, redis-server executes clients' commands and is not fed. After that it
// says with PSYNC how much it has executed. If that is more than was decided when the next leader
// began, it has something that nobody decided: stale.
type feed struct {
	secret string
	server *behind.Server
	hurry  chan struct{} // ends the gathering: somebody waits for redis-server

	mu      sync.Mutex
	more    *sync.Cond // for the goroutine that sends
	decided uint64     // offset behind the last whole part of the stream that was decided
	alone   bool       // redis-server executes clients' commands
	known   bool       // it has everything before from
	from    uint64     // offset of the first byte of waiting, or of the next one wanted
	waiting []byte
	began   uint64 // where the next leader began while known was false; none: not yet
	stale   bool
	told    bool   // the application was told so
	load    *load  // the state that it must load next
	turn    uint64 // of the connection that may send
	closed  bool
}

const (
	none = ^uint64(0)
	// maxFeed bounds what waits for redis-server. Then nothing is applied until it has room.
	maxFeed = 64 << 20
	// Less than feedBytes gather for feedEvery: each write wakes a server for which nobody waits.
	feedBytes = 512 << 10
	feedEvery = 10 * time.Millisecond
)

// load is a state for redis-server: a file in the format of its snapshots.
type load struct {
	rdb  io.Reader
	size int64
	at   uint64 // offset behind what it has
	done chan error
}

func newFeed(secret string) *feed {
	f := &feed{secret: secret, began: none, hurry: make(chan struct{}, 1)}
	f.more = sync.NewCond(&f.mu)
	return f
}

// add appends a decided part of the stream, and returns the offset behind it.
func (f *feed) add(b []byte) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	start := f.decided
	f.decided += uint64(len(b))
	if f.alone || f.decided <= f.from {
		return f.decided // redis-server has executed it
	}
	if start < f.from {
		b = b[f.from-start:]
	}
	f.waiting = append(f.waiting, b...)
	f.more.Broadcast()
	return f.decided
}

// begin notes that another leader's part of the stream begins: what an earlier one did not get
// decided never will be.
func (f *feed) begin() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.known {
		f.stale = f.stale || f.from > f.decided
	} else if f.began == none {
		f.began = f.decided
	}
}

func (f *feed) room() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.waiting) < maxFeed
}

// flush has what has gathered sent now.
func (f *feed) flush() {
	select {
	case f.hurry <- struct{}{}:
	default:
	}
}

// reached tells whether the offset is the end of the decided stream.
func (f *feed) reached(offset uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return offset == f.decided
}

// leave ends the feeding if redis-server, which is at the offset, has everything that was decided.
// After that it may execute clients' commands, until the lead ends and follow is called.
func (f *feed) leave(lead context.Context, offset uint64) (ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	ok = lead.Err() == nil && f.known && !f.stale && f.load == nil && offset == f.decided
	if ok {
		f.alone, f.known = true, false
		f.turn++
		f.more.Broadcast()
	}
	return ok
}

// follow keeps what is decided for redis-server, which will say where it continues.
func (f *feed) follow() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.alone {
		f.alone, f.known, f.from, f.waiting, f.began = false, false, f.decided, nil, none
	}
}

// becameStale tells once that redis-server has something that was never decided.
func (f *feed) becameStale() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	became := f.stale && !f.told
	f.told = f.stale
	return became
}

// position says what State needs: what is decided, and whether redis-server executes clients'
// commands. An error says why there is no state at present.
func (f *feed) position() (decided uint64, alone bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.alone && (!f.known || f.stale || f.from > f.decided) {
		return 0, false, errors.New("redis-server may have something that is not committed yet")
	}
	return f.decided, f.alone, nil
}

// replace makes redis-server load a state when it connects next. The stream continues at decided.
func (f *feed) replace(l *load, decided uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.load, f.decided, f.from, f.waiting, f.began = l, decided, l.at, nil, none
	f.known, f.stale, f.told, f.alone = true, false, false, false
	f.turn++
	f.more.Broadcast()
}

// abandon ends the feeding of a server that is about to be replaced. Its successor gets nothing
// before a state.
func (f *feed) abandon() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stale, f.told, f.load = true, true, nil
	f.turn++
	f.more.Broadcast()
}

// loading tells whether redis-server has connected, and takes its state.
func (f *feed) loading() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.load == nil
}

func (f *feed) close() {
	f.mu.Lock()
	f.closed = true
	f.turn++
	f.more.Broadcast()
	f.mu.Unlock()
}

// serve accepts redis-server as a replica.
func (f *feed) serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // no files, most likely
			time.Sleep(10 * time.Millisecond)
			continue
		}
		life := f.server.Life()
		f.mu.Lock()
		turn := f.turn
		f.mu.Unlock()
		go func() {
			defer conn.Close()
			if err := f.master(conn, turn); err != nil {
				f.server.Discard(life, err)
			}
		}()
	}
}

// master speaks to redis-server as its master does. An error means that redis-server cannot follow
// any more.
func (f *feed) master(conn net.Conn, turn uint64) error {
	in := bufio.NewReader(conn)
	for known := false; ; {
		words, err := readCommand(in)
		if err != nil {
			return nil // it connects again if it has to
		}
		answer := "+OK\r\n"
		switch name := strings.ToUpper(words[0]); {
		case name == "PING":
			answer = "+PONG\r\n"
		case name == "AUTH":
			known = words[len(words)-1] == f.secret
		case !known:
			return nil
		case name == "PSYNC" && len(words) == 3:
			return f.synchronise(conn, in, words[2], turn)
		}
		if _, err := io.WriteString(conn, answer); err != nil {
			return nil
		}
	}
}

// readCommand reads a command of redis-server, which are short.
func readCommand(in *bufio.Reader) (words []string, err error) {
	answer, err := readReply(in)
	if err != nil {
		return nil, err
	}
	all, _ := answer.([]any)
	for _, w := range all {
		word, _ := w.(string)
		words = append(words, word)
	}
	if len(words) == 0 {
		return nil, errors.New("empty command")
	}
	return words, nil
}

// synchronise answers PSYNC, and sends the stream until the connection is replaced.
func (f *feed) synchronise(conn net.Conn, in io.Reader, next string, accepted uint64) error {
	turn, l, err := f.place(next, accepted)
	if err != nil || turn == 0 {
		return err
	}
	if l == nil {
		_, err = fmt.Fprintf(conn, "+CONTINUE %s\r\n", newID())
	} else if _, err = fmt.Fprintf(conn, "+FULLRESYNC %s %d\r\n$%d\r\n", newID(), l.at, l.size); err == nil {
		_, err = io.CopyN(conn, l.rdb, l.size)
	}
	if l != nil {
		l.done <- err
	}
	if err != nil {
		return nil
	}
	go func() { // it acknowledges what it has once a second
		_, _ = io.Copy(io.Discard, in)
		f.mu.Lock()
		f.more.Broadcast()
		f.mu.Unlock()
	}()
	return f.send(conn, turn)
}

// place finds out where redis-server continues; turn 0: it cannot yet. accepted is the turn in
// which its connection was: redis-server has closed one from before a new state, which must not get
// that.
func (f *feed) place(next string, accepted uint64) (turn uint64, l *load, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || f.alone || f.stale || f.turn != accepted {
		return 0, nil, nil
	}
	l = f.load
	if l != nil {
		f.load = nil
		f.turn++
		return f.turn, l, nil
	}
	has, err := strconv.ParseUint(next, 10, 64)
	if err != nil || has == 0 {
		return 0, nil, fmt.Errorf("redis-server has lost its place in the replication stream (PSYNC %s)", next)
	}
	has--
	switch {
	case !f.known:
		f.known = true
		gone := min(max(has, f.from)-f.from, uint64(len(f.waiting)))
		f.waiting, f.from = f.waiting[gone:], max(has, f.from)
		f.stale = has > f.began
		if f.stale {
			f.server.Wake()
			return 0, nil, nil
		}
	case has != f.from:
		return 0, nil, fmt.Errorf("redis-server lost the connection to this process at offset %d and %d bytes with it", has, f.from-min(has, f.from))
	}
	f.turn++
	return f.turn, nil, nil
}

func newID() string {
	var id [20]byte
	_, _ = rand.Read(id[:])
	return hex.EncodeToString(id[:])
}

// send writes what is decided.
func (f *feed) send(conn net.Conn, turn uint64) error {
	var b []byte
	for {
		f.mu.Lock()
		for len(f.waiting) == 0 && f.turn == turn {
			f.more.Wait()
		}
		if f.turn != turn {
			f.mu.Unlock()
			return nil
		}
		b, f.waiting = f.waiting, b[:0]
		f.from += uint64(len(b))
		f.mu.Unlock()
		if len(b) >= maxFeed {
			f.server.Wake()
		}
		if _, err := conn.Write(b); err != nil {
			f.mu.Lock()
			lost := f.turn == turn
			f.mu.Unlock()
			if lost {
				return fmt.Errorf("send the replication stream to redis-server: %w", err)
			}
			return nil
		}
		if cap(b) > maxFeed/16 {
			b = nil // a rare large one need not be kept
		} else if len(b) < feedBytes {
			select {
			case <-time.After(feedEvery):
			case <-f.hurry:
			}
		}
	}
}
