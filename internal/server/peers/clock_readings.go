package peers

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// The Monitor reads the other replicas' clocks, and passes the readings to the Clock, which keeps
// the time that the replicas agree on. Normally the readings come with the answers when replicas
// compare their state hashes. A replica that has just started has no hash to compare, so it
// requests the voters' status instead (readFirstClocks).

const (
	// A slow answer gives an inexact reading of a clock. exactRoundTrip is the longest round trip
	// for a reading that the metrics show. roughRoundTrip is the longest round trip for a reading
	// that the Clock uses.
	exactRoundTrip, roughRoundTrip = 50 * time.Millisecond, 800 * time.Millisecond
	// firstReadingsEvery is how often a starting replica reads the clocks until it knows the time.
	firstReadingsEvery = 10 * time.Millisecond
)

// OwnClock returns how far this host's time of day is ahead of the monotonic clock, in ns. It
// measures five times and uses the fastest measurement, because the slower ones may have been
// interrupted.
func OwnClock(c *config.Config) (ahead int64) {
	for look, shortest := 0, int64(1<<62); look < 5; look++ {
		before := replica.Now()
		wall := time.Now().UnixNano()
		took := replica.Now() - before
		if took < shortest {
			shortest, ahead = took, wall-before-took/2
		}
	}
	return ahead + int64(clockError(c))
}

// TimeOf returns what the Clock needs to know about a market's time. The arguments are the
// timestamp of the market's last command, and the current monotonic time.
func TimeOf(last, now int64) MarketTime {
	return MarketTime{HasState: true, Begun: last != 0, Last: last - now}
}

// noteClock stores a reading of another replica's two clocks. The parameter wall is that host's
// time of day. The parameter kept is the time that its Clock shows, or 0 if it has sent none. The
// reading is assumed to be from the middle of the round trip, so its error is at most half of the
// round trip. A reading that took longer than roughRoundTrip is dropped.
func (s *Monitor) noteClock(id int, wall, kept int64, asked time.Time) {
	took := time.Since(asked)
	middle := replica.Now() - int64(took/2)
	if wall == 0 || took > roughRoundTrip {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if took <= exactRoundTrip {
		s.clocks[id] = replicaapi.ClockOffset(wall, asked, asked.Add(took))
	}
	if !s.cfg.Seats().Has(id) || asked.Before(s.timeSetAt) {
		return
	}
	s.ahead[id] = wall - middle
	delete(s.kept, id)
	if kept != 0 {
		s.kept[id] = kept - middle
	}
}

// keptTime returns the time of this replica's Clock for other replicas to adopt, in ns since the
// Unix epoch. It returns 0 until a majority has agreed with that time.
func (s *Monitor) keptTime() int64 {
	if s.r.Clock == nil || !s.r.Clock.Agreed() {
		return 0
	}
	return replica.Now() + s.r.Clock.Ahead()
}

// firstReadings has the state of readFirstClocks.
type firstReadings struct {
	at     time.Time
	asking [17]atomic.Bool // indexed by replica id; true while a request is in flight
}

// readFirstClocks reads the voters' clocks after a start. It is called every firstReadingsEvery
// until it returns false, which it does once a majority agrees. Each request has its own goroutine,
// so a voter that does not answer delays no other reading.
func (s *Monitor) readFirstClocks() (again bool) {
	clock := s.r.Clock
	settled := clock.Known() || clock.AwaitsOperator()
	if clock.Agreed() || s.r.Status() == nil || settled && time.Since(s.firstReadings.at) < compareEvery {
		return !clock.Agreed()
	}
	s.firstReadings.at = time.Now()
	s.followClocks()
	for _, m := range s.cfg.Others() {
		asking := &s.firstReadings.asking[m.ID]
		if m.Votes() && !asking.Swap(true) {
			go func() {
				defer asking.Store(false)
				s.readClock(m)
			}()
		}
	}
	return true
}

// ReadClocks reads the clocks of all voters now, and updates the Clock. It waits for the answers.
func (s *Monitor) ReadClocks() {
	var asking sync.WaitGroup
	for _, m := range s.cfg.Others() {
		if m.Votes() {
			asking.Go(func() { s.readClock(m) })
		}
	}
	asking.Wait()
	s.followClocks()
}

func (s *Monitor) readClock(m config.Member) {
	asked := time.Now()
	if status := statusOf(s.cfg, s.client, m); status != nil {
		s.noteClock(m.ID, status.Wall, status.Clock.Kept, asked)
		s.followClocks()
	}
}

// followClocks passes the current readings to the Clock, and logs any problem that they show.
func (s *Monitor) followClocks() {
	clock := s.r.Clock
	if clock == nil {
		return
	}
	var market MarketTime
	if status := s.r.Status(); status != nil && status.Commands > 0 {
		market = TimeOf(status.Time, replica.Now())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.readings()
	clock.Follow(r, market)
	if len(r.Voters) >= r.Majority { // otherwise too few voters have answered to judge the clocks
		s.logClocks(r.Own)
	}
}

// TimeWasSet is called when an operator has set the market's time. It drops the readings of the
// other clocks, which may be out of date, and calls Clock.TimeWasSet.
func (s *Monitor) TimeWasSet(before MarketTime, ahead int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.ahead)
	clear(s.kept)
	s.timeSetAt = time.Now()
	s.r.Clock.TimeWasSet(before, ahead)
}

// readings returns the current readings of the voters' clocks. The caller must hold s.mu.
func (s *Monitor) readings() Readings {
	seats := s.cfg.Seats()
	hasNoVote := func(id int, _ int64) bool { return !seats.Has(id) }
	maps.DeleteFunc(s.ahead, hasNoVote)
	maps.DeleteFunc(s.kept, hasNoVote)
	r := Readings{Own: OwnClock(s.cfg), Majority: seats.Majority()}
	r.Voters = slices.Sorted(maps.Values(s.ahead))
	r.Kept = slices.Sorted(maps.Values(s.kept))
	if seats.Has(s.cfg.ID) {
		r.Voters = append(r.Voters, r.Own)
	}
	return r
}

// logClocks logs a line when a problem with the clocks appears, changes or ends.
func (s *Monitor) logClocks(own int64) {
	clock, problem := s.r.Clock, ""
	majority, agrees := clock.Majority()
	switch {
	case clock.AwaitsOperator():
		problem = "the clocks are far ahead of the market's time, so the market stays closed. " + replicaapi.TimeAdvice
	case !clock.Known():
	case agrees && distance(majority, clock.Ahead()) > clocksAgree:
		problem = "the clocks have jumped, and the market's time does not follow. " + replicaapi.TimeAdvice
	case !agrees || majority != own:
		problem = "this host's clock differs from those of the other replicas; set it. " +
			"Meanwhile this replica keeps the time without it"
	}
	switch problem {
	case s.clockProblem:
	case "":
		s.log.Info().Msg("this host's clock agrees with those of the other replicas again")
	default:
		s.log.Error().Dur("ahead", time.Duration(own-clock.Ahead())).Msg(problem)
	}
	s.clockProblem = problem
}

// ClockStatus compares the market's time with the hosts' clocks. The argument is the timestamp of
// the market's last command.
func (s *Monitor) ClockStatus(last int64) replicaapi.ClockStatus {
	clock, now := s.r.Clock, replica.Now()
	status := replicaapi.ClockStatus{Kept: s.keptTime()}
	if clock == nil || last == 0 || !clock.Known() && !clock.AwaitsOperator() {
		return status
	}
	majority, agrees := clock.Majority()
	status.MarketAhead = max(last-now, clock.Ahead()) - majority
	status.NoMajority = !agrees
	status.Closed = clock.AwaitsOperator()
	return status
}

// ClocksReached reports whether the clocks of a majority of the voters have reached the given time,
// which is in ns since the Unix epoch. It counts this replica's own clock without reading it, so
// the caller must have checked that one.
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

// HostTime returns the time of this host's own clock, without regard to the other replicas' clocks.
func HostTime(c *config.Config) time.Time { return time.Now().Add(clockError(c)) }

// clockError returns how far a failure test has set this host's clock ahead.
func clockError(c *config.Config) time.Duration {
	if c.ClockError == nil {
		return 0
	}
	return c.ClockError()
}
