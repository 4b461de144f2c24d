package book

import (
	"cmp"
	"math"
)

// A market order over HTTP may have funds: a sum that bounds its fills. It gets the quantity that
// the funds pay for. From IsolationBehaviour on:
//
//  1. The checks that need no quantity come first.
//  2. The order is sized by the displayed book, and the limits are checked with that size.
//  3. Only if its first fill is certain, it is sized again by the whole book.
//     A sale is for no more than its owner has, and the funds of a buy include its fee.
//  4. No fill takes it beyond its funds (payable), since the book may change before its turn.

// sizing is about the order with funds that is being entered.
type sizing struct {
	active bool
	// most is the quantity that the client has named; 0: none.
	most int64
	// order is the id that the order gets.
	order uint64
}

// sizeByFunds gives the command's order its quantity, or returns why the order is refused.
func (m *Market) sizeByFunds() Reason {
	c := m.cmd
	breached := func() Reason {
		if m.hasLimits(c.Session, c.Instrument) {
			return m.entryLimitReason(0)
		}
		return NoReason
	}
	if w := m.accountOf(c.Session); c.Side == Sell && w.funded {
		p := m.product(c.Instrument)
		if has := p.lotsIn(w.available(p.paidWith[Sell])); has > 0 {
			m.sizing.most = min(cmp.Or(m.sizing.most, has), has)
		}
	}
	s := m.newPurse(m.sizing.most)
	for l := range m.knownLevels(c.Instrument, 1-c.Side) {
		if !s.take(l.Price, l.Shown) {
			break
		}
	}
	shown := s.size()
	c.Qty = shown
	if shown < 1 {
		return QuantityOutOfRange
	}
	s.largest = math.MaxInt64
	if s.size() > shown {
		c.Qty = s.size()
		return QuantityOutOfRange
	}
	if why := breached(); why != NoReason || !m.tradesAtOnce() {
		return why
	}
	steps := commandSteps // every command has these, so the size does not depend on other work
	if !m.rules.sizesInFixedSteps() {
		steps = min(m.work.left, MaxFillsAtOnce)
	}
	c.Qty = max(m.wholeSize(m.sizing.most, steps), 1)
	if c.Qty > shown && breached() != NoReason {
		c.Qty = shown
	}
	return NoReason
}

// tradesAtOnce reports whether the command's order with funds is certain to get a fill.
func (m *Market) tradesAtOnce() bool {
	c := m.cmd
	var o order
	o.Kind, o.Open, o.FeeBound = c.kind(), 1, m.feeBoundOf(c.Session, c.Instrument)
	first := m.orders.First(&m.orders.Of(c.Instrument)[1-c.Side])
	for n := 0; first != 0 && c.SelfTrade == CancelOldest && m.own(&o, first) && n < maxKnownLevels; n++ {
		first = m.orders.After(first)
	}
	if first == 0 || m.own(&o, first) || m.busy(c.Instrument) && !m.rules.takesTurns() {
		return false
	}
	r, price := m.venue.reachOf(&m.ref, &o), m.order(first).Price
	return r.has(price) && m.payable(&o, max(m.newPurse(0).left, 1), price, 1) == 1
}

// wholeSize returns how many lots the command's funds pay for among all orders of the book, in so
// many steps. All-or-none orders are left out, as in match: they could make a sale bring more than
// the funds.
func (m *Market) wholeSize(most int64, steps int) int64 {
	c, s := m.cmd, m.newPurse(most)
	for slot := m.orders.First(&m.orders.Of(c.Instrument)[1-c.Side]); slot != 0 && steps > 0; steps-- {
		o := m.order(slot)
		qty := int64(o.Open)
		m.work.step()
		switch {
		case c.SelfTrade == CancelOldest && m.sameGroup(c.Session, o.Session):
			slot = m.orders.After(slot)
			continue
		case c.SelfTrade != CancelOldest && m.rules.bounded():
			l := m.orders.Level(o.Level)
			qty, slot = l.Qty, l.Tail
		}
		if !s.take(o.Price, qty) {
			break
		}
		slot = m.orders.After(slot)
	}
	return s.size()
}

// purse counts the lots that funds pay for, from the best price on.
type purse struct {
	left, lots, price int64
	// most is the quantity that the client has named (0: none), largest that of any order.
	most, largest int64
}

// newPurse returns the purse of the command's order.
func (m *Market) newPurse(most int64) purse {
	c := m.cmd
	left := m.ref.units(c.Instrument).spendable(int64(c.Funds()), c.Side, m.feeBoundOf(c.Session, c.Instrument))
	return purse{left: left, most: most, largest: m.ref.Instruments[c.Instrument].MaxQty}
}

// take counts a quantity at a price, and reports whether more is needed.
func (p *purse) take(price, qty int64) bool {
	p.price = price
	if p.left/price <= qty || p.most != 0 && p.lots >= p.most {
		return false
	}
	p.lots, p.left = p.lots+qty, p.left-price*qty
	return true
}

// size returns the order's quantity. What the book lacks is counted at its worst price, so that the
// order then ends as cancelled.
func (p *purse) size() int64 {
	lots := int64(1)
	if p.price != 0 {
		lots = min(p.lots+p.left/p.price, p.largest)
	}
	if p.most != 0 {
		return min(lots, p.most)
	}
	return lots
}
