package book

import "exchange/book/internal/session"

// This file has the OUCH Replace of cluster versions 1 to 10, which differs from the OUCH
// specification (see followsOUCHSpec). session_ouch_replace.go has the Replace of later versions.

// replaceAsBefore executes an OUCH Replace under the cluster versions before FiguresVersion.
// Later versions use replaceChain.
func (m *Market) replaceAsBefore(s *session.State, slot uint32) Reason {
	c := m.cmd
	if why := m.replacementReason(slot); why != NoReason {
		return why
	}
	m.orders.setTimeInForce(slot, c.TIF, c.Expire)
	*m.cmd.nextNumber(s) = c.InSeq
	m.replace()
	// If the replaced order found nothing to trade with, it is resting. An immediate-or-cancel
	// order must not stay in the book.
	if c.TIF == ImmediateOrCancel && m.open(&c.ClientID) == slot {
		m.end(slot, ImmediateOrCancelRest, nil)
	}
	return NoReason
}

// replacementReason converts the command's price and quantities to ticks and lots. It returns the
// reason why the order cannot get these terms, or NoReason. A replacement cannot change whether the
// order is hidden.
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
		return UserRequest // no quantity would stay open
	case c.TIF != Day && c.TIF != ImmediateOrCancel && c.TIF != GoodTillDate:
		return UnsupportedOrder
	case c.TIF == GoodTillDate && c.Expire <= m.counters.time:
		return ExpireTimePast
	}
	w, why := m.wanted(slot, m.orders.currentTerms(slot))
	if why == NoReason {
		_, why = m.replaceable(slot, &w)
	}
	return why
}
