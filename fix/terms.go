package fix

import (
	"bytes"
	"math"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// The terms of an order are the fields that determine how it trades. The function terms reads them
// from a new order or a replace request. The order of its steps matters, because later steps depend
// on the order type and the time in force:
//
//  1. Side, order type, and time in force with the expiry.
//  2. The budget or the limit price, and the quantity.
//  3. The stop price and the trailing distance.
//  4. The conditions, such as post-only, minimum quantity and display size.
//
// An invalid field does not stop the reading. It sets the command's Reason, and the book then
// rejects the order.

// termsReader fills a command from the fields of an order. The first invalid field sets the
// command's Reason, unless the command already has a Reason.
type termsReader struct {
	c *book.Command
	m *Message
	// The instrument is copied. A pointer to it would escape to the heap together with t.market,
	// and cost an allocation.
	instrument Instrument
	market     Directory
}

func (t *termsReader) refuse(r book.Reason) {
	if t.c.Reason == book.NoReason {
		t.c.Reason = r
	}
}

// refuseField rejects the order because the exchange does not support the value of this field.
func (t *termsReader) refuseField(tag int) { refuseField(t.c, t.m, tag) }

// terms reads the side, order type, time in force, prices, quantities and conditions into the
// command.
func terms(c *book.Command, m *Message, instrument *Instrument, market Directory) {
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

// limit reads Price (44), or CashOrderQty (152) for an order with a budget. A replace request
// without a Price keeps the order's price. A replace request may also set the price of a
// market-to-limit order, because that order rests as a limit order.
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

// nonZero reports whether the field is present and not 0. Some engines send 0 for a price that does
// not apply.
func (t *termsReader) nonZero(tag int) bool { return t.m.has(tag) && !isZero(t.m.get(tag)) }

func isZero(number []byte) bool {
	units, status := fixedpoint.Parse(number, 0)
	return units == 0 && status == fixedpoint.Exact
}

// orderType reads OrdType (40). FIX expresses a trailing stop as a pegged order (40=P) with the
// ExecInst "a".
func (t *termsReader) orderType() {
	trails := t.instruction('a')
	switch t.m.get(tagOrdType)[0] {
	case '1':
		t.c.Type = book.MarketOrder
	case '2':
		t.c.Type = book.Limit
	case '5':
		t.c.Type = book.MarketOrder
		t.forAuction(book.OnClose)
	case 'B':
		t.c.Type = book.Limit
		t.forAuction(book.OnClose)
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

// timeInForce reads TimeInForce (59), together with ExpireTime (126) or ExpireDate (432). A replace
// request for a good-till-date order may omit either the time in force or the expiry.
func (t *termsReader) timeInForce() {
	c, m := t.c, t.m
	switch {
	case !m.has(tagTimeInForce):
	case c.TIF == book.OnClose: // OrdType has already made this an on-close order
		if !m.is(tagTimeInForce, '0') && !m.is(tagTimeInForce, '7') {
			t.refuseField(tagTimeInForce)
		}
	case m.is(tagTimeInForce, '2'):
		t.forAuction(book.OnOpen)
	case m.is(tagTimeInForce, '7'):
		t.forAuction(book.OnClose)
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

// forAuction sets the time in force to on-open or on-close.
func (t *termsReader) forAuction(tif book.TimeInForce) {
	t.c.TIF = tif
	if t.c.Kind == book.Replace {
		t.c.Say(book.SaidTIF)
	}
}

// parseTimeInForce parses a TimeInForce (59), for both termsReader and the fast path (pattern.go).
// It returns false for an unsupported value. It also returns false for on-open and on-close, which
// only termsReader.timeInForce handles.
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

// noEndDate is the ExpireDate of an order that never expires.
const noEndDate = "99991231"

// lastExpireDay is the last day whose end fits into an int64 of ns. It counts days since
// 1970-01-01.
const lastExpireDay = math.MaxInt64/nanosPerSecond/secondsPerDay - 1

// expire reads ExpireTime (126) and ExpireDate (432). A date stands for the end of that day in the
// market's time zone. An order may have both fields if they mean the same time.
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
		zones := t.market.TimeZones()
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

// expireOn reads the date at the start of the field's value, and calls the given function to turn
// that day into an expiry. For noEndDate it returns book.NoEnd instead. It rejects any other date
// after lastExpireDay, because the order would not expire when the client asked.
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

// budget checks CashOrderQty (152). The field is supported only as the budget of a fill-or-kill
// market order that also has an OrderQty. Other venues use it for an order by amount of money
// without a quantity, which is not supported here.
func (t *termsReader) budget() {
	switch c := t.c; {
	case !t.m.has(tagCashOrderQty):
	case c.Type == book.MarketOrder && c.TIF == book.FillOrKill && t.m.has(tagOrderQty) && !t.nonZero(tagPrice):
		c.Type = book.Budget
	case t.nonZero(tagCashOrderQty):
		t.refuse(book.BudgetNeedsFillOrKill)
	}
}

// stop reads StopPx (99) and, for a trailing stop, the trailing distance (211).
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
	// The sign of the distance is ignored, because a stop can trail on only one side of the market.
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
		case "a": // orderType has handled the trailing stop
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
		c.SelfTrade = selfTradeOf(m)
	}
}

// selfTradeOf returns the mode that SelfMatchPreventionInstruction (2964) names, or 0.
func selfTradeOf(m *Message) book.SelfTrade {
	switch first(m.get(tagSelfMatchPreventionInstruction)) {
	case '1':
		return book.CancelNewest
	case '2':
		return book.CancelOldest
	case '3':
		return book.CancelBoth
	case '4':
		return book.DecrementAndCancel
	}
	return book.SelfTradeAllowed
}

// protection reads PriceProtectionScope (1092). With the value 1, a post-only order that would
// trade on entry is not rejected, but moved to a price at which it does not trade.
func (t *termsReader) protection() {
	c := t.c
	// A replace request need not repeat that the order is post-only.
	postOnly := c.Conditions&book.PostOnly != 0 || c.Kind == book.Replace && !t.m.has(tagExecInst)
	switch {
	case !t.m.has(tagPriceProtectionScope), t.m.is(tagPriceProtectionScope, '0'):
	case t.m.is(tagPriceProtectionScope, '1') && postOnly:
		c.Conditions = c.Conditions&^book.PostOnly | book.PostOnlySlide
	default:
		t.refuseField(tagPriceProtectionScope)
	}
}

// instruction reports whether want is among the values of ExecInst (18).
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

// isShort reports whether a Side (54) is a short sale or an exempt short sale.
func isShort(side []byte) bool { return len(side) == 1 && (side[0] == '5' || side[0] == '6') }

// price returns the field's price in ticks. If the field is missing or invalid, it sets the
// command's Reason and returns 0.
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

// ticks parses a price, which must be positive, and returns it in ticks. For an invalid price it
// returns 0 and the reject reason.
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

// money returns the field's budget in units of one tick times one lot. The budget is the most that
// a buy may pay, or the least that a sell must get, and it must be positive. Fills always add up to
// whole units. So rounding a buy's budget down and a sell's budget up does not change whether the
// order trades.
func (t *termsReader) money(tag int) int64 {
	unit := t.instrument.Tick * t.instrument.Lot // the feed's limits on tick and lot keep this below 2^63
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

// quantity returns the field's quantity in lots, or 0 if the field is absent. If the quantity is
// invalid, it sets the command's Reason and returns 0.
func (t *termsReader) quantity(tag int) int64 {
	text := t.m.get(tag)
	if text == nil {
		return 0
	}
	lots, why := t.instrument.lots(text)
	t.refuse(why)
	return lots
}

// lots parses a quantity, and returns it in lots. For an invalid quantity it returns 0 and the
// reject reason.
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
