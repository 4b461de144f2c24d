package book

import "exchange/book/internal/levels"

// All-or-none. An order with this condition trades its whole open quantity in one go, as the
// incoming or the resting order, or nothing of it. It is not shown, and nobody waits for it:
//
//  1. An incoming order meets, at each price, first the book and then the all-or-none orders that
//     waited there, the longest first. One that is larger than what the incoming order has left is
//     passed over, and is not looked at again for this order, which goes on to worse prices and may
//     come to rest at a price that crosses it. So the book that is shown is never locked nor
//     crossed, and is always traded with first.
//  2. An all-or-none order comes in only if a dry run of that very matching fills it. If not, it
//     waits.
//  3. Whenever an order comes to rest, the waiting ones of the other side are tried, best price and
//     longest first, once each: one that can be filled now comes in as if it were new, and trades
//     at the resting orders' prices. One whose quantity was lowered is tried too.
//
// No other combination of orders is searched for: price and time decide, not size.

// retry tries the all-or-none orders of one side again, each once.
func (m *Market) retry(instrument uint16, side Side) {
	l := &m.orders.Of(instrument)[levels.AllOrNones+side]
	if l.Best == 0 || !m.trades(instrument) {
		return
	}
	// Those tried leave the ladder only by trading, and then are all that leaves it on this side.
	for s := m.orders.First(l); s != 0; {
		next := m.orders.After(s)
		m.tryAgain(s)
		s = next
	}
}

// tryAgain lets an all-or-none order that waits come in, if it can be filled.
func (m *Market) tryAgain(slot uint32) {
	if qty, _ := m.available(m.order(slot)); qty < m.order(slot).Open {
		return
	}
	m.withdraw(slot)
	m.settle(slot, m.match(slot))
}
