package leader

import "exchange/book"

// clockWatch makes time pass in a market without orders. The state machine knows no time but that
// of its last command, so what the clock decides (an order that ends at its time) needs one, and
// only the leader may propose it. It also marks the time once a second: answers that depend on the
// time of day (statistics over 24 hours, candles) are the same on all replicas that way. The loop's
// own.
type clockWatch struct {
	looked int64 // monotonic ns
	asked  int64 // the time that the last Tick was proposed for, ns since the Unix epoch
	marked int64 // monotonic ns: the last Tick that only shows that something is decided
}

const (
	// clockEvery is how often it is looked, ns: what is due is proposed at most that and a nap
	// late.
	clockEvery = int64(1_000_000)
	// timeMarkEvery is how old the replicated time may get, ns.
	timeMarkEvery = int64(1_000_000_000)
)

// due reports whether a Tick has to be proposed now. next is when the state machine has something
// to do by itself, last the time of its last command, wall the time of day; ns since the Unix
// epoch.
func (c *clockWatch) due(next, last, wall int64) bool {
	next = min(next, last+timeMarkEvery)
	if wall < next || c.asked == next {
		return false // not yet; or the Tick for it is under way
	}
	c.asked = next
	return true
}

// silent reports whether a Tick has to show the other replicas, and all who read the market, that a
// majority goes on deciding: also while this leader's time of day is behind the replicated time,
// which does not move then.
func (c *clockWatch) silent(appliedAt, now int64) bool {
	if now-max(appliedAt, c.marked) < timeMarkEvery {
		return false
	}
	c.marked = now
	return true
}

// WatchClock proposes a Tick when the clock has something to do. It also paces the pieces of large
// work, which wait unless mayAddOutput.
func (l *Leader) WatchClock(m *book.Market, now int64, mayAddOutput bool) {
	if !l.active {
		return
	}
	if m.Unfinished() != 0 {
		l.pieces.watch(now, mayAddOutput, m.Opening())
		return
	}
	l.pieces.rest()
	if now-l.clock.looked < clockEvery {
		return
	}
	l.clock.looked = now
	if l.clock.due(m.NextDue(), m.Time(), l.r.Wall()) ||
		l.clock.silent(l.r.AppliedAt(), now) {
		l.queue = append(l.queue, book.Command{Kind: book.Tick})
	}
}
