package tcp

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"exchange/rdmaio"
)

// TestLongWriteOverASlowNetwork checks that a WRITE which takes longer than the timeout still
// succeeds, as long as its data keeps arriving.
func TestLongWriteOverASlowNetwork(t *testing.T) {
	w, o, net := relayed(t)
	gate := make(chan struct{})
	t.Cleanup(func() { close(gate) })
	net.gate.Store(&gate)
	for i := range w.local {
		w.local[i] = byte(i>>10 ^ i)
	}
	w.post(t, 2, 0, w.local)
	// Each time the peer shows progress, the test pretends that it has been silent for half the
	// timeout, and lets the next chunk of data through. So the WRITE times out unless progress
	// resets the silence.
	q, half, taken, pieces := w.pairs[2].(*queuePair), int64(testTimeout)/2, true, 0
	var c [1]rdmaio.Completion
	until(t, "the write is done", func() bool {
		w.poll()
		if q.silent < half {
			q.silent, taken = half, true
		}
		if taken {
			// Wait before the next chunk, because the peer acknowledges progress at most once in
			// each progressEvery.
			time.Sleep(2 * time.Duration(progressEvery))
			select {
			case gate <- struct{}{}:
				taken = false
				pieces++
			default:
			}
		}
		return w.cq.Poll(c[:]) == 1
	})
	if c[0].Status != rdmaio.Success || string(o.mem) != string(w.local) || pieces < 3 {
		t.Errorf("status %d after %d pieces", c[0].Status, pieces)
	}
}

// TestPollAloneFindsASilentPeer checks that a request to a silent peer times out, even if the
// caller uses only Poll.
func TestPollAloneFindsASilentPeer(t *testing.T) {
	w, _, net := relayed(t)
	net.cut[0].Store(true)
	w.post(t, 2, 0, []byte("lost"))
	w.silence(2)
	var c [1]rdmaio.Completion
	until(t, "the write has failed", func() bool { return w.cq.Poll(c[:]) == 1 })
	if c[0].Status != rdmaio.RetryExceeded {
		t.Errorf("status %d", c[0].Status)
	}
}

// TestPauseOfTheLoopIsNoSilence checks that one long pause between two polls does not cause a
// timeout. If the peer stays silent over further checks, the pair must still fail.
func TestPauseOfTheLoopIsNoSilence(t *testing.T) {
	w, _, net := relayed(t)
	net.cut[0].Store(true)
	q := w.pairs[2].(*queuePair)
	w.post(t, 2, 0, []byte("lost"))
	now := q.owner.now() + int64(time.Hour)
	q.checkSilence(now)
	if q.state != rdmaio.StateReady {
		t.Fatal("given up after a pause of our own")
	}
	for range checksPerTimeout {
		now += int64(time.Minute)
		q.checkSilence(now)
	}
	if q.state != rdmaio.StateError {
		t.Error("a silent peer is not given up")
	}
}

// answeringAll simulates process 2, which reports every request as done but never sends data. It
// returns process 1, connected to that peer, and a channel with the requests that the peer
// receives, except pings.
func answeringAll(t *testing.T, size uint64) (w *side, asked <-chan request) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	requests := make(chan request, 16)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		if _, err := readHello(conn); err != nil {
			return
		}
		_, _ = conn.Write((&answer{verdict: welcome, current: true, incarnation: 1, size: size}).encode())
		var b [requestBytes]byte
		for done := uint64(0); ; {
			if _, err := io.ReadFull(conn, b[:]); err != nil {
				return
			}
			if q := takeRequest(b[:]); q.kind != askPing {
				done++
				requests <- q
			}
			var a [responseBytes]byte
			response{kind: tellDone, value: done}.put(a[:])
			_, _ = conn.Write(a[:])
		}
	}()
	w = makeSide(t, Config{
		Cluster: "test", Local: 1, Incarnation: 1, Listen: "127.0.0.1:0", Peers: map[rdmaio.NodeID]string{2: l.Addr().String()}, Unreachable: testTimeout,
	})
	until(t, "the pair is ready", func() bool { return w.ready(2) })
	return w, requests
}

// TestLongestRead checks that a READ of maxRegion bytes is sent with its full length. The READ must
// fail if the peer reports it as done without sending the data.
func TestLongestRead(t *testing.T) {
	w, asked := answeringAll(t, maxRegion)
	local, err := w.AllocLocal(maxRegion) // the test never touches these pages, so they use no memory
	if err != nil {
		t.Fatal(err)
	}
	if err := w.pairs[2].PostSend(&rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: local}); err != nil {
		t.Fatal(err)
	}
	if s := w.outcome(t); s != rdmaio.RetryExceeded {
		t.Errorf("a read that brought nothing: status %d", s)
	}
	if q := <-asked; q.kind != askRead || q.length != maxRegion {
		t.Errorf("asked %+v", q)
	}
}

// TestConnectionsOfTheDeadSayNothing checks that a killed process is reported dead, even while a
// connection of an earlier incarnation is still open. That can happen after a host loses power.
func TestConnectionsOfTheDeadSayNothing(t *testing.T) {
	at := freeAddresses(t, 2)
	o := makeOwner(t, at)
	dialAs(t, at[2])
	w := startWriter(t, 2, at)
	o.grantWhenThere(t, 1, 2)
	if err := w.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	until(t, "the death is told", func() bool { return o.wasTold(rdmaio.PeerDown, 1, 2) })
}

// TestRefusalOfAnotherAddress checks that a refused connection counts as a death only at the
// address where the peer was listening. A host name may have several addresses.
func TestRefusalOfAnotherAddress(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	there, elsewhere := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2), Port: 7}, &net.TCPAddr{IP: net.IPv6loopback, Port: 7}
	p.recordIncarnation(2, 1)
	p.update(2, 1, func(of *peer) { of.dialedAddress = there.String() })
	refusal := func(at net.Addr) error {
		return fmt.Errorf("dial: %w", &net.OpError{Op: "dial", Net: "tcp", Addr: at, Err: syscall.ECONNREFUSED})
	}
	if at := p.addressOf(2); at != there.String() {
		t.Errorf("it is asked after at %s", at)
	}
	for _, c := range []struct {
		at   net.Addr
		dead int
	}{{elsewhere, 0}, {there, 1}} {
		p.queue = nil
		p.judgeRefusal(2, 1, refusal(c.at))
		if len(p.queue) != c.dead {
			t.Errorf("refused at %v: news %v", c.at, p.queue)
		}
	}
}

// TestRefusalBeforeThePeerStarted lets a peer start after its host has refused a connection, but
// before that refusal is evaluated. The new incarnation must not be reported dead.
func TestRefusalBeforeThePeerStarted(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	refusal := &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{Port: 7}, Err: syscall.ECONNREFUSED}
	for known := range uint64(2) { // test the peer's first start, and then a restart
		p.recordIncarnation(2, known+1)
		p.queue = nil
		p.judgeRefusal(2, known, refusal)
		if len(p.queue) != 0 {
			t.Errorf("incarnation %d is taken for dead: %v", known+1, p.queue)
		}
	}
}

// TestDeathOfANamedPeer checks that a peer's death is reported if its address is a host name. The
// name may also have addresses on which the peer never listened.
func TestDeathOfANamedPeer(t *testing.T) {
	at := freeAddresses(t, 2)
	_, port, err := net.SplitHostPort(at[1])
	if err != nil {
		t.Fatal(err)
	}
	o := makeSide(t, Config{Cluster: "test", Local: 2, Incarnation: 1, Listen: at[2], Peers: map[rdmaio.NodeID]string{1: "localhost:" + port}})
	w := startWriter(t, 1, at)
	o.grantWhenThere(t, 1, 1)
	if err := w.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	until(t, "the death is told", func() bool { return o.wasTold(rdmaio.PeerDown, 1, 1) })
}

// TestSuspicionDuringAProbe suspects that a peer has died while Provider.probe is already dialing
// it. That must cause exactly one more probe.
func TestSuspicionDuringAProbe(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	p.peers[2].probing = true
	p.suspect(2)
	if !p.probeAgain(2) || p.probeAgain(2) || p.peers[2].probing {
		t.Error("a suspicion during a probe is to cause one more")
	}
}

// countingConn counts the calls of Write.
type countingConn struct {
	net.Conn
	writes atomic.Int32
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

// TestHangingUpWritesNothing checks that closing a TLS stream sends nothing. A write could block
// the goroutine that polls the Provider, if the socket's buffer were full.
func TestHangingUpWritesNothing(t *testing.T) {
	a := newAuthority(t)
	near, far := net.Pipe()
	conn := &countingConn{Conn: near}
	server := a.config(t, "far", a)
	go func() { _ = tls.Server(far, server).Handshake() }()
	client := a.config(t, "near", a)
	client.ServerName = "far"
	s := newStream(conn, tls.Client, client)
	if err := s.conn.(*tls.Conn).Handshake(); err != nil {
		t.Fatal(err)
	}
	before := conn.writes.Load()
	s.close()
	if after := conn.writes.Load(); after != before {
		t.Errorf("%d writes to hang up", after-before)
	}
	if _, err := near.Write([]byte{1}); err == nil {
		t.Error("the connection is still open")
	}
}

// TestCloseWhileConnecting checks that Close also closes a connection whose dial finishes during
// Close.
func TestCloseWhileConnecting(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	near, _ := net.Pipe()
	s := newStream(near, nil, nil)
	p.background.Add(1)
	go func() {
		defer p.background.Done()
		<-p.closed
		p.postNews(news{kind: newsLinked, link: &link{stream: s}})
	}()
	p.Close()
	if near.SetDeadline(time.Time{}) == nil {
		t.Error("it was left open")
	}
}
