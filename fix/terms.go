package fix

import (
	"bytes"
	"math"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// termsReader fills a command from an order's fields. The first thing wrong becomes the Reason,
// unless there is one already.
type termsReader struct {
	c          *book.Command
	m          *Message
	instrument Instrument // a pointer would escape with market, and cost an allocation
	market     InstrumentTable
}

func (t *termsReader) refuse(r book.Reason) {
	if t.c.Reason == book.NoReason {
		t.c.Reason = r
	}
}

// refuseField refuses what a field asks for.
func (t *termsReader) refuseField(tag int) { refuseField(t.c, t.m, tag) }

// terms fills side, type, time in force, prices, quantities and conditions.
func terms(c *book.Command, m *Message, instrument *Instrument, market InstrumentTable) {
	t := termsReader{c, m, *instrument, market}
	var known bool
	c.Side, known = sideOf(m)
	if !known {
		t.refuseField(tagSide)
	}
	t.orderType()
	t.timeInForce()
	t.budget()
	t.limit()
	if c.Kind == book.Replace && !m.has(tagOrderQty) {
		c.Say(book.KeepsQty)
	} else {
		c.Qty = t.quantity(tagOrderQty)
		if c.Qty == 0 {
			t.refuse(book.QuantityOutOfRange)
		}
	}
	t.stop()
	t.conditions()
}

// limit reads Price (44), or the budget in its place. A replacement without one keeps the order's,
// and may give one to a market-to-limit order, which has become a limit order.
func (t *termsReader) limit() {
	c, replaces := t.c, t.c.Kind == book.Replace
	given := t.nonZero(tagPrice) || t.m.has(tagPrice) && (c.Type == book.Limit || c.Type == book.StopLimit)
	switch {
	case c.Type == book.Budget:
		c.Price = t.money(tagCashOrderQty)
	case replaces && !given:
		c.Say(book.KeepsPrice)
	case c.Type == book.Limit, c.Type == book.StopLimit, c.Type == book.TrailingStopLimit,
		replaces && c.Type == book.MarketToLimit:
		c.Price = t.price(tagPrice, book.MissingPrice, book.PriceOutOfRange)
	case given:
		t.refuseField(tagPrice)
	}
}

// nonZero tells whether a price is there and not 0, which engines send for "none".
func (t *termsReader) nonZero(tag int) bool { return t.m.has(tag) && !isZero(t.m.get(tag)) }

func isZero(number []byte) bool {
	units, status := fixedpoint.Parse(number, 0)
	return units == 0 && status == fixedpoint.Exact
}

// orderType reads OrdType (40). A trailing stop is a pegged order with the instruction for it.
func (t *termsReader) orderType() {
	trails := t.instruction('a')
	switch t.m.get(tagOrdType)[0] {
	case '1':
		t.c.Type = book.MarketOrder
	case '2':
		t.c.Type = book.Limit
	case '5':
		t.c.Type = book.MarketOrder
		t.forAuction(book.OnClose, tagOrdType)
	case 'B':
		t.c.Type = book.Limit
		t.forAuction(book.OnClose, tagOrdType)
	case '3':
		t.c.Type = book.Stop
	case '4':
		t.c.Type = book.StopLimit
	case 'K':
		t.c.Type = book.MarketToLimit
	case 'P':
		t.c.Type = book.TrailingStop
		if t.nonZero(tagPrice) {
			t.c.Type = book.TrailingStopLimit
		}
		if !trails && (t.c.Kind != book.Replace || t.m.has(tagExecInst)) {
			t.refuseField(tagOrdType)
		}
		return
	default:
		t.refuseField(tagOrdType)
	}
	if trails {
		t.refuseField(tagExecInst)
	}
}

// timeInForce reads TimeInForce (59) with ExpireTime (126) or ExpireDate (432). A replacement of an
// order that is good till a date may leave out either.
func (t *termsReader) timeInForce() {
	c, m := t.c, t.m
	switch {
	case !m.has(tagTimeInForce):
	case c.TIF == book.OnClose: // by its OrdType
		if !m.is(tagTimeInForce, '0') && !m.is(tagTimeInForce, '7') {
			t.refuseField(tagTimeInForce)
		}
	case m.is(tagTimeInForce, '2'):
		t.forAuction(book.OnOpen, tagTimeInForce)
	case m.is(tagTimeInForce, '7'):
		t.forAuction(book.OnClose, tagTimeInForce)
	default:
		var known bool
		c.TIF, known = parseTimeInForce(m.get(tagTimeInForce))
		if !known {
			t.refuseField(tagTimeInForce)
		}
	}
	t.expire()
	if c.Kind == book.Replace && c.Expire != 0 && !m.has(tagTimeInForce) && c.TIF == book.Day {
		c.TIF = book.GoodTillDate
	}
	keepsExpiry := c.Kind == book.Replace && !m.has(tagExpireTime) && !m.has(tagExpireDate)
	if (c.Expire != 0) != (c.TIF == book.GoodTillDate) && !keepsExpiry {
		t.refuseField(tagTimeInForce)
	}
}

// forAuction binds the order to an auction, as the field with the tag asks. The rules that have
// auctions are those that have the log of trades.
func (t *termsReader) forAuction(tif book.TimeInForce, tag int) {
	if source, is := t.market.(TradeLogSource); is {
		if _, logs := source.TradeLogAfter(); !logs {
			t.refuseField(tag)
			return
		}
	}
	t.c.TIF = tif
	if t.c.Kind == book.Replace {
		t.c.Say(book.SaidTIF)
	}
}

// parseTimeInForce reads the values that a pattern may have: those of no auction.
func parseTimeInForce(text []byte) (book.TimeInForce, bool) {
	switch string(text) {
	case "0":
		return book.Day, true
	case "1":
		return book.GoodTillCancel, true
	case "3":
		return book.ImmediateOrCancel, true
	case "4":
		return book.FillOrKill, true
	case "6":
		return book.GoodTillDate, true
	}
	return book.Day, false
}

// noEndDate is an ExpireDate for orders that are to have no end.
const noEndDate = "99991231"

// lastExpireDay is the last day, since 1970-01-01, of which the end can be said in ns.
const lastExpireDay = math.MaxInt64/nanosPerSecond/secondsPerDay - 1

// expire reads ExpireTime (126) and ExpireDate (432): the end of that day in the market's zone.
// Both may be there, if they say the same.
func (t *termsReader) expire() {
	c, m := t.c, t.m
	if m.has(tagExpireTime) {
		c.Expire = t.expireOn(tagExpireTime, func(int64) int64 {
			ns, _ := m.time(tagExpireTime)
			return ns
		})
	}
	if !m.has(tagExpireDate) {
		return
	}
	end := t.expireOn(tagExpireDate, func(date int64) int64 {
		zones := timeZones(t.market)
		if same, found := dateEndingAt(c.Expire, zones); c.Expire != 0 && found && same == date {
			return c.Expire
		}
		return endOfDate(date, zones[len(zones)-1])
	})
	if c.Expire != 0 && c.Expire != end {
		t.refuseField(tagExpireDate)
	}
	c.Expire = end
}

// expireOn gives the time on a day, or NoEnd. A day between those that can be said and that one is
// refused: no other would be what was asked for.
func (t *termsReader) expireOn(tag int, time func(day int64) int64) int64 {
	date := t.m.get(tag)
	date = date[:min(len(date), len(noEndDate))]
	day, _ := parseDate(date)
	switch {
	case string(date) == noEndDate:
		return book.NoEnd
	case day > lastExpireDay:
		t.refuseField(tag)
		return book.NoEnd
	}
	return time(day)
}

// budget reads CashOrderQty (152): with OrderQty of a fill-or-kill market order it is what that may
// come to. What other venues have it for, an order of so much money and no quantity, we do not do.
func (t *termsReader) budget() {
	switch c := t.c; {
	case !t.m.has(tagCashOrderQty):
	case c.Type == book.MarketOrder && c.TIF == book.FillOrKill && t.m.has(tagOrderQty) && !t.nonZero(tagPrice):
		c.Type = book.Budget
	case t.nonZero(tagCashOrderQty):
		t.refuse(book.BudgetNeedsFillOrKill)
	}
}

// stop reads StopPx (99) and, of a trailing stop, the distance (211).
func (t *termsReader) stop() {
	if t.nonZero(tagStopPx) || t.m.has(tagStopPx) && (t.c.Type == book.Stop || t.c.Type == book.StopLimit) {
		t.c.StopPrice = t.price(tagStopPx, book.StopPriceOutOfRange, book.StopPriceOutOfRange)
	}
	distance := tagPegOffsetValue
	if !t.m.has(distance) {
		return
	}
	if t.c.Type != book.TrailingStop && t.c.Type != book.TrailingStopLimit {
		if t.nonZero(distance) {
			t.refuseField(distance)
		}
		return
	}
	// A distance is given with either sign: away from the market is the only way it can mean.
	units, status := fixedpoint.Parse(t.m.get(distance), t.instrument.Decimals.Price())
	switch {
	case status == fixedpoint.TooLarge, units == 0:
		t.refuse(book.StopPriceOutOfRange)
	case status == fixedpoint.Inexact, units%t.instrument.Tick != 0:
		t.refuse(book.PriceOffTick)
	default:
		t.c.Trail = max(units, -units) / t.instrument.Tick
	}
}

// conditions reads ExecInst (18) with PriceProtectionScope (1092), MinQty (110), MaxFloor (111) or
// DisplayQty (1138), and SelfMatchPreventionInstruction (2964).
func (t *termsReader) conditions() {
	c, m := t.c, t.m
	for rest := m.get(tagExecInst); len(rest) > 0; {
		var one []byte
		one, rest, _ = bytes.Cut(rest, []byte{' '})
		switch string(one) {
		case "6":
			c.Conditions |= book.PostOnly
		case "G":
			c.Conditions |= book.AllOrNone
		case "a": // see orderType
		default:
			t.refuseField(tagExecInst)
		}
	}
	t.protection()
	if m.has(tagMinQty) {
		c.MinQty = t.quantity(tagMinQty)
	}
	if m.has(tagMaxFloor) && m.has(tagDisplayQty) && t.quantity(tagMaxFloor) != t.quantity(tagDisplayQty) {
		t.refuseField(tagDisplayQty)
	}
	for _, tag := range [...]int{tagMaxFloor, tagDisplayQty} {
		if !m.has(tag) {
			continue
		}
		c.Display = t.quantity(tag)
		if c.Display == 0 {
			c.Conditions |= book.Hidden
		}
	}
	if m.has(tagSelfMatchPreventionInstruction) {
		switch m.get(tagSelfMatchPreventionInstruction)[0] {
		case '1':
			c.SelfTrade = book.CancelNewest
		case '2':
			c.SelfTrade = book.CancelOldest
		case '3':
			c.SelfTrade = book.CancelBoth
		case '4':
			c.SelfTrade = book.DecrementAndCancel
		}
	}
}

// protection reads PriceProtectionScope (1092): a post-only order protected at this venue slides to
// a price at which it does not trade, where it would be refused.
func (t *termsReader) protection() {
	c := t.c
	// a replace need not say again that the order is post-only
	postOnly := c.Conditions&book.PostOnly != 0 || c.Kind == book.Replace && !t.m.has(tagExecInst)
	switch {
	case !t.m.has(tagPriceProtectionScope), t.m.is(tagPriceProtectionScope, '0'):
	case t.m.is(tagPriceProtectionScope, '1') && postOnly:
		c.Conditions = c.Conditions&^book.PostOnly | book.PostOnlySlide
	default:
		t.refuseField(tagPriceProtectionScope)
	}
}

// instruction tells whether ExecInst (18) has a value.
func (t *termsReader) instruction(want byte) bool {
	for rest := t.m.get(tagExecInst); len(rest) > 0; {
		var one []byte
		one, rest, _ = bytes.Cut(rest, []byte{' '})
		if len(one) == 1 && one[0] == want {
			return true
		}
	}
	return false
}

func sideOf(m *Message) (book.Side, bool) { return parseSide(m.get(tagSide)) }

func parseSide(text []byte) (book.Side, bool) {
	switch string(text) {
	case "1":
		return book.Buy, true
	case "2", "5", "6":
		return book.Sell, true
	}
	return book.Buy, false
}

// isShort tells whether a Side (54) is that of a short sale, exempt or not.
func isShort(side []byte) bool { return len(side) == 1 && (side[0] == '5' || side[0] == '6') }

// price turns a price above 0 into ticks.
func (t *termsReader) price(tag int, missing, outOfRange book.Reason) int64 {
	text := t.m.get(tag)
	if text == nil {
		t.refuse(missing)
		return 0
	}
	ticks, why := t.instrument.ticks(text, outOfRange)
	t.refuse(why)
	return ticks
}

// ticks reads a price above 0, or gives 0 and why it is refused.
func (i *Instrument) ticks(text []byte, outOfRange book.Reason) (int64, book.Reason) {
	units, status := fixedpoint.Parse(text, i.Decimals.Price())
	switch {
	case status >= fixedpoint.TooLarge, units < 0, units == 0 && status == fixedpoint.Exact:
		return 0, outOfRange
	case status == fixedpoint.Inexact, units%i.Tick != 0:
		return 0, book.PriceOffTick
	}
	return units / i.Tick, book.NoReason
}

// money turns a budget above 0 into ticks x lots. The budget is the most that a buy may pay, or the
// least that a sell must get. Fills always add up to whole ticks x lots, so rounding a buy's budget
// down and a sell's up does not change whether the order trades.
func (t *termsReader) money(tag int) int64 {
	unit := t.instrument.Tick * t.instrument.Lot // the feed's bounds keep this below 2^63
	units, status := fixedpoint.Parse(t.m.get(tag), t.instrument.Decimals.Value())
	switch {
	case status == fixedpoint.TooLarge, units < 0, units == 0 && status == fixedpoint.Exact:
		t.refuse(book.BudgetOutOfRange)
		return 0
	case t.c.Side == book.Sell && (status == fixedpoint.Inexact || units%unit != 0):
		return units/unit + 1
	case units < unit:
		t.refuse(book.BudgetOutOfRange)
	}
	return units / unit
}

// quantity turns a quantity into lots; 0 if it is not there.
func (t *termsReader) quantity(tag int) int64 {
	text := t.m.get(tag)
	if text == nil {
		return 0
	}
	lots, why := t.instrument.lots(text)
	t.refuse(why)
	return lots
}

// lots reads a quantity, or gives 0 and why it is refused.
func (i *Instrument) lots(text []byte) (int64, book.Reason) {
	shares, status := fixedpoint.Parse(text, i.Decimals.Quantity())
	switch {
	case status >= fixedpoint.TooLarge, shares < 0:
		return 0, book.QuantityOutOfRange
	case status == fixedpoint.Inexact, shares%i.Lot != 0:
		return 0, book.QuantityOffLot
	}
	return shares / i.Lot, book.NoReason
}
