package journal

import (
	"sync/atomic"
	"time"
	"unsafe"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

// sleeper lets the writer's thread sleep until it is woken. It is a futex: the loop's thread never
// enters the Go scheduler, so a goroutine that it wakes through a channel waits until another
// thread finds it.
type sleeper struct{ word atomic.Uint32 }

const (
	awake    = 0
	sleeping = 1 // until a record is appended, or the journal is closed

	futexWaitPrivate = 0 | 128
	futexWakePrivate = 1 | 128
)

// prepare announces a sleep. The caller then looks for work once more, so that no record is missed.
func (s *sleeper) prepare(how uint32) { s.word.Store(how) }

// sleep waits for at most so long.
func (s *sleeper) sleep(d time.Duration) {
	if how := s.word.Load(); how != awake {
		ts := unix.NsecToTimespec(int64(d))
		_ = blocking.Futex((*uint32)(unsafe.Pointer(&s.word)), futexWaitPrivate, how, &ts)
	}
	s.word.Store(awake)
}

// wake ends a sleep; the loop calls it.
func (s *sleeper) wake() {
	if s.word.Load() == sleeping && s.word.CompareAndSwap(sleeping, awake) {
		s.signal()
	}
}

func (s *sleeper) signal() {
	_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&s.word)), futexWakePrivate, 1, 0, 0, 0)
}
