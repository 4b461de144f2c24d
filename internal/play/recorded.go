package play

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// maxRecorded bounds the orders that are open in a file at one time.
const maxRecorded = 4_000_000

// recordedBook follows the open orders of a file that records a book, and emits the steps that lead
// a market to the same book. K is the type of the file's order ids. Steps have ids of their own,
// counted from 1 as `exchange replay` counts them.
//
// Before the start time, and while an instrument is not in continuous trading, the book holds new
// orders back: they may cross, or be gone before they matter. It enters those that are left when
// trading goes on, the oldest first, so they keep their priority.
type recordedBook[K comparable] struct {
	emit func(step) error
	// sweeps ends each order when the record does, even if another order got its execution.
	sweeps bool
	open   map[K]*recordedOrder
	lastID uint64

	now, from time.Duration
	begun     bool
	paused    []bool // by instrument
	// untaken counts the orders that do not rest and were held back. notice may be nil.
	untaken int
	notice  func(string)
}

type recordedOrder struct {
	step // the one that adds it, with the open quantity
	held bool
}

func newRecordedBook[K comparable](f *File, emit func(step) error, sweeps bool) *recordedBook[K] {
	return &recordedBook[K]{emit: emit, sweeps: sweeps, open: map[K]*recordedOrder{}, from: f.From,
		paused: make([]bool, len(f.Instruments)), notice: f.Notice}
}

// advance sets the time of the calls that follow. The time never goes back.
func (b *recordedBook[K]) advance(t time.Duration) (err error) {
	if !b.begun && t >= b.from {
		if b.begun, b.now = true, b.from; b.untaken > 0 && b.notice != nil {
			b.notice(fmt.Sprintf("%d ioc and market orders before %s are left out; the orders that they would "+
				"have filled are still in the book", b.untaken, formatTime(b.from)))
		}
		err = b.release()
	}
	b.now = max(b.now, t)
	return err
}

func (b *recordedBook[K]) holds(instrument int) bool { return !b.begun || b.paused[instrument] }

// pause begins or ends a halt or an auction's call.
func (b *recordedBook[K]) pause(instrument int, paused bool) error {
	was := b.paused[instrument]
	if b.paused[instrument] = paused; was && !paused {
		return b.release()
	}
	return nil
}

func (b *recordedBook[K]) release() error {
	var due []*recordedOrder
	for _, o := range b.open {
		if o.held && !b.holds(o.instrument) {
			due = append(due, o)
		}
	}
	slices.SortFunc(due, func(x, y *recordedOrder) int { return cmp.Compare(x.id, y.id) })
	for _, o := range due {
		o.held = false
		if err := b.send(o.step); err != nil {
			return err
		}
	}
	return nil
}

func (b *recordedBook[K]) send(s step) error {
	s.time = b.now
	return b.emit(s)
}

// skip counts a message that makes no request.
func (b *recordedBook[K]) skip(op orderflow.Op) error {
	if !b.begun {
		return nil
	}
	return b.send(step{op: op})
}

// add enters a limit order. It takes the place of an open order with the same key.
func (b *recordedBook[K]) add(key K, s step) error {
	if b.open[key] != nil {
		if err := b.cancel(key); err != nil {
			return err
		}
	}
	if len(b.open) >= maxRecorded {
		return fmt.Errorf("more than %d orders are open at %s; a file must cancel or execute its orders",
			maxRecorded, formatTime(b.now))
	}
	b.lastID++
	s.op, s.id = orderflow.Add, b.lastID
	if b.open[key] = (&recordedOrder{s, b.holds(s.instrument)}); b.open[key].held {
		return nil
	}
	return b.send(s)
}

// take enters an order that does not rest.
func (b *recordedBook[K]) take(s step) error {
	if b.lastID++; b.holds(s.instrument) {
		b.untaken++
		return nil
	}
	s.id = b.lastID
	return b.send(s)
}

func (b *recordedBook[K]) cancel(key K) error {
	o := b.open[key]
	if o == nil {
		return b.skip(opUnknown)
	}
	if delete(b.open, key); o.held {
		return nil
	}
	return b.send(step{op: orderflow.Cancel, id: o.id})
}

// lower takes a quantity off the recorded order.
func (b *recordedBook[K]) lower(key K, o *recordedOrder, qty int64) {
	if o.qty -= max(qty, 0); o.qty <= 0 {
		delete(b.open, key)
	}
}

func (b *recordedBook[K]) reduce(key K, qty int64) error {
	o := b.open[key]
	if o == nil {
		return b.skip(opUnknown)
	}
	if b.lower(key, o, qty); o.held {
		return nil
	}
	return b.send(step{op: orderflow.Reduce, id: o.id, qty: qty})
}

// execute enters an immediate-or-cancel order of the other side, at the recorded order's price. It
// trades with whichever order is first in the market's queue.
func (b *recordedBook[K]) execute(key K, qty int64) error {
	o := b.open[key]
	if o == nil || b.holds(o.instrument) {
		return b.reduce(key, qty)
	}
	b.lower(key, o, qty)
	err := b.take(step{op: orderflow.IOC, instrument: o.instrument, side: opposite(o.side), price: o.price, qty: qty})
	if err == nil && b.sweeps && o.qty <= 0 {
		err = b.send(step{op: opSweep, id: o.id})
	}
	return err
}

func opposite(side book.Side) book.Side { return 1 - side }

// finish is called at the end of the file.
func (b *recordedBook[K]) finish() error {
	switch {
	case b.lastID == 0:
		return errNoOrders
	case !b.begun:
		return fmt.Errorf("it ends at %s, before the start at %s; choose an earlier one",
			formatTime(b.now), formatTime(b.from))
	}
	clear(b.paused)
	return b.release()
}
