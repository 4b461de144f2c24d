package book

import (
	"cmp"

	"exchange/book/internal/levels"
)

// This file applies an OUCH Replace, from the cluster version FiguresVersion on. An order and
// all its replacements are called a chain.
//
//  1. An option that the Replace omits gets its value from the chain's Enter. The command's bits
//     SaidDisplay, SaidMinQty and SaidConditions (for PostOnly) distinguish an explicit 0 from an
//     omitted option. The command's Code is the new OUCH Side letter, or 0 to keep the old one.
//  2. The command's Qty is the chain's total quantity. It includes the executed quantity, and the
//     quantity that self-trade prevention has taken off. If nothing stays open, the answer is a
//     Cancelled with the old and the new id, and with the new price in LastPrice.
//  3. The order enters the book again with its new terms. It may change between hidden, visible and
//     iceberg, and may gain or lose post-only. If MinQty is above the chain's executed quantity,
//     the order must trade MinQty at once.

// Options are the terms of an OUCH Enter that its replacements inherit.
type Options struct {
	MaxFloor uint32 // in shares, below 2^24
	Lifetime uint32 // in seconds, below 2^24
	PostOnly bool
}

// The last 7 bytes of an OUCH id store the Options: MaxFloor and Lifetime in 3 bytes each, and then
// a byte with the flags below.
const (
	optionsAt = ClientIDLen - 7
	marksAt   = ClientIDLen - 1

	hasOptions      = 1 << 0
	enteredPostOnly = 1 << 1
	// trimmed is set once a partial Cancel or a Modify has named the order by its current
	// UserRefNum. Such requests with an earlier UserRefNum are then ignored, because they may be
	// resends (see orderToReduce).
	trimmed = 1 << 2
	// trimmedAsFormer is set once a partial Cancel or a Modify has named the order by a UserRefNum
	// that it had before a Replace. The order's next Replace then sets the flag trimmed.
	trimmedAsFormer = 1 << 3
)

// SetOptions stores the options in the last 7 bytes of an OUCH Enter's client order id.
func (id *ClientID) SetOptions(o Options) {
	for i, v := range [...]uint32{o.MaxFloor, o.Lifetime} {
		id[optionsAt+3*i], id[optionsAt+3*i+1], id[optionsAt+3*i+2] = byte(v>>16), byte(v>>8), byte(v)
	}
	id[marksAt] = hasOptions
	if o.PostOnly {
		id[marksAt] |= enteredPostOnly
	}
}

// enteredOptions returns the options with which an order was entered. If the order's id does not
// store them, it returns the order's current values.
func (orders *openOrders) enteredOptions(ref *catalog, slot uint32) Options {
	o := orders.order(slot)
	if o.Name[marksAt]&hasOptions == 0 {
		floor := orders.currentTerms(slot).display * ref.Instruments[o.Instrument].Lot
		return Options{MaxFloor: uint32(floor), PostOnly: o.conditions()&PostOnly != 0}
	}
	at := func(i int) uint32 { return uint32(o.Name[i])<<16 | uint32(o.Name[i+1])<<8 | uint32(o.Name[i+2]) }
	return Options{at(optionsAt), at(optionsAt + 3), o.Name[marksAt]&enteredPostOnly != 0}
}

// replaceChain applies an OUCH Replace to the open order in slot, or returns the reason why it
// cannot. m.cmd must be a copy of the command, because replaceChain changes it. m.cmd.ClientID must
// be the order's complete new id.
func (m *Market) replaceChain(slot uint32) Reason {
	c, o := m.cmd, m.order(slot)
	m.cmd.inheritOptions(&m.ref, &m.orders, m.counters.time, slot)
	if why := m.cmd.toLotsAndTicks(m.version, &m.ref, &m.orders, slot); why != NoReason {
		return why
	}
	total := c.Qty - m.orders.preventedOf(slot)
	reduces := c.Price == o.Price && m.reducesInPlace(slot, total)
	if total > int64(o.cum()) && !reduces {
		sameTerms := c.Price == o.Price && c.Display == m.orders.currentTerms(slot).display && c.Conditions == o.conditions()
		if why := m.changeRateReason(o, total, sameTerms); why != NoReason {
			return why
		}
		if why := m.chainReason(slot); why != NoReason {
			return why
		}
	}
	*m.cmd.nextNumber(&m.sessions.All[c.Session]) = c.InSeq + 1
	c.Qty, c.ClientID[SideLetter] = total, cmp.Or(c.Code, c.ClientID[SideLetter])
	if total <= int64(o.cum()) {
		m.end(slot, UserRequest, &c.ClientID)
		m.out[len(m.out)-1].LastPrice = c.Price
		return NoReason
	}
	if o.Name[marksAt]&(trimmed|trimmedAsFormer) != 0 && m.version.marksFormerNumberCancels() {
		c.ClientID[marksAt] |= trimmed
	}
	queued := reduces && m.orders.queued(o)
	again := m.takeOutForReplace(slot)
	again.reduced, again.queued = reduces, queued
	again.minimum = 0
	if c.MinQty > int64(o.cum()) {
		again.minimum = uint32(c.MinQty)
	}
	// The feed's Replace message cannot change how an order is displayed, and implies that the
	// order rests. So if the display changes, or if the order may not rest, the order must leave
	// the feed and enter like a new order.
	again.asNew = again.asNew || again.minimum != 0 || c.TIF == ImmediateOrCancel ||
		(c.Conditions^o.conditions())&Hidden != 0 || c.ClientID[DisplayLetter] != o.Name[DisplayLetter]
	before := m.rename(slot, m.ids.Look(c.Session, c.ClientID.raw()))
	m.setChainTerms(slot)
	m.reenter(slot, c.Price, before, again)
	m.followUp()
	return NoReason
}

// inheritOptions fills in the options that the Replace omits, from the order's Enter. An inherited
// lifetime counts from the time of the Replace.
func (c *Command) inheritOptions(ref *catalog, orders *openOrders, now int64, slot uint32) {
	entered := orders.enteredOptions(ref, slot)
	if c.Display == 0 && !c.saysOverOUCH(SaidDisplay) && c.Conditions&Hidden == 0 {
		c.Display = int64(entered.MaxFloor)
	}
	if !c.saysOverOUCH(SaidConditions) && entered.PostOnly {
		c.Conditions |= PostOnly
	}
	switch {
	case forAuction(orders.order(slot).tif()):
		c.TIF, c.Expire = orders.order(slot).tif(), 0
	case c.TIF != GoodTillDate || c.Expire != 0:
	case entered.Lifetime != 0:
		c.Expire = now + int64(entered.Lifetime)*second
	default:
		c.Expire = orders.currentTerms(slot).expire
	}
}

// maxOUCHShares is OUCH's maximum quantity for an instrument with the default decimals. Other
// instruments allow more. A Replace names no instrument, so the gateway cannot check this maximum,
// and the market checks it.
const maxOUCHShares = 999_999

// toLotsAndTicks converts the quantities and the price of an OUCH Replace to lots and ticks. It
// returns a reject reason if the terms are invalid, whatever the state of the book.
func (c *Command) toLotsAndTicks(rules clusterVersion, ref *catalog, orders *openOrders, slot uint32) Reason {
	o := orders.order(slot)
	in := &ref.Instruments[o.Instrument].Instrument
	switch {
	case c.Reason != NoReason:
		return c.Reason
	case c.Qty < 1 || c.Display < 0 || c.Display > MaxShares || c.MinQty < 0 || c.MinQty > c.Qty,
		rules.limitsOUCHReplaceQty() && max(c.Qty, c.Display) > maxOUCHShares &&
			ref.decimals(o.Instrument).WithFee(0) == 0:
		return QuantityOutOfRange
	case c.Qty%in.Lot != 0 || c.Display%in.Lot != 0 || c.MinQty%in.Lot != 0:
		return QuantityOffLot
	case c.Price%in.Tick != 0:
		return PriceOffTick
	case c.Code != 0 && !isLetterOf(c.Code, o.side()),
		c.Conditions&^(Hidden|PostOnly) != 0,
		c.Conditions&Hidden != 0 && c.Display != 0,
		c.TIF != Day && c.TIF != ImmediateOrCancel && c.TIF != GoodTillDate && !forAuction(o.tif()),
		forAuction(o.tif()) && (c.Conditions&PostOnly != 0 || c.MinQty != 0),
		o.typ() != Limit || o.conditions()&^(Hidden|PostOnly) != 0: // OUCH cannot enter any other resting order
		return UnsupportedOrder
	}
	c.Qty, c.Display, c.MinQty, c.Price = c.Qty/in.Lot, c.Display/in.Lot, c.MinQty/in.Lot, c.Price/in.Tick
	return NoReason
}

// chainReason returns the reject reason if the order cannot enter the book again with the Replace's
// terms. Otherwise it returns NoReason.
func (m *Market) chainReason(slot uint32) Reason {
	c, o := m.cmd, m.order(slot)
	why := m.termsReason(&m.ref.Instruments[o.Instrument], Limit, c.Price, c.Qty, false)
	if why == NoReason {
		why = m.phaseReason(o.Instrument, c.TIF, c.Conditions, c.MinQty)
	}
	switch {
	case why != NoReason:
		return why
	case !m.orders.HasRoom():
		return BookFull
	case tooManyParts(c.Display, c.Qty):
		return QuantityOutOfRange
	case c.TIF == GoodTillDate && c.Expire <= m.counters.time:
		return ExpireTimePast
	case c.Conditions&PostOnly != 0:
		_, why = m.orders.postPrice(&m.ref, o.Instrument, o.side(), c.Price, PostOnly)
	}
	why = cmp.Or(why, m.detailsReason())
	if why != NoReason {
		return why
	}
	return m.changeReason(slot, c.Price, m.orders.currentTerms(slot).stop, c.Qty-m.orders.preventedOf(slot))
}

// setChainTerms gives an order the conditions, time in force and display size of the OUCH Replace,
// and its minimum quantity if the Replace has one. The order must have been taken out of the book.
func (m *Market) setChainTerms(slot uint32) {
	c, o := m.cmd, m.order(slot)
	o.Marks = o.Marks&^levels.Marks(Hidden|PostOnly) | levels.Marks(c.Conditions)
	m.orders.setTimeInForce(slot, c.TIF, c.Expire)
	if o.Marks&levels.HasTerms == 0 && c.Display|c.MinQty == 0 {
		return
	}
	t, d := m.orders.termsOf(slot), m.details.ofOrder(&m.orders, slot)
	if c.MinQty != 0 || c.saysOverOUCH(SaidMinQty) {
		d.MinQty = c.MinQty
	}
	t.Display, d.Display, d.Expire = uint32(c.Display), c.Display, t.Expire
	m.details.assign(slot, t, m.details.number(&d, nil))
}

// isLetterOf reports whether letter is a valid OUCH Side for a buy or a sell order, as given by
// side.
func isLetterOf(letter byte, side Side) bool {
	if side == Buy {
		return letter == 'B'
	}
	return letter == 'S' || letter == 'T' || letter == 'E'
}
