package thread

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// loop is a separate thread that runs functions for a test, and ends with the test.
type loop struct{ run chan func() }

func newLoop(t *testing.T) loop {
	l := loop{run: make(chan func())}
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with this goroutine
		for f := range l.run {
			f()
		}
	}()
	t.Cleanup(func() { close(l.run) })
	return l
}

// on runs f on the loop's thread, and waits for it.
func (l loop) on(f func()) {
	done := make(chan struct{})
	l.run <- func() {
		defer close(done)
		f()
	}
	<-done
}

// attr returns the scheduling attributes of the loop's thread.
func (l loop) attr(t *testing.T) (a unix.SchedAttr) {
	t.Helper()
	l.on(func() {
		got, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			t.Error(err)
			return
		}
		a = *got
	})
	return a
}

// hurried returns the scheduling class that a thread should have after Turns.Hurry. That is
// real-time if the system allows it for this process. hurried finds that out without using the type
// Turns.
func hurried(t *testing.T) (class uint32) {
	newLoop(t).on(func() {
		a := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: schedRR, Priority: watchPriority}
		if unix.SchedSetAttr(0, &a, 0) == nil {
			class = schedRR
		}
	})
	return class
}

// A loop has real-time priority for 2 ms after the last call of Hurry.
func TestHurriedForAWhile(t *testing.T) {
	want := hurried(t)
	l := newLoop(t)
	var turns Turns
	turns.Hurry(1) // has no effect before Begin
	l.on(func() { turns.Begin(true) })
	const start, again = 1000, 1000 + realtimeFor/2
	for _, step := range []struct {
		now   int64
		hurry bool
		class uint32
	}{
		{0, false, schedNormal}, {start, true, want}, {start + 1, false, want}, {again, true, want}, {start + realtimeFor + 1, false, want},
		{again + realtimeFor, false, want}, {again + realtimeFor + 1, false, schedNormal}, {again + 3*realtimeFor, true, want}, {again + 5*realtimeFor, false, schedNormal},
	} {
		if step.hurry {
			turns.Hurry(step.now) // called from another thread than the loop's
		}
		l.on(func() { turns.Turn(step.now) })
		if a := l.attr(t); a.Policy != step.class {
			t.Errorf("at %d ns: class %d, want %d", step.now, a.Policy, step.class)
		} else if a.Flags&schedFlagResetOnFork == 0 {
			t.Errorf("at %d ns: threads started from it would be like it", step.now)
		}
		l.on(func() {
			if slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err != nil || slack > timerSlack {
				t.Errorf("at %d ns: its naps may be %d ns late (%v)", step.now, slack, err)
			}
		})
	}
}

func TestNeverHurriedUnlessAskedFor(t *testing.T) {
	l := newLoop(t)
	var turns Turns
	l.on(func() { turns.Begin(false) })
	turns.Hurry(1)
	if a := l.attr(t); a.Policy != schedNormal {
		t.Errorf("class %d", a.Policy)
	}
}

// The Watch's own thread is real-time. When a process dies, the Watch gives the loop real-time
// priority and wakes it.
func TestWatch(t *testing.T) {
	want := hurried(t)
	l, own := newLoop(t), newLoop(t)
	var turns Turns
	l.on(func() { turns.Begin(true) })
	woken := false
	w := Watch{Turns: &turns, Clock: func() int64 { return 1 }, Wake: func() { woken = true }}
	own.on(w.Begin)
	if a := own.attr(t); a.Policy != want {
		t.Errorf("the watch's thread is of class %d, want %d", a.Policy, want)
	}
	if a := l.attr(t); a.Policy != schedNormal {
		t.Errorf("the loop's thread is of class %d before anyone died", a.Policy)
	}
	w.Died(2)
	if a := l.attr(t); a.Policy != want || !woken {
		t.Errorf("the loop's thread is of class %d, want %d; woken %v", a.Policy, want, woken)
	}
}
