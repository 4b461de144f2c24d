package levels

import (
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/table"
)

// Marks are an order's conditions (lowest four bits), HasTerms, and its self-trade prevention.
type Marks uint8

const (
	// Unseen orders are not on the feed, nor in the depth: all-or-none and hidden ones.
	Unseen   Marks = 1<<2 | 1<<3
	HasTerms Marks = 1 << 4
)

// Kind is what an order never changes, but for its TIF and Marks.
type Kind struct {
	Session, Instrument uint16
	Side, Type, TIF     uint8 // Side is 0 for a buy, 1 for a sell
	Marks               Marks
}

// Word is the kind as an outcome keeps it, and KindOf reads that.
func (k Kind) Word() uint64   { return *(*uint64)(unsafe.Pointer(&k)) }
func KindOf(word uint64) Kind { return *(*Kind)(unsafe.Pointer(&word)) }

// Core is what every order has. Snapshots have it as it lies in memory. Quantities are 32 bits
// because the feed's are. Invariant while the order rests: 0 < Open <= Qty.
type Core struct {
	ID, Ref   uint64
	Price     int64 // its limit; of a Budget its sum
	Notional  int64 // sum of price x quantity over its fills
	Open, Qty uint32
	Kind
}

// Order is two cache lines: what matching touches, and the client id.
type Order struct {
	Core
	// Next and Prev are the neighbours in the level's queue (slots, 0: none). Next also links free
	// slots, and orders whose stop was reached.
	Next, Prev uint32
	Level      uint32
	// FeeBound is the highest rate that its fills are charged, in millionths.
	FeeBound int32
	clientid.Entry
	// hash is that of the Name, sameChain the next order (slot, 0: none) in its chain.
	hash, sameChain uint32
}

// Terms is what only the orders with HasTerms have.
type Terms struct {
	Stop, Trail int64 // ticks
	Expire      int64 // ns since the Unix epoch, 0: it does not
	// ToldStop and ToldPrice are the stop price and the limit that the owner was told last: a
	// trailing stop moves both without a word.
	ToldStop, ToldPrice int64
	// Display is how much is shown at a time, Shown what is now; 0: no iceberg.
	Display, Shown uint32
	// due is where it stands in the heap of what expires. Older and Newer are its neighbours among
	// the trailing stops (slots, 0: none).
	due          uint32
	Older, Newer uint32
	Details      uint32 // number of what its owner said besides, 0: nothing
	// Prevented is how many lots self-trade prevention has taken off an order of OUCH.
	Prevented uint32
	// Valued is the least price, in units, at which the order counts as open value. Snapshots and
	// hashes have it only if it is not 0.
	Valued uint32
}

// TermsOf is Terms for an order of the store that is known by its address.
func (s *Store) TermsOf(o *Order) *Terms {
	return &s.terms[(uintptr(unsafe.Pointer(o))-uintptr(unsafe.Pointer(&s.orders[0])))/unsafe.Sizeof(*o)]
}

// Take gives a slot for an order that comes in, and the order its id. Its other fields may have any
// values.
func (s *Store) Take(session uint16, id *clientid.ID) (slot uint32, o *Order) {
	slot, o = s.take()
	s.name(slot, o, session, id)
	return slot, o
}

func (s *Store) take() (slot uint32, o *Order) {
	if s.free == 0 {
		s.link(linkedAtOnce)
		if s.free == 0 {
			panic(table.Outgrown("limits.orders"))
		}
	}
	slot, o = s.free, &s.orders[s.free]
	s.free = o.Next
	s.used++
	return slot, o
}

// Release gives back the slot of an order that is in no ladder.
func (s *Store) Release(slot uint32) {
	o := &s.orders[slot]
	if o.Marks&HasTerms != 0 && s.terms[slot].Expire != 0 {
		s.SetExpire(slot, 0)
	}
	s.unname(slot, o)
	o.Next, s.free = s.free, slot
	s.used--
}

// Slice is how much of a resting order can trade before others at its price have their turn: what
// an iceberg shows, all of any other.
func (s *Store) Slice(slot uint32) uint32 {
	o := &s.orders[slot]
	if o.Marks&HasTerms != 0 && s.terms[slot].Display != 0 {
		return s.terms[slot].Shown
	}
	return o.Open
}
