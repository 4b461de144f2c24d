//go:build unix

package marketdata

import (
	"net"
	"syscall"
	"testing"
	"time"

	"exchange/marketdata/feed"
	"exchange/ouch/soupbin"
)

// The publisher itself writes to a client that does not read, until the socket is full. The
// connection's write goroutine must then send the rest, so that no message is lost, repeated or
// cut.
func TestPublishingToASlowReader(t *testing.T) {
	store := feed.NewStore(1 << 20)
	s, address := serve(t, store, ServerConfig{})
	// Shrink the receive buffer before connecting, because TCP never takes back a window that it
	// has offered.
	small := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		_ = raw.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 16<<10) })
		return err
	}}
	conn, err := small.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	core := soupbin.MakeClient(soupbin.Session{}, 1)
	d := &dialed{t: t, conn: conn, core: &core}
	if _, err := conn.Write(core.Login(nil, "ME", "secret", 0)); err != nil {
		t.Fatal(err)
	}
	d.want(soupbin.LoginWasAccepted)
	var c *connection
	s.port.Lock()
	for c = range s.port.Conns {
		_ = c.conn.(*net.TCPConn).SetWriteBuffer(4096)
	}
	s.port.Unlock()
	const most = 100_000
	short, blocked := 0, false
	for n := uint64(1); !blocked; n++ {
		if n == most {
			t.Fatal("the client held nobody up")
		}
		time.Sleep(10 * time.Microsecond) // let the write goroutine finish its work
		woken := len(c.wake)
		appendTo(store, n)
		if c.sending.TryLock() {
			if woken == 0 && len(c.wake) == 0 && len(c.rest) == 0 {
				short++
			}
			c.sending.Unlock()
			continue
		}
		time.Sleep(20 * time.Millisecond)
		blocked = !c.sending.TryLock()
		if !blocked {
			c.sending.Unlock()
		}
	}
	sent := store.Next() - 1
	appendTo(store, sent+500)
	t.Logf("%d of %d messages were on their way at once", short, sent)
	if short == 0 {
		t.Error("none was on its way at once")
	}
	d.wantMessages(1, sent+500)
}

// A small batch must be sent before Publish returns, without waking any goroutine. A larger batch
// must wake the connection's write goroutine.
func TestThePublisherSendsABatchItself(t *testing.T) {
	store := feed.NewStore(1 << 20)
	raised := 0
	store.PassOn(func() {
		raised++
		store.Wake()
	})
	s, address := serve(t, store, ServerConfig{})
	core := soupbin.MakeClient(soupbin.Session{}, 1)
	d := dial(t, address, &core, "ME")
	d.want(soupbin.LoginWasAccepted)
	var c *connection
	s.port.Lock()
	for c = range s.port.Conns {
	}
	s.port.Unlock()
	// sent publishes n messages. It returns the feed number of the first message that is still
	// unsent when Publish returns.
	sent := func(n uint64) uint64 {
		appendTo(store, store.Next()+n-1)
		c.sending.Lock()
		defer c.sending.Unlock()
		return c.reader.Number()
	}
	// Repeat until the write goroutine is idle and the publisher itself sends 20 messages in a row.
	for end, inTurn := time.Now().Add(time.Minute), 0; inTurn < 20; {
		before := raised
		inTurn++
		if sent(1) != store.Next() || raised != before {
			inTurn = 0
		}
		time.Sleep(time.Millisecond)
		if time.Now().After(end) {
			t.Fatal("the publisher sends nothing")
		}
	}
	before := raised
	const batch = maxDirectBytes / 11 // a packet has a 3-byte header and an 8-byte message
	if n := sent(batch); n != store.Next() || raised != before {
		t.Errorf("%d of %d messages left; woken %d times", batch-(store.Next()-n), batch, raised-before)
	}
	sent(2 * batch)
	if raised != before+1 {
		t.Errorf("woken %d times for more than is sent at a time", raised-before)
	}
	d.wantMessages(1, store.Next()-1)
}
