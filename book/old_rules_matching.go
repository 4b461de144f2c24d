package book

import "exchange/book/internal/levels"

// Only cluster versions 1 to 13 reach this file. They have no budget of work (bounded), so a command
// triggers all its stops and tries all all-or-none orders before it ends. Later versions put that
// work into the instrument's backlog (match_backlog.go).

// followTradeAtOnce moves the trailing stops and elects the stops that a trade's price reaches. last
// is the price of the trade before it.
func (m *Market) followTradeAtOnce(instrument uint16, price, last int64) {
	if price != last {
		m.trail(instrument, price)
	}
	m.elect(instrument, levels.Stopped+uint8(Buy), price)
	m.elect(instrument, levels.Stopped+uint8(Sell), price)
}

// elect takes all stops that were reached out of their ladder, to come in when the order at hand is
// done. From IsolationBehaviour on, followPrice does that in pieces.
func (m *Market) elect(instrument uint16, ladder uint8, price int64) {
	for slot := m.orders.firstReached(instrument, ladder, price); slot != 0; slot = m.orders.firstReached(instrument, ladder, price) {
		m.withdraw(slot)
		m.holdElected(slot, 1)
		m.order(slot).Next = 0
		if m.electedLast != 0 {
			m.order(m.electedLast).Next = slot
		} else {
			m.electedFirst = slot
		}
		m.electedLast = slot
	}
}

// runElected lets come in what elect has taken, until nothing more is reached.
func (m *Market) runElected() {
	for m.electedFirst != 0 {
		if len(m.out) >= m.parts.from {
			m.packEvents()
		}
		slot := m.electedFirst
		m.electedFirst = m.order(slot).Next
		if m.electedFirst == 0 {
			m.electedLast = 0
		}
		m.holdElected(slot, -1)
		switch why := m.ending(slot); {
		case why != NoReason:
			m.drop(slot, why)
		case m.venue.of[m.order(slot).Instrument].phase == PhaseContinuous:
			m.trigger(slot)
		default: // a volatility call has begun
			m.waitAnew(slot)
		}
	}
}

// holdElected keeps the hold of a stop that has left its ladder, until it comes in. Otherwise a
// market order before it could spend its cover. Before IsolationBehaviour.
func (m *Market) holdElected(slot uint32, sign int64) {
	if o := m.order(slot); m.accountOf(o.Session).funded {
		m.accountOf(o.Session).hold(m.product(o.Instrument), o, m.orders.Terms(slot).Stop, sign)
	}
}

// retryEachOnce tries each all-or-none order from slot on, as far as they cross the other side.
func (m *Market) retryEachOnce(slot uint32) {
	// Those tried leave the ladder only by trading, and then are all that leaves it on this
	// side.
	for slot != 0 && m.orders.crossesAny(m.order(slot)) {
		next := m.orders.After(slot)
		m.tryAgain(slot)
		slot = next
	}
}
