package peers

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/planted"
)

// Clock is the time that a leader stamps its commands with, and that decides when a day begins and
// when an order ends. It is kept as an offset from the monotonic clock, so no host's clock moves it
// by itself:
//
//   - At a start it takes the time that a running voter keeps. If there is none, it takes the time
//     on which a majority of the clocks agrees, unless that is too long after the market's time.
//   - If no majority agrees at a start, it waits a little for all clocks. It takes the earliest
//     that can be right, provided that a majority of the clocks has reached it. Otherwise it goes
//     on from the market's time.
//   - Clocks that are long before the market's time cannot be right. While a majority of them
//     agrees, the market's time stands, and their correction counts as a start.
//   - Afterwards it follows a majority of the clocks, except through a large jump.
//
// An operator can make it follow where it does not by itself (Confirm). Any goroutine may call the
// methods. All times in this file are offsets from the monotonic clock, in ns.
type Clock struct {
	// FollowsJumps switches both limits off. It is set before the first Follow.
	FollowsJumps bool

	ahead atomic.Int64
	trust atomic.Int32 // a trust

	mu       sync.Mutex
	readings Readings
	market   MarketTime // at the last decision
}

// trust is how far the time of a Clock can be relied on.
type trust int32

const (
	unknown  trust = iota // too few clocks have been read
	tooFar                // every clock that can be right is too long after the market's time
	doubted               // too few clocks can be right, so the start is decided again when they change
	possible              // no majority has agreed yet, and it is the earliest clock that can be right
	agreed
)

const (
	// clocksAgree is how far clocks that agree may be apart.
	clocksAgree = int64(time.Second)
	// largestJump is the largest jump of the clocks that a running market follows.
	largestJump = int64(10 * time.Minute)
	// longestStop is how far the clocks may be ahead of the market's time at a start.
	longestStop = int64(100 * 24 * time.Hour)
)

// Readings are the clocks as they were last read.
type Readings struct {
	// Own is this host's clock. Voters has the clocks of all voters, also that one if it votes.
	Own    int64
	Voters []int64
	// Kept has the times of the other voters whose Clock is Agreed.
	Kept     []int64
	Majority int
}

// MarketTime is what a replica's state says about the time. The zero value: it has no state yet.
type MarketTime struct {
	HasState bool
	// Last is the time of the last command, if Begun.
	Begun bool
	Last  int64
	// LimitsStop reports whether longestStop applies. A market under older rules opens after any
	// stop, as it did with its own program.
	LimitsStop bool
}

// NewClock returns a Clock that begins at this host's clock, and is not Known yet.
func NewClock(own int64) *Clock {
	c := &Clock{readings: Readings{Own: own, Majority: 1}}
	c.ahead.Store(own)
	return c
}

// Ahead returns the time.
func (c *Clock) Ahead() int64 { return c.ahead.Load() }

// Known reports whether a leader may stamp commands with the time.
func (c *Clock) Known() bool { return trust(c.trust.Load()) >= doubted }

// Agreed reports whether a majority of the clocks has agreed with the time since the start.
func (c *Clock) Agreed() bool { return c.has(agreed) }

// AwaitsOperator reports whether the market stays closed until the clocks are set or confirmed.
func (c *Clock) AwaitsOperator() bool { return c.has(tooFar) }

func (c *Clock) has(t trust) bool { return trust(c.trust.Load()) == t }

func (c *Clock) set(ahead int64, t trust) {
	c.ahead.Store(ahead)
	c.trust.Store(int32(t))
}

// Follow takes new readings.
func (c *Clock) Follow(r Readings, m MarketTime) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readings = r
	c.decide(m, false)
}

// Review decides again with the last readings, because the replica is about to lead. If impatient,
// it does not wait for the clocks that are still to be read.
func (c *Clock) Review(m MarketTime, impatient bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decide(m, impatient)
}

func (c *Clock) decide(m MarketTime, impatient bool) {
	r := &c.readings
	c.market = m
	if planted.Bug("a leader goes by its own clock at a start") && !c.Known() {
		c.set(r.Own, agreed)
		return
	}
	if !c.Agreed() && len(r.Kept) > 0 {
		c.set(r.Kept[0], agreed)
	}
	majority, found := r.agreement(c.Ahead())
	switch {
	case found && (c.FollowsJumps || c.mayFollow(majority, m)):
		c.set(majority, agreed)
	case c.Agreed() || !m.HasState || c.has(possible) && !m.isFarBefore(c.Ahead()):
	case found && m.isFarAfter(majority):
		c.set(majority, doubted)
	case impatient || c.Known() || r.suffice(m):
		c.takeEarliest(m)
	}
}

// mayFollow reports whether the time may become that of a majority without an operator.
func (c *Clock) mayFollow(majority int64, m MarketTime) bool {
	if !c.Agreed() {
		return m.HasState && !m.isFarBefore(majority) && !m.isFarAfter(majority)
	}
	// The market's time shows a jump that an operator has confirmed at another replica.
	return distance(majority, c.Ahead()) <= largestJump || m.Begun && distance(majority, m.Last) <= largestJump ||
		planted.Bug("the market follows any jump of the clocks")
}

// suffice reports whether clocks that disagree can be decided on. One that is still to be read may
// be the only right one, which matters unless some clock shows a short stop.
func (r *Readings) suffice(m MarketTime) bool {
	short := func(clock int64) bool { return m.Begun && distance(clock, m.Last) <= largestJump }
	return len(r.Voters) >= 2*r.Majority-1 || len(r.Voters) >= r.Majority && slices.ContainsFunc(r.Voters, short)
}

// takeEarliest takes the earliest clock that is not long before the market's time. A time that is
// too early ends no order. Fewer clocks than a majority may only explain a short stop.
func (c *Clock) takeEarliest(m MarketTime) {
	earliest := int64(math.MaxInt64)
	for _, clock := range append([]int64{c.readings.Own}, c.readings.Voters...) {
		if !m.isFarAfter(clock) {
			earliest = min(earliest, clock)
		}
	}
	reached := 0
	for _, clock := range c.readings.Voters {
		if clock >= earliest {
			reached++
		}
	}
	backed := reached >= c.readings.Majority || !m.Begun || earliest <= m.Last+largestJump
	tooLate := earliest != math.MaxInt64 && m.isFarBefore(earliest) && !c.FollowsJumps
	switch {
	case backed && !tooLate:
		c.set(earliest, possible)
	case c.has(doubted): // The market is open, and its time goes on as it is.
	case tooLate:
		c.set(m.Last, tooFar)
	default:
		c.set(m.Last, doubted)
	}
}

// isFarAfter reports whether a clock is so long before the market's time that one of them is wrong.
func (m MarketTime) isFarAfter(clock int64) bool { return m.Begun && clock < m.Last-largestJump }

// isFarBefore reports whether no stop explains the time between the market's and a clock's.
func (m MarketTime) isFarBefore(clock int64) bool {
	return m.Begun && m.LimitsStop && clock-m.Last > longestStop
}

// agreement returns a time on which a majority agrees. It prefers this host's clock, and then the
// time that is kept, so that the time moves as little as possible.
func (r *Readings) agreement(kept int64) (majority int64, found bool) {
	for _, candidate := range append([]int64{r.Own, kept}, r.Voters...) {
		agree := 0
		for _, other := range r.Voters {
			if distance(candidate, other) <= clocksAgree {
				agree++
			}
		}
		if agree >= r.Majority {
			return candidate, true
		}
	}
	return 0, false
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

// Majority returns the time on which a majority of the clocks agrees, or else this host's clock.
func (c *Clock) Majority() (ahead int64, agrees bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	majority, found := c.readings.agreement(c.Ahead())
	if !found {
		return c.readings.Own, false
	}
	return majority, true
}

// ErrClocksDiffer says that there is no time of a majority.
var ErrClocksDiffer = errors.New("no majority of the replicas' clocks agrees on the time: set the hosts' clocks")

// ErrClocksBehind says that the time of the majority is earlier than the caller allows.
var ErrClocksBehind = errors.New("the clocks are behind the market's time")

// Confirm takes the time of a majority, however far away it is, unless it is before earliest. An
// error changes nothing.
func (c *Clock) Confirm(earliest int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	majority, found := c.readings.agreement(c.Ahead())
	if !found {
		return ErrClocksDiffer
	}
	if majority < earliest {
		return ErrClocksBehind
	}
	c.set(majority, agreed)
	return nil
}

// TimeWasSet takes the time that an operator has set at another replica. The readings may be from
// before the clocks were corrected, so they no longer count. A time that was not the market's
// stays: it has followed already, or the replica applies old commands.
func (c *Clock) TimeWasSet(ahead int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readings = Readings{Own: c.readings.Own, Majority: c.readings.Majority}
	if c.Known() && c.market.Begun && distance(c.Ahead(), c.market.Last) <= largestJump {
		c.ahead.Store(ahead)
	}
}
