package play

import (
	"slices"

	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// The methods in this file apply the market's reports to the player's book, under the session's
// lock. They send nothing: reconcile does that for the offers that they have changed.

// order is an OUCH order that was sent and has not ended.
type order struct {
	offer *offer
	// number is the order's UserRefNum, and replacement that of its unanswered Replace, or 0.
	number, replacement uint32
	// total is the quantity in the order's last request. open and executed follow the reports.
	total, open, executed int64
	// asked counts the file's cancels and reductions that are in flight.
	asked    int
	accepted bool
	// counted is set if Result.Orders has the order's last Enter or Replace.
	counted bool
}

// left returns the open quantity after the requests in flight.
func (o *order) left() int64 { return max(o.total-o.executed, 0) }

func (p *player) sent(o *order) {
	f := o.offer
	p.result.Resting++
	p.byNumber[o.number] = o
	f.orders = append(f.orders, o)
	if f.matches {
		p.matching = append(p.matching, o)
	}
	if f.target != nil {
		f.target.aimed++
	}
}

func (p *player) take(r *ouch.Report) {
	o := p.byNumber[r.UserRefNum]
	if o == nil {
		return
	}
	switch {
	case r.Type == ouch.Accepted:
		p.accepted(o)
	case r.Type == ouch.Replaced:
		delete(p.byNumber, o.number)
		o.number, o.replacement, o.open = r.UserRefNum, 0, int64(r.Quantity)
		p.accepted(o)
	case r.Type == ouch.Rejected:
		p.rejected(o, r)
	case r.Type == ouch.Executed && r.Liquidity != ouch.CorrectedTrade:
		p.executed(o, r)
	case r.Type == ouch.Canceled, r.Type == ouch.AIQCanceled:
		p.canceled(o, r)
	case r.Type == ouch.CancelReject:
		o.total = o.executed + o.open
		p.changeOf(o)
	case r.Type == ouch.BrokenTrade, r.Type == ouch.Executed:
		p.corrected(o)
	}
	if o.open <= 0 {
		p.end(o)
	}
}

// changeOf makes reconcile look at the offer of a limit order.
func (p *player) changeOf(o *order) {
	if o.offer.op == orderflow.Add {
		p.noteChange(o.offer)
	}
}

func (p *player) accepted(o *order) {
	p.endMatching()
	o.accepted = true
	p.noteReached(o.offer)
	p.result.Accepted++
	if !o.counted {
		p.result.Orders++
	}
}

// endMatching is called at the answer to a request. The orders that were accepted before it have
// had the executions of their entry. An immediate-or-cancel order counts as matching until it ends.
func (p *player) endMatching() {
	p.matching = slices.DeleteFunc(p.matching, func(o *order) bool { return o.accepted && o.offer.op != orderflow.IOC })
}

func (p *player) rejected(o *order, r *ouch.Report) {
	f, temporary := o.offer, isTemporary(r.RejectReason)
	lots := float64(o.left() / f.lot)
	p.hadReject = true
	switch {
	case f.postOnly && r.RejectReason == ouch.RejectCrossed:
		p.result.Gone++
	case o.counted:
		p.result.reject(marketReason(r.RejectReason), lots)
	case !temporary:
		p.result.Orders++
		p.result.reject(marketReason(r.RejectReason), lots)
	}
	if temporary {
		p.lose(f)
	} else {
		f.refused = true
	}
	if r.UserRefNum == o.number {
		o.open = 0
		return
	}
	delete(p.byNumber, o.replacement)
	o.replacement, o.total = 0, o.executed+o.open
	p.changeOf(o)
}

func (p *player) canceled(o *order, r *ouch.Report) {
	qty, reason := int64(r.Quantity), ouch.CancelReason(r.Reason)
	o.open -= qty
	if reason == ouch.CanceledByUser {
		o.asked = max(o.asked-1, 0)
	}
	switch {
	case r.Type == ouch.AIQCanceled, reason == ouch.CanceledSelfMatch, reason == ouch.CanceledImmediate,
		reason == ouch.CanceledCollar:
		// Matching has used the quantity up, and would do so again.
		o.offer.taken += qty
		o.total = min(o.total, o.executed+o.open)
	case o.open <= 0 && o.left() > 0:
		p.lose(o.offer)
	}
}

// corrected follows an operator's cancel or correction of a trade, which changes the order's total
// and leaves its open quantity. Only the initiator knows the quantity of a cancelled trade.
func (p *player) corrected(o *order) {
	if known := p.session.Initiator.Order(o.number); known != nil && o.total > 0 {
		o.executed = int64(known.Executed)
		if o.replacement == 0 {
			o.total = o.executed + o.open
		}
		p.changeOf(o)
	}
}

// end forgets an order. The exchange does not answer the requests about it that are in flight.
func (p *player) end(o *order) {
	f, isOrder := o.offer, func(other *order) bool { return other == o }
	p.result.Resting--
	p.result.Gone += o.asked
	delete(p.byNumber, o.number)
	delete(p.byNumber, o.replacement)
	f.orders = slices.DeleteFunc(f.orders, isOrder)
	p.matching = slices.DeleteFunc(p.matching, isOrder)
	if f.target != nil {
		f.target.aimed--
	}
	p.changeOf(o)
}

// executed counts a trade at its first report, as one with another trader. If the flow has both
// sides, the next report has the same match number.
func (p *player) executed(o *order, r *ouch.Report) {
	f, qty := o.offer, int64(r.Quantity)
	lots := uint64(qty / f.lot)
	o.open -= qty
	o.executed += qty
	f.taken += qty
	if r.Match != p.half.match {
		p.result.Trades++
		p.result.WithOthers++
		p.result.Volume += lots
		p.result.VolumeWithOthers += lots
		p.half.match, p.half.offer = r.Match, f
		return
	}
	resting, incoming := p.half.offer, f
	if r.Liquidity == ouch.AddedLiquidity {
		resting, incoming = incoming, resting
	}
	p.result.WithOthers--
	p.result.VolumeWithOthers -= lots
	p.hash.Add(resting.turn, incoming.turn, r.Price/uint64(p.instruments[f.instrument].Tick), lots)
	switch {
	case incoming.target == resting: // the step has lowered the file's quantity
		resting.taken -= qty
	case incoming.matches:
		for _, side := range []*offer{resting, incoming} {
			side.taken -= qty
			side.recorded -= qty
		}
	}
}
