package fix

import (
	"bytes"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// A request that fits a pattern does not come here: a new check of a value that is one of
// blankTags belongs in pattern_request.go too, and one of a carried text in carriesAnyText.

// newOrder turns a NewOrderSingle (D) into Enter.
func (a *Acceptor) newOrder(in *inbound) {
	if !a.clientIDs(in, tagClOrdID, tagSymbol) {
		return
	}
	m := in.m
	described, refused := a.describe(m)
	c := a.orderCommand(book.Enter, in)
	instrument, known := a.instrument(c, m)
	if !known {
		copy(c.OrigID[:], m.get(tagSymbol))
	}
	terms(c, m, &instrument, a.dir)
	c.Conditions |= described
	if refused != 0 {
		refuseField(c, m, refused)
	}
	a.notePattern(in, c)
}

// cancelRequest turns an OrderCancelRequest (F) into Cancel.
func (a *Acceptor) cancelRequest(in *inbound) {
	if !a.clientIDs(in, tagClOrdID) || !a.namesOrder(in, tagOrigClOrdID) {
		return
	}
	m := in.m
	described := a.submitFields(a.requestFields(m))
	c := a.orderCommand(book.Cancel, in)
	c.Conditions = described
	a.meant(c, m, tagOrigClOrdID)
	a.notePattern(in, c)
}

// namesOrder checks that a request names its order: by a ClOrdID in the field with the tag, or by
// OrderID where the version does not require that field.
func (a *Acceptor) namesOrder(in *inbound, tag int) bool {
	if !in.m.has(tag) && !in.m.has(tagOrderID) {
		a.reject(in, faultOf(rejectRequiredMissing, int32(tag)))
		return false
	}
	return a.shortIDs(in, book.ClientIDLen, tag, tagSymbol)
}

// meant fills what a request says of its order, which the book compares with the order: the ClOrdID
// in the field with the tag, Side, and Symbol and OrderID if they are there. It gives the
// instrument in whose ticks and lots the request's terms are counted.
func (a *Acceptor) meant(c *book.Command, m *Message, tag int) (instrument Instrument) {
	copy(c.OrigID[:], m.get(tag))
	if m.has(tagSymbol) {
		instrument, _ = a.instrument(c, m)
	} else {
		instrument = anyInstrument
		c.Say(book.AnyInstrument)
	}
	var known bool
	c.Side, known = sideOf(m)
	if m.has(tagOrderID) {
		id, ok := parseUint(m.get(tagOrderID))
		c.SetOrderID(id)
		known = known && ok && id != 0
	}
	switch {
	case known || c.Reason != book.NoReason:
	case c.OrderID() == 0 && !m.has(tag):
		c.Reason = book.UnknownOrder
	default:
		c.Reason = book.OrderDiffers
	}
	return instrument
}

// replaceRequest turns an OrderCancelReplaceRequest (G) into Replace.
func (a *Acceptor) replaceRequest(in *inbound) {
	if !a.clientIDs(in, tagClOrdID) || !a.namesOrder(in, tagOrigClOrdID) {
		return
	}
	m := in.m
	described, refused := a.describe(m)
	c := a.orderCommand(book.Replace, in)
	instrument := a.meant(c, m, tagOrigClOrdID)
	if c.Says(book.AnyInstrument) {
		c.Say(fineTerms(m))
		instrument.Decimals = c.Decimals()
	}
	terms(c, m, &instrument, a.dir)
	c.Say(said(m))
	c.Conditions |= described
	if refused != 0 {
		refuseField(c, m, refused)
	}
	a.notePattern(in, c)
}

// fineTerms tells whether the prices or the quantities of a replace have more decimals than shares.
func fineTerms(m *Message) (fine uint16) {
	exceeds := func(tag, places int) bool {
		_, status := fixedpoint.Parse(m.get(tag), places)
		return status == fixedpoint.Inexact
	}
	if p := anyInstrument.Decimals.Price(); exceeds(tagPrice, p) || exceeds(tagStopPx, p) || exceeds(tagPegOffsetValue, p) {
		fine |= book.FinePrices
	}
	if exceeds(tagOrderQty, 0) || exceeds(tagMinQty, 0) || exceeds(tagMaxFloor, 0) || exceeds(tagDisplayQty, 0) {
		fine |= book.FineQuantities
	}
	return fine
}

// said tells what a replace says of the order besides price and quantity. The book takes what is
// equal for no change, changes what can be, and refuses the rest; what is not said stays as it is.
func said(m *Message) uint16 {
	what := book.SaidType | book.SaidSide
	for _, s := range [...]struct {
		tag int
		bit uint16
	}{
		{tagTimeInForce, book.SaidTIF}, {tagExpireTime, book.SaidTIF}, {tagExpireDate, book.SaidTIF},
		{tagExecInst, book.SaidConditions}, {tagMinQty, book.SaidMinQty},
		{tagMaxFloor, book.SaidDisplay}, {tagDisplayQty, book.SaidDisplay},
		{tagSelfMatchPreventionInstruction, book.SaidSelfTrade},
		{tagPriceProtectionScope, book.SaidSlide},
	} {
		if m.has(s.tag) {
			what |= s.bit
		}
	}
	return what
}

// statusRequest turns an OrderStatusRequest (H) into Status.
func (a *Acceptor) statusRequest(in *inbound) {
	if !a.namesOrder(in, tagClOrdID) || !a.shortIDs(in, book.ClientIDLen, tagOrdStatusReqID) {
		return
	}
	m := in.m
	described := a.submitFields(appendShortMark(a.requestFields(m), m))
	c := a.orderCommand(book.Status, in)
	c.Code, c.Conditions, c.ClientID = book.StatusOfOrder, described, book.ClientID{}
	copy(c.ClientID[:], m.get(tagOrdStatusReqID))
	a.meant(c, m, tagClOrdID)
}

// orderCommand consumes the message's number with an order command.
func (a *Acceptor) orderCommand(kind book.CommandKind, in *inbound) *book.Command {
	a.expected++
	c := a.command(kind, in.seq)
	if in.possDup {
		c.Flags |= book.PossDup
	}
	if in.m.is(tagPossResend, 'Y') {
		c.Flags |= book.PossResend
	}
	copy(c.ClientID[:], in.m.get(tagClOrdID))
	return c
}

// clientIDs checks what must be there and fit a command as it is: a longer value cannot be answered
// truthfully, so it is a session reject.
func (a *Acceptor) clientIDs(in *inbound, tags ...int) bool {
	for _, tag := range tags {
		// FIX leaves some open, as Symbol, where they may be told by other means, which we do not
		// take
		if !in.m.has(tag) {
			a.reject(in, faultOf(rejectRequiredMissing, int32(tag)))
			return false
		}
	}
	return a.shortIDs(in, book.ClientIDLen, tags...)
}

// shortIDs is clientIDs for values that may be left out, up to a length of their own.
func (a *Acceptor) shortIDs(in *inbound, longest int, tags ...int) bool {
	for _, tag := range tags {
		if !fitsID(in.m.get(tag), longest) {
			a.reject(in, faultOf(rejectValueOutOfRange, int32(tag)))
			return false
		}
	}
	return true
}

func fitsID(value []byte, longest int) bool {
	return len(value) <= longest && bytes.IndexByte(value, 0) < 0
}

// anyInstrument stands for an instrument that is not known: it counts in 1/10,000 and in shares.
var anyInstrument = Instrument{Tick: 1, Lot: 1}

// instrument fills Instrument, or the reason when the symbol is not known.
func (a *Acceptor) instrument(c *book.Command, m *Message) (Instrument, bool) {
	instrument, ok := a.dir.Instrument(m.get(tagSymbol))
	if !ok {
		c.Reason = book.UnknownInstrument
		return anyInstrument, false
	}
	c.Instrument = instrument.Number
	return instrument, true
}
