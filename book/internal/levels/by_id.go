package levels

import (
	"math"
	"math/bits"

	"exchange/book/internal/table"
)

// idIndex is a hash table that finds an order's slot (its index in the table of open orders) by its
// order id. Few clients refer to orders by order id, so the index is built lazily. A session's
// orders are added at the first search for one of them. The orders of all sessions are added when
// about indexedFrom orders are open.
//
// A freed slot stays in its chain until a new order takes the slot. The index is not part of the
// replicated state: the result of a search does not depend on when the index was built.
type idIndex struct {
	// heads has each chain's first slot, indexed by the lowest bits of the order id. An empty chain
	// has 0 or endOfChain.
	heads []uint32
	// next has, for each slot, the next slot in its chain or endOfChain. It has 0 if the slot is
	// not in a chain.
	next    []uint32
	indexed *[math.MaxUint16 + 1]bool // true for each indexed session; nil until the index is first built
	all     bool                      // true if the orders of all sessions are indexed
}

const (
	endOfChain = math.MaxUint32
	// indexedFrom is roughly the number of open orders at which all sessions become indexed (see
	// indexAllIfLarge). This limits how many orders a single command may have to add to the index.
	indexedFrom = 1 << 15
	// mostIDChains limits the size of idIndex.heads, and so the page faults that one command can
	// cause when it builds the index.
	mostIDChains = 1 << 21
)

// newIDIndex returns an empty index for the given number of slots. It reuses each table of old that
// has the right size.
func newIDIndex(slots int, old idIndex) idIndex {
	heads := min(mostIDChains, 1<<bits.Len(uint(slots)))
	return idIndex{heads: table.Make(heads, old.heads), next: table.Make(slots, old.next)}
}

func (x *idIndex) has(session uint16) bool { return x.all || x.indexed != nil && x.indexed[session] }

func (x *idIndex) head(id uint64) *uint32 { return &x.heads[id&uint64(len(x.heads)-1)] }

func (x *idIndex) link(slot uint32, id uint64) {
	head := x.head(id)
	x.next[slot] = *head
	if *head == 0 {
		x.next[slot] = endOfChain
	}
	*head = slot
}

func (x *idIndex) unlink(slot uint32, id uint64) {
	at := x.head(id)
	for *at != slot {
		at = &x.next[*at]
	}
	*at, x.next[slot] = x.next[slot], 0
}

// SetID sets the order id of the new order o, which is in the given slot and belongs to the given
// session. It also updates the index of order ids, if that index is in use.
func (s *Store) SetID(slot uint32, o *Order, session uint16, id uint64) {
	if s.byID.indexed != nil {
		s.reindex(slot, session, id)
	}
	o.ID = id
}

func (s *Store) reindex(slot uint32, session uint16, id uint64) {
	if s.byID.next[slot] != 0 {
		s.byID.unlink(slot, s.orders[slot].ID)
	}
	if s.byID.has(session) {
		s.byID.link(slot, id)
	}
}

// indexAllIfLarge adds the orders of all sessions to the index of order ids, once at least
// indexedFrom orders are open. So no later search has to add a large number of orders at once. It
// is called whenever the other index, that of client order ids, grows.
func (s *Store) indexAllIfLarge() {
	if !s.byID.all && s.used >= indexedFrom {
		s.byID.all = true
		s.index()
	}
}

// index marks the given sessions as indexed. It then adds to the chains every slot that belongs to
// an indexed session and is not yet in a chain.
func (s *Store) index(sessions ...uint16) {
	x := &s.byID
	if x.indexed == nil {
		x.indexed = new([math.MaxUint16 + 1]bool)
	}
	for _, session := range sessions {
		x.indexed[session] = true
	}
	for slot, owner := range s.owners[:s.linked+1] {
		if owner != 0 && x.has(owner) && x.next[slot] == 0 {
			x.link(uint32(slot), s.orders[slot].ID)
		}
	}
}

// FindID returns the slot of the session's open order with an order id, or 0 if there is no such
// order.
func (s *Store) FindID(session uint16, id uint64) uint32 {
	x := &s.byID
	if !x.has(session) {
		s.index(session)
	}
	for slot := *x.head(id); slot != 0 && slot != endOfChain; slot = x.next[slot] {
		if o := &s.orders[slot]; o.ID == id && s.Find(session, &o.Name) == slot {
			return slot
		}
	}
	return 0
}
