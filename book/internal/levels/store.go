// Package levels stores the open orders of all instruments: in queues at price levels, the levels
// in ladders, with indexes by client id and by expiry. Store is the whole of it, with its snapshot
// section and its hash. The package knows no protocol and no matching rule.
//
// An order is named by its slot and a level by its index. Both begin at 1, are reused, and are no
// part of the state. Callers change an order's links and open quantity only through this package
// while the order is in a ladder.
package levels

import (
	"unsafe"

	"exchange/book/internal/table"
)

// Store holds orders, levels and ladders in tables without pointers.
type Store struct {
	orders []Order
	terms  []Terms
	levels []Level // as many as orders, so there is always one for an order that rests
	// free and freeLevel are the first unused ones; those behind linked never were used.
	free, freeLevel uint32
	used, linked    int
	nodes           nodePool
	ladders         [][Ladders]Ladder // by instrument, from 1
	byName          table.Chains
	// owners is by slot the session of its order, or of the last one that it had, or 0.
	owners []uint16
	due    []uint32 // expiry.go
	byID   idIndex
	asked  askedTables
}

// OrderBytes is the memory of an order: with its level, its chains, its place among those that
// expire, and its owner.
const OrderBytes = int64(unsafe.Sizeof(Order{})+unsafe.Sizeof(Terms{})+unsafe.Sizeof(Level{})) + 4*(chainsPerOrder+2) + 2

// NewStore makes a store, in the memory of an old one if that fits. It has one slot more than
// orders may rest: the incoming order's.
func NewStore(resting, nodes, instruments int, old *Store) Store {
	n := resting + 2
	s := Store{
		orders: table.Make(n, old.orders), terms: table.Make(n, old.terms), levels: table.Make(n, old.levels),
		nodes: newNodePool(nodes, old.nodes), ladders: make([][Ladders]Ladder, 1, instruments+1),
		byName: table.NewChains(chainsPerOrder*n, old.byName), owners: table.Make(n, old.owners),
		due: table.Make(n, old.due[:cap(old.due)])[:0], byID: newIDIndex(n, old.byID),
	}
	s.byName.Reset(0)
	return s
}

// Touch writes once to the memory for so many orders, in a store that was not used.
func (s *Store) Touch(orders int) {
	s.link(max(0, orders-s.linked))
	clear(s.terms[:min(orders, len(s.terms))])
	clear(s.owners[:min(orders, len(s.owners))])
	clear(s.byName.Heads[:min(chainsPerOrder*orders, len(s.byName.Heads))])
}

// linkedAtOnce is how many slots become free at a time. It is small, because the order that finds
// no free slot waits for that.
const linkedAtOnce = 16

// link frees so many slots and levels that were never used, as far as there are any.
func (s *Store) link(n int) {
	last := min(s.linked+n, len(s.orders)-1)
	for i := last; i > s.linked; i-- {
		s.orders[i], s.levels[i] = Order{Next: s.free}, Level{Worse: s.freeLevel}
		s.free, s.freeLevel = uint32(i), uint32(i)
	}
	s.linked = last
}

// AddInstrument makes the ladders of the next instrument.
func (s *Store) AddInstrument() { s.ladders = append(s.ladders, [Ladders]Ladder{}) }

// Len is how many slots are taken.
func (s *Store) Len() int { return s.used }

// At, Terms and Level give what is stored. Slot 0 and level 0 have no price, id or orders.
func (s *Store) At(slot uint32) *Order     { return &s.orders[slot] }
func (s *Store) Terms(slot uint32) *Terms  { return &s.terms[slot] }
func (s *Store) Level(index uint32) *Level { return &s.levels[index] }

// Of gives an instrument's ladders.
func (s *Store) Of(instrument uint16) *[Ladders]Ladder { return &s.ladders[instrument] }

// First is the order that stands first in a ladder, 0 if there is none.
func (s *Store) First(l *Ladder) uint32 { return s.levels[l.Best].Head }

// After is the order behind another in a ladder, over levels, 0 if it is the last.
func (s *Store) After(slot uint32) uint32 {
	o := &s.orders[slot]
	if o.Next != 0 {
		return o.Next
	}
	return s.levels[s.levels[o.Level].Worse].Head
}

// All yields the orders of all ladders, each ladder in the order in which they would trade.
func (s *Store) All(yield func(slot uint32) bool) {
	for i := range len(s.ladders) * Ladders {
		for slot := s.First(&s.ladders[i/Ladders][i%Ladders]); slot != 0; slot = s.After(slot) {
			if !yield(slot) {
				return
			}
		}
	}
}

// KeepNodes sets how many nodes of the ladders are beyond the bounds; negative: are missing.
func (s *Store) KeepNodes(n int) { s.nodes.kept = n }

// HasRoom tells whether a new level is within the bounds, wherever its price is. LastRoom tells
// whether it would find its nodes in the reserve behind the bounds.
func (s *Store) HasRoom() bool  { return s.nodes.room() }
func (s *Store) LastRoom() bool { return s.nodes.last(s.nodes.kept) }

// NodesLeft returns how many price nodes are free within the bounds, besides those that HasRoom
// keeps.
func (s *Store) NodesLeft() int { return len(s.nodes.free) - s.nodes.kept - 4*LadderHeight }
