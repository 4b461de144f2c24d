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

// HasBells reports whether SleepOn works. It needs Linux 5.16 or later, and no seccomp filter that
// forbids futex_waitv.
func HasBells() bool { return hasBells() }

var hasBells = sync.OnceValue(func() bool {
	_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX_WAITV, 0, 0, 0, 0, 0, 0)
	return errno == unix.EINVAL
})

// SleepOn is like Sleep, but another process can also end the sleep through the bell. The bell is a
// little-endian word in shared memory, which is used as a futex. SleepOn returns at once unless the
// bell is 1. The second argument is the deadline, a time of CLOCK_MONOTONIC in ns. The Parker must
// not be on a goroutine's stack, because stacks may move.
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
