package book

import (
	"cmp"
	"fmt"
	"slices"
)

// naiveVenue is one instrument with phases, auctions, corridors and limits, as docs/book.md has
// them. It keeps one list of orders, sorts it for each decision, and tries an order on a copy.
// Tick and lot are 1, and session n belongs to participant n.
type naiveVenue struct {
	orders              []*venueOrder
	elected             []*venueOrder
	phase, next         TradingPhase
	limits              InstrumentLimits
	firms               [3]ParticipantLimits
	net, traded         [3]int64
	last, listed, fixed int64 // prices: the last trade, the listing, the last auction
	now, endsAt, clock  int64
	extended            map[string]bool
	fills               []string
}

type venueOrder struct {
	Command
	open, peak, place int64
	waits, forClose   bool // as a stop; for the closing call
}

func (o *venueOrder) sign() int64  { return 1 - 2*int64(o.Side) }
func (o *venueOrder) whole() bool  { return o.Conditions&AllOrNone != 0 }
func (o *venueOrder) market() bool { return o.Price == 0 || o.Type == Budget }
func (o *venueOrder) takes(price int64) bool {
	return o.market() || o.sign()*(o.Price-price) >= 0
}

func (n *naiveVenue) reference() int64 { return cmp.Or(n.last, n.listed) }

func within(price, centre, basisPoints int64) bool {
	return basisPoints == 0 || max(price-centre, centre-price)*10000 <= centre*basisPoints
}

func (n *naiveVenue) inCorridors(price, reference int64) bool {
	return within(price, reference, n.limits.DynamicCorridor) && within(price, cmp.Or(n.fixed, n.listed), n.limits.StaticCorridor)
}

func (n *naiveVenue) inCollar(o *venueOrder, price, reference int64) bool {
	return o.sign()*(price-reference) <= n.limits.CollarTicks || within(price, reference, n.limits.Collar)
}

func (n *naiveVenue) put(o *venueOrder) {
	n.clock++
	o.place, o.peak = n.clock, min(cmp.Or(o.Display, o.open), o.open)
	n.orders = append(n.orders, o)
}

func (n *naiveVenue) remove(is func(*venueOrder) bool) { n.orders = slices.DeleteFunc(n.orders, is) }
func (n *naiveVenue) take(o *venueOrder)               { n.remove(func(x *venueOrder) bool { return x == o }) }

// queue has a side's orders that can trade, in the order of their priority.
func (n *naiveVenue) queue(side Side, withWhole bool) (q []*venueOrder) {
	for _, o := range n.orders {
		if o.Side == side && !o.waits && !o.forClose && (withWhole || !o.whole()) {
			q = append(q, o)
		}
	}
	key := func(o *venueOrder) []int64 {
		if o.market() {
			return []int64{0, o.place}
		}
		return []int64{1, -o.sign() * o.Price, int64(o.Conditions & AllOrNone), int64(o.Conditions & Hidden), o.place}
	}
	slices.SortFunc(q, func(a, b *venueOrder) int { return slices.Compare(key(a), key(b)) })
	return q
}

func (n *naiveVenue) breaches(o *venueOrder) bool {
	firm, price := n.firms[o.Session], cmp.Or(o.Price, o.StopPrice, n.reference())
	value, orders, position := price*o.Qty, int64(0), o.sign()*n.net[o.Session]+o.Qty
	if o.Type == Budget {
		value = o.Price
	}
	for _, x := range n.orders {
		if x.Session == o.Session {
			if orders++; x.Side == o.Side {
				position += x.open
			}
		}
	}
	stays := o.waits || n.phase.IsCall() || o.TIF == OnClose || o.Type != MarketOrder && livesOn(o.TIF)
	above := func(is, limit int64) bool { return limit != 0 && is > limit }
	return !o.market() && !n.inCollar(o, o.Price, n.reference()) || above(o.Qty, n.limits.MaxQty) || above(value, n.limits.MaxValue) ||
		stays && above(orders+1, firm.MaxOpenOrders) || above(n.traded[o.Session]+value, firm.MaxDayValue) || above(position, firm.MaxPosition)
}

func (n *naiveVenue) enter(c Command) {
	o := &venueOrder{Command: c, open: c.Qty, waits: stops.has(c.Type), forClose: c.TIF == OnClose && n.phase != PhaseClosingCall}
	other, special := n.queue(1-c.Side, false), c.MinQty != 0 || c.Conditions&(AllOrNone|PostOnly) != 0
	if c.Type == MarketToLimit && n.phase == PhaseContinuous && !o.forClose && len(other) > 0 {
		o.Price = other[0].Price
	}
	switch {
	case n.phase == PhaseClosed, c.TIF == OnOpen && n.phase != PhaseOpeningCall, c.TIF >= OnOpen && (special || o.waits),
		n.phase.IsCall() && (special || !livesOn(c.TIF)), c.Trail != 0 && n.last == 0,
		c.Conditions&PostOnly != 0 && len(other) > 0 && o.takes(other[0].Price), n.breaches(o):
		return
	case c.Trail != 0:
		o.StopPrice = n.last + o.sign()*c.Trail
	}
	if n.phase.IsCall() || o.forClose || o.waits {
		n.put(o)
	} else {
		n.arrive(o)
	}
	if o.waits && n.phase == PhaseContinuous {
		n.elect()
	}
	n.enterStops()
}

// sweep lets an order trade as far as it may, and tells whether a corridor has stopped it.
func (n *naiveVenue) sweep(o *venueOrder) (value int64, interrupted bool) {
	reference, skipped := n.reference(), map[*venueOrder]bool{}
	for o.open > 0 {
		q := slices.DeleteFunc(n.queue(1-o.Side, true), func(x *venueOrder) bool {
			skipped[x] = skipped[x] || x.whole() && x.open > o.open
			return skipped[x]
		})
		if len(q) == 0 || !o.takes(q[0].Price) || o.market() && !n.inCollar(o, q[0].Price, reference) {
			break
		}
		x := q[0]
		if !n.inCorridors(x.Price, reference) {
			return value, true
		}
		qty := min(o.open, x.peak)
		value += qty * x.Price
		n.trade(x, o, x.Price, qty)
		n.showNextPeak(x)
		n.trail()
		n.elect()
	}
	return value, false
}

func (n *naiveVenue) showNextPeak(o *venueOrder) {
	if o.peak <= 0 {
		if n.take(o); o.open > 0 {
			n.put(o)
		}
	}
}

func (n *naiveVenue) trade(first, second *venueOrder, price, qty int64) {
	for _, o := range []*venueOrder{first, second} {
		o.open, o.peak = o.open-qty, o.peak-qty
		n.net[o.Session] += o.sign() * qty
		n.traded[o.Session] += price * qty
		n.fills = append(n.fills, fmt.Sprintf("%s %d@%d", text(&o.ClientID), qty, price))
	}
	n.last = price
}

// passes tries an order that has a condition on a copy of the market.
func (n *naiveVenue) passes(o *venueOrder) bool {
	trial, x := *n, *o
	trial.orders, trial.elected, trial.fills = nil, nil, nil
	for _, r := range n.orders {
		if c := *r; r != o {
			trial.orders = append(trial.orders, &c)
		}
	}
	value, _ := trial.sweep(&x)
	return o.open-x.open >= o.MinQty && (x.open == 0 || o.TIF != FillOrKill && !o.whole()) &&
		(o.Type != Budget || o.sign()*(o.Price-value) >= 0)
}

func (n *naiveVenue) arrive(o *venueOrder) {
	if passes := n.passes(o); !passes && !o.whole() || o.Type == MarketToLimit && o.Price == 0 {
		return
	} else if passes {
		if _, interrupted := n.sweep(o); interrupted {
			n.beginCall(PhaseVolatilityCall)
			n.endsAt = n.now + n.limits.CallSeconds*second
		}
	}
	if o.open > 0 && !o.market() && livesOn(o.TIF) {
		n.put(o)
		n.tryWholes(1 - o.Side)
	}
}

func (n *naiveVenue) tryWholes(side Side) {
	for _, o := range n.queue(side, true) {
		if n.phase == PhaseContinuous && o.whole() && n.passes(o) {
			n.take(o)
			n.sweep(o)
		}
	}
}

func (n *naiveVenue) trail() {
	byAge := slices.Clone(n.orders)
	slices.SortFunc(byAge, func(a, b *venueOrder) int { return cmp.Compare(a.Time, b.Time) })
	for _, o := range byAge {
		if stop := n.last + o.sign()*o.Trail; o.waits && o.Trail != 0 && o.sign()*(stop-o.StopPrice) < 0 {
			o.StopPrice = stop
			n.take(o)
			n.put(o)
		}
	}
}

func (n *naiveVenue) elect() {
	var reached []*venueOrder
	n.remove(func(o *venueOrder) bool {
		is := o.waits && n.last != 0 && o.sign()*(n.last-o.StopPrice) >= 0
		if is {
			reached = append(reached, o)
		}
		return is
	})
	key := func(o *venueOrder) []int64 { return []int64{int64(o.Side), o.sign() * o.StopPrice, o.place} }
	slices.SortFunc(reached, func(a, b *venueOrder) int { return slices.Compare(key(a), key(b)) })
	n.elected = append(n.elected, reached...)
}

func (n *naiveVenue) enterStops() {
	for ; len(n.elected) > 0; n.elected = n.elected[1:] {
		if o := n.elected[0]; n.phase != PhaseContinuous {
			n.put(o)
		} else if o.waits = false; o.market() || n.inCollar(o, o.Price, n.reference()) {
			n.arrive(o)
		}
	}
}

func (n *naiveVenue) beginCall(phase TradingPhase) {
	n.phase, n.next, n.endsAt, n.extended = phase, PhaseContinuous, 0, map[string]bool{}
	n.remove(func(o *venueOrder) bool { return o.Conditions&PostOnly != 0 })
	for _, o := range slices.Clone(n.orders) {
		if o.forClose && phase == PhaseClosingCall {
			o.forClose = false
			n.take(o)
			n.put(o)
		}
	}
}

// price takes the four steps one after the other. It also gives the larger side's market orders.
func (n *naiveVenue) price() (result Indication, market int64) {
	sum := func(side Side, price int64) (qty int64) {
		for _, o := range n.queue(side, false) {
			if o.takes(price) {
				qty += o.open
			}
		}
		return qty
	}
	var all []Indication
	for _, o := range slices.Concat(n.queue(Buy, false), n.queue(Sell, false), []*venueOrder{{}}) {
		p := cmp.Or(o.Price, n.reference())
		all = append(all, Indication{p, min(sum(Buy, p), sum(Sell, p)), sum(Buy, p) - sum(Sell, p)})
	}
	least := func(of []Indication, key func(Indication) int64) []Indication {
		if len(of) == 0 {
			return nil
		}
		best := key(slices.MinFunc(of, func(a, b Indication) int { return cmp.Compare(key(a), key(b)) }))
		return slices.DeleteFunc(slices.Clone(of), func(x Indication) bool { return key(x) != best })
	}
	all = least(all, func(x Indication) int64 { return -x.Volume })
	all = least(all, func(x Indication) int64 { return max(x.Surplus, -x.Surplus) })
	if all[0].Surplus != 0 {
		buys := slices.DeleteFunc(slices.Clone(all), func(x Indication) bool { return x.Surplus < 0 })
		sells := slices.DeleteFunc(all, func(x Indication) bool { return x.Surplus > 0 })
		all = append(least(buys, func(x Indication) int64 { return -x.Price }), least(sells, func(x Indication) int64 { return x.Price })...)
	}
	if all = least(all, func(x Indication) int64 { return max(x.Price-n.reference(), n.reference()-x.Price) }); all[0].Volume > 0 {
		result = all[0]
	}
	return result, max(sum(Buy, 1<<40), sum(Sell, 0))
}

func (n *naiveVenue) setPhase(to TradingPhase) {
	switch {
	case to == n.phase && n.endsAt == 0 && len(n.extended) == 0:
	case to.IsCall():
		n.beginCall(to)
	case !n.phase.IsCall():
		n.endCall(to, Indication{})
	default:
		if to == PhaseClosed {
			n.beginCall(PhaseClosingCall)
		}
		result, _ := n.price()
		n.endCall(to, result)
	}
}

func (n *naiveVenue) timer() {
	r, market := n.price()
	n.endsAt = n.now + n.limits.CallSeconds*second
	switch {
	case r.Volume > 0 && !n.inCorridors(r.Price, n.reference()) && !n.extended["price"]:
		n.extended["price"] = true
	case market > r.Volume && !n.extended["market"]:
		n.extended["market"] = true
	case r.Volume > 0 && !within(r.Price, n.reference(), n.limits.WideCorridor):
		n.extended["operator"], n.endsAt = true, 0
	default:
		n.endCall(n.next, r)
	}
}

func (n *naiveVenue) endCall(next TradingPhase, r Indication) {
	for left := r.Volume; left > 0; {
		buy, sell := n.queue(Buy, false)[0], n.queue(Sell, false)[0]
		qty := min(buy.open, sell.open, left)
		n.trade(buy, sell, r.Price, qty)
		n.remove(func(o *venueOrder) bool { return o.open == 0 })
		left, n.fixed = left-qty, r.Price
	}
	for _, o := range slices.Clone(n.orders) {
		if !o.market() {
			n.showNextPeak(o)
		}
	}
	if r.Volume > 0 {
		n.trail()
	}
	for _, o := range slices.Clone(n.orders) {
		switch {
		case next == PhaseClosed && o.TIF != GoodTillCancel:
			n.take(o)
		case o.waits, o.forClose:
		case o.TIF < OnOpen && o.market() && o.Type == MarketToLimit && r.Volume > 0:
			o.Price = r.Price
			n.take(o)
			n.put(o)
		case o.TIF >= OnOpen || o.market():
			n.take(o)
		}
	}
	if n.phase, n.endsAt, n.extended = next, 0, nil; next == PhaseContinuous {
		n.elect()
		n.tryWholes(Buy)
		n.tryWholes(Sell)
		n.enterStops()
	}
}
