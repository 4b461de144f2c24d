package play

import (
	"slices"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// The methods in this file send OUCH requests, under the session's lock. The argument counted says
// that Result.Orders has the first request already, because a step has asked for it.
//
// A Cancel and a Replace state a total, which includes the order's executions. So they are right
// whatever other traders take meanwhile, and they are safe to send again.

// raise adds what the market lacks of an offer's due quantity, at the end of the queue.
func (p *player) raise(f *offer, counted bool) {
	lacking := f.due() - f.placed()
	if lacking <= 0 {
		return
	}
	last := len(f.orders) - 1
	if last < 0 || f.orders[last].total+lacking > p.instruments[f.instrument].largestOrder() {
		p.enter(f, lacking, counted)
		return
	}
	o := f.orders[last]
	o.total += lacking
	q := client.OUCHOrder(ouch.ReplaceOrder, "", uint32(o.total), uint64(f.price))
	q.ClOrdID, q.OrigUserRefNum = p.mark, o.number
	o.replacement, o.counted = p.request(&q), counted
	p.byNumber[o.replacement] = o
}

// enter sends a quantity of an offer, in as many new orders as OUCH needs for it.
func (p *player) enter(f *offer, qty int64, counted bool) {
	for qty > 0 {
		part := min(qty, p.instruments[f.instrument].largestOrder())
		q := p.enterRequest(f, part)
		p.sent(&order{offer: f, number: p.request(&q), total: part, open: part, counted: counted})
		qty -= part
		counted = false
	}
}

func (p *player) enterRequest(f *offer, qty int64) ouch.Request {
	q := client.OUCHOrder(ouch.EnterOrder, "", uint32(qty), uint64(f.price))
	q.ClOrdID, q.Symbol, q.Side = p.mark, ouch.MakeSymbol(p.instruments[f.instrument].FeedSymbol), ouch.SideBuy
	if f.side == book.Sell {
		q.Side = ouch.SideSell
	}
	switch {
	case f.op == orderflow.Market:
		q.Price = ouch.MarketPrice
	case f.op == orderflow.IOC:
		q.TimeInForce = ouch.TIFImmediate
	case f.postOnly:
		q.Tags.Set(ouch.TagPostOnly, 'P')
	}
	return q
}

// lowerTo leaves at most a quantity of an offer in the market. It begins with the newest order.
func (p *player) lowerTo(f *offer, qty int64) {
	excess := f.placed() - qty
	for _, o := range slices.Backward(f.orders) {
		cut := min(excess, o.left())
		if cut <= 0 {
			continue
		}
		excess -= cut
		o.total -= cut
		if o.left() == 0 {
			o.total = 0
		}
		p.request(&ouch.Request{Type: ouch.CancelOrder, UserRefNum: o.number, Quantity: uint32(o.total)})
	}
}

// ask sends an Account Query. Its answer comes after the executions of the orders that are accepted
// by then. Orders in a busy instrument are accepted later, and need another query.
func (p *player) ask() {
	if !p.asking && (p.unasked || p.session.Initiator.Unanswered() == 0) {
		p.asking = true
		p.request(&ouch.Request{Type: ouch.AccountQuery})
	}
}

func (p *player) hasRoom() bool { return p.session.Initiator.Unanswered() < window }

func (p *player) request(q *ouch.Request) uint32 {
	p.unasked = q.Type != ouch.AccountQuery
	number, err := p.session.Initiator.Send(p.now, q)
	if err != nil {
		p.fail(err)
	}
	return number
}
