package web

import "exchange/book"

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
	case e.Kind == book.Filled && e.Leaves == 0 && e.Code != book.Correction:
		return [2]string{"match", "done"}
	case e.Kind == book.Filled:
		return [2]string{"match"}
	case e.Kind == book.Reduced:
		return [2]string{"change"}
	case e.Kind == book.Cancelled:
		return [2]string{"done"}
	case e.Kind == book.TradeCancelled:
		return [2]string{"trade_cancel"}
	}
	return [2]string{}
}

func appendMessage(dst []byte, kind string, sequence uint64, e *book.Event, p *product, participant string) []byte {
	o := openObject(dst, p)
	o.text("type", kind)
	o.time("time", e.Time)
	o.number("sequence", sequence)
	o.owner(participant)
	o.clientOID(&e.ClientID)
	if kind == "match" {
		o.match(e)
		return o.close()
	}
	o.id("order_id", e.OrderID)
	o.text("side", sides[e.Side])
	if kind == "trade_cancel" {
		o.trade(e)
		return o.close()
	}
	o.price("price", e.Price*p.Tick)
	switch kind {
	case "received", "activate":
		o.text("order_type", typeOf(e.Type))
		o.size("size", e.Qty*p.Lot)
		if e.StopPrice != 0 {
			o.text("stop_type", stops[e.Side])
			o.price("stop_price", e.StopPrice*p.Tick)
		}
	case "open":
		o.size("remaining_size", e.Leaves*p.Lot)
	case "change":
		o.text("reason", "STP")
		o.size("old_size", (e.Leaves+e.LastQty)*p.Lot)
		o.size("new_size", e.Leaves*p.Lot)
	case "done":
		o.doneReason("reason", e.Kind == book.Filled, e.Reason)
		o.size("remaining_size", (e.Qty-e.Cum)*p.Lot)
	}
	return o.close()
}

// match has the maker's side. A client knows its own role by which fee rate is there.
func (o *object) match(e *book.Event) {
	if o.trade(e); e.Resting {
		o.text("side", sides[e.Side])
		o.id("maker_order_id", e.OrderID)
		o.text("taker_order_id", nobody)
		o.text("maker_fee_rate", "0")
		return
	}
	o.text("side", sides[1-e.Side])
	o.text("maker_order_id", nobody)
	o.id("taker_order_id", e.OrderID)
	o.text("taker_fee_rate", "0")
}

func (o *object) trade(e *book.Event) {
	o.number("trade_id", e.Match)
	o.price("price", e.LastPrice*o.product.Tick)
	o.size("size", e.LastQty*o.product.Lot)
}
