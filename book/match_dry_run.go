package book

import (
	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// fillable returns NoReason if so many lots of an order would trade now, within its budget if it
// has one. Otherwise it returns why not, which is lacking if the quantity is not there, or paused
// if the order has to wait for a piece of its own. placed: the order is in a ladder.
func (m *Market) fillable(o *order, lots uint32, lacking Reason, placed bool) Reason {
	t := m.dryRun(o, lots)
	if t.stopped == TooManyFills && len(m.matching.voids) != 0 && !placed && m.rules.endsVoidsBeforeRefusing() {
		m.endVoids()
		return paused
	}
	why := m.trialReason(&t, lots, lacking, placed)
	if why != NoReason && why != paused && !placed {
		m.charge(o, t.met*m.work.look)
	}
	return why
}

// endVoids ends the void orders that the last dry run has met, if the budget covers that. They must
// not count against the fills of an order that has to trade at once.
func (m *Market) endVoids() {
	steps := len(m.matching.voids) * m.work.fill
	if !m.work.affords(steps) {
		return
	}
	for _, slot := range m.matching.voids {
		m.end(slot, m.ending(slot), nil)
	}
	m.work.complete(steps)
}

// trialReason is fillable for an order whose dry run is done.
func (m *Market) trialReason(t *trial, lots uint32, lacking Reason, placed bool) Reason {
	o := t.o
	switch limit := m.fillsReason(o, placed, t.qty, t.notional); {
	case t.stopped == paused || t.stopped == TooManyFills:
		return t.stopped
	case t.qty < lots && !(lacking == NotFillable && planted.Bug("fill or kill fills in part")):
		return lacking
	case o.typ() == Budget && (o.side() == Buy && t.notional > o.Price || o.side() == Sell && t.notional < o.Price):
		return BudgetNotMet
	case m.rules.checksCoverAtOnce() && m.buysWithoutCover(o) && !m.canPayAtOnce(t):
		return InsufficientFunds
	case limit != NoReason:
		return limit
	case !m.work.affords(t.met * m.work.fill):
		return paused
	}
	return NoReason
}

// trial is a dry run of an order that is to trade goal lots. qty lots have traded so far, for the
// sum notional. goalNotional is the part of that sum for the goal.
type trial struct {
	o                      *order
	goal, qty              uint32
	notional, goalNotional int64
	// met counts the fills, and the orders that would end in place of a fill.
	met int
	// stopped is why the order would not go on; NoReason: it would.
	stopped Reason
}

func (t *trial) goesOn() bool { return t.qty < t.goal && t.stopped == NoReason }

func (t *trial) fill(price, qty int64) {
	qty = min(qty, int64(t.o.Open-t.qty))
	t.goalNotional += price * min(qty, int64(t.goal-t.qty))
	t.qty, t.notional = t.qty+uint32(qty), t.notional+price*qty
}

// dryRun does what match would do until goal lots have traded, and changes nothing. It stops where
// the order would be stopped.
func (m *Market) dryRun(o *order, goal uint32) trial {
	t := trial{o: o, goal: min(goal, o.Open)}
	m.matching.voids = m.matching.voids[:0]
	ladders, side, reach := m.orders.Of(o.Instrument), 1-o.Side, m.venue.reachOf(&m.ref, o)
	index, whole := ladders[side].Best, m.orders.First(&ladders[levels.AllOrNones+side])
	for t.goesOn() {
		var decided bool
		whole, decided = m.passOver(whole, o, o.Open-t.qty, &reach, true)
		if !decided {
			t.stopped = paused
			break
		}
		lv, w := m.orders.Level(index), m.order(whole)
		inBook := index != 0 && o.crosses(lv.Price)
		switch {
		case whole != 0 && (!inBook || levels.KeyOf(side, w.Price) < levels.KeyOf(side, lv.Price)):
			if !reach.has(w.Price) {
				return t
			}
			m.meet(&t, whole, w.Open)
			whole = m.orders.After(whole)
		case !inBook || !reach.has(lv.Price):
			return t
		default:
			m.dryRunAt(&t, lv)
			index = lv.Worse
		}
	}
	return t
}

// meet lets a trial meet so many lots of a resting order, and reports whether they would trade.
func (m *Market) meet(t *trial, slot, qty uint32) bool {
	void := m.mayHaveVoid() && m.isVoid(slot)
	own := void || m.own(t.o, slot)
	switch {
	case own && !void && t.o.selfTrade() != CancelOldest:
		t.stopped = SelfTradePrevented
	case t.met >= m.work.atOnce:
		t.stopped = TooManyFills
	case !m.work.affords(m.work.look):
		t.stopped = paused
	default:
		m.work.step()
		t.met++
		if void {
			m.matching.voids = append(m.matching.voids, slot)
		} else if !own {
			t.fill(m.order(slot).Price, int64(qty))
		}
	}
	return t.stopped == NoReason && !own
}

// reserve is the hidden part of an iceberg in a trial.
type reserve struct{ slot, open uint32 }

// dryRunAt takes a trial through one level: what is shown, then the further parts of icebergs in
// turn, then the hidden orders.
func (m *Market) dryRunAt(t *trial, lv *levels.Level) {
	if !m.rules.bounded() && t.o.selfTrade() == SelfTradeAllowed {
		t.fill(lv.Price, lv.Qty) // the fills need not be counted
		return
	}
	slot, reserves := lv.Head, m.matching.reserves[:0]
	for ; slot != 0 && m.order(slot).Marks&levels.Unseen == 0 && t.goesOn(); slot = m.order(slot).Next {
		if shown := m.orders.Slice(slot); m.meet(t, slot, shown) && shown < m.order(slot).Open {
			reserves = append(reserves, reserve{slot, m.order(slot).Open - shown})
		}
	}
	for m.matching.reserves = reserves; len(reserves) > 0 && t.goesOn(); {
		left := reserves[:0]
		for _, r := range reserves {
			part := r.open
			if m.rules.bounded() {
				part = min(part, m.orders.Terms(r.slot).Display)
			}
			if t.goesOn() && m.meet(t, r.slot, part) && part < r.open {
				left = append(left, reserve{r.slot, r.open - part})
			}
		}
		reserves = left
	}
	for ; slot != 0 && t.goesOn(); slot = m.order(slot).Next {
		m.meet(t, slot, m.order(slot).Open)
	}
}
