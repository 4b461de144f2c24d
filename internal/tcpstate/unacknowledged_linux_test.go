package tcpstate

import (
	"io"
	"net"
	"testing"
)

func TestOutputThatCrossesACloseStaysUnacknowledged(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	check(err)
	server, err := listener.Accept()
	check(err)
	defer server.Close()
	check(client.Close())
	_, err = io.ReadAll(server)
	check(err)
	raw, err := server.(*net.TCPConn).SyscallConn()
	check(err)
	for _, output := range []string{"", "fill"} {
		_, err = io.WriteString(server, output)
		check(err)
		check(raw.Control(func(fd uintptr) {
			if got := Unacknowledged(int(fd)); got != (output != "") {
				t.Errorf("after %q: %v", output, got)
			}
		}))
	}
}
