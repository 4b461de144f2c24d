package book

import (
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// A trade cancel or correction must be booked to the account of its trade, although a request may
// have changed the order's account since then. The same holds for the short-sale marking and for
// the client's other fields (Details.Fields). A trade does not store these fields, because that
// would slow down every trade. They are found in these steps instead:
//
//  1. Before a request changes the fields of an order that has traded, keepFormerFields adds their
//     details number to the day's trades.FieldHistory. Details numbers stay valid during a day.
//  2. restoreTradeFields looks the trade up in that history. If there is no entry, the order still
//     has the trade's fields. A correction is looked up as the original trade.
//  3. The market may have forgotten an order that has ended (RemembersOrders). The sender of the
//     TradeCancel then reads the details numbers from the stored events, as for an old trade.

// formerFields returns the entry that a change of an open order's fields needs, without its
// Details. The result needed is false if the change affects no trade.
func (m *Market) formerFields(o *order) (f trades.FormerFields, needed bool) {
	if o.cum() == 0 || !m.rules.keepsTradeFields() {
		return f, false
	}
	s := &m.venue.trades
	f = trades.FormerFields{Order: o.ID, Through: m.counters.match, Filled: o.cum(), Cancels: uint32(len(s.Cancels)),
		Participant: uint32(m.sessions.All[o.Session].Participant)}
	return f, !s.Fields.Covers(f)
}

// fieldChangeReason returns the reject reason if the request would change the fields of an order
// that has traded, and the participant has no room left to keep the former fields.
func (m *Market) fieldChangeReason(slot uint32) Reason {
	f, needed := m.formerFields(m.order(slot))
	if !needed || m.venue.trades.Fields.HasRoom(f.Participant) {
		return NoReason
	}
	if fields := m.details.ofOrder(&m.orders, slot).Fields; m.fieldsAfterRequest(fields) == fields {
		return NoReason
	}
	return ShareOfFieldChangesFull
}

// keepFormerFields remembers the details number of an order whose fields are about to change. The
// caller must have checked fieldChangeReason.
func (m *Market) keepFormerFields(o *order, details uint32) {
	if f, needed := m.formerFields(o); needed {
		f.Details = details
		m.venue.trades.Fields.Add(f)
	}
}

// restoreTradeFields gives the event of a trade cancel or correction the fields that its order had
// in the trade. The other details, such as the expiry time, are terms of the order and stay as they
// are now. The argument stored is the details number from the record, or 0 if the record has none.
func (m *Market) restoreTradeFields(e *Event, t *trades.Trade, stored uint32) {
	if !m.rules.keepsTradeFields() {
		return
	}
	if id := &t.ClientIDs[e.Side]; id[0] == NumberedID {
		e.ClientID[SideLetter] = id[SideLetter]
		return
	}
	number := stored
	if number == 0 {
		original, _ := m.venue.trades.Origin(t.Match)
		former, changed := m.venue.trades.Fields.At(e.OrderID, original)
		if !changed {
			return
		}
		number = former
	}
	now, _ := m.details.Get(e.Details())
	if then, _ := m.details.Get(number); then.Fields != now.Fields {
		now.Fields = then.Fields
		e.SetDetails(m.details.number(&now, nil))
	}
}

// RemembersOrders reports whether the market can still find the optional fields of both orders of a
// trade. If not, a TradeCancel needs its StoredTrade to report these fields. An OUCH order always
// counts as remembered, because its fields are in the client order id that the trade has.
func (m *Market) RemembersOrders(t *Trade) bool {
	for side, id := range t.OrderIDs {
		isOpen := m.orders.FindID(t.Sessions[side], id) != 0
		if t.ClientIDs[side][0] != NumberedID && !isOpen && m.ids.OfOrder(id) == nil {
			return false
		}
	}
	return true
}

func (ve *venue) formerFieldsSection() state.Section {
	h := &ve.trades.Fields
	return state.Section{Name: "former fields", Empty: h.Len() == 0, Code: h.Code, Large: true}
}
