package fix

import (
	"slices"
	"strconv"

	"exchange/book"
)

// A request for many orders selects them by Symbol, Side and Account. Its other fields are taken if
// they would leave no order out, and refuse the request if they might.

// selection is the orders that such a request is about.
type selection struct {
	instrument uint16 // 0: all
	side       book.Side
	flags      uint8 // book.OneSide, if there is a side
	account    book.ClientID
	// why the request is refused, and for which field if the reason is book.UnsupportedOrder.
	why book.Reason
	tag int
}

func (s *selection) refuse(why book.Reason, tag int) {
	if s.why == book.NoReason {
		s.why, s.tag = why, tag
	}
}

func (s *selection) fill(c *book.Command) {
	c.Instrument, c.Side, c.Flags, c.OrigID, c.Reason = s.instrument, s.side, c.Flags|s.flags, s.account, s.why
}

// text says why the request is refused.
func (s *selection) text() string {
	if s.why != book.UnsupportedOrder {
		return s.why.String()
	}
	return s.why.String() + ": " + refusedPrefix + strconv.Itoa(s.tag)
}

// massStatusRequest turns an OrderMassStatusRequest (AF) into Status of all open orders. It refuses
// with a BusinessMessageReject: a report without an order would say that none is open.
func (a *Acceptor) massStatusRequest(in *inbound) {
	if !a.clientIDs(in, tagMassStatusReqID) || !a.shortIDs(in, book.ClientIDLen, tagAccount) {
		return
	}
	m := in.m
	s := a.selectOrders(m, tagMassStatusReqType, tagMassStatusReqID)
	if s.why != book.NoReason {
		reason := uint8(businessOther)
		if s.why == book.UnknownInstrument {
			reason = businessUnknownSecurity
		}
		a.refuseRequest(in, reason, s.text(), m.get(tagMassStatusReqID))
		return
	}
	described := a.submitFields(a.requestFields(m))
	c := a.orderCommand(book.Status, in)
	c.Code, c.Conditions, a.asking = book.StatusOfAll, described, in.seq
	copy(c.ClientID[:], m.get(tagMassStatusReqID))
	s.fill(c)
}

// massCancelRequest turns an OrderMassCancelRequest (q) into MassCancel of the session's orders.
func (a *Acceptor) massCancelRequest(in *inbound) {
	if !a.clientIDs(in, tagClOrdID) || !a.shortIDs(in, book.ClientIDLen, tagAccount) {
		return
	}
	m := in.m
	s, fields := a.selectOrders(m, tagMassCancelRequestType, tagClOrdID), a.requestFields(m)
	if m.has(tagNoPartyIDs) { // some venues select by it, and a cancel cannot be undone
		s.refuse(book.UnsupportedOrder, tagNoPartyIDs)
	}
	if s.why == book.UnsupportedOrder {
		fields, _ = appendCarried(fields, tagText, []byte(s.text()))
	}
	described := a.submitFields(fields)
	c := a.orderCommand(book.MassCancel, in)
	c.Code, c.Conditions = book.CancelOfSession, described
	s.fill(c)
	if s.why != book.NoReason {
		c.Code = m.get(tagMassCancelRequestType)[0] // for the answer: nothing is cancelled by it
	}
}

// noSymbol is what FIX writes as Symbol where there is none.
const noSymbol = "[N/A]"

// namesInstrument are the carried fields that tell one instrument from the others.
var namesInstrument = []int{tagSecurityID, tagIssuer, tagSecurityDesc}

// selectOrders reads a request with its tags for the scope and for its id. The scope is all orders
// (7), or those of one symbol (1). A request for all that names an instrument says two things; the
// wider one may be more than was meant.
func (a *Acceptor) selectOrders(m *Message, scope, id int) (s selection) {
	all, v := m.is(scope, '7'), a.session.Version
	switch symbol := m.get(tagSymbol); {
	case all && (symbol == nil || string(symbol) == noSymbol):
	case all:
		s.refuse(book.UnsupportedOrder, tagSymbol)
	case m.is(scope, '1'):
		if instrument, known := a.dir.Instrument(symbol); known {
			s.instrument = instrument.Number
		} else {
			s.refuse(book.UnknownInstrument, tagSymbol)
		}
	default:
		s.refuse(book.UnsupportedOrder, scope)
	}
	if m.has(tagSide) {
		var known bool
		s.flags = book.OneSide
		s.side, known = sideOf(m)
		if !known || isShort(m.get(tagSide)) {
			s.refuse(book.UnsupportedOrder, tagSide)
		}
	}
	copy(s.account[:], m.get(tagAccount))
	for i := 3; i < len(m.fields); i = v.behindField(m, i) {
		tag := int(m.fields[i].tag)
		takes := carried.has(tag) && !(all && slices.Contains(namesInstrument, tag)) || a.usual(m, tag, m.valueAt(i))
		if v.fields[tag].unread && tag != scope && tag != id && !takes {
			s.refuse(book.UnsupportedOrder, tag)
		}
	}
	return s
}
