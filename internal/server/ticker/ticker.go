// Package ticker calls a function at an interval, for the parts of the server.
package ticker

import (
	"sync"
	"time"
)

// Ticker calls a function at an interval, on a goroutine of its own. Its zero value is ready. It
// starts at most once, and not after Stop.
type Ticker struct {
	begun   sync.Once
	done    chan struct{} // closed by Stop; nil: it was not started
	running sync.WaitGroup
}

// Start begins to call f.
func (t *Ticker) Start(every time.Duration, f func()) {
	t.StartWhile(every, func() bool {
		f()
		return true
	})
}

// StartWhile begins to call f, until f returns false.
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

// Stop waits until the function has returned. It is called once.
func (t *Ticker) Stop() {
	t.begun.Do(func() {})
	if t.done != nil {
		close(t.done)
		t.running.Wait()
	}
}

// Stopping returns a channel that Stop closes. The function may wait on it.
func (t *Ticker) Stopping() <-chan struct{} { return t.done }
