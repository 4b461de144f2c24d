package thread

import (
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Parker lets the loop's thread sleep until it is woken or a timeout has passed. It uses a futex.
// So Wake costs only one load while the loop is awake, and it wakes exactly the loop's thread,
// which a channel would not.
type Parker struct{ word atomic.Uint32 }

const (
	parkerRunning  = 0
	parkerSleeping = 1
)

const (
	futexWaitPrivate = 0 | 128
	futexWakePrivate = 1 | 128
)

// Prepare announces that the caller is about to sleep. The caller must then check for work once
// more before it calls Sleep, so that no wake-up is lost.
func (p *Parker) Prepare() { p.word.Store(parkerSleeping) }

// Cancel undoes Prepare, if the caller does not sleep after all.
func (p *Parker) Cancel() { p.word.Store(parkerRunning) }

// Sleep waits until Wake is called, or for at most d. It bypasses the Go scheduler. Otherwise the
// scheduler would give the loop's processor (P) to other goroutines, and the loop would have to
// wait for a P when it wakes. Keep d short, because the sleep can delay a stop of the world by that
// long.
func (p *Parker) Sleep(d time.Duration) {
	ts := unix.NsecToTimespec(int64(d))
	unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&p.word)), futexWaitPrivate, parkerSleeping,
		uintptr(unsafe.Pointer(&ts)), 0, 0)
	p.word.Store(parkerRunning)
}

// Wake ends the sleep that Prepare has announced, even if Sleep has not begun yet. Any goroutine
// may call it.
func (p *Parker) Wake() {
	if p.word.Load() == parkerSleeping && p.word.CompareAndSwap(parkerSleeping, parkerRunning) {
		unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&p.word)), futexWakePrivate, 1, 0, 0, 0)
	}
}
