package book

import (
	"slices"

	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// All-or-none. An order with this condition trades its whole open quantity in one go, as the
// incoming or the resting order, or nothing of it. It is not shown, and nobody waits for it:
//
//  1. An incoming order meets, at each price, first the book and then the all-or-none orders that
//     waited there, the longest first. One that is larger than what the incoming order has left is
//     passed over, and is not looked at again for this order, which goes on to worse prices and may
//     come to rest at a price that crosses it. So the book that is shown is never locked nor
//     crossed, and is always traded with first.
//  2. An all-or-none order comes in only if a dry run of that very matching fills it. If not, it
//     waits.
//  3. Whenever an order comes to rest, the waiting ones of the other side are tried, best price and
//     longest first. The first one that can be filled comes in as if it were new, and trades at the
//     resting orders' prices. Then the search begins again; before IsolationBehaviour each order is
//     tried once. Both sides are tried when an all-or-none order's quantity was lowered.
//
// No other combination of orders is searched for: price and time decide, not size.

const (
	// mostAllOrNone is how many all-or-none orders may be open in an instrument.
	mostAllOrNone = 4096
	// retryingFirms is how many participants may use up their retrySteps before a search ends.
	retryingFirms = 16
	// retryPause is how long such a participant is left out, ns. mostCostly of them are remembered.
	retryPause, mostCostly = second / 100, 256
)

// allOrNoneUsed reports whether the participant of a session has its share of an instrument's
// all-or-none orders: as many as there are places left.
func (m *Market) allOrNoneUsed(instrument, session uint16) bool {
	v := m.venue.of[instrument]
	own := v.positions.Get(m.sessions.All[session].Participant).AllOrNone
	return m.rules.sharesAllOrNone() && int(own) >= mostAllOrNone-v.allOrNone && !planted.Bug("all-or-none orders are all tried")
}

// passOver returns the first all-or-none order from whole on that an incoming order meets with so
// many lots left; 0: there is none. decided is false if the search has paused for lack of steps.
func (m *Market) passOver(whole uint32, o *order, lots uint32, r *reach, mayPause bool) (_ uint32, decided bool) {
	for ; whole != 0; whole = m.orders.After(whole) {
		switch w := m.order(whole); {
		case !o.crosses(w.Price):
			return 0, true
		case w.Open <= lots && (r.has(w.Price) || !m.rules.skipsAllOrNoneOutOfReach()):
			return whole, true
		case mayPause && !m.work.affords(m.work.look):
			return 0, false
		}
		m.work.step()
		if m.sameFirm(o, m.order(whole)) && !m.matching.retrying {
			m.charge(o, m.work.look)
		}
	}
	return 0, true
}

// retry has the all-or-none orders of one side tried again.
func (m *Market) retry(instrument uint16, side Side) {
	if l := &m.orders.Of(instrument)[levels.AllOrNones+side]; l.Best != 0 && m.trades(instrument) {
		m.retryFrom(m.orders.First(l))
	}
}

// retryAfter is retry for the side that an order faces which has come to rest.
func (m *Market) retryAfter(o *order) {
	if m.orders.Of(o.Instrument)[levels.AllOrNones+1-o.Side].Best != 0 {
		m.retry(o.Instrument, 1-o.side())
		m.chargeRetry(o)
	}
}

func (m *Market) retryFrom(slot uint32) {
	switch o := m.order(slot); {
	case planted.Bug("all-or-none orders are all tried"):
		for sizes := m.work.workSizes; slot != 0; slot = m.orders.After(slot) {
			m.work.look = 0
			m.dryRun(m.order(slot), m.order(slot).Open)
			m.work.workSizes = sizes
		}
	case !m.orders.crossesAny(o):
	case m.rules.bounded():
		m.backlogOf(o.Instrument).retry[o.Side] = true
	default:
		m.retryEachOnce(slot)
	}
}

// tryAgain lets an all-or-none order that waits come in, if it can be filled. It returns why not.
func (m *Market) tryAgain(slot uint32) Reason {
	o := m.order(slot)
	if m.mayHaveVoid() && m.isVoid(slot) || m.mustGiveWay(o) {
		return NotFillable
	}
	m.matching.retrying = true
	why := m.fillable(o, o.Open, NotFillable, true)
	m.matching.retrying = false
	if why == NoReason {
		r := m.venue.reachOf(&m.ref, o)
		m.withdraw(slot)
		m.settle(slot, m.match(slot, &r, o.Open))
	}
	return why
}

// retryFirst lets the first all-or-none order of a side come in that can be filled. It returns
// NoReason if there was one, NotFillable if there is none, or paused.
//
// A participant whose orders have taken retrySteps in vain is left out, also of the searches of the
// next retryPause. So a firm with orders that are costly to try keeps only its own from trading.
func (m *Market) retryFirst(instrument uint16, side Side) Reason {
	t, total := &m.matching, 0
	tried := m.matching.leftOut(m.NumParticipants(), m.work.retry, m.counters.time, instrument, side)
	slot := m.orders.First(&m.orders.Of(instrument)[levels.AllOrNones+side])
	for ; slot != 0 && m.orders.crossesAny(m.order(slot)) && total < retryingFirms*m.work.retry; slot = m.orders.After(slot) {
		if !m.work.affords(m.work.look) {
			return paused
		}
		m.work.step()
		firm, before := m.sessions.All[m.order(slot).Session].Participant, m.work.looked
		if tried[firm] >= m.work.retry {
			continue
		}
		if why := m.tryAgain(slot); why == NoReason || why == paused {
			return why
		}
		steps := min(int(m.work.looked-before), m.work.retry)
		tried[firm], total = tried[firm]+steps, total+steps
		if tried[firm] >= m.work.retry {
			t.costly = append(t.costly, costlyFirm{m.counters.time + retryPause, instrument, firm, side})
		}
	}
	return NotFillable
}

// costlyFirm is a participant whose all-or-none orders of one side are not tried until a time.
type costlyFirm struct {
	until                   int64
	instrument, participant uint16
	side                    Side
}

// leftOut returns the steps that each participant has used when a search begins.
func (t *matching) leftOut(participants int, retry int, now int64, instrument uint16, side Side) []int {
	if len(t.tried) <= participants {
		t.tried = make([]int, participants+1)
	}
	clear(t.tried)
	over := 0
	for over < len(t.costly) && (t.costly[over].until <= now || len(t.costly)-over > mostCostly) {
		over++
	}
	t.costly = slices.Delete(t.costly, 0, over)
	for _, f := range t.costly {
		if f.instrument == instrument && f.side == side {
			t.tried[f.participant] = retry
		}
	}
	return t.tried
}
