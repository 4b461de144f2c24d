package book

import "time"

// After a takeover the lost site may have gone on from the same state, and its clients hold its
// ids and sequence numbers. So the mark of the new history, before any other command:
//
//  1. lets order ids, order references and match numbers go on above all that it can have used;
//  2. resets the sequence numbers of FIX, which has no id of a session that could change;
//  3. halts the market.

// idsSince is the time from which the ids after a takeover count microseconds, ns since the Unix
// epoch. So two takeovers from one state use different ids, and all fit into a JSON number.
var idsSince = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// leastSkipped is how many ids a takeover skips, whatever the clock says.
const leastSkipped = 1 << 36

// AsTakeOver makes the mark of a history (NewHistory) that of a takeover. Before IsolationBehaviour
// that changes nothing.
func AsTakeOver(mark Command) Command {
	mark.Flags |= ResetNumbers
	return mark
}

// LastOrderID returns the highest order id that was used or skipped.
func LastOrderID(m *Market) uint64 { return m.counters.order }

// beginHistory applies the mark of a history.
func beginHistory(m *Market) {
	m.delivery.offerAll(m.rules, m.counters.index, m.NumSessions())
	if m.cmd.Flags&ResetNumbers == 0 || m.rules < IsolationBehaviour {
		return
	}
	m.counters.skipIDs(uint64(max(int64(m.cmd.InSeq)-idsSince, 0) / int64(time.Microsecond)))
	m.copyReports(m.copied) // orders may have expired, under the old numbers
	m.copied = len(m.out)
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		s := &m.sessions.All[number]
		if !s.IsFIX() || m.SessionRetired(number) {
			continue
		}
		m.noteReset(number)
		period := &m.delivery.periods[number]
		if s.NextIn <= 1 {
			period.oldFirst = 2 // the client may have logged on only at the lost site
		}
		period.expectOld(leastSkipped) // the client may have sent many messages to the lost site
		m.closeSession(number, NumbersWereReset, true)
	}
	m.haltMarket(true)
}

// skipIDs makes all further ids higher than least. Soon after another takeover they are so already,
// and the clock must still make a difference.
func (n *counters) skipIDs(least uint64) {
	accepted := n.order - n.skipped
	for _, id := range [...]*uint64{&n.order, &n.ref, &n.match} {
		*id = max(*id+leastSkipped+least%leastSkipped, least)
	}
	n.skipped = n.order - accepted
}
