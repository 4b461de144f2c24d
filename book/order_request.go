package book

import (
	"cmp"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// A request need not repeat what the market knows of its order. From secondDayBehaviour on, the
// market finds the order first, and completes the request from it.

// What a Cancel, Replace or Status leaves out, as bits of Command.Say beside SaidTIF and the like.
const (
	// KeepsQty and KeepsPrice: the order's total or limit stays.
	KeepsQty uint16 = 1 << (15 - iota)
	KeepsPrice
	// AnyInstrument: the instrument is the order's, and Side must still be the order's. A Replace
	// then has its prices in 1/10,000 and its quantities in shares, unless they are fine.
	AnyInstrument
	// SaidSide: a Replace removes the order's SideField, unless it is described with one.
	SaidSide
	// FinePrices and FineQuantities, with AnyInstrument: they have the most decimals that an
	// instrument may have. Both are from ReferenceBehaviour on.
	FinePrices
	FineQuantities

	leftOut = KeepsQty | KeepsPrice | AnyInstrument
)

// Supports reports whether the rules in force know all that a request asks for. Older rules would
// misread such a request, so it must be refused before it is proposed (Restrict).
func (m *Market) Supports(c *Command) bool {
	if c.Kind == Replace && c.Protocol != OUCH && c.Decimals() != 0 {
		return m.rules.convertsRequestDecimals()
	}
	if m.rules.knowsAllFIXRequests() || c.Protocol == OUCH || c.Session == 0 {
		return true
	}
	return m.supportsOldRequest(c)
}

// namesByOrderID reports whether a request has no client id of its order, but the order's id.
func (c *Command) namesByOrderID() bool { return c.OrigID[0] == 0 && c.OrderID() != 0 }

// named returns the order that the command names: the slot of an open one, or what became of it.
func (m *Market) named() (slot uint32, over *clientid.Outcome) {
	if c := m.cmd; c.namesByOrderID() && m.rules.findsByOrderID() {
		return m.knownByOrderID(c.Session, c.OrderID())
	}
	return m.known(&m.cmd.OrigID)
}

// knownByOrderID is known for a session's order with an id. It also finds those of earlier days.
func (m *Market) knownByOrderID(session uint16, id uint64) (slot uint32, over *clientid.Outcome) {
	slot = m.orders.FindID(session, id)
	if slot != 0 {
		name := ClientID(m.order(slot).Name)
		return m.knownIn(session, &name)
	}
	over = m.ids.OfOrder(id)
	if over == nil {
		over = m.past.OfOrder(id)
	}
	if over == nil || levels.KindOf(over.Kind).Session != session {
		return 0, nil
	}
	return 0, over
}

// complete puts a copy in the command's place that has what the command has left out of its order.
func (m *Market) complete(slot uint32, over *clientid.Outcome) {
	c := m.cmd
	keepsExpiry := c.TIF == GoodTillDate && c.Expire == 0
	if !c.Says(leftOut) && c.OrigID[0] != 0 && !keepsExpiry || !m.rules.completesRequests() ||
		c.Protocol == OUCH || slot == 0 && over == nil {
		return
	}
	c = m.instead(c.Kind)
	if slot == 0 {
		if c.Says(AnyInstrument) {
			c.Instrument = levels.KindOf(over.Kind).Instrument
		}
		return
	}
	o := m.order(slot)
	if c.OrigID[0] == 0 {
		c.OrigID = o.Name
	}
	if c.Says(AnyInstrument) {
		c.Instrument = o.Instrument
		if to := m.ref.decimals(o.Instrument); m.rules.convertsRequestDecimals() {
			c.toDecimals(to)
		}
		c.toTicksAndLots(m.Instrument(o.Instrument))
	}
	if c.Says(KeepsQty) {
		c.Qty = int64(o.Qty)
	}
	if c.Says(KeepsPrice) {
		c.Price = o.Price
		if c.Type == TrailingStop && o.typ() == TrailingStopLimit {
			c.Type = TrailingStopLimit // only the price tells them apart
		}
	}
	if keepsExpiry {
		c.Expire = m.orders.present(slot).expire
	}
}

// toDecimals converts the prices and quantities of a command, or gives it the reason why not.
func (c *Command) toDecimals(to Decimals) {
	if c.Decimals() == to.WithFee(0) {
		return
	}
	var v conversion
	v.from, v.to = commonUnits(c.Decimals(), to)
	v.prices(&c.Price, &c.StopPrice, &c.Trail)
	v.quantities(&c.Qty, &c.MinQty, &c.Display)
	c.Reason = cmp.Or(c.Reason, v.why)
}

// toTicksAndLots converts the prices and quantities of a command, or gives it the reason why not.
func (c *Command) toTicksAndLots(in Instrument) {
	convert := func(unit int64, why Reason, values ...*int64) {
		for _, v := range values {
			if *v%unit != 0 && c.Reason == NoReason {
				c.Reason = why
			}
			*v /= unit
		}
	}
	convert(in.Tick, PriceOffTick, &c.Price, &c.StopPrice, &c.Trail)
	convert(in.Lot, QuantityOffLot, &c.Qty, &c.MinQty, &c.Display)
}
