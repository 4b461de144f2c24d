package book

import (
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// A day may have more client ids than memory. So the older ones leave the state:
//
//  1. SealIDs puts the table of ids aside, and an empty one takes its place.
//  2. Each open order is carried over: its present id is noted in the new table, and its ids in the
//     sealed one lead to that. Ticks do it in pieces; an order that is asked about or ends comes
//     first.
//  3. The sealed table does not change any more (Market.Sealed). Every replica stores it.
//  4. ForgetIDs drops it. The state keeps only its mark (Market.Forgotten).
//
// From then on the leader looks for each id of a request among the stored ones before it proposes
// the request, and proposes what it finds just before it (session_id_recall.go). So no replica waits for a
// disk while it applies commands, and all give the same answer.

// MaxForgotten is how many tables of ids a day can forget.
const MaxForgotten = clientid.MaxForgotten

// NewIDs returns how many ids have come since the last SealIDs, or today.
func (m *Market) NewIDs() int { return m.ids.New() }

// MaySeal reports whether SealIDs would do anything.
func (m *Market) MaySeal() bool { return m.rules.sealsIDs() && m.ids.MaySeal() }

// Sealed returns the table that ForgetIDs would drop; nil: there is none, or it still changes.
func (m *Market) Sealed() *IDTable {
	if m.ids.Uncarried() > 0 {
		return nil
	}
	return (*IDTable)(m.ids.Sealed())
}

// Forgotten returns the marks of the tables that were dropped today, the oldest first.
func (m *Market) Forgotten() []uint64 { return m.ids.Forgotten() }

// ForgottenInPast returns the same for the one earlier day of which the market may know such
// tables.
func (m *Market) ForgottenInPast() []uint64 {
	if day := m.past.Oldest(); day != nil {
		return day.Forgotten()
	}
	return nil
}

// AllForgotten returns the marks of all tables that a replica must have stored.
func (m *Market) AllForgotten() []uint64 { return slices.Concat(m.ForgottenInPast(), m.Forgotten()) }

// NewDayNeedsSpare reports whether a NewDay may soon have to make a table.
func (m *Market) NewDayNeedsSpare() bool {
	return m.rules.keepsPastOutcomes() && m.ids.EndNeedsSpare(&m.past)
}

// NeedsSpare reports whether SealIDs would have to make a table, which takes some milliseconds.
func (m *Market) NeedsSpare() bool { return m.ids.NeedsSpare() }

// Spare gives the market a table for that, made by NewIDTable for its limits.
func (m *Market) Spare(t *IDTable) { m.ids.Spare(t.table()) }

func (m *Market) sealIDs() {
	if !m.MaySeal() {
		return
	}
	n := &m.counters
	m.ids.Seal(state.HashWords(state.Seed, n.index, uint64(n.time))|1, n.order, int(n.resting))
	for i := range m.sweeps.asked { // their reports are still to be kept
		m.ids.CarryRequest(m.sweeps.asked[i].session, m.sweeps.asked[i].id.raw())
	}
	m.sessions.RenewShares(false) // shares are of the ids in memory
	m.carryOn()
}

// carryOn does a piece of step 2. An order may move to where the pass has been, so that begins
// again until none is left.
func (m *Market) carryOn() {
	p, t := &m.carrying, &m.sweeps
	for steps := t.piece; m.ids.Uncarried() > 0 && steps > 0; steps -= t.look {
		switch slot := p.next; {
		case slot != 0:
			p.next = m.orders.After(slot)
			if m.carry(slot) {
				steps -= carrySteps - t.look
			}
		case !p.busy || !m.orders.nextLadder(&m.ref, p):
			*p = pass{busy: true, ladder: beforeFirst}
		}
	}
}

// carrySteps is what an order takes of a piece (order_sweep.go) when its id is noted again.
const carrySteps = 4

// carry carries an order over, if that is still to be done. It reports whether an id was noted.
func (m *Market) carry(slot uint32) bool {
	o := m.order(slot)
	if !m.ids.InSealed(o.ID, &o.Entry) {
		return false
	}
	if m.ids.Uncarried() == 1 {
		m.carrying = pass{}
	}
	return m.ids.Carry(o.Session, &o.Entry, slot)
}
