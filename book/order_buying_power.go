package book

import "cmp"

// CoverRule is the Record that says whether a participant may trade without funds. If cover is
// Required, the orders and replacements of such a participant are refused, unless its AccountTerms
// exempt it. Open orders stay.
type CoverRule struct {
	Required bool `record:"required"`
}

func (r CoverRule) apply(m *Market) Reason {
	if l := &m.ledger; l.coverRequired != r.Required {
		l.coverRequired, l.checksAll = r.Required, true
		m.reference.countChange(m.rules)
	}
	return NoReason
}

// minValueReason returns the reject reason if an order is worth less than its instrument's
// MinValue. An order with funds or a budget is worth that sum, or its size if that is worth less.
// A market order without any price to go by passes.
func (m *Market) minValueReason(p *proposal) Reason {
	least, u := m.ref.Entries[p.Instrument].MinValue, m.ref.units(p.Instrument)
	if least == 0 {
		return NoReason
	}
	price := p.price
	if price == 0 {
		price = min(max(p.stop, 0), m.ref.Instruments[p.Instrument].MaxPrice)
	}
	if p.price == 0 && price != 0 && Side(p.Side) == Sell && m.rules.valuesBySizeAndFunds() {
		// A stop above the market sells at once, for less than its stop price.
		price = min(price, cmp.Or(m.likelyPrice(p.Instrument, Sell), price))
	}
	if price == 0 {
		price = m.likelyPrice(p.Instrument, Side(p.Side))
	}
	value := u.value(uint64(price) * uint64(p.total))
	switch {
	case m.sizing.active:
		value = amountOf(m.cmd.Funds(), u.decimals.Value())
	case OrderType(p.Type) == Budget:
		value = u.value(uint64(price))
	case price == 0:
		return NoReason
	}
	if u.isBelow(value, least) || m.rules.valuesBySizeAndFunds() && m.secondBoundBelow(p, least) {
		return m.venue.breach(BelowMinValue, least)
	}
	return NoReason
}

// secondBoundBelow checks an order that has both a size and a sum. It reports whether the one of
// them that minValueReason has not looked at is below a MinValue.
func (m *Market) secondBoundBelow(p *proposal, least int64) bool {
	u := m.ref.units(p.Instrument)
	var size int64
	switch {
	case m.sizing.active:
		size = min(m.sizing.most, m.ref.Instruments[p.Instrument].MaxQty)
	case OrderType(p.Type) == Budget && Side(p.Side) == Buy:
		size = p.total
	case m.sizing.order != 0: // It is a stop with funds.
		return u.isBelow(amountOf(m.cmd.Funds(), u.decimals.Value()), least)
	}
	sum := uint64(m.likelyPrice(p.Instrument, Side(p.Side))) * uint64(size)
	return sum != 0 && u.isBelow(u.value(sum), least)
}
