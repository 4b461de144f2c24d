package ws

import "exchange/marketdata/depth"

// Libraries keep a book of orders from the channel "full", and take each match off its maker. They
// fail if that maker is not in their book at the match's side and price. Some also require that it
// is the first order there. But some trades have no visible maker: those of hidden and all-or-none
// orders, of an iceberg's reserve, of a whole auction, and corrections.
//
// So the traded size enters the client's book directly before such a match, which takes it out
// again. That reveals only what the match reveals, and changes no price level of "level2".

// change is the effect of one feed message.
type change struct {
	depth.Change
	// For a trade without a visible maker, firstBid and firstAsk are the first visible orders at
	// the trade's price at that moment.
	firstBid, firstAsk front
}

// front is the first visible order of a price level. Its size is 0 if there is none.
type front struct{ ref, size uint64 }

// noteFronts must be called before the books get the next message.
func (c *change) noteFronts() {
	bid, _ := c.Book.First('B', c.Price)
	ask, _ := c.Book.First('S', c.Price)
	c.firstBid, c.firstAsk = front{bid.Ref, bid.Shares}, front{ask.Ref, ask.Shares}
}

// matchUnseen makes the events for the match r of the trade c, which has no visible maker. It
// returns the match's sequence number.
func (m *Market) matchUnseen(p *Product, r record, c *change) (sequence uint64) {
	// An auction has no maker's side, so its placeholder takes a side where it is the first order.
	r.asAsk = m.showsMakers && r.auction && c.firstBid.size > 0 && c.firstAsk.size == 0
	first, side := c.firstBid, r.side
	if side == 'S' || r.asAsk {
		first, side = c.firstAsk, 'S'
	}
	order := record{order: r.order, orderKind: r.orderKind, size: r.size, price: r.price, side: side, unseen: true}
	event := func(kind recordKind) {
		order.kind = kind
		m.event(p, order)
	}
	switch {
	case !m.showsMakers:
		return m.event(p, r)
	case first.size == 0: // A placeholder order rests for the length of the match.
		event(received)
		event(opened)
		sequence = m.event(p, r)
		order.size = 0
		event(filled)
		return sequence
	}
	// A placeholder would be last at this price, so the first order grows instead. Its owner must
	// not take the match for a fill, so appendMatch marks the match.
	order.order, order.orderKind, r.front = first.ref, byReference, first.ref
	order.before, order.size = first.size, first.size+r.size
	event(changed)
	sequence = m.event(p, r)
	// Programs that skip the match of an auction or a correction get the order's size from this.
	order.size = first.size
	event(changed)
	return sequence
}
