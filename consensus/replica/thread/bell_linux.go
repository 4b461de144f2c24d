package thread

import (
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// waiter is the kernel's struct futex_waitv.
type waiter struct {
	value, address uint64
	flags, _       uint32
}

const (
	futexWord32  = 2
	futexPrivate = 128
)

// HasBells tells whether SleepOn works: from Linux 5.16 on, unless a filter forbids futex_waitv.
func HasBells() bool { return hasBells() }

var hasBells = sync.OnceValue(func() bool {
	_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX_WAITV, 0, 0, 0, 0, 0, 0)
	return errno == unix.EINVAL
})

// SleepOn is Sleep until a time of CLOCK_MONOTONIC, in ns. It also ends when another process wakes
// the bell, and does not begin unless the bell is 1. The bell is a little-endian word of shared
// memory. The Parker must not be on a stack, which may move.
func (p *Parker) SleepOn(bell *uint64, until int64) {
	ts := struct{ seconds, nanoseconds int64 }{until / 1e9, until % 1e9}
	both := [2]waiter{
		{value: parkerSleeping, address: uint64(uintptr(unsafe.Pointer(&p.word))), flags: futexWord32 | futexPrivate},
		{value: 1, address: uint64(uintptr(unsafe.Pointer(bell))), flags: futexWord32},
	}
	unix.RawSyscall6(unix.SYS_FUTEX_WAITV, uintptr(unsafe.Pointer(&both)), uintptr(len(both)), 0,
		uintptr(unsafe.Pointer(&ts)), unix.CLOCK_MONOTONIC, 0)
	p.word.Store(parkerRunning)
}
