package book

import (
	"cmp"

	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// A Replace says what an order is to be: a new total and price, and again or anew what else its
// owner says of it. What is said again as it is is no change; what is left out stays. What cannot
// be had refuses the request as a whole.

// wanted is what an order is, or is to be, but for its quantity.
type wanted struct {
	price, stop, trail, display int64 // ticks; lots
	expire                      int64
	tif                         TimeInForce
}

// replace gives an order another total quantity and price, and what else the command changes. It
// keeps its place if no price moves and the quantity does not rise.
func (m *Market) replace() {
	slot, request := m.target()
	if slot == 0 {
		return
	}
	c, o := m.cmd, m.order(slot)
	is := m.orders.present(slot)
	w, why := m.wanted(slot, is)
	filled := c.Qty >= 1 && c.Qty <= int64(o.cum()) // nothing is to be left open
	if !filled {
		sameTerms := w.price == is.price && w.stop == is.stop && w.trail == is.trail && w.display == is.display
		why = cmp.Or(why, m.changeRateReason(o, c.Qty, why == NoReason && sameTerms))
	}
	if why == NoReason && !filled {
		w.price, why = m.replaceable(slot, &w)
	}
	if why != NoReason {
		m.refuseRequest(request, slot, nil, why)
		return
	}
	before := m.rename(slot, request)
	if filled {
		m.redescribe(slot)
		m.finish(slot, before)
		return
	}
	m.setTerms(slot, &w)
	is.tif, is.expire = w.tif, w.expire // how long it lives is nothing to those behind it
	switch {
	case (is == w || planted.Bug("replacement keeps its price")) && c.Qty <= int64(o.Qty) && c.Flags&Requeue == 0:
		m.lower(slot, o.Qty-uint32(c.Qty), before)
	default:
		m.comeAgain(slot, w.price, before, m.leave(slot))
		m.followUp()
	}
}

// wanted returns what the command makes of an order that is so, or why it cannot.
func (m *Market) wanted(slot uint32, is wanted) (w wanted, why Reason) {
	c, o := m.cmd, m.order(slot)
	if why := m.restated(slot, is); why != NoReason {
		return is, why
	}
	w = is
	told := &levels.Terms{}
	if o.Marks&levels.HasTerms != 0 {
		told = m.orders.Terms(slot)
	}
	if o.typ() != TrailingStopLimit || c.Price != told.ToldPrice {
		w.price = c.Price
	}
	if c.Says(SaidTIF) {
		w.tif, w.expire = c.TIF, c.Expire
	}
	if c.Display != 0 {
		w.display = c.Display
	}
	moves := c.StopPrice != 0 && c.StopPrice != told.ToldStop && c.StopPrice != is.stop
	if moves {
		w.stop = c.StopPrice
	}
	if c.Trail != 0 && c.Trail != is.trail {
		w.trail = c.Trail
		if last := m.ref.lastInTicks(o.Instrument); last != 0 && !moves {
			w.stop = nearer(o.side(), is.stop, trailFrom(o.side(), last, c.Trail))
		}
	}
	switch {
	case (moves || w.trail != is.trail) && !m.matching.untriggered(&m.orders, slot), w.trail != is.trail && !trailing.has(o.typ()), w.display != 0 && is.display == 0:
		return is, UnsupportedOrder
	case moves && trailing.has(o.typ()) && nearer(o.side(), is.stop, w.stop) != w.stop:
		return is, StopPriceOutOfRange // a trailing stop never moves away from the market
	}
	return w, NoReason
}

// nearer returns the stop price that is reached first.
func nearer(side Side, a, b int64) int64 {
	if side == Buy {
		return min(a, b)
	}
	return max(a, b)
}

// restated checks what the command says of an order that a Replace cannot change.
func (m *Market) restated(slot uint32, is wanted) Reason {
	c, o := m.cmd, m.order(slot)
	has := o.conditions()
	switch {
	// a stop that was reached, and what was to trade first, are limit orders
	case c.Says(SaidType) && c.Type != o.typ() && (c.Type != Limit || unpriced.has(o.typ()) || m.matching.untriggered(&m.orders, slot)),
		c.Says(SaidConditions) && c.Conditions.instructions() != has.instructions(),
		c.Says(SaidDisplay) && c.Display == 0 && has&Hidden == 0, // to be hidden from now on
		c.Says(SaidSelfTrade) && c.SelfTrade != o.selfTrade(),
		c.Says(SaidMinQty) && c.MinQty != m.details.ofOrder(&m.orders, slot).MinQty,
		c.Says(SaidTIF) && c.TIF != is.tif && !(livesOn(c.TIF) && livesOn(is.tif) && !m.rules.bindsToAuction(c.TIF) && !m.rules.bindsToAuction(is.tif)),
		c.Says(SaidTIF) && (c.TIF == GoodTillDate) != (c.Expire != 0),
		c.Says(SaidSlide) && (c.Conditions^has)&PostOnlySlide != 0 && m.rules.checksSlideOnReplace():
		return UnsupportedOrder
	case c.Says(SaidTIF) && c.TIF == GoodTillDate && c.Expire <= m.counters.time:
		return ExpireTimePast
	}
	return NoReason
}

// instructions returns what a client says of an order by its conditions. How it is shown is said
// apart, and that a post-only order slides it need not say again.
func (c Conditions) instructions() Conditions {
	if c&PostOnlySlide != 0 {
		c |= PostOnly
	}
	return c & (PostOnly | AllOrNone)
}

// livesOn reports whether an order may rest by its time in force.
func livesOn(tif TimeInForce) bool { return tif != ImmediateOrCancel && tif != FillOrKill }

// replaceable checks the new terms and returns the price that the order will have. The order's own
// place in the book is counted as free.
func (m *Market) replaceable(slot uint32, w *wanted) (price int64, why Reason) {
	c, o := m.cmd, m.order(slot)
	b := &m.ref.Instruments[o.Instrument]
	typ := o.typ()
	if typ == MarketToLimit && (o.Price != 0 || w.price != 0) {
		typ = Limit // it has become one
	}
	why = m.terms(b, typ, w.price, c.Qty, true)
	if why == BookFull && m.orders.HasRoom() {
		why = NoReason
	}
	if why == NoReason {
		why = m.phaseReason(o.Instrument, Day, o.conditions(), 0)
	}
	is := m.orders.present(slot)
	switch {
	case why != NoReason:
		return 0, why
	case w.display != is.display && (w.display < 1 || w.display > c.Qty), tooManyParts(w.display, c.Qty):
		return 0, QuantityOutOfRange
	case w.stop != is.stop && (c.StopPrice < 0 || c.StopPrice > b.MaxPrice), c.Trail < 0 || c.Trail > b.MaxPrice:
		return 0, StopPriceOutOfRange
	case unpriced.has(o.typ()) && w.price != 0:
		return 0, UnsupportedOrder
	case !unpriced.has(o.typ()) && o.conditions()&(PostOnly|PostOnlySlide) != 0:
		w.price, why = m.orders.postPrice(&m.ref, o.Instrument, o.side(), w.price, o.conditions())
		if why != NoReason {
			return 0, why
		}
	}
	why = m.detailsReason()
	if why == NoReason {
		why = m.changeReason(slot, w.price, w.stop, c.Qty)
	}
	return w.price, why
}

// setTerms gives an order what is wanted besides its price.
func (m *Market) setTerms(slot uint32, w *wanted) {
	o, t := m.order(slot), m.orders.Terms(slot)
	if is := m.orders.present(slot); w.tif != is.tif || w.expire != is.expire {
		m.orders.retime(slot, w.tif, w.expire)
	}
	if o.Marks&levels.HasTerms != 0 {
		if (w.stop != t.Stop || w.trail != t.Trail) && m.rules.anchorsTrailingStops() {
			m.anchors.set(o, w.stop, m.counters.match)
		}
		t.Stop, t.Trail, t.Display = w.stop, w.trail, uint32(w.display)
	}
	m.redescribe(slot)
}

// finish makes what was filled of an order its total: nothing is left open, and so it is filled.
func (m *Market) finish(slot uint32, before ClientID) {
	o := m.order(slot)
	visible := m.orders.visible(slot)
	m.withdraw(slot)
	off := o.Open
	o.Qty, o.Open = o.Qty-off, 0
	e := m.about(Reduced, slot)
	e.InSeq, e.OrigID, e.LastQty = m.cmd.InSeq, before, int64(off)
	if visible {
		m.onFeed(e, feedDelete)
	}
	m.send(e, o.Session)
	m.forget(slot, NoReason)
}

// requeued is an order that a Replace has taken out of its place.
type requeued struct {
	visible, waiting bool // it was
	// asNew: it comes in like a new order even if it meets nothing, and minimum lots must trade.
	asNew   bool
	minimum uint32
}

// leave takes an order out of its place, for comeAgain.
func (m *Market) leave(slot uint32) requeued {
	r := requeued{visible: m.orders.visible(slot), waiting: m.matching.untriggered(&m.orders, slot), asNew: m.orders.held(slot),
		minimum: m.matching.arrivalOf(m.order(slot)).minimum}
	m.withdraw(slot)
	return r
}

// comeAgain changes an order's price and quantity, and lets it come in again as if it were new.
func (m *Market) comeAgain(slot uint32, price int64, before ClientID, r requeued) {
	c, o := m.cmd, m.order(slot)
	cum, old := o.cum(), o.Ref
	m.counters.ref++
	if m.ledger.charges {
		o.FeeBound = m.feeBoundAfter(o, price, c.Qty)
	}
	o.Ref, o.Price, o.Qty, o.Open = m.counters.ref, price, uint32(c.Qty), uint32(c.Qty)-cum
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		t.Shown = min(t.Display, o.Open)
	}
	m.keepValuation(slot, r.waiting)
	e := m.about(Replaced, slot)
	e.OldRef, e.InSeq, e.OrigID = old, c.InSeq, before
	busy := m.queues(o.Instrument)
	arrives := r.asNew || busy || !r.waiting && (m.levelsUsed(o) || !m.venue.collects(o.Instrument, o.tif()) && m.meets(o))
	switch {
	case r.visible && arrives:
		m.onFeed(e, feedDelete)
	case r.visible:
		m.orders.show(e, slot)
		m.onFeed(e, feedReplace)
	}
	m.send(e, o.Session)
	switch {
	case busy:
		m.queue(slot, r.minimum, r.waiting)
	case r.waiting:
		m.comeIn(slot, 0, true)
	case arrives:
		m.arrive(slot, r.minimum)
	default:
		m.rest(slot)
		if m.rules.retriesAfterHaltOrReplace() {
			m.retryAfter(o)
		}
	}
}

// meets reports whether an order would meet one of the other side. From IsolationBehaviour on, the
// all-or-none orders that it passes over do not count: the feed would show that they are there.
func (m *Market) meets(o *order) bool {
	if !m.rules.hidesOrders() {
		return m.orders.crossesAny(o)
	}
	ladders, r := m.orders.Of(o.Instrument), m.venue.reachOf(&m.ref, o)
	if best := ladders[1-o.Side].Best; best != 0 && o.crosses(m.orders.Level(best).Price) {
		return true
	}
	whole, decided := m.passOver(m.orders.First(&ladders[levels.AllOrNones+1-o.Side]), o, o.Open, &r, true)
	return whole != 0 || !decided
}
