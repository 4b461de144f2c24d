package disk

import (
	"sync"
	"time"
)

// WithTimeout wraps a function that reads from a disk, for callers that must answer even if the
// disk hangs. When a read has taken longer than the timeout, the returned function gives the result
// of the previous read, or the zero value. Only one read runs at a time, so a hung disk blocks only
// one thread. Any goroutine may call the returned function.
func WithTimeout[T any](timeout time.Duration, read func() T) func() T {
	r := &reader[T]{timeout: timeout, read: read}
	return r.get
}

// reader is the state of a function from WithTimeout.
type reader[T any] struct {
	timeout time.Duration
	read    func() T

	mu       sync.Mutex
	last     T
	done     chan struct{} // is closed when the running read ends; nil if no read runs
	deadline time.Time     // of the running read
}

func (r *reader[T]) get() T {
	done, deadline := r.begin()
	select {
	case <-done:
	case <-time.After(time.Until(deadline)):
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last
}

// begin starts a read, unless one is running.
func (r *reader[T]) begin() (done <-chan struct{}, deadline time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done == nil {
		r.done = make(chan struct{})
		r.deadline = time.Now().Add(r.timeout)
		go r.run()
	}
	return r.done, r.deadline
}

func (r *reader[T]) run() {
	result := r.read()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = result
	close(r.done)
	r.done = nil
}
