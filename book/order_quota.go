package book

import "exchange/internal/planted"

// No participant can fill the book for the others: its share of Limits.Orders is as many open
// orders as there are places left. So one that enters all it can gets half of the places, two get a
// third each, and what is left is always as much as the one with the most orders has. Whoever has
// few notices nothing of that before the book is nearly full. From placesBehaviour on.

// placesUsed reports whether the participant of a session has its share of open orders.
func (m *Market) placesUsed(session uint16) bool {
	resting := int(m.counters.resting)
	left := m.most - resting
	return m.rules.sharesOpenOrders() && resting >= left && m.sessions.OpenOrders(session) >= left
}

// An auction's price takes time in proportion to the price levels that cross. So beyond mostLevels
// on a side, only a participant with fewer than fewOrders in the instrument may add a level.
const (
	mostLevels = 1 << 17
	fewOrders  = 1 << 12
)

// levelsUsed reports whether an order that is to rest needs a level that its participant may not
// add.
func (m *Market) levelsUsed(o *order) bool {
	return m.orders.Of(o.Instrument)[o.Side&1].Levels >= mostLevels && m.addsLevel(o) ||
		m.orders.NodesLeft() < m.fewNodes && m.addsNode(o)
}

// The price nodes of all ladders are one table. An order far from all others takes up to six nodes,
// and most orders take none. Once half of the table is used, a participant may add no node while
// it has as many open orders as there are nodes left. So one firm leaves a seventh of the table.

// nodesUsed reports whether the participant of a session has its share of the price nodes.
func (m *Market) nodesUsed(session uint16) bool {
	left := m.orders.NodesLeft()
	return left < m.fewNodes && m.accountOf(session).orders >= int64(left) && m.rules.sharesPriceNodes() &&
		!planted.Bug("price nodes have no shares")
}

// addsNode reports whether an order that is to rest may need a node that its participant may not
// add. Only displayed prices count as neighbours, so that the answer does not reveal the others.
func (m *Market) addsNode(o *order) bool {
	return m.nodesUsed(o.Session) &&
		(restingLadder(o) != o.Side || !m.orders.ShowsNear(o.Instrument, o.Side, o.Price))
}

// addsLevel takes a hidden level for a new one, so that the answer does not reveal it.
func (m *Market) addsLevel(o *order) bool {
	own := m.venue.of[o.Instrument].positions.Get(m.sessions.All[o.Session].Participant).Orders
	return m.rules.sharesLevels() && own >= fewOrders && restingLadder(o) == o.Side &&
		m.orders.Level(m.orders.LevelAt(o.Instrument, o.Side, o.Price)).Seen == 0
}
