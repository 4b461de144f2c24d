package book

import (
	"slices"

	"exchange/book/internal/levels"
)

// waiting tells whether an order that lies in a ladder is a stop that was not reached.
func (m *Market) waiting(slot uint32) bool {
	return levels.IsStopped(m.orders.Level(m.order(slot).Level).Ladder)
}

// held tells whether an order that lies in a ladder waits outside the book, for an auction or for
// its turn.
func (m *Market) held(slot uint32) bool {
	return m.orders.Level(m.order(slot).Level).Ladder >= levels.AtMarket
}

// queued reports whether an order that lies in a ladder waits for its turn.
func (m *Market) queued(o *order) bool { return m.orders.Level(o.Level).Ladder >= levels.Paused }

// visible tells whether the feed knows a resting order.
func (m *Market) visible(slot uint32) bool {
	o := m.order(slot)
	return o.Marks&levels.Unseen == 0 && m.orders.Level(o.Level).Ladder < levels.Stopped
}

// present is what an order is.
func (m *Market) present(slot uint32) wanted {
	o := m.order(slot)
	w := wanted{price: o.Price, tif: o.tif()}
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		w.stop, w.trail, w.display, w.expire = t.Stop, t.Trail, int64(t.Display), t.Expire
	}
	return w
}

// termsOf gives an order's terms, which are empty if it had none.
func (m *Market) termsOf(slot uint32) *levels.Terms {
	o, t := m.order(slot), m.orders.Terms(slot)
	if o.Marks&levels.HasTerms == 0 {
		o.Marks, *t = o.Marks|levels.HasTerms, levels.Terms{}
	}
	return t
}

// preventedOf is how many lots self-trade prevention has taken off an order's chain.
func (m *Market) preventedOf(slot uint32) int64 {
	if m.order(slot).Marks&levels.HasTerms == 0 {
		return 0
	}
	return int64(m.orders.Terms(slot).Prevented)
}

// retime gives an order another time in force.
func (m *Market) retime(slot uint32, tif TimeInForce, expire int64) {
	o := m.order(slot)
	if o.TIF = uint8(tif); tif == GoodTillDate {
		m.termsOf(slot)
		m.orders.SetExpire(slot, expire)
	} else if o.Marks&levels.HasTerms != 0 {
		m.orders.SetExpire(slot, 0)
	}
}

// show notes in an event for the feed how much of the order is shown, where that is not all of it.
func (m *Market) show(e *Event, slot uint32) {
	if o := m.order(slot); o.Marks&levels.HasTerms != 0 {
		if t := m.orders.Terms(slot); t.Display != 0 && t.Shown != o.Open {
			e.Shown = int64(t.Shown)
		}
	}
}

// conceals reports whether a resting order is one that answers must not reveal.
func (m *Market) conceals(slot uint32) bool {
	return m.bounded() && m.order(slot).Marks&levels.Unseen != 0
}

// unasked says in an event that nobody asked for whether the order was amended before: it still is.
func (m *Market) unasked(e *Event, slot uint32) {
	if m.day.behaviour >= answersBehaviour {
		e.Flags = amendedFlag(m.order(slot).Number)
	}
}

func (m *Market) hasOrders(instrument uint16) bool {
	for k := range levels.Ladders {
		if m.orders.Of(instrument)[k].Best != 0 {
			return true
		}
	}
	return false
}

func (m *Market) holdsOrders(instrument uint16) bool {
	l := m.orders.Of(instrument)
	return l[levels.AtMarket].Best|l[levels.AtMarket+1].Best|l[levels.ForClose].Best|l[levels.ForClose+1].Best != 0
}

// firstHeld is the first order in a pair of ladders, buys before sells; 0: both are empty.
func (m *Market) firstHeld(instrument uint16, pair uint8) uint32 {
	ladders := m.orders.Of(instrument)
	if slot := m.orders.First(&ladders[pair]); slot != 0 {
		return slot
	}
	return m.orders.First(&ladders[pair+1])
}

// firstReached is the first stop of a ladder that a price reaches, 0 if there is none.
func (m *Market) firstReached(instrument uint16, ladder uint8, price int64) uint32 {
	l := &m.orders.Of(instrument)[ladder]
	if l.Best == 0 || levels.KeyOf(ladder, m.orders.Level(l.Best).Price) > levels.KeyOf(ladder, price) {
		return 0
	}
	return m.orders.First(l)
}

// marketQty is the quantity of a side's market orders in a call.
func (m *Market) marketQty(instrument uint16, side Side) int64 {
	return m.orders.Level(m.orders.Of(instrument)[levels.AtMarket+side].Best).Qty
}

// crossesAny reports whether there is anything on the other side at a price that the order reaches.
func (m *Market) crossesAny(o *order) bool {
	ladders := m.orders.Of(o.Instrument)
	for _, l := range [2]*levels.Ladder{&ladders[1-o.Side], &ladders[levels.AllOrNones+1-o.Side]} {
		if l.Best != 0 && o.crosses(m.orders.Level(l.Best).Price) {
			return true
		}
	}
	return false
}

// postPrice is the price of an order that is only to rest, or why it cannot have one. What waits as
// all-or-none does not count: that comes to it.
func (m *Market) postPrice(instrument uint16, side Side, price int64, conditions Conditions) (int64, Reason) {
	best := m.orders.Of(instrument)[1-side].Best
	if best == 0 {
		return price, NoReason
	}
	other := m.orders.Level(best).Price
	limit := other - 1
	if side == Sell {
		limit = other + 1
	}
	switch {
	case side == Buy && price <= limit, side == Sell && price >= limit:
		return price, NoReason
	case conditions&PostOnly != 0 || limit < 1 || limit > m.ref.Instruments[instrument].MaxPrice:
		return 0, WouldTrade
	}
	return limit, NoReason
}

// overdue tells whether the time of an open order has come.
func (m *Market) overdue() bool {
	slot, at := m.orders.NextDue()
	return slot != 0 && at <= m.counters.time
}

// participantsOrders lists the slots of the open orders of a session's participant in dst, the
// oldest first.
func (m *Market) participantsOrders(of uint16, dst []uint32) []uint32 {
	dst = slices.Grow(dst[:0], m.sessions.OpenOrders(of))
	for _, session := range m.sessions.Siblings(of) {
		dst = append(dst, m.orders.OfSession(session, m.sessions.All[session].OpenOrders, dst[len(dst):])...)
	}
	slices.SortFunc(dst, m.orders.OlderFirst)
	return dst
}
