package web

import (
	"exchange/book"
	"exchange/marketdata/ws"
)

// nobody stands for the order of the other side, which a participant does not get to know.
const nobody = "00000000-0000-0000-0000-000000000000"

// messagesOf gives the types of the messages for a report. Each report has room for two, under the
// sequences 2n-1 and 2n.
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
	case e.Kind == book.Reduced:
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

// messages collects the frames for one connection.
type messages struct {
	frames, text []byte
	participant  string
	// product and account are those of the present report, and first is the sequence of its first
	// message.
	account book.ClientID
	product *product
	first   uint64
}

// open begins a message. A sequence of 0 is left out.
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
		o.text("client_oid", "") // typed libraries need the key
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

// add appends a message of messagesOf. All but match and trade_cancel have the order's present
// size, so that size less remaining_size is what is filled.
func (out *messages) add(kind string, sequence uint64, e *book.Event) {
	o, lot := out.open(kind, sequence, e), out.product.Lot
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
		o.sizes(e, e.Leaves)
		o.text("reason", "STP")
		o.size("old_size", (e.Leaves+e.LastQty)*lot)
		o.size("new_size", e.Leaves*lot)
	case "done":
		o.sizes(e, e.Qty-e.Cum)
		o.doneReason("reason", e.Kind == book.Filled, e.Reason)
	}
	out.close(&o)
}

// doneAsListed appends the end of an order as the lists have it. After one of its trades was
// amended, that is a repetition.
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

// match has the maker's side. A client knows its own role by which fee rate is there.
func (o *object) match(e *book.Event) {
	o.trade(e)
	if e.Resting {
		o.text("side", sides[e.Side])
		o.id("maker_order_id", e.OrderID)
		o.text("taker_order_id", nobody)
		o.feeRate("maker_fee_rate", e)
		return
	}
	o.text("side", sides[1-e.Side])
	o.text("maker_order_id", nobody)
	o.id("taker_order_id", e.OrderID)
	o.feeRate("taker_fee_rate", e)
}

func (o *object) trade(e *book.Event) {
	o.number("trade_id", e.Match)
	o.price("price", e.LastPrice*o.product.Tick)
	o.size("size", e.LastQty*o.product.Lot)
}
