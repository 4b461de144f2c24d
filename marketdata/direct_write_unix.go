//go:build unix

package marketdata

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// directWriter writes to a socket without blocking, so that the goroutine which publishes the feed
// can send to a client itself.
type directWriter struct {
	raw   syscall.RawConn // nil if the connection has no plain socket, as with TLS
	write func(fd uintptr)
	out   []byte
	taken int
}

func (x *directWriter) open(conn net.Conn) {
	plain, ok := conn.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := plain.SyscallConn(); err == nil {
		x.raw, x.write = raw, x.toSocket
	}
}

func (x *directWriter) possible() bool { return x.raw != nil }

func (x *directWriter) toSocket(fd uintptr) {
	if n, err := unix.Write(int(fd), x.out); err == nil {
		x.taken = n
	}
}

// send writes as much of out as the socket accepts, and returns the number of bytes written. It
// returns 0 if the socket is full or broken.
func (x *directWriter) send(out []byte) int {
	x.out, x.taken = out, 0
	_ = x.raw.Control(x.write) // fails if the socket is closed; taken then stays 0
	return x.taken
}
