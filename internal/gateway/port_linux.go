package gateway

import (
	"net"
	"syscall"
)

// gate stops and resumes listening on a socket without releasing its port. On Linux, a listening
// socket that is shut down for reading stays bound, and can listen again later.
type gate struct{ raw syscall.RawConn }

func gateOf(l net.Listener) gate {
	raw, err := l.(*net.TCPListener).SyscallConn()
	if err != nil {
		panic("gateway: a listener without a socket: " + err.Error())
	}
	return gate{raw}
}

// backlog is the number of connections that may wait to be accepted. It is large because all
// clients connect at once after a failover. The kernel may apply a lower limit.
const backlog = 4096

// open makes the socket listen again. It sets SO_REUSEADDR, so that earlier connections that are
// still closing do not block the port.
func (g gate) open() error {
	return g.control(func(fd int) error {
		if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
			return err
		}
		return syscall.Listen(fd, backlog)
	})
}

// refuse stops listening. It clears SO_REUSEADDR, so that no other process can bind the port
// meanwhile.
func (g gate) refuse() error {
	return g.control(func(fd int) error {
		if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 0); err != nil {
			return err
		}
		return syscall.Shutdown(fd, syscall.SHUT_RD)
	})
}

func (g gate) control(f func(fd int) error) (err error) {
	if outer := g.raw.Control(func(fd uintptr) { err = f(int(fd)) }); outer != nil {
		return outer
	}
	return err
}
