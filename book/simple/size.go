package simple

import (
	"fmt"
	"maps"

	"exchange/book"
)

// The tables of a market have a fixed size. So that memory follows the open orders, a Book begins
// with a small market, and restores a snapshot of it into a larger or a smaller one when needed.
// The snapshot has the whole state, so no order notices the move.

const (
	// leastRoom is how many orders fit into the smallest market.
	leastRoom = 32
	// A market shrinks when it has room for more than shrinkRatio times its open orders.
	shrinkRatio = 8
	// A book that fills and empties quickly must not spend its time on moves. So it may shrink
	// freeShrinks times, and then once for every shrinkEvery commands.
	freeShrinks, shrinkEvery = 16, 1 << 14
)

// size says how large the market is.
type size struct {
	// The field capacity is the most open orders that the Book accepts. The field room is the most
	// that fit into the present market. Between calls, the market always has room for one more
	// order, because even an order that cannot rest needs a place while its matching is paused.
	capacity, room int
	// The market is too large if it has fewer open orders than shrinkBelow.
	shrinkBelow int
	shrinks     uint64
}

// fit resizes the market if it is full or mostly empty. Each call that changes orders ends with it.
func (s *session) fit() {
	switch open := s.market.Resting(); {
	case open >= s.room:
		s.resize(2 * open)
	case open < s.shrinkBelow && s.shrinks < freeShrinks+s.market.Index()/shrinkEvery:
		s.shrinks++
		s.resize(2 * open)
	}
}

// resize moves the state into a market with room for the given number of orders. It also drops the
// buffers, which may have grown with the old market.
func (s *session) resize(room int) {
	s.forget()
	m, err := book.RestoreMarket(s.setRoom(room), s.market.AppendSnapshot(nil))
	if err != nil {
		panic(fmt.Sprintf("invariant violated: %d orders do not fit into a market for %d: %v",
			s.market.Resting(), s.room, err))
	}
	s.market, s.events, s.waiting = m, nil, maps.Collect(maps.All(s.waiting))
}

// setRoom sets the room as near to the given value as the bounds allow, and returns the limits of
// such a market.
func (s *session) setRoom(room int) book.Limits {
	s.room, s.shrinkBelow = min(max(room, leastRoom), s.capacity+1), 0
	if s.room > leastRoom {
		s.shrinkBelow = s.room / shrinkRatio
	}
	sessions := int(sessionOf(s.lastID, Sell))
	return book.Limits{Orders: s.room, PriceNodes: mostNodes(s.room), Participants: len(participants),
		Sessions: sessions, Channels: sessions}
}

// mostNodes returns how many price nodes the given number of orders can need, so that the nodes
// never run out. Each side has a tree for its ordinary orders, its all-or-none orders and its
// stops. A price has 31 bits, and each layer of a tree covers 6 of them. An order needs at most one
// node in each layer, and the higher layers have few nodes.
func mostNodes(orders int) int {
	const trees, priceBits, layerBits = 6, 31, 6
	nodes := 64 // for the queues of unfinished matching, and the nodes that the market keeps free
	for bits := priceBits; bits > 0; bits -= layerBits {
		nodes += min(orders, trees<<max(bits-layerBits, 0))
	}
	return nodes
}
