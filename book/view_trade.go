package book

import (
	"cmp"
	"encoding/binary"
	"iter"

	"exchange/book/internal/state"
)

// Some fields of Command and Event have a different meaning for each Kind. A view is a method that
// gives such a field its proper name. This file has the views for fills, for the log of the day's
// trades, and for FIX trade capture.

// TradeEvents holds the two reports of a trade or of a trade cancel, one for each order. First is
// the report whose field Resting is true, and At is the index of First in the command's events.
type TradeEvents struct {
	First, Second *Event
	At            int
}

// Of returns the report to the buyer or to the seller.
func (t TradeEvents) Of(side Side) *Event {
	if t.First.Side == side {
		return t.First
	}
	return t.Second
}

// TradesIn yields the trades (Filled) and trade cancels (TradeCancelled) among a command's events,
// in order. A correction appears as a trade cancel followed by a trade, both with the Code
// Correction. TradesIn skips drop copies, and reports that are sent again after a reset of sequence
// numbers (CarriedOver).
func TradesIn(events []Event) iter.Seq[TradeEvents] {
	return func(yield func(TradeEvents) bool) {
		for i := 0; i+1 < len(events); i++ {
			e := &events[i]
			if !e.Resting || e.Kind != Filled && e.Kind != TradeCancelled || e.Flags&DropCopy != 0 {
				continue
			}
			if !yield(TradeEvents{e, &events[i+1], i}) {
				return
			}
		}
	}
}

// AmendedFill identifies the report of a fill that is cancelled or corrected. Index is 0 if only
// the trade's match number is known.
type AmendedFill struct{ Match, Index, OutSeq uint64 }

// Amends identifies the earlier fill that this event changes. The event must be a TradeCancelled,
// or a Filled with the Code Correction.
func (e *Event) Amends() AmendedFill {
	le := binary.LittleEndian
	return AmendedFill{le.Uint64(e.OrigID[8:]), le.Uint64(e.OrigID[16:]), le.Uint64(e.OrigID[24:])}
}

// setAmends stores the value that Amends returns in OrigID, so that drop copies of the event keep
// it. The first 8 bytes of OrigID stay zero, so it still reads as an empty id. A Filled also gets
// the corrected trade's match number in OldRef.
func (e *Event) setAmends(f AmendedFill) {
	for i, word := range [...]uint64{f.Match, f.Index, f.OutSeq} {
		binary.LittleEndian.PutUint64(e.OrigID[8+8*i:], word)
	}
	if e.Kind == Filled {
		e.OldRef = f.Match
	}
}

// setLogged makes the event the TradeLogged entry for a trade or a trade cancel. The caller must
// set OutSeq.
func (e *Event) setLogged(t TradeEvents, day uint64) {
	first, buy, sell := t.First, t.Of(Buy), t.Of(Sell)
	e.Kind, e.Session, e.NextIn, e.Index, e.Time = TradeLogged, TradeLog, day, first.Index, first.Time
	e.Instrument, e.Side, e.Code, e.Resting = first.Instrument, first.Side, first.Code, first.Kind == Filled
	e.Match, e.OldRef, e.LastPrice, e.LastQty = first.Match, first.OldRef, first.LastPrice, first.LastQty
	e.Epoch = uint32(buy.Session)<<16 | uint32(sell.Session)
	e.OrderID, e.ClientID, e.Price, e.Cum = buy.OrderID, buy.ClientID, int64(buy.OutSeq), int64(buy.Details())
	e.Ref, e.OrigID, e.Qty, e.Leaves = sell.OrderID, sell.ClientID, int64(sell.OutSeq), int64(sell.Details())
	e.Fee, e.SellFee = buy.Fee, sell.Fee
}

// TradeDay returns the trading day of a TradeLogged event, in the same form as TradeRequest.Day.
func (e *Event) TradeDay() uint64 { return e.NextIn }

// LoggedSide returns the buyer's or the seller's side of a TradeLogged event.
func (e *Event) LoggedSide(side Side) TradeReport {
	t := TradeReport{Match: e.Match, Corrects: e.OldRef, Index: e.Index, Time: e.Time, Instrument: e.Instrument,
		Price: e.LastPrice, Qty: e.LastQty, Code: e.Code, Cancel: !e.Resting, Resting: side == e.Side, Side: side,
		Session: uint16(e.Epoch >> 16), OrderID: e.OrderID, ClientID: e.ClientID, OutSeq: uint64(e.Price),
		Details: uint32(e.Cum)}
	t.Fee = e.Fee
	if side == Sell {
		t.Fee = e.SellFee
		t.Session, t.OrderID, t.ClientID = uint16(e.Epoch), e.Ref, e.OrigID
		t.OutSeq, t.Details = uint64(e.Qty), uint32(e.Leaves)
	}
	return t
}

// repeatCapture copies the content of a CaptureTrades command into its event.
func (e *Event) repeatCapture(c *Command) {
	e.Code, e.InSeq, e.Side, e.Type, e.TIF, e.Instrument = c.Code, c.InSeq, c.Side, c.Type, c.TIF, c.Instrument
	e.Seconds, e.RefTag, e.RefMsgType, e.ClientID, e.OrigID = c.Seconds, c.RefTag, c.RefMsgType, c.ClientID, c.OrigID
	e.Price, e.Qty, e.StopPrice, e.Cum, e.Leaves = c.Price, c.Qty, c.StopPrice, c.Trail, c.MinQty
	e.Shown, e.Notional, e.Fee = c.Display, c.Expire, c.Fee
}

// SetTradeRequest stores a request in a CaptureTrades command with any Code except CaptureReports.
func (c *Command) SetTradeRequest(r *TradeRequest) {
	c.ClientID, c.Price, c.Qty, c.Display = r.ID, r.From, r.To, r.Total
	c.StopPrice, c.Trail, c.MinQty = int64(r.Day), int64(r.Next), int64(r.End)
	c.Instrument, c.Seconds, c.RefTag = r.Instrument, uint16(r.Options), r.ResultTag
	c.Type, c.TIF = OrderType(r.Type), TimeInForce(r.Result)
}

// TradeRequest returns the request from an event with the Code CaptureBegins or CaptureAnswers.
func (e *Event) TradeRequest() TradeRequest {
	return TradeRequest{ID: e.ClientID, From: e.Price, To: e.Qty, Total: e.Shown,
		Day: uint64(e.StopPrice), Next: uint64(e.Cum), End: uint64(e.Leaves),
		Instrument: e.Instrument, Options: TradeOptions(e.Seconds), ResultTag: e.RefTag,
		Type: uint8(e.Type), Result: uint8(e.TIF)}
}

// SetTradeReport stores a report in a CaptureTrades command with the Code CaptureReports. The
// argument request is the id of the request that the report answers. The argument position is the
// report's position in the log of the day's trades.
func (c *Command) SetTradeReport(request *ClientID, position uint64, t *TradeReport) {
	c.ClientID, c.OrigID, c.NextIn = *request, t.ClientID, position
	c.Price, c.Qty, c.StopPrice, c.Trail = t.Price<<32|t.Qty, int64(t.OutSeq), int64(t.Match), int64(t.Corrects)
	c.MinQty, c.Display, c.Expire = int64(t.OrderID), int64(t.Index), t.Time
	c.Instrument, c.Seconds, c.Side, c.Type = t.Instrument, t.Session, t.Side, OrderType(t.Code)
	c.TIF = TimeInForce(state.Flag(t.Cancel) | state.Flag(t.Resting)<<1)
	c.RefTag, c.RefMsgType = packDetails(t.Details)
	c.Fee = t.Fee
}

// reportPosition returns the position in the trade log that SetTradeReport has stored.
func (c *Command) reportPosition() uint64 { return c.NextIn }

// setSnapshotPlace stores where a trade report stands in the answer to a trade capture request, for
// Event.TradeReport. That answer begins with a snapshot of the day's trades so far. The argument
// total is the count of reports in that snapshot, and the argument last is true for the last of
// them.
func (e *Event) setSnapshotPlace(total int64, last bool) { e.LastQty, e.Resting = total, last }

// TradeReport returns the report from an event with the Code CaptureReports. The event's ClientID
// is the id of the request. The answer to a request begins with a snapshot of the day's trades so
// far. The result total is the count of reports in that snapshot, or 0 for a report that comes
// after the snapshot. The result last is true for the snapshot's last report.
func (e *Event) TradeReport() (t TradeReport, total int64, last bool) {
	return TradeReport{ClientID: e.OrigID, Price: e.Price >> 32, Qty: int64(uint32(e.Price)), OutSeq: uint64(e.Qty),
			Match: uint64(e.StopPrice), Corrects: uint64(e.Cum), OrderID: uint64(e.Leaves), Index: uint64(e.Shown),
			Time: e.Notional, Instrument: e.Instrument, Session: e.Seconds, Side: e.Side, Code: byte(e.Type),
			Fee: e.Fee, Cancel: e.TIF&1 != 0, Resting: e.TIF&2 != 0, Details: unpackDetails(e.RefTag, e.RefMsgType)},
		e.LastQty, e.Resting
}

func (e *Event) setTradeTime(at int64) { e.LastPrice = at }

// TradeTime returns the time that determines the trade date of an event with the Code
// CaptureReports. For a trade cancel or a correction, this is the time of the original trade.
func (e *Event) TradeTime() int64 { return cmp.Or(e.LastPrice, e.Notional) }
