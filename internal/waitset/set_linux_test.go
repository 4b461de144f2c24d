package waitset

import (
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The tests sleep for an hour. So a lost wake-up ends them by their timeout.

func open(t *testing.T) *Set {
	s, err := Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestNoWakeUpIsLost(t *testing.T) {
	for _, coarse := range []bool{false, true} {
		s := open(t)
		s.coarse = coarse
		var sent atomic.Int64
		taken := make(chan struct{})
		const rounds = 2000
		go func() {
			for range rounds {
				sent.Add(1)
				s.Wake()
				<-taken
			}
		}()
		for seen := int64(0); seen < rounds; {
			s.Begin()
			if sent.Load() > seen {
				seen++
				taken <- struct{}{}
			} else {
				s.Wait(time.Hour, time.Hour)
			}
		}
	}
}

func TestWaitCallsTheReadyDescriptors(t *testing.T) {
	s := open(t)
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(pair[0])
	defer unix.Close(pair[1])
	calls := 0
	w, err := s.Add(pair[0], func() { calls++ })
	if err != nil {
		t.Fatal(err)
	}
	expect := func(when string, want int) {
		t.Helper()
		calls = 0
		s.Wait(0, time.Hour)
		if calls != want {
			t.Errorf("%s: %d calls, want %d", when, calls, want)
		}
	}
	expect("without input", 0)
	w.Await(Writable)
	expect("with room", 1)
	w.Await(Readable)
	if _, err := Send(pair[1], []byte{1}); err != nil {
		t.Fatal(err)
	}
	expect("with input", 1)
	expect("with unread input", 1)
	w.Remove()
	expect("after Remove", 0)
}

func TestALoopThatStopsWaitingIsAbsent(t *testing.T) {
	s := open(t)
	<-s.Absent() // it has not begun
	for range 3 {
		s.Wait(0, time.Hour)
		select {
		case <-s.Absent():
			t.Fatal("a loop that has just waited is absent")
		default:
		}
		s.Wait(0, time.Millisecond)
		<-s.Absent()
	}
}
