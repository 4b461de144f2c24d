package book

import "exchange/book/internal/session"

// Only cluster versions 1 to 10 reach this file. Their Replace of OUCH does not yet follow the
// specification (followsOUCHSpec). session_ouch_replace.go has the Replace of later versions.

// replaceAsBefore is replaceChain under the rules before secondDayBehaviour.
func (m *Market) replaceAsBefore(s *session.State, slot uint32) Reason {
	c := m.cmd
	if why := m.replacementReason(slot); why != NoReason {
		return why
	}
	m.orders.retime(slot, c.TIF, c.Expire)
	*m.cmd.nextNumber(s) = c.InSeq
	m.replace()
	// it met nothing, so it lies in the book untraded
	if c.TIF == ImmediateOrCancel && m.open(&c.ClientID) == slot {
		m.end(slot, ImmediateOrCancelRest, nil)
	}
	return NoReason
}

// replacementReason turns the command's terms into ticks and lots, and returns why they cannot be
// the order's. What was hidden stays hidden.
func (m *Market) replacementReason(slot uint32) Reason {
	c, o := m.cmd, m.order(slot)
	in := &m.ref.Instruments[o.Instrument].Instrument
	switch {
	case c.Reason != NoReason:
		return c.Reason
	case c.Qty%in.Lot != 0 || c.Display%in.Lot != 0:
		return QuantityOffLot
	case c.Price%in.Tick != 0:
		return PriceOffTick
	case c.Conditions != o.conditions()&Hidden:
		return UnsupportedOrder
	}
	c.Qty, c.Display, c.Price = c.Qty/in.Lot, c.Display/in.Lot, c.Price/in.Tick
	switch {
	case c.Qty <= int64(o.cum()):
		return UserRequest // nothing would be left open
	case c.TIF != Day && c.TIF != ImmediateOrCancel && c.TIF != GoodTillDate:
		return UnsupportedOrder
	case c.TIF == GoodTillDate && c.Expire <= m.counters.time:
		return ExpireTimePast
	}
	w, why := m.wanted(slot, m.orders.present(slot))
	if why == NoReason {
		_, why = m.replaceable(slot, &w)
	}
	return why
}
