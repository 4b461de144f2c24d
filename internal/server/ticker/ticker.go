// Package ticker calls a function at a fixed interval. The sub-packages of the server use it for
// their background work.
package ticker

import (
	"sync"
	"time"
)

// Ticker calls a function at a fixed interval, on its own goroutine. The zero value is ready to
// use. A Ticker starts at most once, and never after Stop.
type Ticker struct {
	begun   sync.Once
	done    chan struct{} // closed by Stop; nil if the Ticker was not started
	running sync.WaitGroup
}

// Start starts a goroutine that calls f at the given interval, until Stop is called.
func (t *Ticker) Start(every time.Duration, f func()) {
	t.StartWhile(every, func() bool {
		f()
		return true
	})
}

// StartWhile is like Start, but also stops when f returns false.
func (t *Ticker) StartWhile(every time.Duration, f func() bool) {
	t.begun.Do(func() {
		t.done = make(chan struct{})
		t.running.Go(func() {
			for tick := time.Tick(every); ; {
				select {
				case <-tick:
					if !f() {
						return
					}
				case <-t.done:
					return
				}
			}
		})
	})
}

// Stop ends the calls, and waits for a running call to return. It must be called only once.
func (t *Ticker) Stop() {
	t.begun.Do(func() {})
	if t.done != nil {
		close(t.done)
		t.running.Wait()
	}
}

// Stopping returns a channel that Stop closes. The called function can use it to end a wait early.
func (t *Ticker) Stopping() <-chan struct{} { return t.done }
