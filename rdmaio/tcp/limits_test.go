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

// A long write to a peer that takes it in all the time arrives, however slow the network: here it
// takes longer than a peer may be silent.
func TestLongWriteOverASlowNetwork(t *testing.T) {
	w, o, net := relayed(t)
	gate := make(chan struct{})
	t.Cleanup(func() { close(gate) })
	net.gate.Store(&gate)
	for i := range w.local {
		w.local[i] = byte(i>>10 ^ i)
	}
	w.post(t, 2, 0, w.local)
	// Behind each piece the peer is silent for half as long as it may be.
	q, half, taken, pieces := w.pairs[2].(*queuePair), int64(patience)/2, true, 0
	var c [1]rdmaio.Completion
	until(t, "the write is done", func() bool {
		w.poll()
		if q.silent < half {
			q.silent, taken = half, true
		}
		if taken {
			time.Sleep(2 * time.Duration(progressEvery)) // it does not say more often that it takes something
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

// Who waits by Poll alone is told of a peer that is silent, too.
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

// A loop that stood still itself does not take that for the silence of its peer, and then finds a
// silent one all the same.
func TestPauseOfTheLoopIsNoSilence(t *testing.T) {
	w, _, net := relayed(t)
	net.cut[0].Store(true)
	q := w.pairs[2].(*queuePair)
	w.post(t, 2, 0, []byte("lost"))
	now := q.owner.now() + int64(time.Hour)
	q.watch(now)
	if q.state != rdmaio.StateReady {
		t.Fatal("given up after a pause of our own")
	}
	for range looksPerLimit {
		now += int64(time.Minute)
		q.watch(now)
	}
	if q.state != rdmaio.StateError {
		t.Error("a silent peer is not given up")
	}
}

// answeringAll plays process 2: it lets 1 in and says of each request that it is done, and nothing
// else. It gives the requests.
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
		_, _ = conn.Write((&answer{verdict: welcome, incarnation: 1, size: size}).encode())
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
		Cluster: "test", Local: 1, Incarnation: 1, Listen: "127.0.0.1:0", Peers: map[rdmaio.NodeID]string{2: l.Addr().String()}, Unreachable: patience,
	})
	until(t, "the pair is ready", func() bool { return w.ready(2) })
	return w, requests
}

// A read of the longest region asks for all of it, and one whose bytes have not come is no success.
func TestLongestRead(t *testing.T) {
	w, asked := answeringAll(t, MaxRegion)
	local, err := w.AllocLocal(MaxRegion) // never touched
	if err != nil {
		t.Fatal(err)
	}
	if err := w.pairs[2].PostSend(&rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: local}); err != nil {
		t.Fatal(err)
	}
	if s := w.outcome(t); s != rdmaio.RetryExceeded {
		t.Errorf("a read that brought nothing: status %d", s)
	}
	if q := <-asked; q.kind != askRead || q.length != MaxRegion {
		t.Errorf("asked %+v", q)
	}
}

// A process that was killed is told dead though connections of an earlier incarnation still stand,
// as those of a host without power do.
func TestConnectionsOfTheDeadSayNothing(t *testing.T) {
	at := freeAddresses(t, 2)
	o := makeOwner(t, at)
	old, err := net.Dial("tcp", at[2])
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	greeting := hello{from: 1, to: 2, incarnation: 1, cluster: "test"}
	if _, err := old.Write(greeting.encode()); err != nil {
		t.Fatal(err)
	}
	if a, err := readAnswer(old); err != nil || a.verdict != welcome {
		t.Fatalf("answer %+v, %v", a, err)
	}
	w := startWriter(t, 2, at)
	o.grantWhenThere(t, 1, 2)
	if err := w.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	until(t, "the death is told", func() bool { return o.wasTold(rdmaio.PeerDown, 1, 2) })
}

// A name may stand for several addresses. That nobody listens on another than the peer's is no word
// of its death.
func TestRefusalOfAnotherAddress(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	there, elsewhere := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2), Port: 7}, &net.TCPAddr{IP: net.IPv6loopback, Port: 7}
	p.meet(2, 1)
	p.update(2, 1, func(of *peer) { of.at = there.String() })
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

// A peer may start and greet between its host's refusal and the moment in which that is judged.
func TestRefusalBeforeThePeerStarted(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	refusal := &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{Port: 7}, Err: syscall.ECONNREFUSED}
	for known := range uint64(2) { // its first start, and its second
		p.meet(2, known+1)
		p.queue = nil
		p.judgeRefusal(2, known, refusal)
		if len(p.queue) != 0 {
			t.Errorf("incarnation %d is taken for dead: %v", known+1, p.queue)
		}
	}
}

// The death of a peer that is configured by a name is told, though the name stands for addresses
// where it never listened.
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

// Who is suspected during a probe is probed again: the one under way may have found it alive.
func TestSuspicionDuringAProbe(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	p.peers[2].probing = true
	p.suspect(2)
	if !p.probeAgain(2) || p.probeAgain(2) || p.peers[2].probing {
		t.Error("a suspicion during a probe is to cause one more")
	}
}

// countingConn counts what is written.
type countingConn struct {
	net.Conn
	writes atomic.Int32
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

// The owner loop hangs up without a word, which would have to wait for room in the socket.
func TestHangingUpWritesNothing(t *testing.T) {
	a := newAuthority(t)
	near, far := net.Pipe()
	conn := &countingConn{Conn: near}
	server := a.config(t, "far", a)
	go func() { _ = tls.Server(far, server).Handshake() }()
	client := a.config(t, "near", a)
	client.ServerName = "far"
	secure := tls.Client(conn, client)
	if err := secure.Handshake(); err != nil {
		t.Fatal(err)
	}
	before := conn.writes.Load()
	newPump(secure).close()
	if after := conn.writes.Load(); after != before {
		t.Errorf("%d writes to hang up", after-before)
	}
	if _, err := near.Write([]byte{1}); err == nil {
		t.Error("the connection is still open")
	}
}

// closableStream knows whether it was closed.
type closableStream struct {
	stream
	closed atomic.Bool
}

func (s *closableStream) close() { s.closed.Store(true) }

// A connection that is made while the provider closes is closed with it.
func TestCloseWhileConnecting(t *testing.T) {
	p := open(t, Config{Local: 1, Incarnation: 1, Listen: "127.0.0.1:0"})
	s := new(closableStream)
	p.background.Add(1)
	go func() {
		defer p.background.Done()
		<-p.closed
		p.tell(news{kind: newsLinked, link: &link{stream: s}})
	}()
	p.Close()
	if !s.closed.Load() {
		t.Error("it was left open")
	}
}
