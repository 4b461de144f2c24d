package thread

import (
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// haste is how long a loop has real-time priority after Hurry, ns: several times as long as a
	// change of leader takes, but no longer, since the loop may wait for an ordinary thread.
	haste = int64(2 * time.Millisecond)
	// slice is the time slice of an ordinary loop, ns: the shortest that the scheduler accepts.
	slice = 100_000

	schedNormal, schedRR, schedBatch, schedIdle = 0, 2, 3, 5

	loopPriority = 1 // the lowest of its class
	// a real-time loop must not take the processor from another loop's watch
	watchPriority        = 2
	schedFlagResetOnFork = 1 // threads that the runtime starts from this one are ordinary
	timerSlack           = 1 // ns; the kernel otherwise makes naps 50 µs longer
)

// Turns sets the scheduling class and priority of a loop's thread.
type Turns struct {
	id       atomic.Int32 // the thread; 0: not yet known
	ordinary atomic.Bool  // never real-time: not configured, or refused by the system
	until    atomic.Int64 // real-time until then, ns; 0: ordinary

	mu  sync.Mutex     // held while the class changes
	own unix.SchedAttr // the ordinary attributes
}

// Begin sets up the calling thread, which must be locked to its goroutine. With realtime, Hurry has
// an effect where the system allows it. Policy and nice value stay those that the program was
// started with.
func (t *Turns) Begin(realtime bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own, err := ownStanding(0)
	t.own = own
	// A thread that is real-time already gains nothing from Hurry, and would lose its own priority.
	t.ordinary.Store(!realtime || err != nil || !fair(own.Policy))
	t.id.Store(int32(unix.Gettid()))
	if err == nil && fair(own.Policy) {
		t.settle()
	}
}

// Hurry gives the thread real-time priority for 2 ms from now, ns by the loop's clock. Any
// goroutine may call it.
func (t *Turns) Hurry(now int64) {
	id := int(t.id.Load())
	if id == 0 || t.ordinary.Load() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.until.Load() == 0 {
		own, err := ownStanding(id) // an operator may have changed it with renice or chrt
		if err != nil || !fair(own.Policy) {
			return
		}
		t.own = own
		if ahead(id, loopPriority) != nil {
			t.ordinary.Store(true)
			return
		}
	}
	t.until.Store(now + haste)
}

// Turn is called at the beginning of each turn of the loop, on its thread, with the time in ns. It
// costs a system call only when the real-time priority ends.
func (t *Turns) Turn(now int64) {
	if until := t.until.Load(); until != 0 && now > until {
		t.end(now)
	}
}

// Calm ends the real-time priority with the next turn.
func (t *Turns) Calm() {
	if until := t.until.Load(); until != 0 {
		t.until.CompareAndSwap(until, 1)
	}
}

// end makes the thread ordinary again, unless Hurry was called once more.
func (t *Turns) end(now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now > t.until.Load() {
		t.settle()
		t.until.Store(0)
	}
}

// settle gives the calling thread its ordinary attributes and exact sleeps, which a change of class
// resets.
func (t *Turns) settle() {
	_ = unix.SchedSetAttr(0, &t.own, 0)
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0)
}

// aheadHere makes the calling thread, which is not the loop's, permanently real-time.
func (t *Turns) aheadHere() {
	if own, err := ownStanding(0); err == nil && fair(own.Policy) && !t.ordinary.Load() {
		_ = ahead(0, watchPriority)
	}
}

// ownStanding reads a thread's policy and nice value in a form that can be set again without
// privileges: by sched(7) only a lower nice value or a cleared reset-on-fork flag needs
// CAP_SYS_NICE. Thread 0 is the calling one.
func ownStanding(id int) (unix.SchedAttr, error) {
	now, err := unix.SchedGetAttr(id, 0)
	if err != nil {
		return unix.SchedAttr{}, err
	}
	return unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: now.Policy, Nice: now.Nice, Runtime: slice, Flags: schedFlagResetOnFork}, nil
}

// fair tells whether threads of the policy share processors by their nice values.
func fair(policy uint32) bool {
	return policy == schedNormal || policy == schedBatch || policy == schedIdle
}

// ahead makes a thread real-time.
func ahead(id int, priority uint32) error {
	attr := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: schedRR, Priority: priority, Flags: schedFlagResetOnFork}
	return unix.SchedSetAttr(id, &attr, 0)
}

// Nap sleeps on the calling thread and bypasses the Go scheduler, which would give the loop's
// processor (P) to other goroutines, so that the loop had to wait for one when it wakes. d bounds
// the delay for a stop of the world.
func Nap(d time.Duration) {
	ts := unix.NsecToTimespec(int64(d))
	unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&ts)), 0, 0)
}

// Yield runs another thread of the same priority that waits for this processor, if there is one.
// Otherwise that thread waits for the scheduler's tick.
func Yield() { unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }
