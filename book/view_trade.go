package book

import (
	"cmp"
	"encoding/binary"
	"iter"

	"exchange/book/internal/state"
)

// The views of trades: their fills, the trade log, and the messages of trade capture.

// TradeEvents are the two reports of a trade, of its cancel, or of the new trade of a correction.
// First has Resting, and is the event with the index At.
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

// TradesIn yields the trades (Kind Filled) and trade cancels (Kind TradeCancelled) among a
// command's events, in their order. A correction is a cancel and a trade with the Code Correction.
// Drop copies and reports that are carried over do not count.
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

// AmendedFill names the report of a fill. Index is 0 if only the trade is known.
type AmendedFill struct{ Match, Index, OutSeq uint64 }

// Amends returns the owner's fill that a TradeCancelled cancels, or that a Filled with the Code
// Correction replaces.
func (e *Event) Amends() AmendedFill {
	le := binary.LittleEndian
	return AmendedFill{le.Uint64(e.OrigID[8:]), le.Uint64(e.OrigID[16:]), le.Uint64(e.OrigID[24:])}
}

// setAmends packs that fill into OrigID, after zeros: so the event has no such id, and its drop
// copies keep the fill. A Filled also has the corrected match number in OldRef.
func (e *Event) setAmends(f AmendedFill) {
	for i, word := range [...]uint64{f.Match, f.Index, f.OutSeq} {
		binary.LittleEndian.PutUint64(e.OrigID[8+8*i:], word)
	}
	if e.Kind == Filled {
		e.OldRef = f.Match
	}
}

// setLogged makes the event the TradeLogged of a trade or its cancel, but for its OutSeq.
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

// TradeDay returns the day of a TradeLogged, as in TradeRequest.
func (e *Event) TradeDay() uint64 { return e.NextIn }

// LoggedSide unpacks one side of a TradeLogged.
func (e *Event) LoggedSide(side Side) TradeReport {
	t := TradeReport{Match: e.Match, Corrects: e.OldRef, Index: e.Index, Time: e.Time, Instrument: e.Instrument,
		Price: e.LastPrice, Qty: e.LastQty, Code: e.Code, Cancel: !e.Resting, Resting: side == e.Side, Side: side,
		Session: uint16(e.Epoch >> 16), OrderID: e.OrderID, ClientID: e.ClientID, OutSeq: uint64(e.Price), Details: uint32(e.Cum)}
	t.Fee = e.Fee
	if side == Sell {
		t.Fee = e.SellFee
		t.Session, t.OrderID, t.ClientID, t.OutSeq, t.Details = uint16(e.Epoch), e.Ref, e.OrigID, uint64(e.Qty), uint32(e.Leaves)
	}
	return t
}

// repeatCapture copies the content of a CaptureTrades into its event.
func (e *Event) repeatCapture(c *Command) {
	e.Code, e.InSeq, e.Side, e.Type, e.TIF, e.Instrument = c.Code, c.InSeq, c.Side, c.Type, c.TIF, c.Instrument
	e.Seconds, e.RefTag, e.RefMsgType, e.ClientID, e.OrigID = c.Seconds, c.RefTag, c.RefMsgType, c.ClientID, c.OrigID
	e.Price, e.Qty, e.StopPrice, e.Cum, e.Leaves = c.Price, c.Qty, c.StopPrice, c.Trail, c.MinQty
	e.Shown, e.Notional, e.Fee = c.Display, c.Expire, c.Fee
}

// SetTradeRequest fills a CaptureTrades whose Code is not CaptureReports.
func (c *Command) SetTradeRequest(r *TradeRequest) {
	c.ClientID, c.Price, c.Qty, c.Display = r.ID, r.From, r.To, r.Total
	c.StopPrice, c.Trail, c.MinQty = int64(r.Day), int64(r.Next), int64(r.End)
	c.Instrument, c.Seconds, c.RefTag = r.Instrument, uint16(r.Options), r.ResultTag
	c.Type, c.TIF = OrderType(r.Type), TimeInForce(r.Result)
}

// TradeRequest unpacks an event with the Code CaptureBegins or CaptureAnswers.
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
	c.RefTag, c.RefMsgType = packDetails(t.Details)
	c.Fee = t.Fee
}

// reportPosition returns the position in the trade log that SetTradeReport has packed.
func (c *Command) reportPosition() uint64 { return c.NextIn }

// setSnapshotPlace packs the total and last that TradeReport returns.
func (e *Event) setSnapshotPlace(total int64, last bool) { e.LastQty, e.Resting = total, last }

// TradeReport unpacks an event with the Code CaptureReports, whose ClientID is the request's ID.
// total is the size of the snapshot, and last marks its last report; 0: the report is an update.
func (e *Event) TradeReport() (t TradeReport, total int64, last bool) {
	return TradeReport{ClientID: e.OrigID, Price: e.Price >> 32, Qty: int64(uint32(e.Price)), OutSeq: uint64(e.Qty),
			Match: uint64(e.StopPrice), Corrects: uint64(e.Cum), OrderID: uint64(e.Leaves), Index: uint64(e.Shown),
			Time: e.Notional, Instrument: e.Instrument, Session: e.Seconds, Side: e.Side, Code: byte(e.Type),
			Fee: e.Fee, Cancel: e.TIF&1 != 0, Resting: e.TIF&2 != 0, Details: unpackDetails(e.RefTag, e.RefMsgType)},
		e.LastQty, e.Resting
}

func (e *Event) setTradeTime(at int64) { e.LastPrice = at }

// TradeTime returns the time that gives an event with the Code CaptureReports its trade date. For a
// cancel or a correction that is the time of the first trade.
func (e *Event) TradeTime() int64 { return cmp.Or(e.LastPrice, e.Notional) }
