package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// target accepts a Cancel, Replace or Reduce, and finds the open order that it means, by any id
// that leads to it. If there is none, or the request is refused, it answers and returns 0. The
// request's own id is remembered. The command may be another one afterwards (complete).
func (m *Market) target() (slot uint32, request clientid.Place) {
	if !m.accept() {
		return 0, request
	}
	slot, over := m.named() // first: it may note an id of the request's family
	m.complete(slot, over)
	c := m.cmd
	request = m.ids.Look(c.Session, c.ClientID.raw())
	reason, o := c.Reason, m.order(slot)
	switch {
	case reason != NoReason:
	case request.Numbered && !m.numbers():
		reason = UnsupportedOrder
	case request.State != clientid.NeverSeen:
		reason = DuplicateClientID
	case c.ClientID[0] != 0 && !request.Numbered && c.Kind != Cancel && m.noMoreIDs() != NoReason:
		// a Cancel needs no id: an order can always be taken out
		reason = m.noMoreIDs()
	case slot != 0 && c.differs(&m.ref, o.Kind, o.ID), over != nil && c.differs(&m.ref, levels.KindOf(over.Kind), over.ID):
		reason = OrderDiffers
	case over != nil:
		reason = TooLateToCancel
	case slot == 0:
		reason = m.unknown(&c.OrigID)
	case m.venue.allocated(&m.orders, slot):
		reason = AuctionUnderWay
	}
	switch {
	case reason == NoReason:
		return slot, request
	case reason == DuplicateClientID && c.Flags&PossResend != 0: // it may have been done before
		m.tell(&c.ClientID)
		return 0, clientid.Place{}
	}
	m.refuseRequest(request, slot, over, reason)
	return 0, clientid.Place{}
}

// unknown returns why nothing can be said of an id that leads to no order. Of orders that ended
// before an older snapshot was taken it is only known that they were there. So it is of an order
// that is named by its order id, and may have ended before those that the market searches.
func (m *Market) unknown(id *ClientID) Reason {
	c := m.cmd
	if m.ids.WasOrderLongAgo(c.Session, id.raw()) || c.namesByOrderID() && m.rules.findsByOrderID() &&
		c.OrderID() <= m.counters.order && !m.ids.SearchesAll() {
		return TooLateToCancel
	}
	return UnknownOrder
}

// refuseRequest answers a request that changes nothing, and remembers its id. It is about an open
// order, or one that is over, or none.
func (m *Market) refuseRequest(request clientid.Place, slot uint32, over *clientid.Outcome, why Reason) {
	c := m.cmd
	e := m.event(CancelRejected)
	switch {
	case slot != 0:
		o := m.order(slot)
		if m.remember(request, o.Number) {
			m.ids.Locate(&o.Entry, slot)
		}
		e.OrderID, e.Ref, e.Qty, e.Cum, e.Leaves, e.Price = o.ID, o.Ref, int64(o.Qty), int64(o.cum()), int64(o.Open), o.Price
		e.Instrument, e.Side, e.Type, e.TIF, e.Notional = o.Instrument, o.side(), o.typ(), o.tif(), o.Notional
		e.Flags = amendedFlag(o.Number)
	case over != nil:
		if m.mayRemember(request) {
			m.ids.AddOver(request, over)
		}
		m.venue.aboutEnded(e, over)
	default:
		m.remember(request, 0)
	}
	m.venue.because(e, why)
	e.InSeq, e.Code = c.InSeq, RefusedCancel
	e.ClientID = c.ClientID
	e.OrigID = c.OrigID
	if c.Kind == Replace {
		e.Code = RefusedReplace
	}
	m.describeAnswer(e)
	m.send(e, c.Session)
}

// amendedFlag returns the flag of an order that was replaced or reduced, by the order's number.
func amendedFlag(number uint32) uint8 {
	if number&clientid.Amended != 0 {
		return Amended
	}
	return 0
}

func (m *Market) cancel() {
	slot, request := m.target()
	if slot == 0 {
		return
	}
	m.remember(request, m.order(slot).Number)
	if m.requestDetails() != 0 && m.detailsReason() == NoReason && !hasFields(m.details.fieldsOfOrder(&m.orders, slot), m.said()) {
		m.redescribe(slot)
	}
	m.end(slot, UserRequest, &m.cmd.ClientID)
}

// mayRemember reports whether the command's id is new, and there is room for it.
func (m *Market) mayRemember(p clientid.Place) bool {
	return m.cmd.ClientID[0] > NumberedID && p.State == clientid.NeverSeen && m.noMoreIDs() == NoReason
}

// remember keeps the command's id, which names no order of its own, if it may. number is that of
// the order that it leads to.
func (m *Market) remember(p clientid.Place, number uint32) (kept bool) {
	kept = m.mayRemember(p)
	if kept {
		m.ids.AddRequest(p, number)
	}
	return kept
}

// reduce takes quantity off, at or above what is open the whole order.
func (m *Market) reduce() {
	c := m.cmd
	slot, request := m.target()
	if slot == 0 {
		return
	}
	o := m.order(slot)
	switch {
	case c.Qty < 1:
		m.refuseRequest(request, slot, nil, QuantityOutOfRange)
	case c.Qty >= int64(o.Open):
		m.remember(request, o.Number)
		m.end(slot, UserRequest, &c.ClientID)
	default:
		m.lower(slot, uint32(c.Qty), m.rename(slot, request))
	}
}

// rename makes the request's id the order's, if it has one, and returns the one before, which still
// leads to the order.
func (m *Market) rename(slot uint32, p clientid.Place) (before ClientID) {
	o := m.order(slot)
	if m.cmd.ClientID[0] != 0 {
		before = o.Name
		if p.Numbered {
			clear(before[NumberedLen:])
			if m.keepsNumber(o.Session) {
				m.ids.AddNumber(o.Session, &o.Entry, slot, m.most)
			}
		} else {
			m.ids.AddName(p, o.Number)
			m.ids.Locate(&o.Entry, slot)
		}
		m.orders.Rename(slot, m.cmd.ClientID.raw())
	}
	if o.Number != 0 {
		o.Number |= clientid.Amended
	}
	return before
}

// lower takes quantity off a resting order where it stands, because its owner asked. before is the
// id that it had.
func (m *Market) lower(slot, off uint32, before ClientID) {
	o := m.order(slot)
	e := m.shrink(slot, off)
	e.InSeq, e.OrigID = m.cmd.InSeq, before
	m.send(e, o.Session)
	if off == 0 || o.conditions()&AllOrNone == 0 || m.orders.waiting(slot) || m.orders.queued(o) {
		return
	}
	instrument, side := o.Instrument, o.side()
	if m.rules.bounded() {
		m.retry(instrument, side)
	} else if m.trades(instrument) {
		m.tryAgain(slot)
	}
	m.retry(instrument, 1-side)
	m.followUp()
}
