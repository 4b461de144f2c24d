package book

import (
	"iter"
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
	"exchange/internal/planted"
)

// Orders over HTTP have no connection and no sequence numbers, and come from all replicas at once.
// They belong to a participant's web session, which is made with its first API key. That session is
// never connected and never reset, and no record can name it. Its commands have the Protocol Web,
// and as InSeq any number by which their gateway knows them:
//
//	Enter       With PossResend the ClientID is the client's own, and a repetition is answered with
//	            a Told about the first order. SetFunds bounds the value of a MarketOrder, in the
//	            units of Decimals.Value; Qty may then be 0. From IsolationBehaviour on it also
//	            bounds a Stop, which keeps its Qty.
//	Cancel      OrigID or SetOrderID names the order.
//	MassCancel  as ever.
//
// Any other command with that Protocol changes nothing. session_blotter.go keeps the orders for lists.

// Web is the Protocol of a web session, from VenueBehaviour on.
const Web Protocol = session.Web

// webSessionOf returns a participant's web session; 0: it has none.
func (r *reference) webSessionOf(sessions *session.Table, participant uint16) uint16 {
	for _, number := range sessions.Of(participant) {
		if sessions.All[number].IsWeb() && r.sessions[number].retired == NoReason {
			return number
		}
	}
	return 0
}

// webSessionReason returns the reject reason if openWebSession cannot be called.
func (m *Market) webSessionReason(participant uint16) Reason {
	if m.reference.webSessionOf(&m.sessions, participant) == 0 && m.NumSessions() >= m.limits.Sessions && m.reference.unusedSession(&m.sessions, Web) == 0 {
		return SessionsFull
	}
	return NoReason
}

// openWebSession gives a participant a web session, unless it has one.
func (m *Market) openWebSession(participant uint16) {
	if m.reference.webSessionOf(&m.sessions, participant) != 0 {
		return
	}
	name := m.Participant(participant)
	number := m.renumber(&SessionSpec{Name: "web:" + name, Protocol: Web, Participant: name}, 0)
	m.reference.sessions[number], m.delivery.periods[number] = sessionEntry{}, period{oldestDetails: math.MaxUint32}
	m.blotters.clear(number)
}

// webRequest does what a command with the Protocol Web asks for.
func (m *Market) webRequest() {
	switch s := m.sessionOf(); {
	case s == nil || !s.IsWeb() || m.refusesKey(s.Participant):
	case m.cmd.Kind == Enter && !m.repeatsWebOrder():
		s.NextIn++ // it counts against the session's share of the client ids
		m.enterWeb()
	case m.cmd.Kind == Cancel:
		m.cancelWeb()
	case m.cmd.Kind == MassCancel:
		m.massCancel()
	}
}

// repeatsWebOrder answers an Enter whose client id has made an order before, and reports whether it
// did. The id is known while the blotter has its order, and at least today and on the next day.
func (m *Market) repeatsWebOrder() bool {
	c := m.cmd
	if o := m.WebOrder(c.Session, 0, &c.ClientID); o != nil {
		e := m.event(Told)
		e.OrderID, e.ClientID = o.ID, c.ClientID
		m.tellOf(e, StatusOfOrder)
		return true
	}
	if c.Flags&PossResend == 0 {
		return false
	}
	_, over := m.leadsTo(c.Session, &c.ClientID)
	if over == nil {
		over = m.pastOutcome(&c.ClientID)
	}
	if over != nil {
		m.tellAbout(&c.ClientID, 0, over)
	}
	return over != nil
}

// cancelWeb finds the order in the blotter, which has every open one.
func (m *Market) cancelWeb() {
	c := m.instead(Cancel)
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

// enterWeb enters an order. One with funds becomes a market order for what they pay for.
func (m *Market) enterWeb() {
	if c := m.cmd; c.Funds() != 0 && c.Reason == NoReason && m.ref.Has(c.Instrument) && c.Side <= Sell {
		c = m.instead(Enter)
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

// fundsOf returns the funds of an incoming order in ticks times lots, but at least 1; 0: it has
// none.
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

// WebOrder finds an order of a web session by its id, or if that is 0 by its client id; nil: the
// blotter has none. The result is valid until the next command, and must not be changed.
func (m *Market) WebOrder(session uint16, id uint64, name *ClientID) *WebOrder {
	return m.blotters.order(session, id, name)
}

// WebOrders yields the open or the ended orders of a web session with their ids: those above an id,
// rising, or else those below it, falling. Each is valid as that of WebOrder.
func (m *Market) WebOrders(session uint16, ended, above bool, id uint64) iter.Seq2[uint64, *WebOrder] {
	return m.blotters.ordersFrom(session, ended, above, id)
}

// WebFills is WebOrders for fills. The position of a fill is twice its match number, and 1 more
// unless it is Resting.
func (m *Market) WebFills(session uint16, above bool, position uint64) iter.Seq2[uint64, *WebFill] {
	return m.blotters.fillsFrom(session, above, position)
}
