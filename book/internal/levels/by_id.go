package levels

import (
	"math"
	"math/bits"

	"exchange/book/internal/table"
)

// idIndex has chains of slots by their orders' ids. Few clients name orders that way, so it has a
// session's orders only from the first search for one of them on, or once indexedFrom orders were
// open. A slot stays in its chain until it gets another order. The index is no part of the state:
// what a search finds does not depend on when the index was made.
type idIndex struct {
	heads   []uint32                  // by the id's lowest bits: the first slot; 0 or endOfChain: none
	behind  []uint32                  // by slot: the next one, or endOfChain; 0: the slot is in no chain
	indexed *[math.MaxUint16 + 1]bool // by session; nil: none is
	all     bool                      // all sessions are indexed
}

const (
	endOfChain = math.MaxUint32
	// indexedFrom bounds how many orders one command indexes.
	indexedFrom = 1 << 15
	// mostIDChains bounds the pages that it may be the first to write to.
	mostIDChains = 1 << 21
)

// newIDIndex makes an index for so many slots, in the memory of an old one if that fits.
func newIDIndex(slots int, old idIndex) idIndex {
	heads := min(mostIDChains, 1<<bits.Len(uint(slots)))
	return idIndex{heads: table.Make(heads, old.heads), behind: table.Make(slots, old.behind)}
}

func (x *idIndex) has(session uint16) bool { return x.all || x.indexed != nil && x.indexed[session] }

func (x *idIndex) head(id uint64) *uint32 { return &x.heads[id&uint64(len(x.heads)-1)] }

func (x *idIndex) link(slot uint32, id uint64) {
	head := x.head(id)
	x.behind[slot] = *head
	if *head == 0 {
		x.behind[slot] = endOfChain
	}
	*head = slot
}

func (x *idIndex) unlink(slot uint32, id uint64) {
	at := x.head(id)
	for *at != slot {
		at = &x.behind[*at]
	}
	*at, x.behind[slot] = x.behind[slot], 0
}

// SetID gives the new order in a slot, which is a session's, its id.
func (s *Store) SetID(slot uint32, o *Order, session uint16, id uint64) {
	if s.byID.indexed != nil {
		s.reindex(slot, session, id)
	}
	o.ID = id
}

func (s *Store) reindex(slot uint32, session uint16, id uint64) {
	if s.byID.behind[slot] != 0 {
		s.byID.unlink(slot, s.orders[slot].ID)
	}
	if s.byID.has(session) {
		s.byID.link(slot, id)
	}
}

// indexAllIfLarge is called when there are more orders than lately.
func (s *Store) indexAllIfLarge() {
	if !s.byID.all && s.used >= indexedFrom {
		s.byID.all = true
		s.index()
	}
}

// index adds sessions to those that are indexed, and links all their slots that are in no chain.
func (s *Store) index(sessions ...uint16) {
	x := &s.byID
	if x.indexed == nil {
		x.indexed = new([math.MaxUint16 + 1]bool)
	}
	for _, session := range sessions {
		x.indexed[session] = true
	}
	for slot, owner := range s.owners[:s.linked+1] {
		if owner != 0 && x.has(owner) && x.behind[slot] == 0 {
			x.link(uint32(slot), s.orders[slot].ID)
		}
	}
}

// FindID is the slot of a session's open order with an id, 0 if there is none.
func (s *Store) FindID(session uint16, id uint64) uint32 {
	x := &s.byID
	if !x.has(session) {
		s.index(session)
	}
	for slot := *x.head(id); slot != 0 && slot != endOfChain; slot = x.behind[slot] {
		if o := &s.orders[slot]; o.ID == id && s.Find(session, &o.Name) == slot {
			return slot
		}
	}
	return 0
}
