package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// findTarget does the first steps of a Cancel, Replace or Reduce. It consumes the sequence number,
// and finds the open order that the request refers to, by any of the order's ids. It returns the
// order's slot, and the position of the request's own client order id in the table of ids.
//
// If there is no such order, or the request is rejected, it sends the answer and returns slot 0. It
// may replace m.cmd with a completed copy, so callers must read m.cmd again.
func (m *Market) findTarget() (slot uint32, request clientid.Place) {
	if !m.accept() {
		return 0, request
	}
	slot, over := m.findRequestedOrder() // This may add an id to m.ids, so it must come before m.ids.Look.
	m.completeRequest(slot, over)
	c := m.cmd
	request = m.ids.Look(c.Session, c.ClientID.raw())
	reason, o := c.Reason, m.order(slot)
	switch {
	case reason == DisksFull && m.repeatsRequest(request, slot):
		// The first request may have been executed.
		reason = DuplicateClientID
	case reason != NoReason:
	case request.Numbered && !m.isOUCHRequest():
		reason = UnsupportedOrder
	case m.repeatsRequest(request, slot):
		reason = DuplicateClientID
	case c.ClientID[0] != 0 && !request.Numbered && c.Kind != Cancel && m.idQuotaReason() != NoReason:
		// A Cancel is exempt, so that an order can be cancelled even when the table of ids is full.
		reason = m.idQuotaReason()
	case slot != 0 && c.differs(&m.ref, o.Kind, o.ID),
		over != nil && c.differs(&m.ref, levels.KindOf(over.Kind), over.ID):
		reason = OrderDiffers
	case over != nil:
		reason = TooLateToCancel
	case slot == 0:
		reason = m.unknownOrderReason(&c.OrigID)
	case m.isQuote(o):
		reason = OrderIsQuote
	case m.venue.of[o.Instrument].frozen() && m.venue.allocated(&m.orders, slot):
		reason = AuctionUnderWay
	}
	switch {
	case reason == NoReason:
		return slot, request
	// The request may already have been executed, so answer with the order's status.
	case reason == DuplicateClientID && c.Flags&PossResend != 0:
		m.sendStatus(&c.ClientID)
		return 0, clientid.Place{}
	}
	m.refuseRequest(request, slot, over, reason)
	return 0, clientid.Place{}
}

// repeatsRequest reports whether the market has already seen the command's client order id.
func (m *Market) repeatsRequest(request clientid.Place, slot uint32) bool {
	return request.State != clientid.NeverSeen || m.cmd.Flags&PossResend != 0 && m.repeatsPastReplace(slot)
}

// unknownOrderReason returns the reject reason for a request whose order was not found. That is
// normally UnknownOrder. It is TooLateToCancel in two cases in which the order has probably ended:
//   - The client order id belongs to an order that ended before a snapshot in an old format was
//     taken. Such a snapshot keeps only the id.
//   - The request names an order id that was already assigned, and the market can no longer search
//     all of the day's ended orders by order id.
func (m *Market) unknownOrderReason(id *ClientID) Reason {
	c := m.cmd
	if m.ids.WasOrderLongAgo(c.Session, id.raw()) || c.namesByOrderID() && m.version.findsByOrderID() &&
		c.OrderID() <= m.counters.order && !m.ids.SearchesAll() {
		return TooLateToCancel
	}
	return UnknownOrder
}

// refuseRequest sends a CancelRejected for the command, and stores the request's client order id if
// possible. The argument slot identifies the order if it is open, and the argument over is its
// outcome if it has ended. If neither is set, no order was found.
func (m *Market) refuseRequest(request clientid.Place, slot uint32, over *clientid.Outcome, why Reason) {
	c := m.cmd
	if c.Kind == Replace && m.has(c.Session, reusesRefusedID) {
		request.State = clientid.NotOrder // An id that counts as known is not stored.
	}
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
	m.venue.setEventReason(e, why)
	e.InSeq, e.Code = c.InSeq, RefusedCancel
	e.ClientID = c.ClientID
	e.OrigID = c.OrigID
	if c.Kind == Replace {
		e.Code = RefusedReplace
		if m.has(c.Session, keepsClientID) {
			e.ClientID = c.OrigID
		}
	}
	m.describeAnswer(e)
	m.send(e, c.Session)
}

// amendedFlag returns the event flag Amended if a request has replaced or reduced the order, and
// otherwise 0. The argument is the order's field Number, whose bit clientid.Amended records that.
func amendedFlag(number uint32) uint8 {
	if number&clientid.Amended != 0 {
		return Amended
	}
	return 0
}

// cancel executes a Cancel command.
func (m *Market) cancel() {
	slot, request := m.findTarget()
	if slot == 0 {
		return
	}
	m.remember(request, m.order(slot).Number)
	if m.requestDetails() != 0 && (m.takesDetails() || m.detailsReason() == NoReason) &&
		!hasFields(m.details.fieldsOfOrder(&m.orders, slot), m.describedFields()) &&
		m.fieldChangeReason(slot) == NoReason {
		m.updateDetails(slot)
	}
	m.end(slot, UserRequest, &m.cmd.ClientID)
}

// mayRemember reports whether the command's client order id can be stored. The id must be new, must
// not be empty or an OUCH UserRefNum, and the table of ids must have room for it.
func (m *Market) mayRemember(p clientid.Place) bool {
	return m.cmd.ClientID[0] > NumberedID && p.State == clientid.NeverSeen && m.idQuotaReason() == NoReason
}

// remember stores the client order id of a request if mayRemember allows that, and reports whether
// it did. The argument number is the field Number of the order that the request refers to, or 0 if
// there is no order. Later requests can then find that order by this id.
func (m *Market) remember(p clientid.Place, number uint32) (kept bool) {
	kept = m.mayRemember(p)
	if kept {
		m.ids.AddRequest(p, number)
	}
	return kept
}

// reduce executes a Reduce command, which lowers an order's quantity by the command's Qty. If Qty
// is at least the open quantity, it cancels the order.
func (m *Market) reduce() {
	c := m.cmd
	slot, request := m.findTarget()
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

// rename gives an order the client order id of the request, and returns the previous id. If the
// request has no id, or the session has the trait keepsClientID, the order keeps its id and the
// result is empty. Later requests can find the order by both ids. If the order has an entry in the
// table of ids, rename also marks the order as amended.
func (m *Market) rename(slot uint32, p clientid.Place) (before ClientID) {
	o := m.order(slot)
	switch {
	case m.cmd.ClientID[0] == 0:
	case m.has(o.Session, keepsClientID):
		m.ids.AddName(p, o.Number)
		m.ids.Locate(&o.Entry, slot)
	default:
		before = o.Name
		if p.Numbered {
			clear(before[NumberedLen:])
			m.keepFormerNumber(slot)
		} else {
			m.ids.AddName(p, o.Number)
			m.ids.Locate(&o.Entry, slot)
		}
		m.orders.Rename(slot, m.cmd.ClientID.raw())
	}
	if o.Number != 0 && o.Number&clientid.Amended == 0 {
		o.Number |= clientid.Amended
		if m.version.guardsPastIDs() { // The order may have been entered under an older version.
			o.Number |= clientid.Tracked
		}
	}
	return before
}

// lower reduces an open order by the given number of lots at its owner's request, and sends the
// report. The order keeps its time priority. The argument before is the order's previous client
// order id. A smaller all-or-none order may become fillable, so all-or-none orders are then tried
// again.
func (m *Market) lower(slot, off uint32, before ClientID) {
	o := m.order(slot)
	e := m.shrink(slot, off)
	e.InSeq, e.OrigID = m.cmd.InSeq, before
	m.send(e, o.Session)
	if off == 0 || o.conditions()&AllOrNone == 0 || m.orders.waiting(slot) || m.orders.queued(o) {
		return
	}
	instrument, side := o.Instrument, o.side()
	if m.version.hasWorkBudget() {
		m.retry(instrument, side)
	} else if m.tradesContinuously(instrument) {
		m.tryAgain(slot)
	}
	m.retry(instrument, 1-side)
	m.followUp()
}
