package play

import (
	"cmp"
	"slices"

	"exchange/internal/lab/orderflow"
)

// The methods in this file apply a step to the player's book, under the session's lock. Each
// returns false, and changes nothing, if the step has to wait for reports.

func (p *player) send(s *step) bool {
	switch s.op {
	case opUnknown:
		p.result.Unknown++
	case opHidden:
		p.result.Hidden++
	case opRecorded:
		p.result.RecordedTrades++
		p.result.recordedLots += p.lots(s)
	case opNotStale:
		p.result.Stale--
	case opConfirm:
		return p.confirm(s)
	case opStale, opSweep:
		return p.sweep(s)
	case orderflow.Add, opLevel:
		return p.show(s)
	case orderflow.IOC, orderflow.Market:
		return p.takeLiquidity(s)
	default:
		return p.change(s)
	}
	return true
}

// lots returns a step's quantity in lots, even if the instrument cannot express it.
func (p *player) lots(s *step) float64 {
	return (float64(max(s.qty, 0)) + s.unfitQty) / float64(p.instruments[s.instrument].Lot)
}

// admit counts a step's order, and rejects it if the instrument cannot express it.
func (p *player) admit(s *step) bool {
	p.result.Orders++
	p.result.orderedLots += p.lots(s)
	fault := p.instruments[s.instrument].fault(s)
	if fault != "" {
		p.result.reject(fault, p.lots(s))
	}
	return fault == ""
}

// show gives an offer the step's quantity. The offer may be new, in the market, or withdrawn.
func (p *player) show(s *step) bool {
	f := p.offers[s.id]
	switch {
	case f == nil || !s.kept:
		f = p.newOffer(s)
	case s.op == opLevel && s.qty == f.recorded:
		return true
	case p.inDoubt(f):
		return false
	}
	if !p.mayEnter(f) {
		return false
	}
	if !p.admit(s) {
		return true
	}
	f.op, f.turn, f.recorded = orderflow.Add, cmp.Or(s.turn, s.id), s.qty
	f.shown, f.kept, f.matches, f.refused = true, s.kept, s.matches(), false
	p.offers[f.id] = f
	p.unlist(f)
	p.lowerTo(f, f.due())
	p.raise(f, true)
	return true
}

// sweep takes an offer out of the market, although the file has no cancel.
func (p *player) sweep(s *step) bool {
	if f := p.offers[s.id]; f != nil {
		if f.recorded > 0 && p.inDoubt(f) {
			return false
		}
		f.shown, f.kept = false, s.kept
		if !p.adjust(f) {
			p.noteChange(f) // usually the execution in flight leaves nothing to cancel
		}
	}
	if s.op == opStale {
		p.result.Stale++
	}
	return true
}

// change plays a cancel, a reduction or a replacement.
func (p *player) change(s *step) bool {
	f := p.offers[s.id]
	if f == nil {
		p.result.Orders++
		p.result.Gone++
		return true
	}
	if p.inDoubt(f) {
		return false
	}
	if s.op == orderflow.Replace && f.due() > 0 {
		return p.replace(f, *s)
	}
	p.result.Orders++
	if s.op != orderflow.Reduce {
		f.shown, f.kept = false, s.kept
	} else if fault := p.instruments[f.instrument].quantityFault(s.qty); fault != "" {
		p.result.reject(fault, 0)
		return true
	} else {
		f.recorded -= s.qty
	}
	if f.placed() == 0 {
		p.result.Gone++
	} else if f.placed() > f.due() {
		f.orders[len(f.orders)-1].asked++
	}
	p.lowerTo(f, f.due())
	p.release(f)
	return true
}

// replace cancels an open offer of an order-flow file, and enters the step's new order.
func (p *player) replace(old *offer, s step) bool {
	s.op, s.id = orderflow.Add, s.newID
	if !p.mayEnter(p.newOffer(&s)) {
		return false
	}
	old.shown = false
	p.adjust(old)
	return p.show(&s)
}

// takeLiquidity sends an order that does not rest.
func (p *player) takeLiquidity(s *step) bool {
	f := p.newOffer(s)
	f.matches, f.target = s.matches(), p.offers[s.target]
	switch {
	case !p.mayEnter(f):
		return false
	case s.aside:
		return p.executeAside(f, s)
	case s.target != 0:
		return p.execute(f, s)
	case p.admit(s):
		p.enter(f, s.qty, true)
	}
	return true
}

// execute plays a recorded execution. If other traders have taken from the target, the rest of the
// execution would fill the recorded orders behind it. The file has no such trade, so that rest is
// left out.
func (p *player) execute(f *offer, s *step) bool {
	if f.target == nil { // the target was rejected, but another trader may still get the fill
		f.target = p.newOffer(s.resting())
	}
	target, qty := f.target, s.qty
	if target.taken > 0 && p.inDoubt(target) {
		return false
	}
	if s.queued {
		unanswered := slices.ContainsFunc(target.orders, func(o *order) bool { return !o.accepted })
		if !p.meetsNobody(target, target.side) && (p.inDoubt(target) || unanswered) {
			return false
		}
		qty = min(qty, target.placed())
	}
	target.recorded -= max(s.qty, 0)
	if !s.ofLevel {
		target.useUp(s.qty)
	}
	switch {
	case !p.admit(s):
	case qty == 0:
		p.result.Gone++
	default:
		p.enter(f, qty, true)
	}
	if !p.adjust(target) {
		p.noteChange(target)
	}
	return true
}

// confirm lets the trades before a line about a level use up what others have taken from the level.
func (p *player) confirm(s *step) bool {
	if f := p.offers[s.id]; f != nil && f.taken > 0 {
		if p.inDoubt(f) {
			return false
		}
		f.useUp(s.qty)
	}
	return true
}

// executeAside plays an execution together with its resting order. Other traders may have taken the
// same quantity under another line of the file, so that order is post-only.
func (p *player) executeAside(f *offer, s *step) bool {
	if slices.ContainsFunc(p.changed, func(other *offer) bool { return !p.willBeFilled(other) }) {
		return false
	}
	if !p.admit(s) {
		return true
	}
	f.target = p.newOffer(s.resting())
	f.target.postOnly = true
	p.admit(s.resting())
	p.enter(f.target, s.qty, true)
	p.enter(f, s.qty, true)
	p.noteChange(f.target)
	if p.result.WithOthers > 0 {
		// If another trader gets the fill, the order must not stay until the report has come. That
		// matters more than the trade, which this cancel prevents in a busy instrument.
		p.lowerTo(f.target, 0)
	}
	return true
}
