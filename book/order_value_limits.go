package book

import (
	"math"

	"exchange/book/internal/risk"
	"exchange/internal/planted"
)

// A sell can trade above its limit, and an order without a limit at any price. So from
// IsolationBehaviour on the limits on values are applied twice:
//
//  1. At entry an order is valued at the price that it is likely to get (valuedAt). The day's value
//     counts with all open orders, so a resting order can always trade at its limit.
//  2. A fill at a higher price needs headroom in max_value and max_day_value. The order trades as
//     far as that goes, and its remainder is cancelled.

// valuedAt returns the price in ticks at which an order counts. price is its limit, or else its
// stop price, or else the likely price. waits: it is a stop that has not been triggered.
func (m *Market) valuedAt(p *proposal, price int64, waits bool) int64 {
	reference, side := m.ref.referencePrice(p.Instrument), Side(p.Side)
	switch {
	case planted.Bug("orders count at their own prices"):
	case waits && side == Sell:
		return max(price, min(p.stop, m.ref.Instruments[p.Instrument].MaxPrice))
	case waits && p.price == 0:
		return max(price, reference)
	case side == Buy || p.price == 0:
	case m.venue.collects(p.Instrument, TimeInForce(p.TIF)):
		return max(price, m.likelyPrice(p.Instrument, side))
	default:
		if bid := m.bestKnown(p.Instrument, Buy); bid >= price {
			return max(bid, reference)
		}
	}
	return price
}

// keepValuation lets an order that will wait for a trigger or an auction count as open value at
// the price of its entry check. The order is in no ladder.
func (m *Market) keepValuation(slot uint32, waits bool) {
	o, valued := m.order(slot), int64(0)
	a := m.accountOf(o.Session)
	if a.MaxOpenValue|a.MaxDayValue != 0 && m.rules.valuesAtLikelyPrice() && (waits || m.venue.collects(o.Instrument, o.tif())) {
		p := proposal{Kind: o.Kind, price: o.Price, stop: m.orders.present(slot).stop}
		own := p.ownPrice(&m.ref)
		if price := m.valuedAt(&p, own, waits); price > own {
			valued = price * m.ref.Instruments[o.Instrument].Tick
		}
	}
	if valued != m.orders.valued(o) {
		m.orders.termsOf(slot).Valued = uint32(valued) // at most MaxFeedPrice
	}
}

// headroom is by how much an order's fills may exceed the price bound, within max_value (order) and
// max_day_value (day). The unit is a tick times a lot. A negative headroom is passed already.
type headroom struct{ bound, order, day int64 }

// hasValueLimits reports whether an order's fills need headroom.
func (m *Market) hasValueLimits(o *order) bool {
	return m.venue.of[o.Instrument].MaxValue|m.accountOf(o.Session).MaxDayValue != 0 && m.rules.limitsEachFill() &&
		!planted.Bug("orders count at their own prices")
}

// headroomOf returns that of an order. placed: the order is in a ladder, and counts as open.
func (m *Market) headroomOf(o *order, placed bool) headroom {
	h, u := headroom{order: math.MaxInt64, day: math.MaxInt64}, m.ref.units(o.Instrument)
	if rests(o.typ(), o.tif()) {
		h.bound = o.Price
	}
	left := func(money int64) int64 {
		return risk.Shift(money, u.decimals.Value()-MoneyDecimals)/u.tick/u.lot - h.bound*int64(o.Open)
	}
	if limit := m.venue.of[o.Instrument].MaxValue; limit != 0 {
		h.order = left(limit) - o.Notional
	}
	if a := m.accountOf(o.Session); a.MaxDayValue != 0 {
		own := int64(0)
		if placed {
			own = m.openValue(o)
		}
		h.day = left(max(a.MaxDayValue-a.traded.Plus(a.open.Plus(-own)), 0))
	}
	return h
}

// lots returns how many of qty lots the headroom allows at a price.
func (h headroom) lots(price int64, qty uint32) uint32 {
	if price <= h.bound {
		return qty
	}
	return uint32(min(int64(qty), max(min(h.order, h.day), 0)/(price-h.bound)))
}

// reason returns the limit that fills would pass which exceed the bound by a sum.
func (h headroom) reason(m *Market, o *order, excess int64) Reason {
	switch {
	case excess > h.order:
		return m.venue.breach(AboveMaxValue, m.venue.of[o.Instrument].MaxValue)
	case excess > h.day:
		return m.venue.breach(AboveMaxDayValue, m.accountOf(o.Session).MaxDayValue)
	}
	return NoReason
}

// fillsReason returns the limit that an order would pass with fills of so many lots for a sum.
func (m *Market) fillsReason(o *order, placed bool, lots uint32, sum int64) Reason {
	if !m.hasValueLimits(o) {
		return NoReason
	}
	h := m.headroomOf(o, placed)
	if excess := sum - h.bound*int64(lots); excess > 0 {
		return h.reason(m, o, excess)
	}
	return NoReason
}

// newLimitReason checks the values of an order that is in no ladder, and whose limit may not be
// that of its entry: a triggered stop, or a market-to-limit order after an auction.
func (m *Market) newLimitReason(o *order) Reason {
	if !m.hasValueLimits(o) || !rests(o.typ(), o.tif()) {
		return NoReason
	}
	return m.headroomOf(o, false).reason(m, o, 0)
}

// lotsInAuction returns how many of qty lots two orders may trade at an auction's price. If that is
// none, it has ended the order that is at its limit.
func (m *Market) lotsInAuction(pair [2]uint32, price int64, qty uint32) uint32 {
	for _, slot := range pair {
		o := m.order(slot)
		if !m.hasValueLimits(o) {
			continue
		}
		h := m.headroomOf(o, true)
		if m.accountOf(m.order(pair[Buy]).Session) == m.accountOf(m.order(pair[Sell]).Session) {
			h.day /= 2 // both orders draw on it
		}
		qty = h.lots(price, qty)
		if qty == 0 {
			m.endInAuction(slot, h.reason(m, o, price-h.bound))
			break
		}
	}
	return qty
}

// endInAuction ends an order between the fills of its auction.
func (m *Market) endInAuction(slot uint32, why Reason) {
	if o := m.order(slot); m.venue.peakSpent(&m.orders, slot) { // the feed has nothing left of it
		m.venue.of[o.Instrument].spent[o.Side] = 0
		m.withdraw(slot)
		m.drop(slot, why)
	} else {
		m.end(slot, why, nil)
	}
}
