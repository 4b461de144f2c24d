package peers

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// Clock is the time that a leader stamps its commands with, and that decides when a day begins
// and when an order ends. It is that of this host's clock while a majority of the replicas' clocks
// agree with it. When that clock alone jumps, time goes on by the monotonic clock.
type Clock struct {
	ahead  atomic.Int64 // of the monotonic clock, ns
	agreed atomic.Bool  // a majority's clocks have agreed with it since the start
}

// clocksAgree is how far clocks that agree may be apart.
const clocksAgree = int64(time.Second)

// NewClock returns a clock that begins at this host's time.
func NewClock(c *config.Config) *Clock {
	t := &Clock{}
	t.ahead.Store(clockAhead() + int64(clockError(c)))
	return t
}

// Now returns the time in ns since the Unix epoch.
func (t *Clock) Now() int64 { return replica.Now() + t.ahead.Load() }

// clockAhead is how far this host's clock is ahead of the monotonic one. The shortest of some looks
// counts: others were interrupted.
func clockAhead() (ahead int64) {
	for look, shortest := 0, int64(1<<62); look < 5; look++ {
		before := replica.Now()
		wall := time.Now().UnixNano()
		if took := replica.Now() - before; took < shortest {
			shortest, ahead = took, wall-before-took/2
		}
	}
	return ahead
}

// follow takes the time from the clocks: how far this host's is ahead of its monotonic one, and how
// far the other voters' are. With no majority for any, time goes on as before. jumped: another time
// than that of this host's clock is in use, or none is agreed on.
func (t *Clock) follow(own int64, votes bool, others []int64, majority int) (jumped bool) {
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

// clockDoubt is how long an answer may take that the clocks are compared by.
const clockDoubt = 50 * time.Millisecond

// compareClocks notes how far another replica's time of day is ahead of ours: its answer is from
// the middle between the question and the answer, give or take half of that time. One that took
// long says too little.
func (s *Monitor) compareClocks(id int, wall int64, asked, answered time.Time) {
	if wall == 0 || answered.Sub(asked) > clockDoubt {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clocks[id] = replicaapi.ClockOffset(wall, asked, answered)
	if s.cfg.Seats().Has(id) {
		s.ahead[id] = wall - (replica.Now() - int64(time.Since(asked)/2))
	}
}

// followClocks takes the time of day from the clocks of a majority.
func (s *Monitor) followClocks() {
	if s.r.Clock == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	own := clockAhead() + int64(clockError(s.cfg))
	seats := s.cfg.Seats()
	maps.DeleteFunc(s.ahead, func(id int, _ int64) bool { return !seats.Has(id) })
	jumped := s.r.Clock.follow(own, seats.Has(s.cfg.ID), slices.Collect(maps.Values(s.ahead)), seats.Majority()) && s.r.Clock.agreed.Load()
	known := len(s.ahead)
	if seats.Has(s.cfg.ID) {
		known++
	}
	if known < seats.Majority() {
		return // the voters have changed, and are too far away or have not answered yet
	}
	if jumped && !s.jumped {
		s.log.Error().Dur("ahead", time.Duration(own-s.r.Clock.ahead.Load())).
			Msg("this host's clock differs from those of the other replicas; set it. Meanwhile this replica keeps the time without it")
	} else if !jumped && s.jumped {
		s.log.Info().Msg("this host's clock agrees with those of the other replicas again")
	}
	s.jumped = jumped
}

// ClocksReached reports whether the clocks of a majority have reached a time that this replica's
// time of day has reached, ns since the Unix epoch.
func (s *Monitor) ClocksReached(at int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	reached := 1
	for _, ahead := range s.ahead {
		if replica.Now()+ahead >= at {
			reached++
		}
	}
	return reached >= s.cfg.Seats().Majority()
}

// Agreed reports whether the clocks of a majority have agreed with this one since the start.
func (t *Clock) Agreed() bool { return t.agreed.Load() }

// HostTime returns the time of this host's clock, whatever the other replicas' clocks say.
func HostTime(c *config.Config) time.Time { return time.Now().Add(clockError(c)) }

// clockError returns how far a drill has set this host's clock ahead.
func clockError(c *config.Config) time.Duration {
	if c.ClockError == nil {
		return 0
	}
	return c.ClockError()
}
