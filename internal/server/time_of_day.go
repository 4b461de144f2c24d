package server

import (
	"sync/atomic"
	"time"

	"exchange/internal/config"
)

// timeOfDay is the time that a leader stamps its commands with, and that decides when a day begins
// and when an order ends. It is that of this host's clock while a majority of the replicas' clocks
// agree with it. When that clock alone jumps, time goes on by the monotonic clock.
type timeOfDay struct {
	ahead  atomic.Int64 // of the monotonic clock, ns
	agreed atomic.Bool  // a majority's clocks have agreed with it since the start
}

// clocksAgree is how far clocks that agree may be apart.
const clocksAgree = int64(time.Second)

func newTimeOfDay(c *config.Config) *timeOfDay {
	t := &timeOfDay{}
	t.ahead.Store(clockAhead() + clockError(c))
	return t
}

// now is the time in ns since the Unix epoch.
func (t *timeOfDay) now() int64 { return monotonic() + t.ahead.Load() }

// clockAhead is how far this host's clock is ahead of the monotonic one. The shortest of some looks
// counts: others were interrupted.
func clockAhead() (ahead int64) {
	for look, shortest := 0, int64(1<<62); look < 5; look++ {
		before := monotonic()
		wall := time.Now().UnixNano()
		if took := monotonic() - before; took < shortest {
			shortest, ahead = took, wall-before-took/2
		}
	}
	return ahead
}

func clockError(c *config.Config) int64 {
	if c.ClockError == nil {
		return 0
	}
	return int64(c.ClockError())
}

// follow takes the time from the clocks: how far this host's is ahead of its monotonic one, and how
// far the other voters' are. With no majority for any, time goes on as before. jumped: another time
// than that of this host's clock is in use, or none is agreed on.
func (t *timeOfDay) follow(own int64, votes bool, others []int64, majority int) (jumped bool) {
	clocks := others
	if votes {
		clocks = append([]int64{own}, others...)
	}
	for _, c := range append([]int64{own, t.ahead.Load()}, others...) {
		agree := 0
		for _, other := range clocks {
			if max(c-other, other-c) <= clocksAgree {
				agree++
			}
		}
		if agree >= majority {
			t.ahead.Store(c)
			t.agreed.Store(true)
			return c != own
		}
	}
	return true
}
