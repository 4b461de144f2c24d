package ouch

import (
	"math"
	"slices"
	"strings"

	"exchange/book"
)

// commandOf turns a request into a command, appends the command to a.cmds, and returns it. An
// invalid request also becomes a command, which has a Reason and OUCH's reject code. The state
// machine must be the one to reject it, because even a rejected request uses up its UserRefNum.
func (a *Acceptor) commandOf(now int64, r *Request) *book.Command {
	a.requested = true
	a.cmds = slices.Grow(a.cmds, 1)[:len(a.cmds)+1] // grow in place, because append would copy the command
	c := &a.cmds[len(a.cmds)-1]
	*c = book.Command{Protocol: book.OUCH, Session: a.account.Session, Epoch: a.epoch}
	switch r.Type {
	case EnterOrder:
		c.Kind, c.InSeq, c.ClientID = book.Enter, uint64(r.UserRefNum), enterID(r, a.account.Firm)
		a.enter(now, c, r)
		a.checkFirm(c, r.Tags.Text(TagFirm))
		a.limitRate(now, c)
	case ReplaceOrder:
		c.Kind, c.InSeq, c.ClientID, c.OrigID = book.Replace, uint64(r.UserRefNum), carryReplace(r), r.origID()
		a.replace(now, c, r)
		a.limitRate(now, c)
	case CancelOrder:
		c.Kind, c.OrigID, c.Qty = book.Cancel, r.id(), int64(r.Quantity)
	case ModifyOrder:
		c.Kind, c.OrigID, c.Code, c.Qty = book.Reduce, r.id(), r.Side, int64(r.Quantity)
	case MassCancel:
		c.Kind, c.Code, c.InSeq = book.SessionMessage, book.OUCHMassCancel, uint64(r.UserRefNum)
		c.ClientID, c.OrigID = carryMassCancel(r), massCancelFilter(r)
		a.massCancel(c, r)
	case DisableEntry, EnableEntry:
		c.Kind, c.Code, c.InSeq, c.ClientID = book.SessionMessage, byte(r.Type), uint64(r.UserRefNum), carryFirm(r)
	case AccountQuery:
		c.Kind, c.Code = book.SessionMessage, book.OUCHQuery
		if channel := r.Tags.UserRefIdx(); channel != 0 {
			c.ClientID = book.ChannelID(channel, 0)
		}
	}
	return c
}

// checkFirm marks the command for rejection if the request names a firm that the account may not
// use.
func (a *Acceptor) checkFirm(c *book.Command, firm Firm) {
	if firms := a.account.Firms; firms != nil && !firm.isBlank() && firm != a.account.Firm &&
		!slices.Contains(firms, firm) {
		markInvalid(c, book.NotAuthorized, RejectNotAuthorized)
	}
}

// markInvalid marks the command as invalid, with the book's reason and OUCH's reject code. If the
// command is already marked, the first reason stays.
func markInvalid(c *book.Command, why book.Reason, code RejectReason) {
	if c.Reason == book.NoReason {
		c.RefuseOverOUCH(why, uint16(code))
	}
}

// crosses maps the Cross Type of an auction order to the book's time in force. Such an order ends
// with its auction. All other Cross Types map to 0.
var crosses = [256]book.TimeInForce{CrossOpening: book.OnOpen, CrossClosing: book.OnClose, CrossHalt: book.OnReopen}

// cross returns the Cross Type for one of the book's times in force. It is the inverse of the table
// crosses.
func cross(tif book.TimeInForce) byte {
	switch tif {
	case book.OnOpen:
		return CrossOpening
	case book.OnClose:
		return CrossClosing
	case book.OnReopen:
		return CrossHalt
	}
	return CrossNone
}

func (a *Acceptor) enter(now int64, c *book.Command, r *Request) {
	instrument, known := a.dir.Instrument(r.Symbol)
	if !known {
		markInvalid(c, book.UnknownInstrument, RejectSymbol)
		instrument = Instrument{Tick: 1, Lot: 1}
	}
	c.Instrument, c.SelfTrade = instrument.Number, a.account.SelfTrade
	switch r.Side {
	case SideBuy:
	case SideSell, SideSellShort, SideSellShortExempt:
		c.Side = book.Sell
	default:
		markInvalid(c, book.UnsupportedOrder, RejectSide)
	}
	// The specification uses the maximum integer as the price of a market order, but does not say
	// which integer type it means. So the maximum of each likely type is accepted.
	switch r.Price {
	case MarketPrice, LargePrice, math.MaxUint32, math.MaxInt64, math.MaxUint64:
		c.Type = book.MarketOrder
	default:
		price(c, r, &instrument)
	}
	a.quantity(c, r, &instrument)
	switch r.Capacity {
	case CapacityAgency, CapacityPrincipal, CapacityRiskless, CapacityOther:
	default:
		markInvalid(c, book.UnsupportedOrder, RejectOther)
	}
	tif := crosses[r.Cross]
	if r.Cross != CrossNone && (tif == 0 || r.TimeInForce == TIFTillTime) {
		markInvalid(c, book.UnsupportedOrder, RejectCross)
	}
	expire := timeInForce(now, c, r)
	if tif != 0 {
		c.TIF = tif
	}
	a.conditions(c, r, &instrument)
	if c.Display != 0 && (c.Display > c.Qty || c.Display*book.MaxIcebergParts < c.Qty) {
		markInvalid(c, book.UnsupportedOrder, RejectMaxFloor)
	}
	floor := uint32(r.Tags.Number(TagMaxFloor))
	c.OrigID = carryForAccepted(r, expire)
	c.ClientID.SetOptions(book.Options{MaxFloor: floor, Lifetime: expire, PostOnly: c.Conditions&book.PostOnly != 0})
	if c.Reason != book.NoReason {
		c.Conditions, c.SelfTrade, c.MinQty, c.Display, c.Expire = 0, 0, 0, 0, 0
	}
}

// replace fills in the command for a Replace. It does not convert to ticks and lots, and does not
// supply omitted tags. The state machine does both, because only it knows the order's instrument
// and the tags of the original Enter.
func (a *Acceptor) replace(now int64, c *book.Command, r *Request) {
	raw := Instrument{Tick: 1, Lot: 1}
	price(c, r, &raw)
	a.quantity(c, r, &raw)
	if r.TimeInForce == TIFTillTime && r.Tags.Number(TagExpireTime) == 0 {
		c.TIF = book.GoodTillDate
	} else {
		timeInForce(now, c, r)
	}
	a.conditions(c, r, &raw)
	c.Code = r.Tags.Letter(TagSide)
	for _, s := range [...]struct {
		tag  Tag
		said uint16
	}{{TagMaxFloor, book.SaidDisplay}, {TagMinQty, book.SaidMinQty}, {TagPostOnly, book.SaidConditions}} {
		if r.Tags.Has(s.tag) {
			c.SayOverOUCH(s.said)
		}
	}
}

// price converts the request's price to ticks, or marks the command as invalid.
func price(c *book.Command, r *Request, instrument *Instrument) {
	switch {
	case r.Price == 0 || r.Price > MaxPrice:
		markInvalid(c, book.PriceOutOfRange, RejectPrice)
	case int64(r.Price)%instrument.Tick != 0:
		markInvalid(c, book.PriceOffTick, RejectPrice)
	default:
		c.Price = int64(r.Price) / instrument.Tick
	}
}

// quantity converts the request's quantity to lots, or marks the command as invalid.
func (a *Acceptor) quantity(c *book.Command, r *Request, instrument *Instrument) {
	switch {
	case r.Quantity == 0 || a.tooLarge(uint64(r.Quantity), instrument):
		markInvalid(c, book.QuantityOutOfRange, RejectQuantity)
	case int64(r.Quantity)%instrument.Lot != 0:
		markInvalid(c, book.QuantityOffLot, RejectQuantity)
	default:
		c.Qty = int64(r.Quantity) / instrument.Lot
	}
}

// timeInForce sets the command's time in force and expiry time, or marks the command as invalid. It
// returns the order's lifetime in seconds, or 0 if the order has none.
func timeInForce(now int64, c *book.Command, r *Request) (expire uint32) {
	seconds := r.Tags.Number(TagExpireTime)
	switch r.TimeInForce {
	case TIFDay:
	case TIFImmediate:
		c.TIF = book.ImmediateOrCancel
	case TIFTillTime:
		if seconds == 0 || seconds > MaxExpireTime {
			markInvalid(c, book.ExpireTimePast, RejectOther)
			return 0
		}
		c.TIF, c.Expire = book.GoodTillDate, now+int64(seconds)*second
		return uint32(seconds)
	default:
		markInvalid(c, book.UnsupportedOrder, RejectOther)
	}
	if seconds != 0 {
		markInvalid(c, book.UnsupportedOrder, RejectOther)
	}
	return 0
}

// unsupportedTagCode returns the reject code if a tag asks for a feature that the exchange does not
// support, and 0 otherwise. A tag with its default value is always accepted.
func unsupportedTagCode(t *Tags) RejectReason {
	asks := func(tag Tag, harmless string) bool {
		return t.Has(tag) && strings.IndexByte(harmless, t.Letter(tag)) < 0
	}
	route := t.Text(TagRoute)
	switch {
	case asks(TagPriceType, "LPMRQm") || asks(TagDiscretionPriceType, "LPMR"):
		return RejectPegType
	case asks(TagPriceType, "L") || asks(TagDiscretionPriceType, "L"),
		t.Number(TagPegOffset)|t.Number(TagDiscretionPrice)|t.Number(TagDiscretionPegOffset) != 0:
		return RejectPegging
	case t.Number(TagRandomReserves) != 0:
		return RejectMaxFloor
	case len(Trim(route[:])) > 0:
		return RejectRouting
	case t.Has(TagHandleInst) && !asks(TagHandleInst, "OTQ"):
		return RejectRetail
	case asks(TagHandleInst, " ") || asks(TagTradeNow, "N ") || asks(TagPostOnly, "PN \x00"):
		return RejectOther
	}
	return 0
}

// conditions checks the request's Display, its Intermarket Sweep field and its tags. It sets the
// command's display size and minimum quantity, and the conditions Hidden and PostOnly.
func (a *Acceptor) conditions(c *book.Command, r *Request, instrument *Instrument) {
	switch r.Display {
	case DisplayVisible, DisplayAttributable:
	case DisplayHidden:
		c.Conditions |= book.Hidden
	default:
		markInvalid(c, book.UnsupportedOrder, RejectDisplay)
	}
	if r.Sweep != 'N' {
		markInvalid(c, book.UnsupportedOrder, RejectSweep)
	}
	if r.Tags.Empty() {
		return
	}
	if floor := r.Tags.Number(TagMaxFloor); floor != 0 {
		c.Display = int64(floor) / instrument.Lot
		if int64(floor)%instrument.Lot != 0 || floor > largestFloor || a.tooLarge(floor, instrument) ||
			r.Display == DisplayHidden {
			markInvalid(c, book.UnsupportedOrder, RejectMaxFloor)
		}
	}
	if code := unsupportedTagCode(&r.Tags); code != 0 {
		markInvalid(c, book.UnsupportedOrder, code)
	}
	if minimum := r.Tags.Number(TagMinQty); minimum != 0 {
		c.MinQty = int64(minimum) / instrument.Lot
		if c.MinQty > c.Qty || int64(minimum)%instrument.Lot != 0 {
			markInvalid(c, book.UnsupportedOrder, RejectMinQuantity)
		}
	}
	if r.Tags.Letter(TagPostOnly) == 'P' {
		c.Conditions |= book.PostOnly
	}
}

// massCancel checks the filters of a Mass Cancel. If the request has a symbol, it sets the
// command's instrument.
func (a *Acceptor) massCancel(c *book.Command, r *Request) {
	a.checkFirm(c, r.Firm)
	if r.Tags.Has(TagSide) && strings.IndexByte("BSTE", r.Tags.Letter(TagSide)) < 0 {
		markInvalid(c, book.UnsupportedOrder, RejectSide)
	}
	if r.Tags.Has(TagGroupID) {
		c.SayOverOUCH(book.SaidGroup)
	}
	if len(Trim(r.Symbol[:])) == 0 {
		return
	}
	instrument, known := a.dir.Instrument(r.Symbol)
	if !known {
		markInvalid(c, book.UnknownInstrument, RejectSymbol)
	}
	c.Instrument = instrument.Number
}
