package tcp

import (
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/handshake"
	"exchange/rdmaio"
)

// holdingRelay returns the address of a relay that calls hold with each connection's number. It
// forwards the connection if hold returns true, and otherwise leaves it open and silent.
func holdingRelay(t *testing.T, to string, hold func(number int) bool) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	forward := func(near net.Conn, number int) {
		defer near.Close()
		if !hold(number) {
			_, _ = io.Copy(io.Discard, near)
			return
		}
		far, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(far, near)
			far.Close()
		}()
		_, _ = io.Copy(near, far)
	}
	go func() {
		for number := 1; ; number++ {
			near, err := l.Accept()
			if err != nil {
				return
			}
			go forward(near, number)
		}
	}()
	return l.Addr().String()
}

// secureSides returns a function that starts process 1 or 2 with TLS. Process 2 listens at the
// returned address, and process 1 dials the address that it is given.
func secureSides(t *testing.T) (start func(c Config, dials string) *side, second string) {
	at, a := freeAddresses(t, 2), newAuthority(t)
	return func(c Config, dials string) *side {
		c.Cluster, c.Incarnation, c.Listen, c.Unreachable = "test", 1, at[c.Local], testTimeout
		c.Peers = map[rdmaio.NodeID]string{1: at[1], 2: dials}
		c.TLS = a.config(t, MemberName(c.Local, "test"), a)
		return makeSide(t, c)
	}, at[2]
}

// The peer answers only the first connection, and only after the dialer has made a second one.
func TestALateHandshakeIsNotThrownAway(t *testing.T) {
	t.Parallel()
	start, second := secureSides(t)
	start(Config{Local: 2}, second)
	late := make(chan struct{})
	w := start(Config{Local: 1}, holdingRelay(t, second, func(number int) bool {
		if number == 2 {
			close(late)
		}
		<-late
		return number == 1
	}))
	until(t, "the pair is ready", func() bool { return w.ready(2) })
}

// The first connection is lost without a trace. The second one must not wait for its end.
func TestALostHandshakeDelaysNoOther(t *testing.T) {
	t.Parallel()
	start, second := secureSides(t)
	start(Config{Local: 2}, second)
	var failed atomic.Bool
	notice := func(_ rdmaio.NodeID, what string) {
		if strings.Contains(what, "i/o timeout") {
			failed.Store(true)
		}
	}
	w := start(Config{Local: 1, Notice: notice}, holdingRelay(t, second, func(number int) bool { return number > 1 }))
	until(t, "the pair is ready", func() bool { return w.ready(2) })
	if failed.Load() {
		t.Error("the dialer has waited until the lost handshake timed out")
	}
}

// Without TLS and a cluster id, the hello is the whole handshake.
func TestALateAnswerToTheHelloGetsMoreTime(t *testing.T) {
	t.Parallel()
	at := freeAddresses(t, 2)
	makeSide(t, Config{Cluster: "test", Local: 2, Incarnation: 1, Listen: at[2], Peers: at, Unreachable: testTimeout})
	slow := holdingRelay(t, at[2], func(int) bool {
		time.Sleep(handshake.Short + handshake.Short/10)
		return true
	})
	w := makeSide(t, Config{Cluster: "test", Local: 1, Incarnation: 1, Listen: at[1],
		Peers: map[rdmaio.NodeID]string{2: slow}, Unreachable: testTimeout})
	until(t, "the pair is ready", func() bool { return w.ready(2) })
}

// The strangers also stand for the dials of Provider.probe, which end without a byte.
func TestSilentStrangersKeepNoMemberOutAndAreNotLogged(t *testing.T) {
	start, second := secureSides(t)
	var refusals sync.Map
	start(Config{Local: 2, Notice: func(_ rdmaio.NodeID, what string) {
		if strings.Contains(what, "was refused") {
			refusals.Store(what, nil)
		}
	}}, second)
	var strangers []*net.TCPConn
	for range maxInbound + 1 {
		conn, err := net.Dial("tcp", second)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		strangers = append(strangers, conn.(*net.TCPConn))
	}
	var keptOut atomic.Bool
	w := start(Config{Local: 1, Notice: func(_ rdmaio.NodeID, what string) {
		if strings.Contains(what, "EOF") || strings.Contains(what, "reset") {
			keptOut.Store(true)
		}
	}}, second)
	until(t, "the pair is ready", func() bool { return w.ready(2) })
	if keptOut.Load() {
		t.Error("a connection of the member was closed")
	}
	for _, conn := range strangers {
		_ = conn.CloseWrite()
		_, _ = io.Copy(io.Discard, conn) // returns when the process has finished with the connection
	}
	for what := range refusals.Range {
		t.Fatalf("a connection without a byte is logged: %s", what)
	}
}
