package book

import (
	"fmt"
	"time"

	"exchange/internal/planted"
)

// A restore, a chosen replica and a takeover each begin a new history. The history that was given
// up may have gone on from the same state, and clients hold its ids. So the mark of the new
// history, before any other command:
//
//  1. lets order ids, order references and match numbers go on above all that it can have used;
//  2. is noted in the audit log.
//
// After a takeover the old site may still run. So its mark also:
//
//  3. resets the sequence numbers of FIX, which has no id of a session that could change;
//  4. halts the market.

// idsSince is the time from which the ids of a new history count microseconds, ns since the Unix
// epoch. So two histories from one state use different ids, and all fit into a JSON number.
var idsSince = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// leastSkipped is how many ids a new history skips, whatever the clock says.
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
func (m *Market) beginHistory() {
	m.delivery.offerAll(m.rules, m.counters.index, m.NumSessions())
	takesOver := m.cmd.Flags&ResetNumbers != 0 && m.rules.hasTakeovers()
	if takesOver || m.rules.treatsHistoriesAlike() && !planted.Bug("a restore gives ids again") {
		m.counters.skipIDs(uint64(max(int64(m.cmd.InSeq)-idsSince, 0) / int64(time.Microsecond)))
	}
	if m.rules.treatsHistoriesAlike() {
		m.noteHistory(takesOver)
	}
	if takesOver {
		m.resetAndHalt()
	}
}

// noteHistory writes the line of the audit log.
func (m *Market) noteHistory(takesOver bool) {
	a := Action{Code: OperateNote, Done: true, Operator: MakeClientID("exchange"), Verb: "new-history",
		Subject: "by restore or recover --continue-from"}
	if takesOver {
		a.Subject = "by takeover"
	}
	a.Result = fmt.Sprintf("what had happened after command %d is given up", m.counters.index-1)
	m.operations.newAction(m.rules, m.counters.time, a)
}

// resetAndHalt does steps 3 and 4.
func (m *Market) resetAndHalt() {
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
		flags := s.Flags
		m.closeSession(number, NumbersWereReset, true)
		if m.rules.treatsHistoriesAlike() {
			s.Flags = flags // the client has sent no Logout: its connection is lost
		}
	}
	m.haltMarket(true)
}

// skipIDs makes all further ids higher than least. Soon after another new history they are so
// already, and the clock must still make a difference.
func (n *counters) skipIDs(least uint64) {
	accepted := n.order - n.skipped
	for _, id := range [...]*uint64{&n.order, &n.ref, &n.match} {
		*id = max(*id+leastSkipped+least%leastSkipped, least)
	}
	n.skipped = n.order - accepted
}
