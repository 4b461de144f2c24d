//go:build long || race

package server

import (
	"testing"
	"time"
)

// The test takes the loop's place, so that it can choose the times.
func TestTheStatusIsBuiltOnDemand(t *testing.T) {
	r := runSingleReplica(t)
	r.do(func() {
		now := r.statusPublishedAt.Load()
		defer r.statusPublishedAt.Store(now)
		builds := func(d time.Duration) (n int) {
			for end := now + int64(d); now < end; {
				now += statusEvery
				old := r.status.Load()
				r.tendStatus(now)
				if r.status.Load() != old {
					n++
				}
			}
			return n
		}
		builds(time.Second)
		if n := builds(time.Second); n != 10 {
			t.Errorf("an idle replica built its status %d times in a second", n)
		}
		r.statusWanted.Store(true)
		if n := builds(20 * time.Millisecond); n != 1 {
			t.Errorf("%d statuses were built for one request", n)
		}
		r.history = r.history.Add(time.Second)
		if n := builds(20 * time.Millisecond); n != 1 {
			t.Errorf("%d statuses were built for one change of the outline", n)
		}
		r.history = r.history.Add(-time.Second)
	})
}
