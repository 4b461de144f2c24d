package blocking

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The runtime keeps these two for other packages: https://go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// call is a system call without a processor. Meanwhile the stack must not grow.
//
//go:nosplit
//go:norace
//go:uintptrescapes
func call(number, a, b, c, d uintptr) (uintptr, syscall.Errno) {
	entersyscallblock()
	result, _, errno := syscall.RawSyscall6(number, a, b, c, d, 0, 0)
	exitsyscall()
	return result, errno
}

func failure(errno syscall.Errno) error {
	if errno != 0 {
		return errno
	}
	return nil
}

// Futex waits with an operation of futex(2) while the word has the value, for at most so long.
func Futex(word *uint32, operation int, value uint32, limit *unix.Timespec) error {
	_, errno := call(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), uintptr(operation), uintptr(value),
		uintptr(unsafe.Pointer(limit)))
	return failure(errno)
}

// Poll is unix.Poll.
func Poll(set []unix.PollFd, milliseconds int) (int, error) {
	var limit *unix.Timespec
	if milliseconds >= 0 {
		limit = new(unix.NsecToTimespec(int64(milliseconds) * 1e6))
	}
	n, errno := call(unix.SYS_PPOLL, uintptr(unsafe.Pointer(unsafe.SliceData(set))), uintptr(len(set)),
		uintptr(unsafe.Pointer(limit)), 0)
	return int(n), failure(errno)
}

// Fdatasync is unix.Fdatasync.
func Fdatasync(fd int) error {
	_, errno := call(unix.SYS_FDATASYNC, uintptr(fd), 0, 0, 0)
	return failure(errno)
}

// Pwrite is unix.Pwrite.
func Pwrite(fd int, b []byte, offset int64) (int, error) {
	n, errno := call(unix.SYS_PWRITE64, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)),
		uintptr(offset))
	return int(n), failure(errno)
}

// Madvise is madvise(2) for a range of addresses.
func Madvise(from, bytes uintptr, advice int) error {
	_, errno := call(unix.SYS_MADVISE, from, bytes, uintptr(advice), 0)
	return failure(errno)
}
