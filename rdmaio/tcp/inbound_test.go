package tcp

import (
	"bytes"
	"io"
	"net"
	"testing"

	"exchange/rdmaio"

	"golang.org/x/sys/unix"
)

// dialAs connects to the owner as incarnation 1 of process 1, and returns the owner's answer.
func dialAs(t *testing.T, address string) (net.Conn, answer) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if _, err := conn.Write((&hello{from: 1, to: 2, incarnation: 1, cluster: "test"}).encode()); err != nil {
		t.Fatal(err)
	}
	a, err := readAnswer(conn)
	if err != nil || a.verdict != welcome {
		t.Fatalf("answer %+v, %v", a, err)
	}
	return conn, a
}

// rawWriter returns an owner, and a connection to it that may read and write its region.
func rawWriter(t *testing.T) (*side, net.Conn) {
	at := freeAddresses(t, 2)
	o := makeSide(t, Config{Cluster: "test", Local: 2, Incarnation: 1, Listen: at[2], Peers: at, Unreachable: testTimeout})
	conn, _ := dialAs(t, at[2])
	o.regions[0].set(1, 1, rdmaio.RemoteRead|rdmaio.RemoteWrite)
	return o, conn
}

func ask(t *testing.T, conn net.Conn, q request, data []byte) {
	t.Helper()
	b := make([]byte, requestBytes)
	q.last = 1
	q.put(b)
	if _, err := conn.Write(append(b, data...)); err != nil {
		t.Fatal(err)
	}
}

func nextResponse(t *testing.T, conn net.Conn) (response, []byte) {
	t.Helper()
	var b [responseBytes]byte
	if _, err := io.ReadFull(conn, b[:]); err != nil {
		t.Fatal(err)
	}
	r := takeResponse(b[:])
	data := make([]byte, r.length)
	if _, err := io.ReadFull(conn, data); err != nil {
		t.Fatal(err)
	}
	return r, data
}

func (s *side) revoke(peer rdmaio.NodeID) {
	in, epoch := s.regions[0].set(peer, 1, rdmaio.RemoteRead)
	in.announceEpoch(epoch)
}

func TestARevocationKeepsTheConnection(t *testing.T) {
	o, conn := rawWriter(t)
	o.revoke(1)
	if r, _ := nextResponse(t, conn); r != (response{kind: tellEpoch, value: 1}) {
		t.Errorf("the writer got %+v", r)
	}
	ask(t, conn, request{kind: askPing}, nil)
	if r, _ := nextResponse(t, conn); r != (response{kind: tellDone}) {
		t.Errorf("the writer got %+v", r)
	}
}

// TestAPeerThatDoesNotRead asks for far more data than any socket holds, and reads none at first.
// The owner must keep a bounded part of it, and a revocation must not wait for the peer. When the
// peer reads again, it must get everything, and the new write epoch.
func TestAPeerThatDoesNotRead(t *testing.T) {
	o, conn := rawWriter(t)
	for i := range o.mem {
		o.mem[i] = byte(i / 251)
	}
	const reads = 64
	for range reads {
		ask(t, conn, request{kind: askRead, length: sideRegion}, nil)
	}
	o.regions[0].mu.Lock()
	in := o.regions[0].permissions[1].via
	o.regions[0].mu.Unlock()
	held := 0
	until(t, "the socket is full", func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		held = len(in.out) + len(in.stream.socket.unsent)
		socket := []unix.PollFd{{Fd: int32(in.stream.socket.fd), Events: unix.POLLOUT}}
		ready, err := unix.Poll(socket, 0)
		return ready == 0 && err == nil
	})
	if held > 2*cap(in.out) {
		t.Errorf("the owner holds %d bytes", held)
	}
	o.revoke(1)
	var all []byte
	for done, epoch := uint64(0), uint64(0); done < reads || epoch != 1; {
		switch r, data := nextResponse(t, conn); r.kind {
		case tellData:
			all = append(all, data...)
		case tellDone:
			done = r.value
		case tellEpoch:
			epoch = r.value
		}
	}
	if !bytes.Equal(all, bytes.Repeat(o.mem, reads)) {
		t.Errorf("the %d bytes that were read are not the region's", len(all))
	}
}

// TestAQuietWriteGetsNoResponse checks that the next response counts it.
func TestAQuietWriteGetsNoResponse(t *testing.T) {
	o, conn := rawWriter(t)
	ask(t, conn, request{kind: askQuietWrite, length: 1}, []byte{7})
	until(t, "it is written", func() bool { return o.snapshot()[0] != 0 })
	ask(t, conn, request{kind: askRead, length: 1}, nil)
	if r, data := nextResponse(t, conn); r.kind != tellData || data[0] != 7 {
		t.Errorf("the first response is %+v", r)
	}
	if r, _ := nextResponse(t, conn); r != (response{kind: tellDone, value: 2}) {
		t.Errorf("the second response is %+v", r)
	}
}
