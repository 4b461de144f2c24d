package admission

import (
	"net"
	"testing"
	"time"
)

// Those who are let in come one after the other, with pauses in which orders are read. Those who
// are refused cost no pause.
func TestListenerPacesOnlyWhoIsLetIn(t *testing.T) {
	const pause = 20 * time.Millisecond
	var first net.Conn
	paced, refused := 0, 0
	pace := func() time.Duration {
		paced++
		return pause
	}
	l := NewListener(endless{}, New(Limits{All: 1}), pace, func(net.Conn, error) {
		refused++
		if refused == 100 {
			first.Close()
		}
	})
	first, _ = l.Accept()
	began := time.Now()
	if _, err := l.Accept(); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); paced != 2 || refused != 100 || took < pause {
		t.Errorf("%d paced and %d refused; the second came after %v", paced, refused, took)
	}
}

// endless has a connection whenever it is asked.
type endless struct{ net.Listener }

func (endless) Accept() (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}
