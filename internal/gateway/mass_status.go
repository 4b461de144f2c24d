package gateway

import (
	"time"

	"exchange/book"
	"exchange/fix"
)

// The market answers a mass status request in one turn of the replica's loop, while all other
// clients wait. So each participant's status reports are rate-limited, to a burst of statusBurst
// and then one report per statusEvery. That rate takes about 1 % of the loop's time.
const (
	statusBurst = 50_000
	statusEvery = int64(100 * time.Microsecond)
	// ordersPerReport is the number of orders that the market can skip in the time that it needs
	// for one status report.
	ordersPerReport = 2_000
	beyondShare     = "Mass status exceeded: 50,000 orders at once, then 10,000 a second"
)

// statusShares is the rate limiter for mass status requests. It maps a participant to the time at
// which its full burst is available again, in monotonic ns. Only the replica's loop uses it.
type statusShares map[uint16]int64

// take charges a mass status request to the participant, or returns false if the request exceeds
// the rate limit. The parameter open is the number of orders to report, and all is the number of
// orders to scan.
func (s statusShares) take(participant uint16, open, all int, now int64) bool {
	until := max(s[participant], now) + int64(open)*statusEvery
	if until-now > statusBurst*statusEvery {
		return false
	}
	s[participant] = until + int64(all/ordersPerReport)*statusEvery
	return true
}

// admitStatus marks a mass status request for rejection if it exceeds its participant's rate limit.
func (e *Entry) admitStatus(c *book.Command) {
	m := e.on.Market()
	if int(c.Session) > m.NumSessions() || c.Code != book.StatusOfAll || c.Reason != book.NoReason {
		return
	}
	open, sessions := m.StatusCost(c.Session)
	passed := sessions * m.Resting()
	if own, ofCustomer := m.CustomerCost(c); ofCustomer {
		open, passed = own, 0
	}
	if !e.statuses.take(m.Session(c.Session).Participant, open, passed, e.on.Monotonic()) {
		fix.RefuseMassStatus(c, beyondShare)
	}
}
