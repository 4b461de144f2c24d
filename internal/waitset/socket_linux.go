package waitset

import (
	"unsafe"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

var poll = blocking.Poll

// Receive reads from a socket, and returns EAGAIN instead of waiting. Like Send, it bypasses the Go
// scheduler, which might give the caller's processor away.
func Receive(fd int, b []byte) (int, error) { return transfer(unix.SYS_RECVFROM, fd, b) }

// Send writes to a socket, and returns EAGAIN instead of waiting.
func Send(fd int, b []byte) (int, error) { return transfer(unix.SYS_SENDTO, fd, b) }

func transfer(call uintptr, fd int, b []byte) (int, error) {
	n, _, failed := unix.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)),
		unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, 0, 0)
	if failed != 0 {
		return 0, failed
	}
	return int(n), nil
}
