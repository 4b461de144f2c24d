package play

import (
	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// The methods in this file make a file's trades. Each trade is an immediate-or-cancel order, so
// that another trader's order gets the fill if it has priority. No recorded order but the executed
// one may have priority at that moment.

// execute plays the execution of an order. The step has the quantity and what else the line says
// about the resting order; its price is 0 if the line has none.
func (b *recordedBook[K]) execute(key K, s step) {
	in := &b.books[s.instrument]
	if in.paused {
		b.reduce(key, s.qty)
		return
	}
	b.send(step{op: opRecorded, instrument: s.instrument, qty: s.qty, unfitQty: s.unfitQty})
	o := b.open[key]
	if b.coverage == requests && (o == nil || o.state == matched) {
		b.coverage = allOrders // the file is a recording that lacks lines
	}
	switch {
	case o == nil && s.price == 0:
		b.send(step{op: opUnknown})
	case o == nil || o.state == stale && b.coverage == levelTotals:
		b.dropBetter(&s)
		b.dropCrossingTrade(&s)
		b.tradeAside(s)
	case s.price != 0 && s.price != o.price:
		s.side = o.side
		b.reduce(key, s.qty)
		b.tradeAside(s)
	default:
		s.side, s.price = o.side, o.price
		b.executeOpen(key, o, s)
	}
}

// executeOpen plays the execution of an open order at the order's price.
func (b *recordedBook[K]) executeOpen(key K, o *recordedOrder, s step) {
	b.provedOpen(o)
	if o.state == passed {
		b.settle()
	}
	b.dropBetter(&s)
	b.dropCrossingTrade(&s)
	if o.state != shown || o.level == nil || s.qty > o.qty {
		// The market lacks the order, or the hidden part of it that has traded.
		o.lower(s.qty)
		b.tradeAside(s)
		if o.qty == 0 {
			b.usedUp(key, o)
		} else if o.state != shown {
			b.pass(o)
		}
		return
	}
	in := &b.books[o.instrument]
	for first := in.shown[o.side].best(); first != o; first = in.shown[o.side].best() {
		if b.coverage == bestLevels || in.gaps && b.coverage != levelTotals {
			b.drop(first)
		} else {
			b.pass(first) // not every market fills the oldest order first
		}
	}
	b.takeFrom(o, &s)
	o.lower(s.qty)
	if o.qty == 0 {
		b.usedUp(key, o)
	}
}

// usedUp ends an order that executions have filled. A level only leaves the market, because the
// file of levels may still have it, and what other traders took from it must stay taken.
func (b *recordedBook[K]) usedUp(key K, o *recordedOrder) {
	if b.coverage == levelTotals {
		b.withdraw(o, stale, opSweep)
	} else {
		b.end(key, o, opSweep)
	}
}

// dropBetter cancels the orders of a side that a trade at the step's price would have filled first.
func (b *recordedBook[K]) dropBetter(s *step) {
	if b.coverage == levelTotals || s.price <= 0 {
		return
	}
	in := &b.books[s.instrument]
	queues := &in.shown[s.side]
	for o := queues.best(); o != nil && rank(s.side, o.price) > rank(s.side, s.price); o = queues.best() {
		b.drop(o)
		in.gaps = true
		if b.coverage == requests {
			b.coverage = allOrders // the file is a recording that lacks lines
		}
	}
}

// dropCrossingTrade cancels the orders that would have traded with an executed order before.
func (b *recordedBook[K]) dropCrossingTrade(resting *step) {
	if b.coverage != levelTotals {
		b.dropCrossing(resting)
	}
}

// tradeAside makes a trade whose resting order is not in the market. It enters such an order just
// for this trade.
func (b *recordedBook[K]) tradeAside(s step) {
	o := b.newOrder(s)
	if !b.fits(&o.step) {
		b.takeFrom(o, &s) // which the player rejects, with the reason
		return
	}
	for other := b.crossing(&s); other != nil; other = b.crossing(&s) {
		b.pass(other)
	}
	queues := &b.books[s.instrument].shown[s.side]
	for first := queues.best(); first != nil; first = queues.best() {
		if rank(s.side, first.price) < rank(s.side, s.price) {
			break
		}
		b.pass(first)
	}
	b.takeFrom(o, &s)
}

// takeFrom sends the order that takes an execution's quantity from the first order of its side.
func (b *recordedBook[K]) takeFrom(o *recordedOrder, execution *step) {
	b.lastID++
	b.send(step{op: orderflow.IOC, instrument: o.instrument, id: b.lastID, side: opposite(o.side), price: o.price,
		qty: execution.qty, unfitQty: execution.unfitQty, target: o.id, queued: o.behind != nil, aside: !o.sent,
		ofLevel: b.coverage == levelTotals})
}

// hiddenTrade counts a trade that no displayed order took part in. In a file with gaps, the trade
// also proves that the orders with better prices are gone.
func (b *recordedBook[K]) hiddenTrade(instrument int, price int64) {
	if in := &b.books[instrument]; in.gaps && !in.paused && b.coverage == bestLevels {
		b.dropBetter(&step{instrument: instrument, side: book.Buy, price: price})
		b.dropBetter(&step{instrument: instrument, side: book.Sell, price: price})
	}
	b.send(step{op: opHidden})
}

// take sends an order of the file that does not rest.
func (b *recordedBook[K]) take(s step) {
	b.settle()
	b.lastID++
	s.id = b.lastID
	b.send(s)
	if b.fits(&s) {
		b.match(s)
	}
}

// match fills the shown orders that an incoming order trades with, as the market does if nobody
// else trades. It returns the quantity that is left of the incoming order.
func (b *recordedBook[K]) match(s step) int64 {
	for o := b.crossing(&s); o != nil && s.qty > 0; o = b.crossing(&s) {
		qty := min(s.qty, o.qty)
		b.send(step{op: opRecorded, instrument: s.instrument, qty: qty})
		s.qty -= qty
		o.qty -= qty
		if o.qty == 0 {
			o.unlink()
			o.state = matched
		}
	}
	return s.qty
}
