package book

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
// MinValue. An order with funds is worth those. A market order without any price to go by passes.
func minValueReason(m *Market, p *proposal) Reason {
	least, u := m.ref.Entries[p.Instrument].MinValue, m.ref.units(p.Instrument)
	if least == 0 {
		return NoReason
	}
	price := p.price
	if price == 0 {
		price = min(max(p.stop, 0), m.ref.Instruments[p.Instrument].MaxPrice)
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
	if value.Sub(u.feeAmount(least)).IsNegative() {
		return m.venue.breach(BelowMinValue, least)
	}
	return NoReason
}
