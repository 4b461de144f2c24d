package play

import (
	"cmp"
	"slices"

	"exchange/internal/lab/orderflow"
)

// The methods in this file put recorded orders into the market and take them out again, so that no
// two of them trade by accident.

// fits reports whether the instrument can express a step's price and quantity.
func (b *recordedBook[K]) fits(s *step) bool { return b.books[s.instrument].fault(s) == "" }

// crossing returns the first shown order that a step would trade with, or nil.
func (b *recordedBook[K]) crossing(s *step) *recordedOrder {
	o := b.books[s.instrument].shown[opposite(s.side)].best()
	if o == nil || s.op == orderflow.Market {
		return o
	}
	if s.price <= 0 || rank(s.side, s.price) < rank(s.side, o.price) {
		return nil
	}
	return o
}

// place decides what becomes of an order that is new, or that returns to the book.
func (b *recordedBook[K]) place(o *recordedOrder) {
	in := &b.books[o.instrument]
	switch {
	case in.paused:
		o.state = held
	case in.crossable && b.crossing(&o.step) != nil:
		o.state = crossed
		in.crossed[o.side].push(o)
	case b.coverage == requests && b.crossing(&o.step) != nil && b.fits(&o.step):
		incoming := o.step
		incoming.crossing = true
		b.send(incoming)
		o.qty, o.state, o.sent = b.match(o.step), matched, true
		if o.qty > 0 {
			o.state = shown
			in.shown[o.side].push(o)
		}
	case b.coverage == requests:
		b.show(o)
	default:
		b.dropCrossing(&o.step)
		b.show(o)
	}
}

// show sends an order. No shown order may cross it. The player rejects an order that does not fit.
func (b *recordedBook[K]) show(o *recordedOrder) {
	b.uncount(o)
	o.state, o.sent = shown, true
	if b.fits(&o.step) {
		b.books[o.instrument].shown[o.side].push(o)
	}
	b.send(o.step)
}

// withdraw gives an order another state. If the order may be in the market, a step of the given
// kind cancels it.
func (b *recordedBook[K]) withdraw(o *recordedOrder, state orderState, op orderflow.Op) {
	if o.state == shown || o.state == matched {
		b.send(step{op: op, id: o.id, kept: state != ended})
	} else if o.sent && state == ended {
		b.send(step{op: opSweep, id: o.id})
	}
	o.unlink()
	o.state = state
}

// drop cancels an order that a line has proved gone.
func (b *recordedBook[K]) drop(o *recordedOrder) {
	b.withdraw(o, stale, opStale)
	o.counted = b.begun
}

// uncount corrects the count of stale orders when one of them turns out to be open.
func (b *recordedBook[K]) uncount(o *recordedOrder) {
	if o.counted {
		o.counted = false
		b.send(step{op: opNotStale})
	}
}

// dropCrossing cancels the orders that would have traded with a resting order of the file. They
// must have ended without a line. If the format should have all lines, the other explanation is a
// call phase, so the orders stay ready to return.
func (b *recordedBook[K]) dropCrossing(resting *step) {
	in := &b.books[resting.instrument]
	for o := b.crossing(resting); o != nil; o = b.crossing(resting) {
		in.gaps = true
		b.drop(o)
		if b.coverage == allOrders {
			o.state = crossed
			in.crossed[o.side].push(o)
		}
	}
}

// provedOpen is called when a line names an order. If the order was taken for gone, that was wrong.
func (b *recordedBook[K]) provedOpen(o *recordedOrder) {
	in := &b.books[o.instrument]
	b.uncount(o)
	switch o.state {
	case stale:
		in.gaps = false
	case crossed:
		b.allowCrossing(in)
	}
}

func (b *recordedBook[K]) allowCrossing(in *instrumentBook) {
	if !in.crossable {
		in.crossable, in.gaps = true, false
		b.auctioned = append(b.auctioned, in)
	}
}

// isCrossed reports whether orders are out of the market because they cross others.
func (in *instrumentBook) isCrossed() bool {
	return in.crossed[0].best() != nil || in.crossed[1].best() != nil
}

// pass takes an order out of the market until the next call of settle.
func (b *recordedBook[K]) pass(o *recordedOrder) {
	b.withdraw(o, passed, opSweep)
	b.passed = append(b.passed, o)
}

// settle brings back the passed orders, and the crossed orders that no longer cross. A market puts
// an order at the end of its queue, so the younger orders of that queue are entered again too. The
// executions of one moment do not call settle, so that they share this work.
func (b *recordedBook[K]) settle() {
	for _, in := range b.auctioned {
		for side := range in.crossed {
			waiting := &in.crossed[side]
			for o := waiting.worst(); o != nil && b.crossing(&o.step) == nil; o = waiting.worst() {
				b.pass(o)
			}
		}
	}
	if len(b.passed) == 0 {
		return
	}
	for _, o := range b.passed {
		queues := &b.books[o.instrument].shown[o.side]
		for o.state == passed {
			last := queues.lastAt(&o.step)
			if last == nil || last.turn < o.turn {
				break
			}
			b.pass(last)
		}
	}
	for _, o := range oldestFirst(b.passed) {
		if o.state == passed {
			b.place(o)
		}
	}
	b.passed = b.passed[:0]
}

// inState returns the open orders in a state, the oldest first.
func (b *recordedBook[K]) inState(state orderState) (found []*recordedOrder) {
	for _, o := range b.open {
		if o.state == state {
			found = append(found, o)
		}
	}
	return oldestFirst(found)
}

func oldestFirst(orders []*recordedOrder) []*recordedOrder {
	slices.SortFunc(orders, func(x, y *recordedOrder) int { return cmp.Compare(x.turn, y.turn) })
	return orders
}
