package play

import (
	"cmp"
	"container/list"
	"slices"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// The player keeps one book, which says what the market should have of each order or level of the
// file: the file's quantity, less what others have taken.
//
//  1. A step changes the file's quantity (steps.go).
//  2. A report changes what was taken, or what the market has (orders.go).
//  3. After either, adjust sends the requests that remove the difference.
//  4. What the market loses or refuses for a while is entered again later (restore.go).
//
// All of this happens under the session's lock.

// offer is an order or a level of the file, on either side. It outlasts the orders that stand for
// it in the market, so that other traders can take its quantity only once.
type offer struct {
	id, turn   uint64 // as in a step
	op         orderflow.Op
	instrument int
	side       book.Side
	price, lot int64
	// recorded is the open quantity in the file. taken is the quantity of the trades that the file
	// does not have.
	recorded, taken int64
	// orders has the offer's open orders, the oldest first. There are several only if the quantity
	// is too large for one OUCH order.
	orders []*order

	// shown is set while the offer belongs in the market, and kept while it can return there.
	shown, kept bool
	// matches is set if the market decides which of the flow's orders the offer trades with.
	matches bool
	// postOnly is set if the offer exists only for one recorded execution.
	postOnly bool
	// refused is set if the market has refused the offer for a reason that time does not remove.
	refused bool

	// target is the offer whose recorded execution this offer stands for, or nil. aimed counts the
	// open orders that have this offer as their target.
	target *offer
	aimed  int
	// changed is set while the offer is in player.changed, and missing is its element of
	// player.missing.
	changed bool
	missing *list.Element
}

func (p *player) newOffer(s *step) *offer {
	return &offer{id: s.id, turn: cmp.Or(s.turn, s.id), op: s.op, instrument: s.instrument, side: s.side,
		price: s.price, lot: p.instruments[s.instrument].Lot}
}

// due returns the quantity that the market should have.
func (f *offer) due() int64 {
	if !f.shown {
		return 0
	}
	return max(f.recorded-f.taken, 0) / f.lot * f.lot
}

// placed returns the quantity that the market has after the requests in flight. A trade with
// another trader lowers due and placed alike, so their difference does not depend on its report.
func (f *offer) placed() (qty int64) {
	for _, o := range f.orders {
		qty += o.left()
	}
	return qty
}

// useUp is called after the file's trades have lowered recorded by a quantity. The part of those
// trades that the market lacked went to other traders instead. That part has now left the file too,
// so it must not be subtracted from what the file adds later.
func (f *offer) useUp(traded int64) {
	f.taken -= max(min(traded, f.taken-f.recorded), 0)
}

// crosses reports whether an offer that comes in could trade with a resting one.
func (f *offer) crosses(resting *offer) bool {
	return f.instrument == resting.instrument && f.side != resting.side &&
		(f.op == orderflow.Market || rank(f.side, f.price) >= rank(f.side, resting.price))
}

// inDoubt reports whether a request in flight may still change the offer's orders, and asks for its
// reports if necessary. No cancel may be sent meanwhile: in a busy instrument it would act before
// that request.
func (p *player) inDoubt(f *offer) bool {
	if f.aimed > 0 || slices.ContainsFunc(f.orders, func(o *order) bool { return o.replacement != 0 }) {
		return true
	}
	if !slices.ContainsFunc(p.matching, func(o *order) bool { return o.offer == f || o.offer.crosses(f) }) {
		return false
	}
	p.ask()
	return true
}

// mayEnter reports whether an order of the offer can be sent now. An earlier order that is being
// cancelled must have ended, because only then is it known what others took from it. Nor may the
// new order meet a quantity that stays in the market when another trader gets a recorded fill.
func (p *player) mayEnter(f *offer) bool {
	if slices.ContainsFunc(f.orders, func(o *order) bool { return o.left() == 0 }) {
		return false
	}
	return !slices.ContainsFunc(p.changed, func(other *offer) bool {
		return other != f.target && f.crosses(other) && other.placed() > other.due() && !p.willBeFilled(other)
	})
}

// noteChange makes reconcile look at an offer.
func (p *player) noteChange(f *offer) {
	if !f.changed {
		f.changed = true
		p.changed = append(p.changed, f)
	}
}

// reconcile adjusts the offers that have changed, as far as their reports have come.
func (p *player) reconcile() {
	for _, f := range p.changed { // the cancels come first, because mayEnter waits for them
		if f.placed() > f.due() && p.hasRoom() {
			p.adjust(f)
		}
	}
	for _, f := range p.changed {
		f.changed = !p.hasRoom() || !p.adjust(f)
	}
	p.changed = slices.DeleteFunc(p.changed, func(f *offer) bool { return !f.changed })
}

// adjust gives the market the offer's due quantity. It returns false if it has to wait for reports.
func (p *player) adjust(f *offer) bool {
	if p.inDoubt(f) {
		return false
	}
	if f.due() > f.placed() && f.missing == nil && !f.refused {
		if !p.mayEnter(f) {
			return false
		}
		p.raise(f, false)
	}
	p.lowerTo(f, f.due())
	p.release(f)
	return true
}

// release forgets what no later step or report needs to know about an offer.
func (p *player) release(f *offer) {
	if f.due() <= f.placed() || f.refused {
		p.unlist(f)
	}
	needed := f.due() > 0 && !f.refused || f.kept && f.taken > 0
	if !needed && len(f.orders) == 0 && p.offers[f.id] == f {
		delete(p.offers, f.id)
	}
}
