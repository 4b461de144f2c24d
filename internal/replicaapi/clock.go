package replicaapi

import (
	"fmt"
	"time"
)

// ClockStatus compares the market's time with the hosts' clocks.
type ClockStatus struct {
	// Kept is the time that the replica would stamp a command with, ns since the Unix epoch; 0: no
	// majority of the clocks has agreed with it yet.
	Kept int64 `json:"kept_ns,omitempty"`
	// MarketAhead is how far the market's time is ahead of a majority of the voters' clocks, ns.
	// With NoMajority, it is compared with this host's clock.
	MarketAhead int64 `json:"market_ahead_ns"`
	NoMajority  bool  `json:"no_majority,omitempty"`
	// Closed: the market has not opened, because the clocks are far ahead or the time is in doubt.
	Closed bool `json:"closed,omitempty"`
}

// TimeAdvice says what to do if the market's time differs from the clocks.
const TimeAdvice = "If the clocks are wrong, set them. If they are right, run exchange admin set-time"

// marketTimeTolerance is more than a change of leader can leave between the market's time and the
// clocks.
const marketTimeTolerance = 5 * time.Second

// Problem says what is wrong with the market's time; empty: nothing.
func (c ClockStatus) Problem() string {
	ahead := time.Duration(c.MarketAhead)
	side := "ahead of"
	if ahead < 0 {
		side = "behind"
	}
	difference := fmt.Sprintf("the market's time is %s %s", roughly(ahead.Abs()), side)
	switch {
	case c.Closed && c.NoMajority:
		return "no majority of the voters' clocks agrees, and orders may have expired, so the market stays closed"
	case c.Closed:
		return difference + " the clocks, so the market stays closed"
	case ahead.Abs() <= marketTimeTolerance && c.NoMajority:
		return "no majority of the voters' clocks agrees, so the market's time follows none"
	case ahead.Abs() <= marketTimeTolerance:
		return ""
	case c.NoMajority:
		return difference + " the leader's clock, and no majority of the voters' clocks agrees"
	}
	return difference + " the clocks"
}

// Advice says what to do about the Problem.
func (c ClockStatus) Advice() string {
	if c.NoMajority {
		return "Start all voters, and set their clocks; exchange doctor compares them"
	}
	return TimeAdvice
}

func roughly(d time.Duration) string {
	const day = 24 * time.Hour
	if d >= 2*day {
		return fmt.Sprintf("%d days", d.Round(day)/day)
	}
	return d.Round(time.Second).String()
}
