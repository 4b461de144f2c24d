package book

import (
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// A trade cancel or correction must be booked to the account of its trade, although a request may
// have changed the order's account since then. The same holds for the short-sale marking and for
// the client's other fields (Details.Fields). A trade does not store these fields, because that
// would slow down every trade. The market keeps each order's Details under a "details number", and
// finds a trade's fields in these steps:
//
//  1. Before a request changes the fields of an order that has traded, keepFormerFields adds their
//     details number to the day's trades.FieldHistory. Details numbers stay valid during a day.
//  2. restoreTradeFields looks the trade up in that history. If there is no entry, the order still
//     has the trade's fields. A correction is looked up as the original trade.
//  3. The market may have forgotten an order that has ended (RemembersOrders). The sender of the
//     TradeCancel then reads the details numbers from the stored events, as for an old trade.

// formerFields returns the entry for the day's trades.FieldHistory that must be added before an
// open order's fields, such as its account, change. The caller fills in the entry's Details. The
// result needed is false if the change affects no trade.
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

// keepFormerFields is called before an order's fields, such as its account, change. It records the
// number under which the old fields are stored, so that a later trade cancel or correction can
// report them. The caller must have checked fieldChangeReason.
func (m *Market) keepFormerFields(o *order, details uint32) {
	if f, needed := m.formerFields(o); needed {
		f.Details = details
		m.venue.trades.Fields.Add(f)
	}
}

// restoreTradeFields gives the event of a trade cancel or correction the fields, such as the
// account, that its order had at the time of the trade. The other details, such as the expiry time,
// are terms of the order and stay as they are now. The argument stored is the number under which
// the market keeps those former fields, if the TradeCancel names one. Otherwise it is 0.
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

// RemembersOrders reports whether the market can still find the optional fields, such as the
// account, of both orders of a trade. If not, a TradeCancel can report these fields only if its
// sender fills in TradeCancel.StoredTrade. An OUCH order always counts as remembered, because its
// fields are encoded in its client order id, which the trade stores.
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
