package distance

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// roundTrip is the shortest one that the kernel has seen on a connection; 0: it is not known. It
// does not include the time that either process had to wait for a processor.
func roundTrip(conn net.Conn) (shortest time.Duration) {
	t, is := conn.(*net.TCPConn)
	if !is {
		return 0
	}
	if raw, err := t.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				shortest = time.Duration(min(info.Min_rtt, info.Rtt)) * time.Microsecond
			}
		})
	}
	return shortest
}

// boundOnlyUnsent makes writes wait while so many bytes are not sent yet. Bytes in flight do not
// count, and the kernel sizes their buffer. It tells whether the kernel agreed.
func boundOnlyUnsent(conn *net.TCPConn, bytes int) (done bool) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			done = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) == nil
		})
	}
	return done
}
