package replica

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
)

// withoutFiles is a listener whose first accepts fail, as in a process that has run out of file
// descriptors.
type withoutFiles struct {
	net.Listener
	failures int
}

func (l *withoutFiles) Accept() (net.Conn, error) {
	l.failures--
	if l.failures >= 0 {
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestClientsAreServedAfterALackOfFiles(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c, ended := NewClients(nil), make(chan error, 1)
	c.Admit()
	go func() {
		defer l.Close()
		ended <- c.Serve(&withoutFiles{l, 3}, Refuse, func(conn net.Conn) { _, _ = io.WriteString(conn, "served") })
	}()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, err := io.ReadAll(conn); string(got) != "served" {
		t.Errorf("%q, %v", got, err)
	}
	l.Close()
	if !errors.Is(<-ended, net.ErrClosed) {
		t.Error("Serve did not end with its listener")
	}
}
