package thread

import (
	"testing"

	"golang.org/x/sys/unix"
)

// When its real-time priority ends, a thread gets back its previous scheduling policy and nice
// value. That also holds if they were changed after Turns.Begin, and if the thread has no
// privileges.
func TestStandingReturns(t *testing.T) {
	for _, before := range []struct {
		name         string
		policy       uint32
		nice         int32
		unprivileged bool
	}{
		{"ordinary", schedNormal, 0, false}, {"nice", schedNormal, 7, false}, {"batch", schedBatch, 3, false}, {"idle", schedIdle, 0, false},
		{"ordinary without privileges", schedNormal, 0, true}, {"nice without privileges", schedNormal, 7, true},
	} {
		t.Run(before.name, func(t *testing.T) {
			l := newLoop(t)
			set := func(policy uint32, nice int32) {
				l.on(func() {
					a := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: policy, Nice: nice, Flags: schedFlagResetOnFork}
					if err := unix.SchedSetAttr(0, &a, 0); err != nil {
						t.Errorf("policy %d, nice %d: %v", policy, nice, err)
					}
				})
			}
			is := func(when string, policy uint32, nice int32) {
				t.Helper()
				if a := l.attr(t); a.Policy != policy || policy != schedRR && a.Nice != nice {
					t.Errorf("%s: policy %d, nice %d; want %d and %d", when, a.Policy, a.Nice, policy, nice)
				}
			}
			set(before.policy, before.nice)
			if before.policy == schedIdle {
				// With SCHED_IDLE, the system call does not set the nice value. So the thread keeps
				// the nice value of the test's process.
				before.nice = l.attr(t).Nice
			}
			if before.unprivileged {
				l.on(func() { becomeNobody(t) })
			}
			var turns Turns
			l.on(func() { turns.Begin(true) })
			is("at the start", before.policy, before.nice)
			turns.Hurry(1)
			l.on(func() { turns.Turn(2 + realtimeFor) })
			is("after a haste", before.policy, before.nice)
			if before.policy == schedIdle {
				return
			}
			set(before.policy, before.nice+2) // as the command renice would
			turns.Hurry(3 + realtimeFor)
			l.on(func() { turns.Turn(4 + 2*realtimeFor) })
			is("after renice and a haste", before.policy, before.nice+2)
		})
	}
}

// becomeNobody drops all privileges of the calling thread only. The other threads keep theirs, so
// they can still raise this thread's priority with Turns.Hurry.
func becomeNobody(t *testing.T) {
	const nobody = 65534
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, nobody, nobody, nobody); errno != 0 && unix.Geteuid() == 0 {
		t.Error(errno)
	}
}

// A thread that an operator has made real-time keeps its policy and priority.
func TestRealTimeThreadIsLeftAlone(t *testing.T) {
	l := newLoop(t)
	a := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: schedRR, Priority: 9}
	var err error
	l.on(func() { err = unix.SchedSetAttr(0, &a, 0) })
	if err != nil {
		t.Skipf("this system gives no real-time threads: %v", err)
	}
	var turns Turns
	l.on(func() { turns.Begin(true) })
	turns.Hurry(1)
	l.on(func() { turns.Turn(2 + realtimeFor) })
	if got := l.attr(t); got.Policy != schedRR || got.Priority != 9 {
		t.Errorf("policy %d, priority %d", got.Policy, got.Priority)
	}
}
