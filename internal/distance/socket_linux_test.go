package distance

import (
	"errors"
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAFarPeerThatDoesNotReadTakesLittleMemory(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	conn, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const bound = 256 << 10
	if !boundOnlyUnsent(conn, bound) {
		t.Fatal("the kernel refuses the bound")
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	_ = raw.Control(func(fd uintptr) {
		for piece := make([]byte, 1<<20); err == nil; {
			_, err = unix.Write(int(fd), piece)
		}
		unsent, _ := unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD)
		if !errors.Is(err, unix.EAGAIN) || unsent == 0 || unsent > 2*bound {
			t.Errorf("writes ended with %v after %d unsent bytes", err, unsent)
		}
	})
}
