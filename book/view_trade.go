package book

import (
	"encoding/binary"

	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// AmendedFill names the report of a fill. Index is 0 if only the trade is known.
type AmendedFill struct{ Match, Index, OutSeq uint64 }

// Amends is the owner's fill that a TradeCancelled cancels, or a Filled with the Code Correction
// replaces. It lies in OrigID, behind zeros: so the event has no such id, and its copies keep it.
func (e *Event) Amends() AmendedFill {
	le := binary.LittleEndian
	return AmendedFill{le.Uint64(e.OrigID[8:]), le.Uint64(e.OrigID[16:]), le.Uint64(e.OrigID[24:])}
}

func (e *Event) setAmends(t *trades.Trade) {
	for i, word := range [...]uint64{t.Match, t.Index, t.Reports[e.Side&1]} {
		binary.LittleEndian.PutUint64(e.OrigID[8+8*i:], word)
	}
}

// TradeDay is the day of a TradeLogged, as in TradeRequest.
func (e *Event) TradeDay() uint64 { return e.NextIn }

// LoggedSide gives one side of a TradeLogged.
func (e *Event) LoggedSide(side Side) TradeReport {
	t := TradeReport{Match: e.Match, Corrects: e.OldRef, Index: e.Index, Time: e.Time, Instrument: e.Instrument,
		Price: e.LastPrice, Qty: e.LastQty, Code: e.Code, Cancel: !e.Resting, Resting: side == e.Side, Side: side,
		Session: uint16(e.Epoch >> 16), OrderID: e.OrderID, ClientID: e.ClientID, OutSeq: uint64(e.Price), Details: uint32(e.Cum)}
	if side == Sell {
		t.Session, t.OrderID, t.ClientID, t.OutSeq, t.Details = uint16(e.Epoch), e.Ref, e.OrigID, uint64(e.Qty), uint32(e.Leaves)
	}
	return t
}

// SetTradeRequest fills a CaptureTrades whose Code is not CaptureReports.
func (c *Command) SetTradeRequest(r *TradeRequest) {
	c.ClientID, c.Price, c.Qty, c.Display = r.ID, r.From, r.To, r.Total
	c.StopPrice, c.Trail, c.MinQty = int64(r.Day), int64(r.Next), int64(r.End)
	c.Instrument, c.Seconds, c.RefTag = r.Instrument, uint16(r.Options), r.ResultTag
	c.Type, c.TIF = OrderType(r.Type), TimeInForce(r.Result)
}

// TradeRequest is that of an event with the Code CaptureBegins or CaptureAnswers.
func (e *Event) TradeRequest() TradeRequest {
	return TradeRequest{ID: e.ClientID, From: e.Price, To: e.Qty, Total: e.Shown,
		Day: uint64(e.StopPrice), Next: uint64(e.Cum), End: uint64(e.Leaves),
		Instrument: e.Instrument, Options: TradeOptions(e.Seconds), ResultTag: e.RefTag, Type: uint8(e.Type), Result: uint8(e.TIF)}
}

// SetTradeReport fills a CaptureTrades with the Code CaptureReports.
func (c *Command) SetTradeReport(request *ClientID, position uint64, t *TradeReport) {
	c.ClientID, c.OrigID, c.NextIn = *request, t.ClientID, position
	c.Price, c.Qty, c.StopPrice, c.Trail = t.Price<<32|t.Qty, int64(t.OutSeq), int64(t.Match), int64(t.Corrects)
	c.MinQty, c.Display, c.Expire = int64(t.OrderID), int64(t.Index), t.Time
	c.Instrument, c.Seconds, c.Side, c.Type = t.Instrument, t.Session, t.Side, OrderType(t.Code)
	c.TIF = TimeInForce(state.Flag(t.Cancel) | state.Flag(t.Resting)<<1)
	c.RefTag, c.RefMsgType = uint16(t.Details), [2]byte{byte(t.Details >> 16), byte(t.Details >> 24)}
}

// TradeReport is that of an event with the Code CaptureReports, whose ClientID is the request's ID.
// total is the size of the snapshot, and last marks its last report; 0: the report is an update.
func (e *Event) TradeReport() (t TradeReport, total int64, last bool) {
	return TradeReport{ClientID: e.OrigID, Price: e.Price >> 32, Qty: int64(uint32(e.Price)), OutSeq: uint64(e.Qty),
		Match: uint64(e.StopPrice), Corrects: uint64(e.Cum), OrderID: uint64(e.Leaves), Index: uint64(e.Shown),
		Time: e.Notional, Instrument: e.Instrument, Session: e.Seconds, Side: e.Side, Code: byte(e.Type),
		Cancel: e.TIF&1 != 0, Resting: e.TIF&2 != 0,
		Details: uint32(e.RefTag) | uint32(e.RefMsgType[0])<<16 | uint32(e.RefMsgType[1])<<24}, e.LastQty, e.Resting
}
