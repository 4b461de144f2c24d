package waitset

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Condition says when a socket counts as ready. A socket that has failed is always ready. The
// values are those of poll(2), which epoll(7) shares.
type Condition int16

const (
	Readable Condition = unix.POLLIN
	Writable Condition = unix.POLLOUT
)

// Detach closes a connection, and returns a copy of its descriptor, which does not block. The Go
// runtime's poller does not know the copy, so a packet no longer wakes one of the runtime's
// threads. The copy has FD_CLOEXEC, by which a replica's keeper process finds it. After an error
// the connection is still open.
func Detach(conn net.Conn) (fd int, err error) {
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return -1, err
	}
	closed := raw.Control(func(original uintptr) { fd, err = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) })
	if closed != nil {
		return -1, closed
	}
	if err != nil {
		return -1, err
	}
	conn.Close()
	return fd, nil
}

// Block waits until a socket meets the condition, a signal arrives, or the timeout has passed. It
// is for a goroutine that serves the socket without a Set, and occupies a thread meanwhile.
func Block(fd int, c Condition, timeout time.Duration) {
	_, _ = poll([]unix.PollFd{{Fd: int32(fd), Events: int16(c)}}, int(timeout.Milliseconds()))
}
