package play

import (
	"fmt"
	"time"

	"exchange/internal/lab/orderflow"
)

// maxRecorded bounds the orders that are open in a file at one time.
const maxRecorded = 4_000_000

// coverage says how much of a book a format records. It decides what a line proves about the orders
// that the line does not name.
type coverage int

const (
	// bestLevels: the file has only the events at the best prices, so an order can end without a
	// line. That is LOBSTER.
	bestLevels coverage = iota
	// allOrders: the file should have the end of every order, and its book is crossed before an
	// auction.
	allOrders
	// levelTotals: each order stands for a price level, and only the book's lines change a level
	// for good. The trades come from another source, which may be early or late.
	levelTotals
	// requests: the file has what traders have sent, so a new order may trade.
	requests
)

// recordedBook follows the open orders of a file, and emits the steps that lead a market to the
// same book and the same trades. K is the type of the file's order ids. Steps have ids of their
// own, counted from 1. This book knows only the file. What the market has of its orders, and what
// other traders took, is in the player's book (offers.go).
//
// Invariant: every order of the flow that rests in the market is in a ladder "shown", in the same
// order, and those ladders never cross. So the book knows what a step would trade with, and takes
// the wrong orders out of the market first. placing.go and executions.go do that.
//
// Before the start time the book works as usual, but emits nothing.
type recordedBook[K comparable] struct {
	emit func(step) error
	// err is the first failure. The book emits nothing after it, and the reader must return it.
	err      error
	coverage coverage
	open     map[K]*recordedOrder
	books    []instrumentBook
	lastID   uint64
	// passed has the orders in the state of that name.
	passed []*recordedOrder
	// auctioned has the books in which crossable is set.
	auctioned []*instrumentBook

	now, from time.Duration
	begun     bool
	notify    func(string)
}

// instrumentBook is the part of a recordedBook that is about one instrument.
type instrumentBook struct {
	*Instrument
	// shown and crossed have the orders in the states of those names, by side.
	shown, crossed [2]ladder
	// paused is set during a halt or a call phase that the file announces.
	paused bool
	// gaps is set while the evidence is that orders end without a line.
	gaps bool
	// crossable is set once the file has named an order that a newer order had crossed. So the file
	// has call phases that it does not announce, and a crossing order proves nothing.
	crossable bool
}

// orderState says whether a recorded order is in the market, and why not.
type orderState int

const (
	// shown: the order was sent. It is in a ladder, unless the instrument cannot express it.
	shown orderState = iota
	// held: the order was added during a pause, and is sent when trading resumes.
	held
	// passed: the order makes way for an execution, and returns before anything else happens.
	passed
	// crossed: the order and one of the other side would trade, and the file has no such trade.
	crossed
	// stale: a later line has proved the order gone. It returns if the file names it after all.
	stale
	// matched: other requests of the file should have filled the order. Other traders may have
	// prevented that, so its cancel is still sent.
	matched
	// ended: the file has ended the order.
	ended
)

type recordedOrder struct {
	step  // the one that adds it, with the open quantity
	state orderState
	// counted is set while the player counts the order as stale.
	counted bool
	// sent is set once the order has been shown, so that the player must learn of its end.
	sent bool

	level         *level
	ahead, behind *recordedOrder
}

func newRecordedBook[K comparable](f *File, emit func(step) error, c coverage) *recordedBook[K] {
	b := &recordedBook[K]{emit: emit, coverage: c, open: map[K]*recordedOrder{}, from: f.From,
		notify: f.notify}
	for i := range f.Instruments {
		b.books = append(b.books, instrumentBook{Instrument: &f.Instruments[i]})
	}
	return b
}

// advance sets the time of the calls that follow. The time never goes back.
func (b *recordedBook[K]) advance(t time.Duration) {
	if t > b.now {
		b.settle()
	}
	if !b.begun && t >= b.from {
		// A file of futures often begins in the evening, and its user means a time of the next day.
		if b.from > 0 && b.now == 0 && b.lastID == 0 && t > b.from+time.Minute {
			b.notify(fmt.Sprintf("the file begins at %s, after the start at %s, so all of it is played",
				formatTime(t), formatTime(b.from)))
		}
		b.begun, b.now = true, b.from
		for _, o := range b.inState(shown) {
			b.send(o.step)
		}
	}
	b.now = max(b.now, t)
}

// pause begins or ends a halt or an auction's call. New orders wait meanwhile: they may cross, or
// be gone before they matter.
func (b *recordedBook[K]) pause(instrument int, paused bool) {
	b.settle()
	resumes := b.books[instrument].paused && !paused
	b.books[instrument].paused = paused
	if !resumes {
		return
	}
	for _, o := range b.inState(held) {
		if o.instrument == instrument {
			b.place(o)
		}
	}
}

// send emits a step, from the start time on.
func (b *recordedBook[K]) send(s step) {
	if b.begun && b.err == nil {
		s.time = b.now
		b.err = b.emit(s)
	}
}

// add enters a limit order. It takes the place of an open order with the same key.
func (b *recordedBook[K]) add(key K, s step) {
	b.settle()
	if old := b.open[key]; old != nil {
		b.end(key, old, orderflow.Cancel)
	}
	if len(b.open) >= maxRecorded {
		b.err = fmt.Errorf("more than %d orders are open at %s; a file must cancel or execute its orders",
			maxRecorded, formatTime(b.now))
		return
	}
	b.open[key] = b.newOrder(s)
	b.place(b.open[key])
}

func (b *recordedBook[K]) newOrder(s step) *recordedOrder {
	b.lastID++
	s.op, s.id, s.turn, s.kept = orderflow.Add, b.lastID, b.lastID, true
	return &recordedOrder{step: s}
}

// named returns the order that a line is about. If there is none, the line is counted as unknown.
func (b *recordedBook[K]) named(key K) *recordedOrder {
	o := b.open[key]
	if o == nil {
		b.send(step{op: opUnknown})
		return nil
	}
	b.provedOpen(o)
	return o
}

func (b *recordedBook[K]) cancel(key K) {
	if o := b.named(key); o != nil {
		b.end(key, o, orderflow.Cancel)
	}
}

// end forgets an order, and takes it out of the market with a step of the given kind.
func (b *recordedBook[K]) end(key K, o *recordedOrder, op orderflow.Op) {
	delete(b.open, key)
	b.withdraw(o, ended, op)
}

// reduce takes a quantity off an order without a trade.
func (b *recordedBook[K]) reduce(key K, qty int64) {
	o := b.named(key)
	switch {
	case o == nil:
	case qty >= o.qty && o.qty > 0 && o.state != matched:
		b.end(key, o, orderflow.Cancel)
	case o.state == shown || o.state == matched:
		o.lower(qty)
		b.send(step{op: orderflow.Reduce, instrument: o.instrument, id: o.id, qty: qty})
	case o.state == stale:
		o.lower(qty)
		b.pass(o)
	default:
		o.lower(qty)
	}
}

// lower takes a quantity off the order, unless the instrument cannot express one of the two.
func (o *recordedOrder) lower(qty int64) {
	if o.qty > 0 && qty > 0 {
		o.qty = max(o.qty-qty, 0)
	}
}

// modify gives an order a new price and open quantity. The order keeps its place in the queue if it
// only gets smaller. An order that the file has not added is added now.
func (b *recordedBook[K]) modify(key K, s step) {
	o := b.open[key]
	if o != nil {
		b.provedOpen(o)
	}
	switch {
	case s.qty == 0:
		b.cancel(key)
	case o == nil || s.side != o.side || s.price != o.price:
		b.add(key, s)
	case o.state == stale || s.qty > o.qty || s.qty < 0:
		b.requeue(o, s)
	case s.qty < o.qty:
		b.reduce(key, o.qty-s.qty)
	}
}

// requeue gives an order the step's quantity, at the end of its queue. The order keeps its id, so
// that what other traders took from it stays taken.
func (b *recordedBook[K]) requeue(o *recordedOrder, s step) {
	b.settle()
	if !b.fits(&s) {
		b.withdraw(o, stale, orderflow.Cancel)
	}
	o.unlink()
	b.lastID++
	o.turn, o.qty, o.unfitQty, o.counted = b.lastID, s.qty, s.unfitQty, false
	b.place(o)
}

// setLevel gives the order that stands for a price level the level's quantity.
func (b *recordedBook[K]) setLevel(key K, s step) {
	b.settle()
	o := b.open[key]
	switch {
	case s.qty == 0 && o == nil:
	case s.qty == 0:
		b.end(key, o, orderflow.Cancel)
	case o == nil:
		b.add(key, s)
	case o.level == nil || s.qty > o.qty || !b.fits(&s):
		b.requeue(o, s)
	default:
		o.qty = s.qty
		s = o.step
		s.op = opLevel
		b.send(s)
	}
}

// clear ends all orders of an instrument.
func (b *recordedBook[K]) clear(instrument int) {
	b.endAll(func(_ K, o *recordedOrder) bool { return o.instrument == instrument })
}

// endAll ends the chosen orders, the oldest first, so that a file always gives the same steps.
func (b *recordedBook[K]) endAll(chosen func(K, *recordedOrder) bool) {
	var due []*recordedOrder
	for key, o := range b.open {
		if chosen(key, o) {
			due = append(due, o)
			delete(b.open, key)
		}
	}
	for _, o := range oldestFirst(due) {
		b.withdraw(o, ended, orderflow.Cancel)
	}
}

// finish is called at the end of the file.
func (b *recordedBook[K]) finish() error {
	switch {
	case b.lastID == 0:
		return errNoOrders
	case !b.begun:
		return fmt.Errorf("it ends at %s, before the start at %s; choose an earlier one",
			formatTime(b.now), formatTime(b.from))
	}
	// A file that ends during a call phase has a crossed book, which proves no order gone.
	for i := range b.books {
		if b.books[i].paused && b.coverage == allOrders {
			b.allowCrossing(&b.books[i])
		}
		b.pause(i, false)
	}
	return b.err
}
