package book

import (
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
)

// Orders over HTTP have no connection and no sequence numbers, and come from all replicas at once.
// They belong to a participant's web session, which is made with its first API key. That session is
// never connected and never reset, and no record can name it. Its commands have the Protocol Web,
// and as InSeq any number by which their gateway knows them:
//
//	Enter       With PossResend the ClientID is the client's own, and a repetition is answered with
//	            a Told about the first order. SetFunds bounds the value of a MarketOrder, in the
//	            units of Decimals.Value; Qty may then be 0.
//	Cancel      OrigID or SetOrderID names the order.
//	MassCancel  as ever.
//
// Any other command with that Protocol changes nothing. blotter.go keeps the orders for lists.

// Web is the Protocol of a web session, from VenueBehaviour on.
const Web Protocol = session.Web

// webSessionOf is a participant's web session; 0: it has none.
func (m *Market) webSessionOf(participant uint16) uint16 {
	for _, number := range m.sessions.Of(participant) {
		if m.sessions.All[number].IsWeb() && !m.SessionRetired(number) {
			return number
		}
	}
	return 0
}

// webSessionFault is why openWebSession cannot be called.
func (m *Market) webSessionFault(participant uint16) Reason {
	if m.webSessionOf(participant) == 0 && m.NumSessions() >= m.limits.Sessions && m.unusedSession(Web) == 0 {
		return SessionsFull
	}
	return NoReason
}

// openWebSession gives a participant a web session, unless it has one.
func (m *Market) openWebSession(participant uint16) {
	if m.webSessionOf(participant) != 0 {
		return
	}
	name := m.Participant(participant)
	number := m.renumber(&SessionSpec{Name: "web:" + name, Protocol: Web, Participant: name}, 0)
	m.reference.sessions[number], m.streams[number] = sessionEntry{}, stream{oldestDetails: math.MaxUint32}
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

// repeatsWebOrder answers an Enter whose client id has made an order before, and tells whether it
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
