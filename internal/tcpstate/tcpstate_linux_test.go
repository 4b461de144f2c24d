package tcpstate

import (
	"crypto/tls"
	"net"
	"testing"

	"exchange/internal/wait"
)

// connect returns both ends of a connection over which the client has sent an unread request.
func connect(t *testing.T) (client *net.TCPConn, server net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	server, err = l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	if _, err := client.Write([]byte("request")); err != nil {
		t.Fatal(err)
	}
	return client, server
}

func TestAnUnreadRequestAges(t *testing.T) {
	_, server := connect(t)
	wait.Until(t.Context(), func() bool { return Of(server).Age > 0 })
	if s := Of(server); s.Closed || s.Reset {
		t.Errorf("an open connection has the state %+v", s)
	}
}

func TestACloseIsNotAReset(t *testing.T) {
	for _, reset := range []bool{false, true} {
		client, server := connect(t)
		if reset {
			_ = client.SetLinger(0)
		}
		client.Close()
		var s State
		wait.Until(t.Context(), func() bool {
			s = Of(tls.Server(server, nil))
			return s.Closed || s.Reset
		})
		if s.Reset != reset || s.Closed == reset {
			t.Errorf("reset %v: the state is %+v", reset, s)
		}
	}
}
