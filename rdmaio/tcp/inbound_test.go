package tcp

import (
	"io"
	"net"
	"testing"
	"time"
)

// preempted is a connection that sleeps before each write, as if the thread had been preempted.
type preempted struct{ *net.TCPConn }

func (c preempted) Write(b []byte) (int, error) {
	time.Sleep(20 * time.Millisecond)
	return c.TCPConn.Write(b)
}

func TestARevocationOnABusyMachineKeepsTheConnection(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	writer, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	owner, err := l.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	in := inbound{owner: &Provider{cfg: Config{Unreachable: time.Minute}}, conn: preempted{owner}}
	in.announceEpoch(7)
	var b [responseBytes]byte
	if _, err := io.ReadFull(writer, b[:]); err != nil || takeResponse(b[:]) != (response{kind: tellEpoch, value: 7}) {
		t.Errorf("the writer got %+v, error %v", takeResponse(b[:]), err)
	}
}
