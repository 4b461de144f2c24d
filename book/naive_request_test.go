package book

import (
	"fmt"
	"slices"
)

func (n *naive) gone(o *naiveOrder, why Reason) {
	e := n.of(Cancelled, o)
	e.Leaves = 0
	n.because(e, why)
	n.send(e, o.Session)
	o.ends(why)
}

// takenOut removes an open order and reports its cancel, for example at its expiry. Unlike in the
// method cancel, the report does not refer to a request.
func (n *naive) takenOut(o *naiveOrder, why Reason) {
	visible := o.visible()
	n.remove(o)
	e := n.of(Cancelled, o)
	e.Leaves, e.Reason = 0, why
	if why.IsLimit() {
		n.because(e, why)
	}
	if visible {
		n.feed(e, 'D')
	}
	n.send(e, o.Session)
	o.ends(why)
}

func (n *naive) remove(o *naiveOrder) {
	i := slices.Index(n.orders, o)
	n.orders = slices.Delete(n.orders, i, i+1)
}

// lookup returns the open order that a client order id identifies, or nil.
func (n *naive) lookup(session uint16, id ClientID) *naiveOrder {
	if o := n.leads[naiveID{session, id}]; o != nil && !o.over {
		return o
	}
	return nil
}

// differs reports whether a request's instrument, side or order id contradicts the order.
func (o *naiveOrder) differs(c *Command) bool {
	return c.Instrument != 0 && (c.Instrument != o.Instrument || c.Side != o.Side) || c.NextIn != 0 && c.NextIn != o.id
}

// tell answers with an open order's state, with the outcome of an order that has ended, or with the
// reason why it has no order to describe.
func (n *naive) tell(c *Command, id, request ClientID) {
	o := n.lead(c.Session, id)
	if c.Kind == Status {
		o = n.named(c)
		id = c.OrigID
	}
	var e *Event
	switch {
	case o == nil || c.Kind == Status && o.differs(c):
		e = n.event(Told)
		e.Instrument, e.Side, e.Reason = c.Instrument, c.Side, UnknownOrder
		n.describe(e, &Command{}, n.customers.stated)
		if o != nil {
			e.Reason = OrderDiffers
		}
		n.flow.saw("told of none: " + e.Reason.String())
	case o.over:
		e = n.ofOver(Told, o)
		n.flow.saw("told of one that is over: " + o.why.String())
	default:
		e = n.of(Told, o)
		if o.amended {
			e.Flags = Amended
		}
		n.flow.saw(fmt.Sprintf("told of an open one by its own id %v", id == o.ClientID))
	}
	e.Code, e.InSeq, e.OrigID = 'H', c.InSeq, request
	e.ClientID = id
	n.send(e, c.Session)
}

// named returns the order that a request refers to, or nil. From cluster version 13 on (n.newest),
// a request may leave out terms such as the price or the quantity. named then copies them from the
// order into the request.
func (n *naive) named(c *Command) *naiveOrder {
	id := c.OrigID
	if n.newest && id == (ClientID{}) && c.NextIn != 0 {
		for key, o := range n.leads {
			if o != nil && o.id == c.NextIn && key.session == c.Session {
				id = key.id
			}
		}
		n.flow.saw(fmt.Sprintf("named by its order id: found %v", id != ClientID{}))
	}
	o := n.lead(c.Session, id)
	if o == nil || !n.newest {
		return o
	}
	if c.RefTag&AnyInstrument != 0 {
		c.Instrument = o.Instrument
	}
	if o.over {
		return o
	}
	if c.OrigID == (ClientID{}) {
		c.OrigID = o.ClientID
	}
	if c.RefTag&AnyInstrument != 0 { // all instruments have a tick size of 100 and a lot size of 1
		if c.Reason == NoReason && (c.Price%100 != 0 || c.StopPrice%100 != 0 || c.Trail%100 != 0) {
			c.Reason = PriceOffTick
		}
		c.Price, c.StopPrice, c.Trail = c.Price/100, c.StopPrice/100, c.Trail/100
	}
	if c.RefTag&KeepsQty != 0 {
		c.Qty = o.Qty
	}
	if c.RefTag&KeepsPrice != 0 {
		c.Price = o.Price
		if c.Type == TrailingStop && o.Type == TrailingStopLimit {
			c.Type = o.Type
		}
	}
	if c.TIF == GoodTillDate && c.Expire == 0 {
		c.Expire = o.Expire
	}
	return o
}

// find returns the open order that a request refers to. If the request is invalid, find answers it
// and returns nil.
func (n *naive) find(c *Command) *naiveOrder {
	o := n.named(c)
	switch {
	case c.Reason != NoReason:
		n.refuse(c, o, c.Reason)
	case c.ClientID != (ClientID{}) && n.seen[naiveID{c.Session, c.ClientID}]:
		n.flow.saw(fmt.Sprintf("used id: %v", c.Kind))
		if c.Flags&PossResend != 0 {
			n.tell(c, c.ClientID, ClientID{})
			return nil
		}
		n.refuse(c, o, DuplicateClientID)
	case c.ClientID != (ClientID{}) && c.Kind != Cancel && n.noMoreIDs(c.Session) != NoReason:
		n.refuse(c, o, n.noMoreIDs(c.Session))
	case o == nil:
		n.refuse(c, o, UnknownOrder)
	case o.differs(c):
		n.refuse(c, o, OrderDiffers)
	case o.over:
		n.refuse(c, o, TooLateToCancel)
	case n.allocated(o):
		n.flow.saw("a request meets an auction's fills")
		n.refuse(c, o, AuctionUnderWay)
	default:
		n.flow.saw(fmt.Sprintf("%v by its own id %v", c.Kind, c.OrigID == o.ClientID))
		return o
	}
	return nil
}

func (n *naive) refuse(c *Command, o *naiveOrder, why Reason) {
	n.remember(c, o)
	var e *Event
	switch {
	case o == nil:
		e = n.event(CancelRejected)
	case o.over:
		e = n.ofOver(CancelRejected, o)
	default:
		stop, price := o.toldStop, o.toldPrice // n.of marks the prices as reported, but a reject does not report them
		e = n.of(CancelRejected, o)
		o.toldStop, o.toldPrice = stop, price
		e.Conditions, e.StopPrice = 0, 0
		e.SetDetails(0)
		if o.amended {
			e.Flags = Amended
		}
	}
	e.ClientID, e.OrigID, e.InSeq, e.Reason, e.Code = c.ClientID, c.OrigID, c.InSeq, why, 'F'
	n.because(e, why)
	if c.Kind == Replace {
		e.Code = 'G'
	}
	n.describe(e, &Command{}, n.customers.stated)
	n.send(e, c.Session)
}

func (n *naive) cancel(o *naiveOrder, c *Command) {
	n.remove(o)
	e := n.of(Cancelled, o)
	e.Leaves, e.Reason, e.OrigID, e.InSeq = 0, UserRequest, o.ClientID, c.InSeq
	if c.ClientID != (ClientID{}) {
		e.ClientID = c.ClientID
	}
	if o.visible() {
		n.feed(e, 'D')
	}
	n.send(e, o.Session)
	o.ends(UserRequest)
}

// lower reduces an order's quantity and keeps its priority. An iceberg loses hidden quantity first.
func (n *naive) lower(o *naiveOrder, off int64) *Event {
	seen := off
	if o.Display != 0 && !o.waits && !o.queued() {
		seen = max(0, off-(o.open()-o.shown))
		o.shown -= seen
	}
	o.Qty -= off
	e := n.of(Reduced, o)
	e.LastQty = off
	if o.visible() && seen > 0 {
		if seen != off {
			e.Shown = seen
		}
		n.feed(e, 'X')
	}
	return e
}

func (n *naive) reduce(c *Command) {
	o := n.find(c)
	switch {
	case o == nil:
	case c.Qty < 1:
		n.refuse(c, o, QuantityOutOfRange)
	case c.Qty >= o.open():
		n.remember(c, o)
		n.cancel(o, c)
	default:
		n.flow.saw("reduce: " + o.where())
		oldID := n.rename(o, c)
		e := n.lower(o, c.Qty)
		e.InSeq, e.OrigID = c.InSeq, oldID
		n.send(e, o.Session)
		n.lowered(o)
	}
}

// lowered tries again to fill an all-or-none order whose quantity was reduced, and then the
// all-or-none orders of the other side.
func (n *naive) lowered(o *naiveOrder) {
	if !o.whole() || o.waits || o.queued() || !n.continuous(o.Instrument) {
		return
	}
	if n.work.on {
		n.retry(o.Instrument, o.Side)
	} else {
		n.tryAgain(o)
	}
	n.retry(o.Instrument, 1-o.Side)
}

func (n *naive) massCancel(c *Command) {
	m := *c
	s := &naiveSweep{why: UserRequest, of: naiveID{c.Session, c.ClientID}, ofOneFirm: true,
		ofCustomer: c.OrigID[0] != 0 && n.customers.omnibus[n.firm[c.Session]],
		means: func(o *naiveOrder) bool {
			return o.listed(&m) && (m.OrigID[0] == 0 || o.account == m.OrigID.Text()) &&
				(m.Code == 'S' && o.Session == m.Session || m.Code == 'P' && n.firm[o.Session] == n.firm[m.Session])
		},
		saw: func(o *naiveOrder) string {
			return fmt.Sprintf("mass cancel %c, one instrument %v, one side %v: %s", m.Code, m.Instrument != 0, m.Flags&OneSide != 0, o.where())
		}}
	s.answer = func(why Reason) {
		e := n.event(MassCancelled)
		e.Code, e.Instrument, e.Side, e.Flags, e.Qty, e.Reason, e.InSeq, e.ClientID = m.Code, m.Instrument, m.Side, m.Flags&OneSide, s.count, why, m.InSeq, m.ClientID
		if n.fromVersion16 {
			e.OrigID = m.OrigID
		}
		n.send(e, m.Session)
		if why == NoReason && n.seen[s.of] {
			n.reports[s.of] = *e
		}
	}
	used := n.seen[naiveID{c.Session, c.ClientID}]
	if used && n.newest && c.Flags&PossResend != 0 && n.reportAgain(c) {
		return
	}
	n.remember(c, nil)
	if used {
		n.flow.saw(fmt.Sprintf("used id: %v", c.Kind))
		s.answer(DuplicateClientID)
		return
	}
	n.sweep(s)
}

// reportAgain handles a mass cancel that was sent again. It repeats the original report, or does
// nothing if that report is still to come. It returns false if it knows no such mass cancel.
func (n *naive) reportAgain(c *Command) bool {
	of := naiveID{c.Session, c.ClientID}
	if slices.ContainsFunc(n.pieces.sweeps, func(s *naiveSweep) bool { return s.of == of }) {
		n.flow.saw("mass cancel sent again before its report")
		return true
	}
	report, was := n.reports[of]
	if was {
		n.flow.saw("mass cancel sent again")
		e := n.event(MassCancelled)
		again := report
		again.OrderID, again.Index, again.Time, again.InSeq = report.Index, e.Index, e.Time, c.InSeq
		again.OrigID = ClientID{}
		*e = again
		n.send(e, c.Session)
	}
	return was
}
