//go:build !linux

package waitset

import "golang.org/x/sys/unix"

var poll = unix.Poll

// Receive reads from a socket, and returns EAGAIN instead of waiting.
func Receive(fd int, b []byte) (int, error) {
	n, err := unix.Read(fd, b)
	return max(n, 0), err
}

// Send writes to a socket, and returns EAGAIN instead of waiting.
func Send(fd int, b []byte) (int, error) {
	n, err := unix.Write(fd, b)
	return max(n, 0), err
}
