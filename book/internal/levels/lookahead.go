package levels

import (
	"unsafe"

	"exchange/internal/prefetch"
)

// In a large market, a command touches about ten distant places in memory, and most of them are
// found only through one another. For example, a hash chain leads to an order, and the order leads
// to its neighbours and its level. With hundreds of thousands of resting orders, these cache misses
// take most of a command's time.
//
// So when the caller has a batch of commands, it prefetches memory for the commands that follow the
// current one. It does this in four steps, and executes other commands between the steps. Each step
// therefore finds in the cache what the previous step has prefetched.
//
// For a request about an open order, such as a cancel, the steps prefetch:
//  1. the head of the hash chain of the order's client order id;
//  2. the first order in that chain;
//  3. the second order in that chain, if the first order has a different hash;
//  4. the order's level, and its neighbours in the queue.
//
// For a new order, the steps prefetch:
//  1. the head of the hash chain of its client order id, and the roots of the instrument's bids and
//     asks (the two InBook ladders);
//  2. the leaf for its price in the tree of price levels, and the best level of the other side if
//     the order crosses that level;
//  3. the level at its price, and the first order that it will trade with;
//  4. the order that it will be queued after, and the hash chain of the order that it will trade
//     with.
//
// Prefetching does not affect the replicated state. A command that executes between two steps may
// change what a step has found, and then the prefetch is merely wasted.

// Ahead holds what the prefetch steps know about a command that has not been executed yet. The
// caller sets the exported fields.
type Ahead struct {
	Hash uint32 // the clientid.ChainHash of the order that the command enters or refers to
	// Names is true if the command refers to an open order, as a cancel does. Enters is true if it
	// enters a new order, and Instrument and Side must then be valid.
	Names, Enters bool
	AnyPrice      bool
	Side          uint8
	Instrument    uint16
	Price         int64

	slot uint32 // the order that the request refers to, or another in its hash chain; 0 if unknown
	// The field meets is the price level that a new order will trade with first, or 0 if there is
	// none. ForeseeNext replaces it with the slot of that level's first order.
	meets uint32
	leaf  *uint32 // points to the entry for the new order's price in the tree of price levels
	level uint32  // the level at which the new order would rest; 0 if unknown
}

// ForeseeChains is prefetch step 1. It prefetches the head of the order's hash chain. For a new
// order, it also prefetches the roots of the instrument's bids and asks.
func (s *Store) ForeseeChains(a *Ahead) {
	prefetch.One(s.byName.Head(a.Hash))
	if a.Enters {
		l := &s.ladders[a.Instrument]
		prefetch.Two(unsafe.Pointer(&l[InBook]), unsafe.Pointer(&l[InBook+1]))
	}
}

// ForeseeOrder is prefetch step 2. For a new order, it prefetches the leaf for its price in the
// tree of price levels, and the level that it will trade with. For a request about an open order,
// it prefetches the first order in the hash chain.
func (s *Store) ForeseeOrder(a *Ahead) {
	switch {
	case a.Enters:
		l, key := &s.ladders[a.Instrument], KeyOf(a.Side, a.Price)
		if other := &l[InBook+1-a.Side]; key <= other.reach || a.AnyPrice {
			a.meets = other.Best
			prefetch.One(&s.levels[a.meets])
		}
		a.leaf = &s.nodes.nodes[s.nodes.leaf(&l[InBook+a.Side], key)].child[key&digitMask]
		prefetch.One(a.leaf)
	case a.Names:
		a.slot = s.prefetchOrder(*s.byName.Head(a.Hash))
	}
}

func (s *Store) prefetchOrder(slot uint32) uint32 {
	prefetch.Two(unsafe.Pointer(&s.orders[slot]), unsafe.Pointer(&s.orders[slot].Name))
	return slot
}

// ForeseeNext is prefetch step 3. For a new order, it prefetches the order's own level and the
// first order that it will trade with. For a request, it prefetches the second order in the hash
// chain if the first one has a different hash.
func (s *Store) ForeseeNext(a *Ahead) {
	switch {
	case a.Enters:
		if a.meets != 0 {
			a.meets = s.prefetchOrder(s.levels[a.meets].Head)
		}
		if int(*a.leaf) < len(s.levels) { // since step 2, the leaf may have been reused as an inner node
			a.level = *a.leaf
			prefetch.One(&s.levels[a.level])
		}
	case a.slot != 0 && s.orders[a.slot].hash != a.Hash:
		a.slot = s.prefetchOrder(s.orders[a.slot].sameChain)
	}
}

// ForeseeNeighbours is prefetch step 4. For a new order, it prefetches the last visible order at
// its price, and the index entries of the order that it will trade with. For a request, it
// prefetches the order's neighbours and level.
func (s *Store) ForeseeNeighbours(a *Ahead) {
	switch {
	case a.Enters:
		if a.meets != 0 {
			prefetch.Two(unsafe.Pointer(s.byName.Head(s.orders[a.meets].hash)), unsafe.Pointer(&s.owners[a.meets]))
		}
		prefetch.One(&s.orders[s.levels[a.level].LastSeen])
	case a.slot != 0:
		o := &s.orders[a.slot]
		prefetch.Two(unsafe.Pointer(&s.orders[o.Prev]), unsafe.Pointer(&s.orders[o.Next]))
		// After a cancel, the next new order reuses this slot and writes to its entry in s.owners.
		prefetch.Two(unsafe.Pointer(&s.levels[o.Level]), unsafe.Pointer(&s.owners[a.slot]))
	}
}
