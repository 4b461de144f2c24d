package ring

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// origin is the zero of deadlines. They are counted on the monotonic clock.
var origin = time.Now()

// direction is what reads or what writes have in common: a lock, a deadline, and a way to sleep.
type direction struct {
	sync.Mutex               // held by the call that is under way
	woken      chan struct{} // has room for one wake-up
	deadline   atomic.Int64  // ns since origin; 0: none
	timer      *time.Timer
}

func (d *direction) wake() {
	select {
	case d.woken <- struct{}{}:
	default:
	}
}

func (d *direction) setDeadline(t time.Time) {
	if t.IsZero() {
		d.deadline.Store(0)
	} else {
		d.deadline.Store(max(int64(t.Sub(origin)), 1))
	}
	d.wake()
}

// left is the time until the deadline.
func (d *direction) left() time.Duration {
	deadline := d.deadline.Load()
	if deadline == 0 {
		return math.MaxInt64
	}
	return time.Duration(deadline) - time.Since(origin)
}

func (d *direction) expired() bool { return d.left() <= 0 }

// sleep waits for wake or for the deadline. The caller holds the lock.
func (d *direction) sleep() {
	if d.timer == nil {
		d.timer = time.NewTimer(d.left())
	} else {
		d.timer.Reset(d.left())
	}
	select {
	case <-d.woken:
		d.timer.Stop()
	case <-d.timer.C:
	}
}
