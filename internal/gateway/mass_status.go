package gateway

import (
	"time"

	"exchange/book"
	"exchange/fix"
)

// A mass status is answered in one turn of the loop, in which all other clients wait. So each
// participant has a share of reports: statusBurst at once, and one for each statusEvery after that.
// That is about a hundredth of the loop's time.
const (
	statusBurst = 50_000
	statusEvery = int64(100 * time.Microsecond)
	// To pass over so many orders of others takes as long as one report.
	ordersPerReport = 2_000
	beyondShare     = "Mass status exceeded: 50,000 orders at once, then 10,000 a second"
	notUpgraded     = "not supported until all replicas are upgraded"
)

// statusShares is by participant until when its share is used, monotonic ns. The loop's.
type statusShares map[uint16]int64

// take counts a request of a session with so many open orders, among so many of all; false: it is
// beyond the share.
func (s statusShares) take(participant uint16, open, all int, now int64) bool {
	until := max(s[participant], now) + int64(open)*statusEvery
	if until-now > statusBurst*statusEvery {
		return false
	}
	s[participant] = until + int64(all/ordersPerReport)*statusEvery
	return true
}

// admitStatus has a request for a status refused that the rules in force cannot answer, and a mass
// status that is beyond its participant's share.
func (e *Entry) admitStatus(c *book.Command) {
	m := e.on.Market()
	switch {
	case int(c.Session) > m.NumSessions():
	case !m.Supports(c):
		fix.RefuseMassStatus(c, notUpgraded)
	case c.Code == book.StatusOfAll && c.Reason == book.NoReason:
		open, sessions := m.StatusCost(c.Session)
		passed := sessions * m.Resting()
		if own, ofCustomer := m.CustomerCost(c); ofCustomer {
			open, passed = own, 0
		}
		if !e.statuses.take(m.Session(c.Session).Participant, open, passed, e.on.Monotonic()) {
			fix.RefuseMassStatus(c, beyondShare)
		}
	}
}
