package play

import (
	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// The player calls the methods in this file under the session's lock.

// send makes a step's requests. It returns false if the step has to wait for reports.
func (p *player) send(i *ouch.Initiator, now int64, s *step) bool {
	switch s.op {
	case opUnknown:
		p.result.Unknown++
		return true
	case opHidden:
		p.result.Hidden++
		return true
	case opRecorded:
		p.result.RecordedTrades++
		p.result.RecordedVolume += uint64(max(s.qty, 0) / p.instruments[s.instrument].Lot)
		return true
	case opNotStale:
		p.result.Stale--
		return true
	case opStale:
		p.result.Stale++
		fallthrough
	case opSweep:
		if o := p.live(s.id); o != nil {
			p.lower(i, now, o, 0)
		}
		return true
	case opLevel:
		return p.setLevel(i, now, s)
	case orderflow.IOC:
		return p.execute(i, now, *s)
	case orderflow.Add, orderflow.Market:
		p.enter(i, now, s, s.id)
		p.result.Orders++
		return true
	}
	o := p.live(s.id)
	switch {
	case o == nil:
		p.result.Gone++
	case s.op == orderflow.Replace && p.inDoubt(o): // only a live order's replacement is entered
		p.ask(i, now)
		return false
	case s.op == orderflow.Reduce && p.instruments[o.instrument].quantityFault(s.qty) != "":
		p.reject(p.instruments[o.instrument].quantityFault(s.qty))
	case s.op == orderflow.Reduce:
		o.asked++
		p.lower(i, now, o, max(o.total-s.qty, 0))
	default:
		o.asked++
		p.lower(i, now, o, 0)
		if s.op == orderflow.Replace {
			p.enter(i, now, s, s.newID)
		}
	}
	p.result.Orders++
	return true
}

// enter sends a new order. It returns false if the instrument cannot express the order.
func (p *player) enter(i *ouch.Initiator, now int64, s *step, id uint64) bool {
	if fault := p.instruments[s.instrument].fault(s); fault != "" {
		p.reject(fault)
		return false
	}
	o := &order{id: id, instrument: s.instrument, side: s.side, market: s.op == orderflow.Market, price: s.price,
		total: s.qty, open: s.qty}
	q := client.OUCHOrder(ouch.EnterOrder, "", uint32(s.qty), uint64(s.price))
	q.ClOrdID, q.Symbol, q.Side = p.mark, ouch.MakeSymbol(p.instruments[s.instrument].FeedSymbol), ouch.SideBuy
	if s.side == book.Sell {
		q.Side = ouch.SideSell
	}
	if o.market {
		q.Price = ouch.MarketPrice
	} else if s.op == orderflow.IOC {
		q.TimeInForce = ouch.TIFImmediate
	}
	o.number = p.request(i, now, &q)
	p.sent(o)
	return true
}

// lower gives an order a lower total. A total includes the executions, so it is right whatever
// reports are on the way, and it is safe to send again.
func (p *player) lower(i *ouch.Initiator, now int64, o *order, total int64) {
	o.total = total
	p.request(i, now, &ouch.Request{Type: ouch.CancelOrder, UserRefNum: o.number, Quantity: uint32(total)})
}

func (p *player) request(i *ouch.Initiator, now int64, q *ouch.Request) uint32 {
	number, err := i.Send(now, q)
	if err != nil {
		p.fail(err)
	}
	return number
}

// execute sends an IOC order, which may stand for a recorded execution. If other traders have taken
// from the recorded order, the rest of the execution would fill the recorded orders behind it. The
// file has no such trade, so that rest is left out.
func (p *player) execute(i *ouch.Initiator, now int64, s step) bool {
	o, left := p.live(s.target), int64(0)
	if o != nil && s.queued {
		filled, known := p.filled(o)
		if !known {
			p.ask(i, now)
			return false
		}
		left = o.total - filled
	}
	p.result.Orders++
	if s.queued && left <= 0 {
		p.result.Gone++
		return true
	}
	if s.queued {
		s.qty = min(s.qty, left)
	}
	if p.enter(i, now, &s, s.id) && o != nil {
		o.aimed += s.qty
	}
	return true
}

// setLevel makes the open quantity of a level's order that of the step.
func (p *player) setLevel(i *ouch.Initiator, now int64, s *step) bool {
	if o := p.live(s.id); o != nil {
		filled, known := p.filled(o)
		switch left := o.total - filled; {
		case !known:
			p.ask(i, now)
			return false
		case left == s.qty:
			return true
		case left > s.qty:
			p.result.Orders++
			p.lower(i, now, o, filled+s.qty)
			return true
		}
		p.lower(i, now, o, 0)
	}
	p.result.Orders++
	p.enter(i, now, s, s.id)
	return true
}
