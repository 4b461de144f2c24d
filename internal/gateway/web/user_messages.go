package web

import (
	"exchange/book"
	"exchange/internal/marketdata/ws"
)

// zeroUUID replaces the counterparty's order id in messages, because a participant must not learn
// that id. Some libraries also send this value for an unset id.
const zeroUUID = "00000000-0000-0000-0000-000000000000"

// messagesOf returns the types of the messages that a report produces. A report produces at most
// two messages, and the sequence numbers 2n-1 and 2n are reserved for report n.
func messagesOf(e *book.Event) [2]string {
	switch {
	case e.Kind == book.Accepted && e.StopPrice != 0:
		return [2]string{"received", "activate"}
	case e.Kind == book.Accepted && e.Rests():
		return [2]string{"received", "open"}
	case e.Kind == book.Accepted:
		return [2]string{"received"}
	case e.Kind == book.Rested:
		return [2]string{"open"}
	case e.Kind == book.Filled && e.Leaves == 0:
		return [2]string{"match", "done"}
	case e.Kind == book.Filled:
		return [2]string{"match"}
	case e.Kind == book.Reduced && e.Leaves == 0 && e.Reason == book.NoReason:
		return [2]string{"change", "done"} // The new size is no more than what has been filled.
	case e.Kind == book.Reduced, e.Kind == book.Replaced:
		return [2]string{"change"}
	case e.Kind == book.Cancelled:
		return [2]string{"done"}
	case e.Kind == book.TradeCancelled && e.Leaves == 0:
		return [2]string{"trade_cancel", "done"}
	case e.Kind == book.TradeCancelled:
		return [2]string{"trade_cancel"}
	}
	return [2]string{}
}

// amends reports whether a report is about the cancel or the correction of a trade.
func amends(e *book.Event) bool {
	return e.Kind == book.TradeCancelled || e.Kind == book.Filled && e.Code == book.Correction
}

// messages encodes reports as WebSocket frames for one connection.
type messages struct {
	frames, text []byte
	participant  string
	// account and product belong to the report that is being encoded. The field first is the
	// sequence number of that report's first message.
	account book.ClientID
	product *product
	first   uint64
}

// open begins a message with the fields that all types share. It omits a sequence number of 0.
func (out *messages) open(kind string, sequence uint64, e *book.Event) object {
	o := openObject(out.text[:0], out.product)
	o.text("type", kind)
	o.time("time", e.Time)
	if sequence != 0 {
		o.number("sequence", sequence)
	}
	o.owner(out.participant)
	o.account(&out.account)
	o.clientOID(&e.ClientID)
	if e.ClientID[0] == generatedID && kind == "received" {
		// Statically typed libraries fail to parse the message if this key is missing.
		o.text("client_oid", "")
	}
	if kind != "match" {
		o.id("order_id", e.OrderID)
		o.text("side", sides[e.Side])
	}
	return o
}

func (out *messages) close(o *object) {
	out.text = o.close()
	out.frames = ws.AppendText(out.frames, out.text)
}

// add appends one message of the given type. Every type except "match" and "trade_cancel" includes
// the order's current size, so a client can compute the filled quantity as size minus
// remaining_size.
func (out *messages) add(kind string, sequence uint64, e *book.Event) {
	o := out.open(kind, sequence, e)
	switch kind {
	case "match":
		o.match(e)
	case "trade_cancel":
		o.trade(e)
	case "received", "activate":
		o.terms(e)
	case "open":
		o.sizes(e, e.Leaves)
	case "change":
		o.change(e)
	case "done":
		o.sizes(e, e.Qty-e.Cum)
		o.doneReason("reason", e.Kind == book.Filled || e.Kind == book.Reduced, e.Reason)
	}
	out.close(&o)
}

// doneAsListed appends a "done" message with the same values that GET /orders shows for the order.
// After a trade cancel or a correction, the message is marked as restated.
func (out *messages) doneAsListed(sequence uint64, e *book.Event, order *book.WebOrder) {
	o := out.open("done", sequence, e)
	o.price("price", order.Price)
	o.size("size", order.Qty)
	o.size("remaining_size", order.Qty-order.Cum)
	if out.product.cutAtLargest(order) {
		o.doneReason("reason", false, book.QuantityOutOfRange)
	} else {
		o.doneReason("reason", order.Cum == order.Qty, order.Reason)
	}
	if amends(e) {
		o.flag("restated", true)
	}
	out.close(&o)
}

func (o *object) terms(e *book.Event) {
	o.price("price", e.Price*o.product.Tick)
	o.text("order_type", typeOf(e.Type))
	o.size("size", e.Qty*o.product.Lot)
	if e.StopPrice != 0 {
		o.text("stop_type", stops[e.Side])
		o.price("stop_price", e.StopPrice*o.product.Tick)
	}
}

func (o *object) sizes(e *book.Event, remaining int64) {
	o.price("price", e.Price*o.product.Tick)
	o.size("size", e.Qty*o.product.Lot)
	o.size("remaining_size", remaining*o.product.Lot)
}

// change writes the fields of a "change" message, for an amendment or a prevented self-trade.
func (o *object) change(e *book.Event) {
	o.sizes(e, e.Leaves)
	oldPrice, oldSize := e.Price, e.Leaves+e.LastQty
	if e.Kind == book.Replaced {
		oldPrice, oldSize = e.LastPrice, e.LastQty
	}
	if e.Reason == book.SelfTradePrevented {
		o.text("reason", "STP")
	} else {
		o.text("reason", "modify_order")
		o.price("old_price", oldPrice*o.product.Tick)
		o.price("new_price", e.Price*o.product.Tick)
		o.price("stop_price", e.StopPrice*o.product.Tick)
	}
	o.size("old_size", oldSize*o.product.Lot)
	o.size("new_size", e.Leaves*o.product.Lot)
}

// match writes the fields of a "match" message. The field side is always the maker's side. The
// client learns its own role from whether the message has maker_fee_rate or taker_fee_rate.
func (o *object) match(e *book.Event) {
	o.trade(e)
	if e.Resting {
		o.text("side", sides[e.Side])
		o.id("maker_order_id", e.OrderID)
		o.text("taker_order_id", zeroUUID)
		o.feeRate("maker_fee_rate", e)
		return
	}
	o.text("side", sides[1-e.Side])
	o.text("maker_order_id", zeroUUID)
	o.id("taker_order_id", e.OrderID)
	o.feeRate("taker_fee_rate", e)
}

func (o *object) trade(e *book.Event) {
	o.number("trade_id", e.Match)
	o.price("price", e.LastPrice*o.product.Tick)
	o.size("size", e.LastQty*o.product.Lot)
}
