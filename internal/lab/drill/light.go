package drill

import "exchange/internal/config"

// The drill and each replica keep something of every order, and a killed replica takes longer to
// return the more orders there were. At a steady rate, each run therefore adds more memory than the
// run before. A light drill has the full rate only around the fault, where orders could be lost.
// While the killed replica returns, the clients send a small share of it.

// slowShare divides the rate while a replica returns.
const slowShare = 50

// lightGCPercent bounds the garbage of the drill's own process.
const lightGCPercent = 40

// lighten makes the replicas move their reports to the disk early.
func lighten(c *config.Config) {
	if c.JournalDir() != "" {
		c.Limits.ReportsPerSession = 1 << 13
	}
}

// slowLoadsFrom sets allowance.slowFrom for the clients of a light drill.
func (s *scene) slowLoadsFrom(at int64) {
	if !s.o.Light {
		return
	}
	for _, l := range s.loads {
		l.protocol.Locked(func(int64) { l.allowance.slowFrom = at })
	}
	for _, l := range s.restLoads {
		l.slowFrom.Store(at)
	}
}

// share returns what divides a client's rate at a time; see allowance.slowFrom.
func share(now, slowFrom int64) int {
	if slowFrom != 0 && now > slowFrom {
		return slowShare
	}
	return 1
}

// allowance counts the requests that a client's rate has allowed so far. Times are monotonic ns.
type allowance struct {
	requests float64
	until    int64
	// slowFrom is the time from which the rate is divided by slowShare, or 0 for never.
	slowFrom int64
}

// at returns the allowed requests up to a time. The first call starts the count.
func (a *allowance) at(now int64, rate int) float64 {
	if a.until != 0 {
		a.requests += float64(now-a.until) / 1e9 * float64(rate) / float64(share(now, a.slowFrom))
	}
	a.until = now
	return a.requests
}
