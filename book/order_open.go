package book

import (
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/session"
)

// openOrders has the open orders in their ladders. Its methods need no other part of the market.
type openOrders struct{ levels.Store }

func (orders *openOrders) order(slot uint32) *order { return (*order)(orders.At(slot)) }

// waiting reports whether an order that lies in a ladder is a stop that was not reached.
func (orders *openOrders) waiting(slot uint32) bool {
	return levels.IsStopped(orders.Level(orders.order(slot).Level).Ladder)
}

// held reports whether an order that lies in a ladder waits outside the book, for an auction or for
// its turn.
func (orders *openOrders) held(slot uint32) bool {
	return orders.Level(orders.order(slot).Level).Ladder >= levels.AtMarket
}

// queued reports whether an order that lies in a ladder waits for its turn.
func (orders *openOrders) queued(o *order) bool { return orders.Level(o.Level).Ladder >= levels.Paused }

// visible reports whether the feed knows a resting order.
func (orders *openOrders) visible(slot uint32) bool {
	o := orders.order(slot)
	return o.Marks&levels.Unseen == 0 && orders.Level(o.Level).Ladder < levels.Stopped
}

// present returns an order's present terms.
func (orders *openOrders) present(slot uint32) wanted {
	o := orders.order(slot)
	w := wanted{price: o.Price, tif: o.tif()}
	if o.Marks&levels.HasTerms != 0 {
		t := orders.Terms(slot)
		w.stop, w.trail, w.display, w.expire = t.Stop, t.Trail, int64(t.Display), t.Expire
	}
	return w
}

// termsOf returns an order's terms, which are empty if it had none.
func (orders *openOrders) termsOf(slot uint32) *levels.Terms {
	o, t := orders.order(slot), orders.Terms(slot)
	if o.Marks&levels.HasTerms == 0 {
		o.Marks, *t = o.Marks|levels.HasTerms, levels.Terms{}
	}
	return t
}

// valued returns the least price, in units, at which an order counts as open value.
func (orders *openOrders) valued(o *order) int64 {
	if o.Marks&levels.HasTerms == 0 {
		return 0
	}
	return int64(orders.TermsOf((*levels.Order)(o)).Valued)
}

// preventedOf returns how many lots self-trade prevention has taken off an order's chain.
func (orders *openOrders) preventedOf(slot uint32) int64 {
	if orders.order(slot).Marks&levels.HasTerms == 0 {
		return 0
	}
	return int64(orders.Terms(slot).Prevented)
}

// retime gives an order another time in force.
func (orders *openOrders) retime(slot uint32, tif TimeInForce, expire int64) {
	o := orders.order(slot)
	o.TIF = uint8(tif)
	if tif == GoodTillDate {
		orders.termsOf(slot)
		orders.SetExpire(slot, expire)
	} else if o.Marks&levels.HasTerms != 0 {
		orders.SetExpire(slot, 0)
	}
}

// show notes in an event for the feed how much of the order is shown, where that is not all of it.
func (orders *openOrders) show(e *Event, slot uint32) {
	if o := orders.order(slot); o.Marks&levels.HasTerms != 0 {
		if t := orders.Terms(slot); t.Display != 0 && t.Shown != o.Open {
			e.Shown = int64(t.Shown)
		}
	}
}

// conceals reports whether a resting order is one that answers must not reveal.
func (orders *openOrders) conceals(rules rulesVersion, slot uint32) bool {
	return rules.hidesOrders() && orders.order(slot).Marks&levels.Unseen != 0
}

// unasked says in an event that nobody asked for whether the order was amended before: it still is.
func (orders *openOrders) unasked(rules rulesVersion, e *Event, slot uint32) {
	if rules.flagsUnaskedAsAmended() {
		e.Flags = amendedFlag(orders.order(slot).Number)
	}
}

func (orders *openOrders) hasOrders(instrument uint16) bool {
	for k := range levels.Ladders {
		if orders.Of(instrument)[k].Best != 0 {
			return true
		}
	}
	return false
}

func (orders *openOrders) holdsOrders(instrument uint16) bool {
	l := orders.Of(instrument)
	return l[levels.AtMarket].Best|l[levels.AtMarket+1].Best|l[levels.ForClose].Best|l[levels.ForClose+1].Best != 0
}

// firstHeld returns the first order in a pair of ladders, buys before sells; 0: both are empty.
func (orders *openOrders) firstHeld(instrument uint16, pair uint8) uint32 {
	ladders := orders.Of(instrument)
	if slot := orders.First(&ladders[pair]); slot != 0 {
		return slot
	}
	return orders.First(&ladders[pair+1])
}

// firstQueued returns the first order in an instrument's queues; 0: they are empty.
func (orders *openOrders) firstQueued(instrument uint16) uint32 {
	for queue := levels.Paused; queue < levels.Ladders; queue++ {
		if slot := orders.First(&orders.Of(instrument)[queue]); slot != 0 {
			return slot
		}
	}
	return 0
}

// firstReached returns the first stop of a ladder that a price reaches, 0 if there is none.
func (orders *openOrders) firstReached(instrument uint16, ladder uint8, price int64) uint32 {
	l := &orders.Of(instrument)[ladder]
	if l.Best == 0 || levels.KeyOf(ladder, orders.Level(l.Best).Price) > levels.KeyOf(ladder, price) {
		return 0
	}
	return orders.First(l)
}

// marketQty returns the quantity of a side's market orders in a call.
func (orders *openOrders) marketQty(instrument uint16, side Side) int64 {
	return orders.Level(orders.Of(instrument)[levels.AtMarket+side].Best).Qty
}

// crossesAny reports whether there is anything on the other side at a price that the order reaches.
func (orders *openOrders) crossesAny(o *order) bool {
	ladders := orders.Of(o.Instrument)
	other := ^o.Side & 1
	best, whole := ladders[other].Best, ladders[levels.AllOrNones+other].Best
	return best != 0 && o.crosses(orders.Level(best).Price) || whole != 0 && o.crosses(orders.Level(whole).Price)
}

// postPrice returns the price of an order that is only to rest, or why it cannot have one. What
// waits as all-or-none does not count: that comes to it.
func (orders *openOrders) postPrice(ref *catalog, instrument uint16, side Side, price int64, conditions Conditions) (int64, Reason) {
	best := orders.Of(instrument)[1-side].Best
	if best == 0 {
		return price, NoReason
	}
	other := orders.Level(best).Price
	limit := other - 1
	if side == Sell {
		limit = other + 1
	}
	switch {
	case side == Buy && price <= limit, side == Sell && price >= limit:
		return price, NoReason
	case conditions&PostOnly != 0 || limit < 1 || limit > ref.Instruments[instrument].MaxPrice:
		return 0, WouldTrade
	}
	return limit, NoReason
}

// overdue reports whether the time of an open order has come.
func (orders *openOrders) overdue(now int64) bool {
	slot, at := orders.NextDue()
	return slot != 0 && at <= now
}

// ofParticipant lists the slots of the open orders of a session's participant in dst, the
// oldest first.
func (orders *openOrders) ofParticipant(sessions *session.Table, of uint16, dst []uint32) []uint32 {
	dst = slices.Grow(dst[:0], sessions.OpenOrders(of))
	for _, session := range sessions.Siblings(of) {
		dst = append(dst, orders.OfSession(session, sessions.All[session].OpenOrders, dst[len(dst):])...)
	}
	slices.SortFunc(dst, orders.OlderFirst)
	return dst
}
