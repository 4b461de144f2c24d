package ws

import (
	"exchange/marketdata/itch"
)

// taker is the incoming order of the current command, as far as it can be inferred from the feed.
// It has traded with resting orders of one side, and may rest afterwards.
type taker struct {
	p     *Product
	maker byte // side of the resting orders
	kind  idKind
	id    uint64
	open  bool // true until the order is done or has entered the book
}

// translate turns the changes of a command into events of the WebSocket channel "full", in order:
//
//  1. An order that enters the book gets the events "received" and "open".
//  2. The first of a run of executions on one side reveals an incoming order. translate looks ahead
//     for that order's total size, and makes its "received" event.
//  3. Each execution is a "match". The resting order gets a "done" event if it is fully filled.
//  4. The incoming order gets an "open" event if its remainder rests. Otherwise it gets a "done"
//     event after its last match.
//  5. Each fill of an auction is a "change" of its order, and the whole auction is one "match".
//  6. A Broken Trade is a "trade_cancel", and a Trade directly after it is the correction. A Broken
//     Trade with a Cross Trade directly after it only restates an auction's volume, so these two
//     messages make no event.
//  7. A match that has no visible maker has further events around it (unseen.go).
//  8. A product's first event is "listed", so that no book has the sequence number 0. A library
//     takes that number for a missing book.
func (m *Market) translate() {
	var t taker
	for i := range m.changes {
		c := &m.changes[i]
		var p *Product
		if c.Book != nil {
			p = m.products[c.Book.Locate]
			m.involve(p)
		}
		switch c.Type {
		case itch.SystemEvent, itch.StockDirectory, itch.TradingAction:
			m.statusDirty, m.status, m.currencyList = true, nil, nil
			m.phaseChanged(p)
			if c.Type == itch.StockDirectory && p.sequence == 0 && m.showsMakers {
				m.event(p, record{kind: listed})
			}
		case itch.Imbalance, itch.AuctionCollar:
			p.auction.changed = true
		case itch.CrossTrade:
			m.finish(&t)
			if !m.followsBroken(i, itch.CrossTrade) {
				m.crossed(p, c)
			}
		case itch.BrokenTrade:
			m.finish(&t)
			if !m.followsBroken(i+1, itch.CrossTrade) {
				m.broken(p, i)
			}
		case itch.AddOrder, itch.AddOrderMPID:
			m.entered(&t, p, c.Ref, c)
		case itch.OrderExecuted, itch.ExecutedWithPrice, itch.Trade:
			if c.Unprinted {
				m.finish(&t)
				m.filledInAuction(p, c)
			} else if !m.followsBroken(i, itch.Trade) {
				m.executed(&t, p, i)
			}
		case itch.OrderCancel:
			m.reduced(p, c)
		case itch.OrderDelete:
			m.done(p, c.Ref, c.Side, c.Price, c.Shares, canceled)
			p.touch(c.Side, c.Price, -int64(c.Shares))
		case itch.OrderReplace:
			m.done(p, c.OldRef, c.Side, c.OrderPrice, c.OldShares, canceled)
			p.touch(c.Side, c.OrderPrice, -int64(c.OldShares))
			m.entered(&t, p, c.Ref, c)
		}
	}
	m.finish(&t)
}

// event gives an event its sequence number and stores it in the ring buffer of recent events. It
// also makes the event's frames for the WebSocket channels "full" and "matches", if they are
// enabled. It returns the sequence number.
func (m *Market) event(p *Product, r record) uint64 {
	p.sequence++
	r.prev, r.sequence = p.last, p.sequence
	r.time, r.locate = m.time, p.book.Locate
	r.begins = p.sequence == p.level2+1
	p.last = m.ring.add(&r)
	if r.kind == matched {
		p.lastMatch = p.last
	}
	if p.wanted[Full] {
		p.frames[Full] = m.appendEvent(p.frames[Full], Full, p, &r)
	}
	if r.ofTrades() && p.wanted[Matches] {
		p.frames[Matches] = m.appendEvent(p.frames[Matches], Matches, p, &r)
	}
	return p.sequence
}

// entered makes the events for an order that has entered the book. If the order is the remainder of
// the incoming order t, it already has its "received" event.
func (m *Market) entered(t *taker, p *Product, ref uint64, c *change) {
	if t.open && t.p == p && t.id == ref && t.kind == byReference {
		t.open = false
	} else {
		m.event(p, record{kind: received, order: ref, size: c.Shares, price: c.Price, side: c.Side})
	}
	m.event(p, record{kind: opened, order: ref, size: c.Shares, price: c.Price, side: c.Side})
	p.touch(c.Side, c.Price, int64(c.Shares))
}

// executed makes the events for the execution m.changes[i].
func (m *Market) executed(t *taker, p *Product, i int) {
	c := &m.changes[i]
	maker := c.Side
	if c.Type == itch.Trade {
		maker = m.makerOf(t, p, i)
	}
	if !t.open || t.p != p || t.maker != maker {
		m.finish(t)
		m.arrived(t, p, maker, i)
	}
	r := record{kind: matched, order: c.Ref, taker: t.id, takerKind: t.kind, trade: c.Match, size: c.Shares,
		price: c.Price, side: maker}
	if c.Type == itch.Trade {
		r.order, r.orderKind = c.Match, hidden
		m.addTrade(p, &r, m.matchUnseen(p, r, c))
		return
	}
	m.addTrade(p, &r, m.event(p, r))
	if c.Left == 0 {
		m.done(p, c.Ref, c.Side, c.OrderPrice, 0, filled)
	}
	p.touch(c.Side, c.OrderPrice, -int64(c.Shares))
}

// addTrade adds the trade of the match r, which has the given sequence number, to the product's
// history.
func (m *Market) addTrade(p *Product, r *record, sequence uint64) {
	p.traded = true
	p.trade = Trade{ID: r.trade, Price: r.price, Size: r.size, Maker: r.side, Time: m.time,
		Sequence: sequence, Auction: r.auction}
	p.history.add(p.trade)
}

// filledInAuction makes the events for a visible order that an auction has filled. They have the
// order's own price and not the auction price, so that they identify the level that changes.
func (m *Market) filledInAuction(p *Product, c *change) {
	m.event(p, record{kind: changed, order: c.Ref, size: c.Left, before: c.Left + c.Shares, price: c.OrderPrice,
		side: c.Side, auction: true})
	if c.Left == 0 {
		m.done(p, c.Ref, c.Side, c.OrderPrice, 0, filled)
	}
	p.touch(c.Side, c.OrderPrice, -int64(c.Shares))
}

// crossed handles the Cross Trade that ends an auction. If anything traded, it makes one match for
// the whole auction.
func (m *Market) crossed(p *Product, c *change) {
	p.auction.changed, p.auction.cross = true, &c.Change
	if c.Traded() {
		r := record{kind: matched, order: c.Match, orderKind: noOrder, taker: c.Match, takerKind: noOrder,
			trade: c.Match, size: c.Shares, price: c.Price, side: 'B', auction: true}
		m.addTrade(p, &r, m.matchUnseen(p, r, c))
	}
}

// followsBroken reports whether m.changes[i] has the message type typ, and comes directly after a
// Broken Trade of the same instrument.
func (m *Market) followsBroken(i int, typ byte) bool {
	return i > 0 && i < len(m.changes) && m.changes[i].Type == typ &&
		m.changes[i-1].Type == itch.BrokenTrade && m.changes[i-1].Book == m.changes[i].Book
}

// broken makes the events for the Broken Trade m.changes[i] and for its correction, if one follows.
// It also updates the product's history and last trade.
func (m *Market) broken(p *Product, i int) {
	c := m.cancelOf(p, m.changes[i].Match)
	p.history.cancel(&c)
	sequence := m.event(p, record{kind: tradeCancelled, order: c.match, trade: c.trade.ID, size: c.trade.Size,
		before: c.trade.Size + c.size, price: c.trade.Price, side: c.trade.Maker, auction: c.trade.Auction})
	if m.followsBroken(i+1, itch.Trade) {
		t := &m.changes[i+1]
		sequence = m.matchUnseen(p, record{kind: matched, order: c.match, orderKind: noOrder, taker: t.Match, takerKind: noOrder,
			trade: t.Match, size: t.Shares, price: t.Price, side: c.trade.Maker}, t)
		p.history.add(Trade{ID: t.Match, Price: t.Price, Size: t.Shares, Maker: c.trade.Maker, Time: m.time,
			Sequence: sequence, first: p.history.placeOf(&c)})
	}
	p.traded = true
	p.trade = p.history.lastTrade()
	p.trade.Sequence = sequence
	if p.trade.first != 0 {
		p.lastMatch = p.last
	}
	for r := m.ring.at(p.lastMatch); r != nil && (r.kind != matched || r.trade > p.trade.ID); r = m.ring.at(p.lastMatch) {
		p.lastMatch = r.prev
	}
}

// makerOf infers the side of the hidden resting order in the trade m.changes[i], because the feed
// does not reveal that side. It uses the incoming order's other matches, or the side on which the
// incoming order rests. If there is neither, it returns the message's side, which is always 'B'.
// The function hiddenSide (figures.go) must return the same side.
func (m *Market) makerOf(t *taker, p *Product, i int) byte {
	if t.open && t.p == p {
		return t.maker
	}
	for j := i + 1; j < len(m.changes); j++ {
		switch c := &m.changes[j]; {
		case c.Book != p.book, c.Unprinted:
		case c.Type == itch.OrderExecuted || c.Type == itch.ExecutedWithPrice:
			return c.Side
		case c.Type == itch.AddOrder || c.Type == itch.AddOrderMPID:
			return opposite(c.Side)
		}
	}
	return m.changes[i].Side
}

func opposite(side byte) byte {
	if side == 'B' {
		return 'S'
	}
	return 'B'
}

// arrived starts an incoming order at its first match, m.changes[i], and makes its "received"
// event. The following matches on the same side belong to this order. An order that then enters the
// book opposite the matched resting orders is its remainder. Orders that enter on the side of those
// resting orders are the next parts of iceberg orders.
func (m *Market) arrived(t *taker, p *Product, maker byte, i int) {
	*t = taker{p: p, maker: maker, kind: byMatch, id: m.changes[i].Match, open: true}
	r := record{kind: received, side: opposite(maker), unpriced: true}
scan:
	for j := i; j < len(m.changes); j++ {
		c := &m.changes[j]
		if c.Book != p.book {
			// A trade in another product, as in a mass quote, ends the incoming order.
			if m.showsMakers && (c.Traded() || c.Unprinted) {
				break
			}
			continue
		}
		if c.Unprinted || c.Type == itch.CrossTrade {
			break
		}
		switch c.Type {
		case itch.Trade:
			r.size += c.Shares
		case itch.OrderExecuted, itch.ExecutedWithPrice:
			if c.Side != maker {
				break scan
			}
			r.size += c.Shares
		case itch.AddOrder, itch.AddOrderMPID:
			if c.Side != maker {
				r.size += c.Shares
				r.price, r.unpriced = c.Price, false
				t.kind, t.id = byReference, c.Ref
				break scan
			}
		}
	}
	r.order, r.orderKind = t.id, t.kind
	m.event(p, r)
}

// finish makes the "done" event for an incoming order that did not rest. It does nothing if no
// incoming order is open.
func (m *Market) finish(t *taker) {
	if t.open {
		m.event(t.p, record{kind: filled, order: t.id, orderKind: t.kind, side: opposite(t.maker), unpriced: true})
	}
	t.open = false
}

// reduced makes the events for an order whose quantity was reduced without loss of priority.
func (m *Market) reduced(p *Product, c *change) {
	m.event(p, record{kind: changed, order: c.Ref, size: c.Left, before: c.Left + c.Shares, price: c.Price,
		side: c.Side})
	if c.Left == 0 {
		m.done(p, c.Ref, c.Side, c.Price, 0, canceled)
	}
	p.touch(c.Side, c.Price, -int64(c.Shares))
}

// done makes the "done" event for a resting order that has left the book. The parameter "left" is
// the order's unfilled size.
func (m *Market) done(p *Product, ref uint64, side byte, price uint32, left uint64, why recordKind) {
	m.event(p, record{kind: why, order: ref, size: left, price: price, side: side})
}
