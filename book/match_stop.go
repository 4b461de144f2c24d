package book

import "exchange/book/internal/levels"

// Stops. A stop waits in a ladder of its own, by stop price, until a trade is at that price or
// beyond; where there was no trade yet, it waits for one. Every trade counts, also one in the
// middle of an order's way through the book. What was reached comes in one after the other when the
// order that caused it is done: the buys before the sells, of each the price reached first before
// the others, of one price the longest waiting; and what their trades reach comes in behind them. A
// stop whose price was reached before it was entered comes in at once.

// untriggered reports whether an order that lies in a ladder is a stop that has had no Triggered.
func (t *matching) untriggered(orders *openOrders, slot uint32) bool {
	return orders.waiting(slot) || t.arrivalOf(orders.order(slot)).untriggered
}

// reached reports whether the last trade was at the order's stop price or beyond.
func (ve *venue) reached(ref *catalog, orders *openOrders, slot uint32) bool {
	o := orders.order(slot)
	last, stop := ref.LastPrice(o.Instrument), orders.Terms(slot).Stop*ref.Instruments[o.Instrument].Tick
	switch {
	case last == 0 || ve.of[o.Instrument].phase != PhaseContinuous:
		return false
	case o.side() == Buy:
		return last >= stop
	}
	return last <= stop
}

// wait puts a stop among those that wait.
func (m *Market) wait(slot uint32) {
	o := m.order(slot)
	t := m.orders.Terms(slot)
	t.Shown = t.Display
	m.place(slot, levels.Stopped+o.Side, t.Stop)
	if trailing.has(o.typ()) {
		m.startTrailing(slot)
	}
}

// waitAnew is wait for a stop that has had no place at its stop price for a while.
func (m *Market) waitAnew(slot uint32) {
	switch {
	case !m.orders.LastRoom():
		m.drop(slot, BookFull)
	case m.nodesUsed(m.order(slot).Session):
		m.drop(slot, ShareOfLevelsFull)
	default:
		m.wait(slot)
	}
}

// traded notes a trade: statistics first, then what follows from its price.
func (m *Market) traded(instrument uint16, price int64, qty uint32) {
	b := &m.ref.Instruments[instrument]
	last := b.Day.Last
	b.Traded(price, qty)
	if m.rules.bounded() {
		m.notePrice(instrument, price*b.Tick, price != last)
	} else {
		m.followTradeAtOnce(instrument, price, last)
	}
}

// trigger lets a stop come in, under a reference that tells when it did.
func (m *Market) trigger(slot uint32) {
	m.counters.ref++
	m.order(slot).Ref = m.counters.ref
	e := m.about(Triggered, slot)
	m.orders.unasked(m.rules, e, slot)
	m.send(e, m.order(slot).Session)
	if o := m.order(slot); o.Price != 0 && m.venue.of[o.Instrument].limited {
		if collar := m.venue.collarOf(&m.ref, o.Instrument, o.side()); !collar.Has(o.Price) {
			m.drop(slot, m.venue.outsideCollar(&m.ref, o.Instrument, o.side(), collar))
			return
		}
	}
	if o := m.order(slot); m.buysWithoutCover(o) && !m.canPay(o, m.costNow(o), 1) {
		m.drop(slot, InsufficientFunds)
		return
	}
	if why := m.newLimitReason(m.order(slot)); why != NoReason {
		m.drop(slot, why)
		return
	}
	m.arrive(slot, 0)
}

// takesStop reports whether an instrument is in a call in which a stop that was reached before the
// call can take part. A buy with funds cannot without a limit: the auction's price has no bound.
func (m *Market) takesStop(o *order) bool {
	return m.venue.of[o.Instrument].phase.IsCall() && m.live(o.Instrument) && livesOn(o.tif()) &&
		o.conditions()&AllOrNone == 0 && !m.buysWithoutCover(o)
}

// joinCall keeps a triggered stop without a limit whose trading a call has interrupted. A buy with
// funds waits for its stop price again, if it has the cover.
func (m *Market) joinCall(slot uint32) {
	switch o := m.order(slot); {
	case !m.buysWithoutCover(o):
		m.collect(slot)
	case m.canPay(o, m.orders.Terms(slot).Stop*int64(o.Open), 1):
		m.waitAnew(slot)
	default:
		m.drop(slot, InsufficientFunds)
	}
}
