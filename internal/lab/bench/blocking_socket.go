package bench

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// These TCP sockets block in the kernel, and Go's poller does not know them. So bytes that arrive
// wake the thread that reads them, and no other. A failure here ends the process, which closes the
// socket.

var loopback = [4]byte{127, 0, 0, 1}

// listenBlocking listens on a free port of the loopback address.
func listenBlocking() (listener *os.File, port int, err error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, 0, err
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: loopback}); err != nil {
		return nil, 0, err
	}
	address, err := unix.Getsockname(fd)
	if err != nil {
		return nil, 0, err
	}
	return os.NewFile(uintptr(fd), "listener"), address.(*unix.SockaddrInet4).Port, unix.Listen(fd, unix.SOMAXCONN)
}

func acceptBlocking(listener *os.File) (*os.File, error) {
	fd, _, err := unix.Accept(int(listener.Fd()))
	runtime.KeepAlive(listener) // the garbage collector would close it during the wait
	if err != nil {
		return nil, os.NewSyscallError("accept", err)
	}
	return withoutDelay(fd)
}

func dialBlocking(port int) (*os.File, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Connect(fd, &unix.SockaddrInet4{Addr: loopback, Port: port}); err != nil {
		return nil, err
	}
	return withoutDelay(fd)
}

func withoutDelay(fd int) (*os.File, error) {
	return os.NewFile(uintptr(fd), "socket"), unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
}

func readable(socket *os.File) unix.PollFd {
	return unix.PollFd{Fd: int32(socket.Fd()), Events: unix.POLLIN}
}

// awaitReadable sleeps until one of the sockets has bytes or has ended, and sets their Revents.
func awaitReadable(sockets []unix.PollFd) error {
	for {
		if _, err := unix.Poll(sockets, -1); err != unix.EINTR {
			return os.NewSyscallError("poll", err)
		}
	}
}
