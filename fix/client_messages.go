package fix

import (
	"strconv"
	"strings"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// Order has the fields of a client's NewOrderSingle, OrderCancelRequest or
// OrderCancelReplaceRequest. The Initiator does not keep the slices.
type Order struct {
	ClOrdID, OrigClOrdID []byte
	Symbol               []byte
	Side                 book.Side
	Type                 book.OrderType
	TIF                  book.TimeInForce
	// Price is the limit price in units of 1/10,000. It is sent as Price (44) only for the type
	// book.Limit. For a new order of the type book.Budget, Price is the amount of money. Qty is in
	// shares, and a cancel request omits it if it is 0. Initiator.SetDecimals sets other units for
	// a symbol.
	Price, Qty int64
	// PossResend (97=Y) marks a new order or a replacement that you may have sent before, with the
	// same ClOrdID. The exchange then answers with the status of that order of today or yesterday,
	// and does not execute it again.
	PossResend bool
	// PostOnly (18=6) has the exchange reject a new order that would trade on entry. SelfTrade
	// (2964) is the order's mode of self-trade prevention; 0 leaves it to the session's setting. An
	// order keeps both when it is replaced.
	PostOnly  bool
	SelfTrade book.SelfTrade
	// ResetProtection (9773=Y) on a new order first ends a freeze of the market maker protection.
	ResetProtection bool
}

// SetDecimals sets the units of a symbol's prices and quantities in Order and Received. The unit of
// a budget is then the price unit times the quantity unit.
func (i *Initiator) SetDecimals(symbol string, d book.Decimals) {
	if i.decimals == nil {
		i.decimals = map[string]book.Decimals{}
	}
	i.decimals[symbol] = d
}

// NewOrderSingle sends a NewOrderSingle (D), and returns its sequence number. Like the other
// requests, it returns 0 if the Initiator has not taken the message (see Send).
func (i *Initiator) NewOrderSingle(now int64, o *Order) uint64 {
	e := i.encodeOrder(now, o)
	if o.Type == book.Budget {
		places := i.decimals[string(o.Symbol)].Value()
		e.decimal(tagCashOrderQty, o.Price, places, min(places, 2))
	}
	if o.ResetProtection {
		e.char(tagMMProtectionReset, 'Y')
	}
	i.scratch = e.buf
	return i.Send(now, "D", e.buf)
}

// OrderCancelRequest sends an OrderCancelRequest (F) for the order o.OrigClOrdID, and returns its
// sequence number.
func (i *Initiator) OrderCancelRequest(now int64, o *Order) uint64 {
	e := encoderOn(i.scratch[:0])
	e.bytes(tagClOrdID, o.ClOrdID)
	if o.Qty != 0 {
		e.decimal(tagOrderQty, o.Qty, i.decimals[string(o.Symbol)].Quantity(), 0)
	}
	e.bytes(tagOrigClOrdID, o.OrigClOrdID)
	e.char(tagSide, side(o.Side))
	e.bytes(tagSymbol, o.Symbol)
	e.time(tagTransactTime, now, i.cfg.Precision, &i.ctx.second)
	i.scratch = e.buf
	return i.Send(now, "F", e.buf)
}

// OrderCancelReplaceRequest sends an OrderCancelReplaceRequest (G), and returns its sequence
// number. The request gives the order o.OrigClOrdID the price and the total quantity of o.
func (i *Initiator) OrderCancelReplaceRequest(now int64, o *Order) uint64 {
	i.scratch = i.encodeOrder(now, o).buf
	return i.Send(now, "G", i.scratch)
}

// OrderMassCancelRequest sends an OrderMassCancelRequest (q) with the id o.ClOrdID, and returns its
// sequence number. The request cancels the session's orders in o.Symbol, or in all symbols if that
// is empty.
func (i *Initiator) OrderMassCancelRequest(now int64, o *Order) uint64 {
	e := encoderOn(i.scratch[:0])
	e.bytes(tagClOrdID, o.ClOrdID)
	if len(o.Symbol) > 0 {
		e.char(tagMassCancelRequestType, '1')
		e.bytes(tagSymbol, o.Symbol)
	} else {
		e.char(tagMassCancelRequestType, '7')
	}
	e.time(tagTransactTime, now, i.cfg.Precision, &i.ctx.second)
	i.scratch = e.buf
	return i.Send(now, "q", e.buf)
}

// encodeOrder writes the fields that a new order and a replace request have in common.
func (i *Initiator) encodeOrder(now int64, o *Order) encoder {
	e, d := encoderOn(i.scratch[:0]), i.decimals[string(o.Symbol)]
	if o.PossResend {
		e.char(tagPossResend, 'Y') // This field belongs to the header, so it must come first.
	}
	e.bytes(tagClOrdID, o.ClOrdID)
	if o.PostOnly {
		e.char(tagExecInst, '6')
	}
	if i.ctx.Version.isFIX42 { // Only this version requires HandlInst.
		e.char(tagHandlInst, '1') // automated execution
	}
	e.decimal(tagOrderQty, o.Qty, d.Quantity(), 0)
	if v := i.ctx.Version; o.TIF == book.OnClose {
		e.char(tagOrdType, ordTypeIn(o.Type, o.TIF, v))
	} else {
		e.char(tagOrdType, ordType(o.Type))
	}
	if len(o.OrigClOrdID) > 0 {
		e.bytes(tagOrigClOrdID, o.OrigClOrdID)
	}
	if o.Type == book.Limit {
		e.decimal(tagPrice, o.Price, d.Price(), min(d.Price(), 2))
	}
	e.char(tagSide, side(o.Side))
	e.bytes(tagSymbol, o.Symbol)
	e.char(tagTimeInForce, timeInForce(o.TIF, i.ctx.Version))
	e.time(tagTransactTime, now, i.cfg.Precision, &i.ctx.second)
	if instruction := selfMatchInstructions[o.SelfTrade]; instruction != 0 {
		e.char(tagSelfMatchPreventionInstruction, instruction)
	}
	return e
}

// maxExecID is the length at which Received.ExecID is truncated.
const maxExecID = 48

// Received has the main fields of one message from the venue. A field that the message lacks is
// zero, except for Reason.
type Received struct {
	// Seq is the MsgSeqNum. PossDup is set if the message has 43=Y. Duplicate is set if the
	// sequence number was received before. With InitiatorConfig.Recover, it is also set if the
	// report was received under another sequence number. The Initiator does not process the content
	// of a duplicate, and the caller should not either.
	Seq                uint64
	PossDup, Duplicate bool
	// PossResend is set if the message has 97=Y. A report with the same ExecID may then have
	// arrived under another sequence number.
	PossResend bool
	// InDoubt marks a reject whose request may have been executed all the same. Ask for the status
	// of the order with this ClOrdID. Either the venue has refused a repetition of the request, or
	// the Initiator cannot repeat it, and has made a BusinessMessageReject (j) with Seq 0.
	InDoubt bool
	// NewHistory marks the first Logon (A) after the exchange has given up a part of its past, as
	// in a restore. Earlier reports may be void, so compare your orders and fills with the
	// exchange's. This field and InDoubt need InitiatorConfig.Recover.
	NewHistory bool
	// MsgType is the value of tag 35, padded with NUL.
	MsgType [2]byte
	// NewSeqNo (36) and GapFill (123=Y) are the fields of a SequenceReset.
	NewSeqNo uint64
	GapFill  bool
	// SendingTime and TransactTime are in ns since the Unix epoch.
	SendingTime, TransactTime int64

	// In the acknowledgement (b) of quotes, ClOrdID is the QuoteID. If it is about a failed side,
	// OrigClOrdID is the id of the entry, and Text names the side.
	ClOrdID, OrigClOrdID book.ClientID
	// ExecID is the value of tag 17, and ExecIDLen is its length.
	ExecID    [maxExecID]byte
	ExecIDLen uint8
	// OrderID is the value of tag 37, or 0 if that value is NONE or not a number.
	OrderID uint64
	// Match is the trade's match number, from tag 527.
	Match                     uint64
	ExecType, OrdStatus, Side byte
	// Symbol has the first 8 bytes of tag 55, and Name has the first 20 bytes. Both are padded with
	// NUL.
	Symbol [8]byte
	Name   [20]byte
	// Decimals gives the units of the prices and quantities below (see Initiator.SetDecimals).
	// Inexact is set if a value other than AvgPx had more decimals and was truncated. The field Raw
	// has the exact value.
	Decimals book.Decimals
	Inexact  bool
	// By default, prices and CashOrderQty (the budget) are in units of 1/10,000, and quantities are
	// in shares.
	Price, LastPx, AvgPx, CashOrderQty   int64
	OrderQty, LastQty, CumQty, LeavesQty int64
	// RefSeqNum is the value of tag 45, and RefTagID that of tag 371. Reason is the reject reason
	// from tag 102, 103, 373 or 380, or -1 if the message has none.
	RefSeqNum uint64
	RefTagID  int
	Reason    int
	// Text is the value of tag 58.
	Text string
	// Raw is the whole frame. It is not a copy, and is valid only until the next call of Receive.
	// If one call of Receive is given more than 32 KiB, that call may itself overwrite the frame.
	Raw []byte
}

// Is reports whether the message has this MsgType.
func (r *Received) Is(msgType string) bool {
	var t [2]byte
	copy(t[:], msgType)
	return r.MsgType == t
}

// report adds a message to the list that Initiator.Received returns. The pointer is valid until the
// next call.
func (i *Initiator) report(m *Message, seq uint64) *Received {
	i.received = append(i.received, Received{Seq: seq, PossDup: m.is(tagPossDupFlag, 'Y'), Reason: -1, Raw: m.frame})
	r := &i.received[len(i.received)-1]
	copy(r.MsgType[:], m.msgType())
	r.Decimals = i.decimals[string(m.get(tagSymbol))]
	for k := 3; k < len(m.fields)-1; k++ {
		if tag := m.fields[k].tag; uint32(tag) < indexedTags && int(m.first[tag]) == k+1 {
			r.set(int(tag), m.valueAt(k), &m.seconds)
		}
	}
	return r
}

func (r *Received) set(tag int, value []byte, read *secondsRead) {
	switch tag {
	case tagNewSeqNo:
		r.NewSeqNo, _ = parseUint(value)
	case tagPossResend:
		r.PossResend = len(value) == 1 && value[0] == 'Y'
	case tagGapFillFlag:
		r.GapFill = len(value) == 1 && value[0] == 'Y'
	case tagSendingTime:
		r.SendingTime, _ = parseTimestamp(value, read)
	case tagTransactTime:
		r.TransactTime, _ = parseTimestamp(value, read)
	case tagClOrdID:
		copy(r.ClOrdID[:], value)
	case tagQuoteID:
		if r.Is("b") { // A report may echo the field.
			copy(r.ClOrdID[:], value)
		}
	case tagOrigClOrdID:
		copy(r.OrigClOrdID[:], value)
	case tagQuoteEntryID:
		if r.Is("b") {
			copy(r.OrigClOrdID[:], value)
		}
	case tagExecID:
		r.ExecIDLen = uint8(copy(r.ExecID[:], value))
	case tagOrderID:
		r.OrderID, _ = parseUint(value)
	case tagSecondaryExecID:
		r.Match, _ = parseUint(value)
	case tagExecType:
		r.ExecType = first(value)
	case tagOrdStatus:
		r.OrdStatus = first(value)
	case tagSide:
		r.Side = first(value)
	case tagSymbol:
		copy(r.Symbol[:], value)
		copy(r.Name[:], value)
	case tagPrice:
		r.Price = r.units(value, r.Decimals.Price())
	case tagLastPx:
		r.LastPx = r.units(value, r.Decimals.Price())
	case tagAvgPx:
		r.AvgPx, _ = fixedpoint.Parse(value, r.Decimals.Price())
	case tagCashOrderQty:
		r.CashOrderQty = r.units(value, r.Decimals.Value())
	case tagOrderQty:
		r.OrderQty = r.units(value, r.Decimals.Quantity())
	case tagLastQty:
		r.LastQty = r.units(value, r.Decimals.Quantity())
	case tagCumQty:
		r.CumQty = r.units(value, r.Decimals.Quantity())
	case tagLeavesQty:
		r.LeavesQty = r.units(value, r.Decimals.Quantity())
	case tagRefSeqNum:
		r.RefSeqNum, _ = parseUint(value)
	case tagRefTagID:
		r.RefTagID, _ = strconv.Atoi(string(value))
	case tagOrdRejReason, tagCxlRejReason, tagSessionRejectReason, tagBusinessRejectReason,
		tagQuoteRejectReason, tagQuoteEntryRejectReason:
		n, _ := parseUint(value)
		r.Reason = int(n)
	case tagText:
		r.Text = string(value)
	}
}

func (r *Received) units(value []byte, places int) int64 {
	n, status := fixedpoint.Parse(value, places)
	r.Inexact = r.Inexact || status == fixedpoint.Inexact
	return n
}

func first(b []byte) byte {
	if len(b) == 0 {
		return 0
	}
	return b[0]
}

// priceScale is the default number of decimals of a price.
const priceScale = 4

// ParsePrice parses a decimal number into units of 1/10,000. It returns false if the text is not a
// number, needs more than four decimals, or is too large.
func ParsePrice(text string) (int64, bool) {
	units, status := fixedpoint.Parse([]byte(text), priceScale)
	return units, status == fixedpoint.Exact
}

// FormatPrice formats a price that is in units of 1/10,000, with at least two decimals.
func FormatPrice(units int64) string { return fixedpoint.Format(units, priceScale, 2) }

// Readable returns a frame as text, with "|" in place of each SOH.
func Readable(frame []byte) string { return strings.ReplaceAll(string(frame), "\x01", "|") }
