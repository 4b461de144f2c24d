package levels

import (
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/table"
)

// Marks are the flag bits of an order. The lowest four bits are its conditions, the next bit is
// HasTerms, and the highest three bits are its self-trade prevention mode.
type Marks uint8

const (
	// Unseen has the bits of the conditions hidden and all-or-none. An order with either bit does
	// not appear in the feed or in the depth.
	Unseen Marks = 1<<2 | 1<<3
	// HasTerms is set if the order uses the Terms of its slot.
	HasTerms Marks = 1 << 4
)

// Kind has the small fields that classify an order. It must be exactly 8 bytes long, because Word
// converts it to a uint64.
type Kind struct {
	Session, Instrument uint16
	Side, Type, TIF     uint8 // Side is 0 for a buy, 1 for a sell
	Marks               Marks
}

// Word packs the kind into 8 bytes, for clientid.Outcome.Kind.
func (k Kind) Word() uint64 { return *(*uint64)(unsafe.Pointer(&k)) }

// KindOf unpacks the result of Word.
func KindOf(word uint64) Kind { return *(*Kind)(unsafe.Pointer(&word)) }

// Core has the fields that every order uses. Snapshots store its bytes unchanged, so its layout is
// fixed. Quantities have 32 bits, as in the feed. Invariant: 0 < Open <= Qty while the order rests.
type Core struct {
	ID, Ref   uint64
	Price     int64 // the limit price in ticks; for the type book.Budget, the amount for the whole order
	Notional  int64 // the sum of price times quantity over the order's fills
	Open, Qty uint32
	Kind
}

// Order is an open order. It fills two cache lines: the first has the fields that matching uses,
// and the second has the client order id.
type Order struct {
	Core
	// Next and Prev are the slots of the neighbours in the price level's queue, or 0 at its ends.
	// Next also links the free slots and, in older cluster versions, the triggered stops.
	Next, Prev uint32
	Level      uint32
	// FeeBound is the highest fee rate that the order's fills can be charged, in millionths.
	FeeBound int32
	clientid.Entry
	// hash is the clientid.ChainHash of Name. sameChain is the slot of the next order in the same
	// hash chain, or 0 at the end of the chain.
	hash, sameChain uint32
}

// Terms has the fields that most orders do not need. Only orders with HasTerms use them.
type Terms struct {
	Stop, Trail int64 // the stop price and the trailing distance, in ticks
	Expire      int64 // in ns since the Unix epoch; 0 if the order never expires
	// ToldStop and ToldPrice are the stop price and the limit price in the order's latest event,
	// which normally was a report to the owner. The current prices may differ, because a trailing
	// stop moves without an event.
	ToldStop, ToldPrice int64
	// Display is an iceberg's display size, or 0 if the order is not an iceberg. Shown is the
	// quantity that the iceberg displays now.
	Display, Shown uint32
	// due is the order's position in the expiry heap, Store.due.
	due uint32
	// Older and Newer are the slots of the neighbours in a list of trailing stops, or 0 at its
	// ends.
	Older, Newer uint32
	Details      uint32 // the number under which package book stores the optional fields, or 0
	// Prevented is how many lots self-trade prevention has taken off the order. It is counted only
	// for OUCH orders.
	Prevented uint32
	// Valued keeps a waiting order from counting too little towards its participant's risk limits.
	// It is the price at which those limits valued the order when it began to wait for a trigger or
	// an auction. The order counts towards the participant's open value at no less than this price.
	//
	// Valued is 0 unless that price was above the order's own price, and the participant had a
	// limit on its open value or day value. It is in units of price, not in ticks. Snapshots and
	// hashes include it only if it is not 0.
	Valued uint32
}

// TermsOf is like Terms, but takes a pointer to the order. o must point into this store.
func (s *Store) TermsOf(o *Order) *Terms {
	return &s.terms[(uintptr(unsafe.Pointer(o))-uintptr(unsafe.Pointer(&s.orders[0])))/unsafe.Sizeof(*o)]
}

// SlotOf returns the slot of an order. o must point into this store.
func (s *Store) SlotOf(o *Order) uint32 {
	return uint32((uintptr(unsafe.Pointer(o)) - uintptr(unsafe.Pointer(&s.orders[0]))) / unsafe.Sizeof(*o))
}

// Take allocates a slot for an incoming order, and sets the order's session and client order id.
// The other fields may hold old values, so the caller must set them.
func (s *Store) Take(session uint16, id *clientid.ID) (slot uint32, o *Order) {
	slot, o = s.take()
	s.linkName(slot, o, session, id)
	return slot, o
}

func (s *Store) take() (slot uint32, o *Order) {
	if s.free == 0 {
		s.addFreeSlots(linkedAtOnce)
		if s.free == 0 {
			panic(table.Outgrown("limits.orders"))
		}
	}
	slot, o = s.free, &s.orders[s.free]
	s.free = o.Next
	s.used++
	return slot, o
}

// Release frees an order's slot, and removes the order's expiry time and client order id from the
// indexes. The order must already have been taken out of its price level's queue.
func (s *Store) Release(slot uint32) {
	o := &s.orders[slot]
	if o.Marks&HasTerms != 0 && s.terms[slot].Expire != 0 {
		s.SetExpire(slot, 0)
	}
	s.unlinkName(slot, o)
	o.Next, s.free = s.free, slot
	s.used--
}

// Slice returns how much of a resting order can trade before the next order at its price trades.
// This is the displayed part of an iceberg, and the whole open quantity of any other order.
func (s *Store) Slice(slot uint32) uint32 {
	o := &s.orders[slot]
	if o.Marks&HasTerms != 0 && s.terms[slot].Display != 0 {
		return s.terms[slot].Shown
	}
	return o.Open
}
