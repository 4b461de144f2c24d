package thread

import (
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// realtimeFor is how long the loop keeps real-time priority after Hurry, in ns, unless Calm
	// ends it earlier. It is several times as long as a change of leader takes. It must not be much
	// longer: the loop may be waiting for an ordinary thread, and real-time priority can keep that
	// thread from running.
	realtimeFor = int64(2 * time.Millisecond)
	// slice is the loop's time slice as an ordinary thread, in ns. It is the shortest that the
	// scheduler accepts.
	slice = 100_000

	schedNormal, schedRR, schedBatch, schedIdle = 0, 2, 3, 5

	loopPriority = 1 // the lowest real-time priority
	// watchPriority is the priority of the thread of a Watch. It is higher than loopPriority, so
	// that the real-time loop of another replica cannot take the processor from that thread.
	watchPriority        = 2
	schedFlagResetOnFork = 1 // threads that the runtime starts from this thread are ordinary
	timerSlack           = 1 // in ns; the kernel's default would make each sleep 50 µs longer
)

// Turns sets the scheduling class and priority of a loop's thread.
type Turns struct {
	id       atomic.Int32 // the thread's id; 0 before Begin
	ordinary atomic.Bool  // set if real-time priority is not configured, or not possible
	until    atomic.Int64 // when real-time priority ends, in ns; 0 while the thread is ordinary

	mu  sync.Mutex     // held while the scheduling class changes
	own unix.SchedAttr // the thread's attributes as an ordinary thread
}

// Begin sets up the calling thread, which must be locked to its goroutine. Hurry has an effect only
// if realtime is true and the system allows it. The thread keeps the scheduling policy and the nice
// value that the program was started with.
func (t *Turns) Begin(realtime bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own, err := ordinaryAttributes(0)
	t.own = own
	// A thread that is already real-time gains nothing from Hurry, and would lose its own priority.
	t.ordinary.Store(!realtime || err != nil || !fair(own.Policy))
	t.id.Store(int32(unix.Gettid()))
	if err == nil && fair(own.Policy) {
		t.settle()
	}
}

// Hurry gives the thread real-time priority for 2 ms. now is the time by the loop's clock, in ns.
// Any goroutine may call it.
func (t *Turns) Hurry(now int64) {
	id := int(t.id.Load())
	if id == 0 || t.ordinary.Load() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.until.Load() == 0 {
		// Read the attributes again, because an operator may have changed them with renice or chrt.
		own, err := ordinaryAttributes(id)
		if err != nil || !fair(own.Policy) {
			return
		}
		t.own = own
		if makeRealtime(id, loopPriority) != nil {
			t.ordinary.Store(true)
			return
		}
	}
	t.until.Store(now + realtimeFor)
}

// Turn ends the real-time priority when its time is over, and costs system calls only then. The
// loop calls it on its own thread at the beginning of each iteration. The argument now is in ns.
func (t *Turns) Turn(now int64) {
	if until := t.until.Load(); until != 0 && now > until {
		t.end(now)
	}
}

// Calm makes the next call of Turn end the real-time priority.
func (t *Turns) Calm() {
	if until := t.until.Load(); until != 0 {
		t.until.CompareAndSwap(until, 1)
	}
}

// end makes the thread ordinary again, unless another call of Hurry has extended the time.
func (t *Turns) end(now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now > t.until.Load() {
		t.settle()
		t.until.Store(0)
	}
}

// settle gives the calling thread its ordinary attributes. It also sets the timer slack for exact
// sleeps, because a change of the scheduling class resets it.
func (t *Turns) settle() {
	_ = unix.SchedSetAttr(0, &t.own, 0)
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0)
}

// makeCallerRealtime makes the calling thread permanently real-time, if real-time priority is
// configured and the system allows it. It is for the thread of a Watch, not for the loop's thread.
func (t *Turns) makeCallerRealtime() {
	if own, err := ordinaryAttributes(0); err == nil && fair(own.Policy) && !t.ordinary.Load() {
		_ = makeRealtime(0, watchPriority)
	}
}

// ordinaryAttributes reads a thread's scheduling policy and nice value. The id 0 means the calling
// thread. The result can be set again without privileges: according to sched(7), only lowering the
// nice value or clearing the reset-on-fork flag needs CAP_SYS_NICE.
func ordinaryAttributes(id int) (unix.SchedAttr, error) {
	now, err := unix.SchedGetAttr(id, 0)
	if err != nil {
		return unix.SchedAttr{}, err
	}
	return unix.SchedAttr{
		Size: unix.SizeofSchedAttr, Policy: now.Policy, Nice: now.Nice, Runtime: slice, Flags: schedFlagResetOnFork,
	}, nil
}

// fair reports whether the policy is an ordinary one, under which threads share processors
// according to their nice values.
func fair(policy uint32) bool {
	return policy == schedNormal || policy == schedBatch || policy == schedIdle
}

// makeRealtime makes a thread real-time, with the given priority.
func makeRealtime(id int, priority uint32) error {
	attr := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: schedRR, Priority: priority, Flags: schedFlagResetOnFork}
	return unix.SchedSetAttr(id, &attr, 0)
}

// Nap sleeps on the calling thread, and bypasses the Go scheduler. Otherwise the scheduler would
// give the loop's processor (P) to other goroutines, and the loop would have to wait for a P when
// it wakes. Keep d short, because the sleep can delay a stop of the world by that long.
func Nap(d time.Duration) {
	ts := unix.NsecToTimespec(int64(d))
	unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&ts)), 0, 0)
}

// Yield gives the processor to another thread of the same priority, if one is waiting for it.
// Without Yield, that thread would wait for the scheduler's next tick.
func Yield() { unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }
