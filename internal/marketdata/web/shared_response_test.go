package web

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// An answer goes to all callers that asked before its computation began, and to no later caller.
func TestSharedAnswer(t *testing.T) {
	begun, end := make(chan int), make(chan struct{})
	calls := 0
	s := Shared[int]{Make: func() (int, error) {
		calls++
		begun <- calls
		<-end
		return calls, nil
	}}
	answers := make(chan int, 10)
	ask := func() {
		n, _ := s.Ask()
		answers <- n
	}
	go ask()
	<-begun
	waiting := func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.next != nil
	}
	for range 9 {
		go ask()
	}
	for !waiting() {
		time.Sleep(time.Millisecond)
	}
	end <- struct{}{}
	if n := <-answers; n != 1 {
		t.Fatalf("the first has answer %d", n)
	}
	go func() {
		for range begun {
			end <- struct{}{}
		}
	}()
	for range 9 {
		if n := <-answers; n < 2 {
			t.Errorf("somebody has an answer that was begun before he asked")
		}
	}
}

// Many concurrent callers must cause only a few computations, which never overlap.
func TestSharedAnswersAreMadeOneByOne(t *testing.T) {
	var running, calls atomic.Int32
	s := Shared[int]{Rest: 2, Make: func() (int, error) {
		if running.Add(1) != 1 {
			t.Error("two at a time")
		}
		calls.Add(1)
		time.Sleep(5 * time.Millisecond)
		running.Add(-1)
		return 0, nil
	}}
	began := time.Now()
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			for range 3 {
				_, _ = s.Ask()
			}
		})
	}
	all.Wait()
	if most := time.Since(began)/(15*time.Millisecond) + 1; time.Duration(calls.Load()) > most {
		t.Errorf("%d answers in %v: it rests twice as long as it works", calls.Load(), time.Since(began))
	}
}

// A panic in Make must be raised again in the caller of Ask, which can recover from it.
func TestSharedPanic(t *testing.T) {
	s := Shared[int]{Make: func() (int, error) { panic("a fault") }}
	defer func() {
		if recover() == nil {
			t.Error("nobody hears of it")
		}
	}()
	_, _ = s.Ask()
}
