package web

import (
	"fmt"
	"runtime/debug"
	"sync"
	"time"
)

// Shared computes an expensive answer once for all callers that are waiting for it. Only one
// computation runs at a time, with pauses in between. A caller never gets an answer whose
// computation began before its call, because that answer could lack changes that the caller already
// knows of.
type Shared[A any] struct {
	// Make computes the answer.
	Make func() (A, error)
	// Rest sets the pause after each computation, as a multiple of the time that Make took. The
	// pause is at most 2 s. There is no pause after an error, or if Make took less than 1 ms.
	Rest int

	mu      sync.Mutex
	next    *made[A] // the next computation, which new callers join; it has not started
	running bool
}

// made is the result of one computation, which several callers share.
type made[A any] struct {
	done   chan struct{}
	answer A
	err    error
	fault  string // text of a panic in Make, which Ask raises again in each caller
}

// restAtMost is the longest pause after a computation. A computation that takes less than restFrom
// has no pause.
const (
	restAtMost = 2 * time.Second
	restFrom   = time.Millisecond
)

// Ask waits for the next answer, and returns it. Other callers get the same answer, so the caller
// must not change it.
func (s *Shared[A]) Ask() (A, error) {
	s.mu.Lock()
	if s.next == nil {
		s.next = &made[A]{done: make(chan struct{})}
	}
	mine := s.next
	if !s.running {
		s.running = true
		go s.run()
	}
	s.mu.Unlock()
	<-mine.done
	if mine.fault != "" {
		panic(mine.fault)
	}
	return mine.answer, mine.err
}

// run computes answers until no caller is waiting.
func (s *Shared[A]) run() {
	for {
		s.mu.Lock()
		now := s.next
		s.next = nil
		if now == nil {
			s.running = false
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		began := time.Now()
		s.make(now)
		took := time.Since(began)
		close(now.done)
		if took >= restFrom && now.err == nil {
			time.Sleep(min(time.Duration(s.Rest)*took, restAtMost))
		}
	}
}

func (s *Shared[A]) make(now *made[A]) {
	defer func() {
		if p := recover(); p != nil {
			now.fault = fmt.Sprintf("%v\n%s", p, debug.Stack())
		}
	}()
	now.answer, now.err = s.Make()
}
