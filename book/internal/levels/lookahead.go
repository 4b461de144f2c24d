package levels

import (
	"unsafe"

	"exchange/book/internal/table"
)

// What a command touches of a large market lies in some ten places of memory far from each other,
// and most are found only through one another: a name's chain, the order in it, that order's
// neighbours and level; or a price's way down its ladder. Waiting for each in turn is most of the
// time that a command takes once hundreds of thousands of orders rest. When commands come in
// numbers, the caller asks for what those behind the present one will touch, one step of the way at
// a time, so that no step waits for what the one before has asked for:
//
//  1. the places of its ids: its own in the table of ids, and the head of the chain of the order it
//     names; on its way in, its ladders
//  2. the first order of that chain; on its way in, the leaf of its ladder, and the level of those
//     that it will trade with
//  3. the next one of the chain, if that is not it; on its way in, the level it will stand at, and
//     the order it will meet first
//  4. the order's neighbours and level; on its way in, the order it will stand behind, and the
//     chain of who it meets
//
// Nothing of it is part of the state: between a step and the next another command may change all
// that was found, and then it was in vain.

// Ahead is what is known of a request before its turn. The caller fills the exported fields.
type Ahead struct {
	Hash uint32 // clientid.ChainHash of the order that it names, or enters
	// Names: it is about an open order. Enters: it enters one in an Instrument that has ladders.
	Names, Enters bool
	AnyPrice      bool
	Side          uint8
	Instrument    uint16
	Price         int64

	slot uint32 // the order it names, or one of the same chain, 0 if none is known
	// the level of those that one on its way in will trade with, then the first of them; 0 if none
	meets uint32
	leaf  *uint32 // where its level will be found
	level uint32  // where it will stand, 0 if it is not known
}

// ForeseeChains is step 1.
func (s *Store) ForeseeChains(a *Ahead) {
	table.PrefetchOne(s.byName.Head(a.Hash))
	if a.Enters {
		l := &s.ladders[a.Instrument]
		table.Prefetch(unsafe.Pointer(&l[InBook]), unsafe.Pointer(&l[InBook+1]))
	}
}

// ForeseeOrder is step 2.
func (s *Store) ForeseeOrder(a *Ahead) {
	switch {
	case a.Enters:
		l, key := &s.ladders[a.Instrument], KeyOf(a.Side, a.Price)
		if other := &l[InBook+1-a.Side]; key <= other.reach || a.AnyPrice {
			a.meets = other.Best
			table.PrefetchOne(&s.levels[a.meets])
		}
		a.leaf = &s.nodes.nodes[s.nodes.leaf(&l[InBook+a.Side], key)].child[key&digitMask]
		table.PrefetchOne(a.leaf)
	case a.Names:
		a.slot = s.prefetchOrder(*s.byName.Head(a.Hash))
	}
}

func (s *Store) prefetchOrder(slot uint32) uint32 {
	table.Prefetch(unsafe.Pointer(&s.orders[slot]), unsafe.Pointer(&s.orders[slot].Name))
	return slot
}

// ForeseeNext is step 3.
func (s *Store) ForeseeNext(a *Ahead) {
	switch {
	case a.Enters:
		if a.meets != 0 {
			a.meets = s.prefetchOrder(s.levels[a.meets].Head)
		}
		if int(*a.leaf) < len(s.levels) { // the leaf may have become a node that has nodes
			a.level = *a.leaf
			table.PrefetchOne(&s.levels[a.level])
		}
	case a.slot != 0 && s.orders[a.slot].hash != a.Hash:
		a.slot = s.prefetchOrder(s.orders[a.slot].sameChain)
	}
}

// ForeseeNeighbours is step 4.
func (s *Store) ForeseeNeighbours(a *Ahead) {
	switch {
	case a.Enters:
		if a.meets != 0 {
			table.Prefetch(unsafe.Pointer(s.byName.Head(s.orders[a.meets].hash)), unsafe.Pointer(&s.owners[a.meets]))
		}
		table.PrefetchOne(&s.orders[s.levels[a.level].LastSeen])
	case a.slot != 0:
		o := &s.orders[a.slot]
		table.Prefetch(unsafe.Pointer(&s.orders[o.Prev]), unsafe.Pointer(&s.orders[o.Next]))
		// the next order will have its slot
		table.Prefetch(unsafe.Pointer(&s.levels[o.Level]), unsafe.Pointer(&s.owners[a.slot]))
	}
}
