//go:build linux && (amd64 || arm64)

package shm

import (
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/internal/blocking"
)

const (
	futexWaiters = 0x80000000 // FUTEX_WAITERS; without this bit, the kernel wakes no waiter when the owner dies
	futexWait    = 0          // FUTEX_WAIT, shared between processes
	futexWake    = 1          // FUTEX_WAKE
	everybody    = 1 << 16
	// watchInterval is how often a thread that waits for a peer's death wakes up, to check whether
	// it is still needed.
	watchInterval = 100 * time.Millisecond
	// watchLinger is how long a thread that watches a peer sleeps after the peer's death, before
	// the thread exits. It is meant to outlast the failover, so that the exit takes no processor
	// time from it.
	watchLinger = 3 * time.Millisecond
)

// watch waits on the robust futex that the kernel marks when the peer's process dies, and calls
// Config.Watch.Died if it sees the mark. The flag l.watched keeps the page with that futex mapped
// until watch returns.
func (c *caller) watch(l *link) {
	defer l.watched.Store(false)
	// The thread is never unlocked, so it exits with this goroutine. Watch.Begin may change the
	// thread's priority, so other goroutines must not use the thread.
	runtime.LockOSThread()
	c.p.cfg.Watch.Begin()
	word := &l.life.word
	for spell := unix.NsecToTimespec(int64(watchInterval)); ; {
		alive := atomic.LoadUint32(word)
		if alive&ownerDied != 0 {
			// The kernel wakes only one waiter, so wake the waiters in the other processes.
			_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWake, everybody, 0, 0, 0)
			c.p.cfg.Watch.Died(c.peer)
			// Exiting takes processor time, and this thread may have a higher priority than the
			// thread that handles the failover. So wait until the failover is over.
			_, _ = blocking.Poll(nil, int(watchLinger.Milliseconds()))
			return
		}
		if c.p.closing.Load() || l.released.Load() || l.dead.Load() {
			return
		}
		// A futex can wake spuriously, so the loop checks the word again after the wait.
		err := blocking.Futex(word, futexWait, alive, &spell)
		if err != nil && err != unix.ETIMEDOUT && err != unix.EINTR && err != unix.EAGAIN {
			return
		}
	}
}

// startWatch starts a thread that waits for the death of the link's peer, if Config.Watch is set
// and the peer is alive.
func (c *caller) startWatch(l *link) {
	if c.p.cfg.Watch != nil && !l.life.dead() {
		l.watched.Store(true)
		c.p.running.Go(func() { c.watch(l) })
	}
}
