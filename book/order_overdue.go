package book

import (
	"slices"

	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// Many orders end in pieces, so an order may still be open after its end was due. From
// IsolationBehaviour on such an order is void, and never trades:
//
//  1. An incoming order that meets it ends it, and goes on.
//  2. An auction fixes its price only when all void orders have ended (the step purging).
//
// Before TurnsBehaviour an order that only its owner's mass cancel means is not void.

// mayHaveVoid is false if no open order is void. It takes constant time.
func (m *Market) mayHaveVoid() bool {
	return (len(m.sweeps.asked) != 0 || m.orders.overdue(m.counters.time)) && m.rules.hasVoidOrders()
}

// isVoid reports whether an open order has expired, or a sweep means it.
func (m *Market) isVoid(slot uint32) bool {
	if planted.Bug("orders trade after their end") {
		return false
	}
	if m.order(slot).Marks&levels.HasTerms != 0 {
		if at := m.orders.Terms(slot).Expire; at != 0 && at <= m.counters.time {
			return true
		}
	}
	for i := range m.sweeps.asked {
		s := &m.sweeps.asked[i]
		voids := s.why != UserRequest || m.rules.voidsOnMassCancel() && !planted.Bug("orders trade after their mass cancel")
		if voids && m.means(s, slot) {
			return true
		}
	}
	return false
}

// purge ends the next expired order for an instrument whose auction is due. If the auction has to
// wait for something else, waits is true. If neither is the case, the auction can begin.
func (m *Market) purge(number uint16) (ended, waits bool) {
	if planted.Bug("an auction does not wait for expiries") {
		return false, false
	}
	if slot, at := m.orders.NextDue(); at <= m.counters.time {
		if m.venue.allocated(&m.orders, slot) {
			return false, true
		}
		m.end(slot, Expired, nil)
		return true, false
	}
	return false, slices.ContainsFunc(m.sweeps.asked, func(s sweep) bool { return m.waitsFor(number, &s) })
}

// outage is what a leader needs to go on after the whole cluster was away.
type outage struct {
	// heldUntil is the earliest time at which a call ends by itself, ns since the Unix epoch.
	heldUntil int64
	// leftAt has, by session, when its last connection ended; 0: not known.
	leftAt []int64
}

func (o *outage) noteLeft(session uint16, now int64) {
	for len(o.leftAt) <= int(session) {
		o.leftAt = append(o.leftAt, 0)
	}
	o.leftAt[session] = now
}

func (o *outage) left(session uint16) int64 {
	if int(session) >= len(o.leftAt) {
		return 0
	}
	return o.leftAt[session]
}

// holdCall extends a call whose end is due while clients may still be returning from an outage,
// and reports whether it did.
func (m *Market) holdCall(number uint16, next TradingPhase) bool {
	v := m.venue.of[number]
	if m.counters.time >= m.outage.heldUntil || v.extended&forOperator != 0 {
		return false
	}
	v.next, v.endsAt, v.extended = next, m.outage.heldUntil, v.extended|forOutage
	m.showCorridor(number, m.ref.referencePrice(number), m.venue.corridor(&m.ref, number))
	return true
}

// finishClose ends a closing call that can be extended no longer, because the day ends or the
// instrument opens again. There is no auction if clients have had no time to return from an outage,
// or if its price would be outside the wide corridor.
func (m *Market) finishClose(number uint16) {
	v := m.venue.of[number]
	if !m.rules.finishesExtendedClose() || v.phase != PhaseClosingCall || m.defers(v, PhaseClosed, true) {
		return
	}
	v.deferred = phaseChange{}
	if m.counters.time < m.outage.heldUntil || m.venue.needsOperator(&m.ref, number, m.auctionPrice(number)) {
		m.leaveWithoutAuction(number, PhaseClosed)
	} else {
		m.endCall(number, PhaseClosed, true)
	}
}

// finishCloses ends all closing calls, before market hours end.
func (m *Market) finishCloses() {
	for number := 1; number < len(m.venue.of); number++ {
		if !m.ref.Instruments[number].Retired {
			m.finishClose(uint16(number))
		}
	}
}
