package gateway

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"
)

// A port for orders refuses connections while its replica follows. Nobody else can take it, and it
// opens at once, as often as the leader changes.
func TestOrderPort(t *testing.T) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	g := &gateway{e: &Entry{on: Exchange{Listen: listenHere}}}
	if err := g.listen("fix", free.Addr().String(), nil); err != nil {
		t.Fatal(err)
	}
	l, p := g.ports[0], g.ports[0]
	accepted := make(chan error)
	go func() {
		for {
			c, err := l.Accept()
			if err == nil {
				c.Close()
			}
			accepted <- err
			if err != nil {
				return
			}
		}
	}()
	for range 3 {
		if err := p.refuse(); err != nil {
			t.Fatal(err)
		}
		if c, err := net.Dial("tcp", l.Addr().String()); err == nil {
			c.Close()
			t.Fatal("it takes connections")
		}
		if thief, err := net.Listen("tcp", l.Addr().String()); err == nil {
			thief.Close()
			t.Fatal("the port can be taken by others")
		}
		if err := p.open(); err != nil {
			t.Fatal(err)
		}
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if err := <-accepted; err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	if err := p.refuse(); err != nil {
		t.Fatal(err)
	}
	l.Close()
	if err := <-accepted; err == nil {
		t.Error("a closed port takes a connection")
	}
}

// A client that comes during an election is served if the replica wins, and sent on if it does not.
func TestConnectionsWaitForACandidate(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	stand := func(timeout time.Duration) {
		v.do(func() {
			v.e.Refuse("another replica leads")
			v.e.Expect(timeout)
		})
	}
	stand(time.Hour)
	won := v.call("CLIENT1", nil)
	won.send("A", fixLogon)
	v.do(func() {
		if err := v.e.Open(0); err != nil {
			t.Error(err)
		}
	})
	won.expect("35=A")

	stand(time.Hour)
	lost := v.call("CLIENT2", nil)
	lost.send("A", fixLogon)
	stand(time.Millisecond)
	_ = lost.conn.SetReadDeadline(time.Now().Add(time.Minute))
	if n, err := lost.conn.Read(make([]byte, 1)); err != io.EOF && !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("after an election that was lost: %d bytes, %v", n, err)
	}
	await(t, "the port refuses by itself", func() bool {
		c, err := net.Dial("tcp", lost.conn.RemoteAddr().String())
		if err == nil {
			c.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	})
}
