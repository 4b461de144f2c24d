package web

import (
	"fmt"
	"runtime/debug"
	"sync"
	"time"
)

// Shared is an answer that costs much: it is made once for all who wait for it, one at a time, and
// only for a part of the time. Nobody gets one that was begun before he asked, since it may lack
// what he knows.
type Shared[A any] struct {
	// Make makes the answer.
	Make func() (A, error)
	// Rest is how many times as long as Make took the next one has to wait, unless there was an
	// error.
	Rest int

	mu      sync.Mutex
	next    *made[A] // for those who ask now; not begun yet
	running bool
}

// made is an answer for several who ask.
type made[A any] struct {
	done   chan struct{}
	answer A
	err    error
	fault  string // a panic of Make, which all who asked get
}

// restAtMost bounds the wait for the next answer, restFrom is how long Make has to take for one.
const (
	restAtMost = 2 * time.Second
	restFrom   = time.Millisecond
)

// Ask waits for an answer. It belongs to others too and must not be changed.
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

// run makes answers as long as somebody waits for one.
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
