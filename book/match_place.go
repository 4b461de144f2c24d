package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// An order comes to rest, leaves its ladder, or ends.

// restAndShow puts an order into the book, and on the feed if it is seen.
func (m *Market) restAndShow(slot uint32) {
	o := m.order(slot)
	m.rest(slot)
	e := m.justAccepted(o)
	if e == nil {
		e = m.about(Rested, slot)
		if m.has(o.Session, reportsRested) {
			m.send(e, o.Session)
		}
	}
	if o.Marks&levels.Unseen == 0 {
		m.orders.show(e, slot)
		m.onFeed(e, feedAdd)
	}
}

// justAccepted returns the order's Accepted if nothing has happened since and it will be seen.
func (m *Market) justAccepted(o *order) *Event {
	if len(m.out) == 0 || o.Marks&levels.Unseen != 0 {
		return nil
	}
	if e := &m.out[len(m.out)-1]; e.Kind == Accepted && e.OrderID == o.ID && e.Index == m.counters.index {
		return e
	}
	return nil
}

func restingLadder(o *order) uint8 {
	if o.conditions()&AllOrNone != 0 {
		return levels.AllOrNones + o.Side
	}
	return levels.InBook + o.Side
}

// rest puts an order into the book.
func (m *Market) rest(slot uint32) {
	o := m.order(slot)
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		t.Shown = min(t.Display, o.Open)
	}
	m.place(slot, restingLadder(o), o.Price)
}

// place puts an order into a ladder and counts it.
func (m *Market) place(slot uint32, ladder uint8, price int64) {
	m.orders.Enqueue(slot, ladder, price, m.counters.index)
	o := m.order(slot)
	m.counters.resting++
	m.sessions.All[o.Session].OpenOrders++
	m.expose(o, 1)
}

// withdraw is place undone.
func (m *Market) withdraw(slot uint32) {
	o := m.order(slot)
	if trailing.has(o.typ()) && m.orders.waiting(slot) {
		m.stopTrailing(slot)
	}
	m.dequeue(slot)
	if len(m.matching.arrivals) != 0 {
		m.forgetArrival(o)
	}
	m.counters.resting--
	m.sessions.All[o.Session].OpenOrders--
}

// dequeue takes an order out of its ladder, and out of the way of the passes.
func (m *Market) dequeue(slot uint32) {
	if len(m.sweeps.asked)|m.ids.Uncarried() != 0 {
		m.passBy(slot)
	}
	m.expose(m.order(slot), -1)
	m.orders.Dequeue(slot, m.counters.index)
}

// drop ends an order that is not in the book.
func (m *Market) drop(slot uint32, why Reason) {
	o := m.order(slot)
	e := m.about(Cancelled, slot)
	m.venue.because(e, why)
	e.Leaves = 0
	m.send(e, o.Session)
	if why == SelfTradePrevented && m.kept.price != 0 {
		m.tellPrevented(e, false)
	}
	m.forget(slot, why)
}

// end takes a resting order out of the book. request is the id of the request for it (empty if that
// had none), nil if nobody asked.
func (m *Market) end(slot uint32, why Reason, request *ClientID) {
	o := m.order(slot)
	visible := m.orders.visible(slot)
	m.withdraw(slot)
	e := m.about(Cancelled, slot)
	m.venue.because(e, why)
	e.Leaves = 0
	if request != nil {
		e.InSeq = m.cmd.InSeq
		clientid.Set(e.OrigID.raw(), &o.Name)
		if request[0] != 0 {
			clientid.Set(e.ClientID.raw(), request.raw())
		}
	}
	if visible {
		m.onFeed(e, feedDelete)
	}
	m.send(e, o.Session)
	m.forget(slot, why)
}

// forget gives the order's slot back; what became of it, and why, stays known.
func (m *Market) forget(slot uint32, why Reason) {
	m.keepOutcome(slot, why)
	if o := m.order(slot); trailing.has(o.typ()) {
		delete(m.anchors, o.ID)
	}
	m.orders.Release(slot)
}
