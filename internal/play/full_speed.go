package play

import "exchange/book"

// Another trader may take a recorded order, or get its fill. So the player usually waits for the
// reports of an execution before it sends a request that depends on them. That costs a round of
// replication for each trade.
//
// At speed Max, the player leaves out these waits at prices that its orders have already reached
// without meeting anybody. No order that rested before the replay can be there. After the first
// trade with another trader, or the market's first reject, the player always waits.

// bookSide is one side of an instrument's book.
type bookSide struct {
	instrument int
	side       book.Side
}

// noteReached records the price of an accepted order. An order that matches proves nothing, because
// the flow's own orders may fill it before it reaches its price.
func (p *player) noteReached(f *offer) {
	if !f.matches && !p.hasReached(f, f.side) {
		p.reached[bookSide{f.instrument, f.side}] = f.price
	}
}

func (p *player) hasReached(f *offer, side book.Side) bool {
	price, known := p.reached[bookSide{f.instrument, side}]
	return known && rank(side, price) >= rank(side, f.price)
}

// meetsNobody reports whether the player may assume that an order of a side, at the offer's price,
// trades with no other trader.
func (p *player) meetsNobody(f *offer, side book.Side) bool {
	return p.Speed == Max && p.result.WithOthers == 0 && !p.hadReject && p.hasReached(f, side)
}

// willBeFilled reports whether executions of the offer are in flight, and the player may assume
// that the offer gets their fills.
func (p *player) willBeFilled(f *offer) bool {
	return f.aimed > 0 && p.meetsNobody(f, opposite(f.side))
}
