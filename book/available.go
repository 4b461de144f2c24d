package book

import "exchange/book/internal/levels"

// fillable counts an order out: NoReason if all of it would trade now, within its budget if it has
// one, or why not.
func (m *Market) fillable(slot uint32) Reason {
	o := m.order(slot)
	switch qty, notional := m.available(o); {
	case qty < o.Open && !planted("fill or kill fills in part"):
		return NotFillable
	case o.typ() == Budget && (o.side() == Buy && notional > o.Price || o.side() == Sell && notional < o.Price):
		return BudgetNotMet
	}
	return NoReason
}

// available is how much of an order would trade if it came in now, and the sum of price x quantity
// over those fills: a dry run of match that stops where the order would be stopped.
func (m *Market) available(o *order) (qty uint32, notional int64) {
	ladders := m.orders.Of(o.Instrument)
	li := ladders[1-o.Side].Best
	whole := m.orders.First(&ladders[levels.AllOrNones+1-o.Side])
	need := o.Open
	reach := m.reachOf(o)
	for need > 0 {
		for whole != 0 && m.order(whole).Open > need {
			whole = m.orders.After(whole)
		}
		lv := m.orders.Level(li)
		inBook := li != 0 && o.crosses(lv.Price)
		if whole != 0 {
			w := m.order(whole)
			if o.crosses(w.Price) && (!inBook || levels.KeyOf(1-o.Side, w.Price) < levels.KeyOf(1-o.Side, lv.Price)) {
				switch {
				case !reach.has(w.Price):
					return o.Open - need, notional
				case !m.own(o, whole):
					need -= w.Open
					notional += w.Price * int64(w.Open)
				case o.selfTrade() != CancelOldest:
					return o.Open - need, notional
				}
				whole = m.orders.After(whole)
				continue
			}
		}
		if !inBook || !reach.has(lv.Price) {
			break
		}
		n, stop := m.availableAt(o, lv)
		n = min(n, int64(need))
		need -= uint32(n)
		notional += lv.Price * n
		if stop {
			break
		}
		li = lv.Worse
	}
	return o.Open - need, notional
}

// availableAt is what an order would find at one level, and whether an order of its own stops it
// there.
func (m *Market) availableAt(o *order, lv *levels.Level) (qty int64, stop bool) {
	mode := o.selfTrade()
	if mode == SelfTradeAllowed {
		return lv.Qty, false
	}
	// of the seen orders so far: icebergs trade all they have before the first hidden order has its
	// turn
	slices, all := int64(0), int64(0)
	hidden := lv.LastSeen == 0
	for s := lv.Head; s != 0; s = m.order(s).Next {
		switch {
		case !m.own(o, s):
			slices += int64(m.orders.Slice(s))
			all += int64(m.order(s).Open)
		case mode == CancelOldest:
		case hidden:
			return all, true
		default:
			return slices, true
		}
		hidden = hidden || s == lv.LastSeen
	}
	return all, false
}
