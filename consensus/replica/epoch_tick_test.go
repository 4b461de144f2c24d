package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

// A settled member wakes up seldom, but its ticks keep pace with the time. When the cluster stops,
// it passes on none of the ticks that it has slept through.
func TestASettledMemberWakesSeldomForItsTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(Config{}, timed{})
		r.running.Store(true)
		r.led.Store(true)
		r.status.Store(new(Status))
		s := &storage{r: r}
		s.counts.Store(true)
		owed := 0
		wakeUps := func(ticks int) (n int) {
			for range ticks {
				r.publishedAt.Store(Now())
				before := time.Now()
				s.awaitTick(&owed)
				if time.Since(before) > 0 {
					n++
				}
			}
			return n
		}
		wakeUps(calmTicks + 1)
		began := time.Now()
		if n := wakeUps(50); n != 10 || time.Since(began) != time.Second {
			t.Errorf("50 ticks took %d wake-ups and %v", n, time.Since(began))
		}
		r.led.Store(false)
		if n := wakeUps(50); n != 50 {
			t.Errorf("without a leader, 50 ticks took %d wake-ups", n)
		}
	})
}
