package book

import (
	"iter"
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
	"exchange/internal/planted"
)

// REST requests have no connection and no sequence numbers, and may come from all replicas at once.
// They belong to the participant's web session, which the market creates with the participant's
// first API key. A web session is never connected and never reset, and no Record can name it.
//
// Its commands have the Protocol Web. Their InSeq is a value that the gateway chooses to recognize
// the answer. The market executes three kinds of commands, and ignores all others:
//
//   - Enter. The flag PossResend means that the client has chosen the ClientID itself. If the
//     ClientID was used before, the answer is a status report (the event Told) about the first
//     order. SetFunds limits the value of a MarketOrder, whose Qty may then be 0. From
//     IsolationBehaviour on, it can also limit a Stop, which keeps its Qty.
//   - Cancel. OrigID or SetOrderID names the order.
//   - MassCancel, as in a FIX session.
//
// session_blotter.go keeps the orders and fills that REST clients can list.

// Web is the Protocol of a web (REST) session. It exists from VenueBehaviour on.
const Web Protocol = session.Web

// webSessionOf returns the number of a participant's web session, or 0 if it has none.
func (r *reference) webSessionOf(sessions *session.Table, participant uint16) uint16 {
	for _, number := range sessions.Of(participant) {
		if sessions.All[number].IsWeb() && r.sessions[number].retired == NoReason {
			return number
		}
	}
	return 0
}

// earlierWebSession returns the web session that a participant had when it was last removed. It
// returns 0 if there is none, or if the rules do not continue that session.
func (m *Market) earlierWebSession(participant uint16) (last uint16) {
	if !m.rules.continuesWebSessions() {
		return 0
	}
	all := m.reference.sessions
	for _, number := range m.sessions.Of(participant) {
		// A replaced session belongs to an earlier person with this participant number.
		if m.sessions.All[number].IsWeb() && !all[number].replaced && all[number].day >= all[last].day {
			last = number
		}
	}
	return last
}

// webSessionReason returns SessionsFull if a participant needs a web session and no session number
// is free. If it returns NoReason, openWebSession may be called.
func (m *Market) webSessionReason(participant uint16) Reason {
	needsSession := m.reference.webSessionOf(&m.sessions, participant) == 0 && m.earlierWebSession(participant) == 0
	if needsSession && m.NumSessions() >= m.limits.Sessions && m.reference.unusedSession(&m.sessions, Web) == 0 {
		return SessionsFull
	}
	return NoReason
}

// openWebSession creates a participant's web session, unless that session already exists. A
// participant that has come back as the same customer continues its earlier web session, and so
// keeps its orders, its fills and its client order ids.
func (m *Market) openWebSession(participant uint16) {
	if m.reference.webSessionOf(&m.sessions, participant) != 0 {
		return
	}
	if number := m.earlierWebSession(participant); number != 0 {
		m.reference.sessions[number] = sessionEntry{}
		m.changed(OfSession, number, m.sessions.All[number].Name)
		return
	}
	name := m.Participant(participant)
	number := m.renumber(&SessionSpec{Name: "web:" + name, Protocol: Web, Participant: name}, 0)
	m.reference.sessions[number] = sessionEntry{}
	m.delivery.periods[number] = period{oldestDetails: math.MaxUint32}
	m.blotters.clear(number)
}

// webRequest applies a command with the Protocol Web.
func (m *Market) webRequest() {
	switch s := m.sessionOf(); {
	case s == nil || !s.IsWeb() || m.refusesKey(s.Participant):
	case m.cmd.Kind == Enter && !m.repeatsWebOrder():
		s.NextIn++ // count the request against the session's share of the client order ids
		m.enterWeb()
	case m.cmd.Kind == Cancel:
		m.cancelWeb()
	case m.cmd.Kind == MassCancel:
		m.massCancel()
	}
}

// repeatsWebOrder reports whether an Enter repeats the client order id of an earlier order. If so,
// it answers with that order's status. The market recognizes an id as long as the blotter has the
// order. With PossResend, it also searches the ids of today and of at least the previous day.
func (m *Market) repeatsWebOrder() bool {
	c := m.cmd
	if o := m.WebOrder(c.Session, 0, &c.ClientID); o != nil {
		e := m.event(Told)
		e.OrderID, e.ClientID = o.ID, c.ClientID
		m.sendTold(e, StatusOfOrder)
		return true
	}
	if c.Flags&PossResend == 0 {
		return false
	}
	_, outcome := m.lookUpClientID(c.Session, &c.ClientID)
	if outcome == nil {
		outcome = m.pastOutcome(&c.ClientID)
	}
	if outcome != nil {
		m.sendStatusOf(&c.ClientID, 0, outcome)
	}
	return outcome != nil
}

// cancelWeb applies the Cancel of a web session. It looks the order up in the blotter, which has
// all open orders of the session.
func (m *Market) cancelWeb() {
	c := m.copyCommandAs(Cancel)
	switch o := m.WebOrder(c.Session, c.OrderID(), &c.OrigID); {
	case o == nil:
		m.refuseRequest(clientid.Place{}, 0, nil, UnknownOrder)
	case o.Ended != 0:
		m.refuseRequest(clientid.Place{}, 0, nil, TooLateToCancel)
	case c.Instrument != 0 && !m.ref.Succeeds(c.Instrument, o.Instrument):
		m.refuseRequest(clientid.Place{}, 0, nil, OrderDiffers)
	default:
		c.OrigID, c.Instrument = o.ClientID, 0
		m.cancel()
	}
}

// enterWeb applies the Enter of a web session. A market order with funds gets the quantity that its
// funds can pay for (order_by_funds.go).
func (m *Market) enterWeb() {
	if c := m.cmd; c.Funds() != 0 && c.Reason == NoReason && m.ref.Has(c.Instrument) && c.Side <= Sell {
		c = m.copyCommandAs(Enter)
		switch {
		case c.Type == Stop && m.rules.hasStopsWithFunds() && c.TIF == ImmediateOrCancel && c.Funds() <= math.MaxInt64:
		case c.Type != MarketOrder || c.TIF != ImmediateOrCancel || c.Funds() > math.MaxInt64:
			c.Reason = UnsupportedOrder
		case m.rules.sizesAfterChecks() && !planted.Bug("funds are sized before the checks"):
			m.sizing = (sizing{active: true, most: c.Qty})
			if c.Qty == 0 || c.Qty > m.ref.Instruments[c.Instrument].MaxQty {
				c.Qty = 1
			}
		default:
			c.Qty = m.wholeSize(c.Qty, math.MaxInt)
		}
		m.sizing.order = m.counters.order + 1
	}
	m.enter()
	m.sizing = sizing{}
}

// fundsOf returns the amount that an incoming order may trade for, if its client has limited that
// amount (SetFunds). The result is in ticks times lots, and is at least 1. For an order without
// such a limit, fundsOf returns 0.
func (m *Market) fundsOf(o *order) int64 {
	if t := o.typ(); t != MarketOrder && t != Stop || !m.has(o.Session, ordersByFunds) {
		return 0
	}
	funds := int64(m.cmd.Funds())
	if o.ID != m.sizing.order {
		entered := m.WebOrder(o.Session, o.ID, nil)
		if entered == nil || entered.Funds == 0 {
			return 0
		}
		funds = entered.Funds
	}
	return max(m.ref.units(o.Instrument).spendable(funds, o.side(), o.FeeBound), 1)
}

// WebOrder looks up an order in a web session's blotter, by its order id. If that id is 0, it looks
// the order up by its client order id instead, which is the parameter name. It returns nil if the
// blotter does not have the order. The result is valid until the next command, and the caller must
// not change it.
func (m *Market) WebOrder(session uint16, id uint64, name *ClientID) *WebOrder {
	return m.blotters.order(session, id, name)
}

// WebOrders yields the open orders of a web session, each with its order id. If the parameter ended
// is true, it yields the ended orders instead. If the parameter above is true, it yields the orders
// with an order id greater than id, in ascending order. Otherwise it yields those with a lower
// order id, in descending order. The orders are valid until the next command, and the caller must
// not change them.
func (m *Market) WebOrders(session uint16, ended, above bool, id uint64) iter.Seq2[uint64, *WebOrder] {
	return m.blotters.ordersFrom(session, ended, above, id)
}

// WebFills is like WebOrders, but yields fills with their positions. The position of a fill is
// twice its match number, plus 1 if the fill is not Resting.
func (m *Market) WebFills(session uint16, above bool, position uint64) iter.Seq2[uint64, *WebFill] {
	return m.blotters.fillsFrom(session, above, position)
}
