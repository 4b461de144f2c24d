package book

import "exchange/book/internal/clientid"

// A REST client amends an order with a Replace. It differs from that of FIX in these ways:
//
//   - The order keeps its client order id. The request's ClientID only makes the request
//     idempotent, so the gateway must choose an id that no order can have.
//   - A repeat of an executed request gets the order's status (the event Told).
//   - A refused request leaves its id unused, so a repeat of it is checked again. But from
//     EquityVersion on, the repeat is refused if the order has other terms by then. It may be a
//     late copy, which would undo a later amendment.

// replaceWeb applies the Replace command of a web (REST) session.
func (m *Market) replaceWeb() {
	c := m.copyCommandAs(Replace)
	o := m.WebOrder(c.Session, c.OrderID(), &c.OrigID)
	if o == nil {
		m.refuseRequest(clientid.Place{}, 0, nil, UnknownOrder)
		return
	}
	c.OrigID = o.ClientID
	switch {
	case m.ids.Look(c.Session, c.ClientID.raw()).State != clientid.NeverSeen, m.repeatsPastAmendment():
		m.sendWebStatus(o)
	case o.Ended != 0:
		m.refuseWebRequest(o, TooLateToCancel)
	case m.isOvertaken(o):
		m.refuseWebRequest(o, DuplicateClientID)
	default:
		m.sessionOf().NextIn++ // NextIn counts the session's ids, as in webRequest.
		c.Flags &^= PossResend
		terms := clientid.Outcome{Price: o.Price, Stop: o.StopPrice, Notional: o.Qty}
		m.replace()
		if m.version.remembersWebRequests() && m.ids.Look(c.Session, c.ClientID.raw()).State == clientid.NeverSeen {
			m.keepWebRequest(new(c.idOfRefusal()), terms)
		}
	}
}

// idOfRefusal returns the id under which the market keeps the terms that an order had when a REST
// amendment was first refused. No client_oid begins with ~.
func (c *Command) idOfRefusal() ClientID {
	id := ClientID{'~', 'r'}
	copy(id[2:], c.ClientID[:])
	return id
}

// isOvertaken reports whether the command repeats a refused amendment of an order whose terms have
// changed since the refusal.
func (m *Market) isOvertaken(o *WebOrder) bool {
	if !m.version.remembersWebRequests() {
		return false
	}
	was := m.keptWebRequest(new(m.cmd.idOfRefusal()))
	return was != nil && (was.Price != o.Price || was.Stop != o.StopPrice || was.Notional != o.Qty)
}

// repeatsPastAmendment reports whether the command is a REST amendment that was executed on an
// earlier day.
func (m *Market) repeatsPastAmendment() bool {
	c := m.cmd
	return c.amendsOverREST() && (m.stayedOpen(&c.ClientID).ID != 0 || m.pastOutcome(&c.ClientID) != nil)
}

func (c *Command) amendsOverREST() bool { return c.Kind == Replace && c.Protocol == Web }
