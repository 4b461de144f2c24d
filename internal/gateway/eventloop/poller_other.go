//go:build !linux

package eventloop

import (
	"net"
	"syscall"

	"exchange/internal/waitset"
)

// On systems other than Linux, poller leaves the sockets in the Go runtime's poller. Two goroutines
// per socket forward its events to the event loop. The methods are documented in poller_linux.go.
type poller struct{}

func newPoller(func()) (*poller, error) { return new(poller), nil }

func (*poller) watch(c *Conn) error {
	raw, err := c.socket.Conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	go raw.Read(func(uintptr) bool {
		c.signal(readable | untilEmpty)
		return false
	})
	go raw.Write(func(uintptr) bool {
		c.signal(writable)
		return false
	})
	return nil
}

func (*poller) join(*waitset.Set, func()) error { return nil }
func (*poller) poll(map[int32]*Conn)            {}
func (*poller) arm(bool) bool                   { return false }
func (*poller) close()                          {}

// Relay calls a function on request. On systems other than Linux, Raise calls the function
// directly.
type Relay struct{ Raise, Close func() }

// NewRelay returns a Relay whose Raise calls f.
func NewRelay(f func()) (*Relay, error) { return &Relay{Raise: f, Close: func() {}}, nil }

func takeDescriptor(conn net.Conn) (fd int, closer func() error, err error) {
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return -1, nil, err
	}
	err = raw.Control(func(number uintptr) { fd = int(number) })
	return fd, conn.Close, err
}

func peerClosed(int) bool { return false }
