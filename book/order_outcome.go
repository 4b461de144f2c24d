package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// keepOutcome keeps what an order has come to, and why. Orders without a number, which are of OUCH,
// leave nothing.
func (m *Market) keepOutcome(slot uint32, why Reason) {
	o := m.order(slot)
	if m.ids.Uncarried() > 0 {
		m.carry(slot)
	}
	if o.Number == 0 {
		return
	}
	r := m.ids.End(o.Number)
	r.Price, r.ID, r.Notional, r.Qty, r.Open = o.Price, o.ID, o.Notional, o.Qty, o.Open
	r.Number, r.Kind, r.Stop, r.Details, r.Why = o.Number, o.Word(), 0, 0, 0
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		r.Stop, r.Details = t.Stop, t.Details
	}
	if o.Open != 0 && why != UserRequest {
		r.Why = uint64(why)
	}
	m.ids.Ended()
}

// refusedOutcome returns the outcome of an Enter that is refused.
func (c *Command) refusedOutcome(why Reason, details uint32) clientid.Outcome {
	kind := c.kind()
	kind.Marks |= levels.HasTerms
	r := clientid.Outcome{Price: c.Price, Stop: c.StopPrice, Details: details, Why: uint64(why), Kind: kind.Word()}
	if c.Qty > 0 && c.Qty <= MaxShares {
		r.Qty, r.Open = uint32(c.Qty), uint32(c.Qty)
	}
	return r
}

// known returns what an id of the command's session leads to: the slot of an open order; or else
// what became of the order, nil if there is none. An order that is to end anyway ends now: what is
// asked of it comes too late.
func (m *Market) known(id *ClientID) (slot uint32, over *clientid.Outcome) {
	return m.knownIn(m.cmd.Session, id)
}

// knownIn is known for an id of any session.
func (m *Market) knownIn(session uint16, id *ClientID) (slot uint32, over *clientid.Outcome) {
	slot, over = m.leadsTo(session, id)
	if slot != 0 {
		if why := m.endingNow(slot); why != NoReason {
			m.end(slot, why, nil)
			return m.leadsTo(session, id)
		}
		if m.ids.Uncarried() > 0 {
			m.carry(slot)
		}
	}
	return slot, over
}

// endingNow is ending for an order in a ladder: one that may get an auction's fill ends later.
func (m *Market) endingNow(slot uint32) Reason {
	if !m.sweeps.mayEnd(m.order(slot)) || m.venue.allocated(&m.orders, slot) {
		return NoReason
	}
	return m.ending(slot)
}

// leadsTo is known for an order that may be about to end.
func (m *Market) leadsTo(session uint16, id *ClientID) (slot uint32, over *clientid.Outcome) {
	slot = m.orders.Find(session, id.raw())
	if slot != 0 || id[0] == 0 {
		return slot, nil
	}
	slot, over = m.ids.Lead(session, id.raw())
	if over != nil && over.Number == 0 { // of a mass cancel
		return 0, nil
	}
	if slot != 0 && m.order(slot).Session != session && m.rules.checksOwnerOfID() {
		return 0, nil
	}
	return slot, m.rules.ownOutcome(session, over)
}

// ownOutcome returns an outcome only if it is the session's. Ids are known by a hash, and a client
// can make up an id that has the hash of another session's.
func (rules rulesVersion) ownOutcome(session uint16, over *clientid.Outcome) *clientid.Outcome {
	if over != nil && levels.KindOf(over.Kind).Session != session && rules.checksOwnerOfID() {
		return nil
	}
	return over
}

// aboutOver fills in an event what is known of an order that is over.
func (e *Event) aboutOver(r *clientid.Outcome) {
	k, why := levels.KindOf(r.Kind), Reason(r.Why)
	if why == NoReason && r.Open != 0 {
		why = UserRequest
	}
	e.Instrument, e.Side, e.Type, e.TIF = k.Instrument, Side(k.Side), OrderType(k.Type), TimeInForce(k.TIF)
	e.Conditions, e.StopPrice = Conditions(k.Marks)&conditions, r.Stop
	e.setEnded(why)
	e.OrderID, e.Price, e.Qty, e.Cum, e.Notional = r.ID, r.Price, int64(r.Qty), int64(r.Qty-r.Open), r.Notional
	e.Flags |= amendedFlag(r.Number)
	e.SetDetails(r.Details)
}

// differs reports whether the command names another order by its side, instrument or number than by
// its id. Without an instrument it names no side either.
func (c *Command) differs(ref *catalog, k levels.Kind, id uint64) bool {
	return c.Instrument != 0 && (c.Instrument != k.Instrument && !ref.Succeeds(c.Instrument, k.Instrument) ||
		c.Side != Side(k.Side)) ||
		c.OrderID() != 0 && c.OrderID() != id
}
