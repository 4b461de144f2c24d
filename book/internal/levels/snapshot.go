package levels

import (
	"iter"
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// StoredBytes is the size of an order in a snapshot, without its Terms. StoredTermsBytes is the
// most that its Terms add.
const (
	StoredBytes      = int64(unsafe.Sizeof(Core{})) + clientid.Len + 1 + 8 + 4
	StoredTermsBytes = 7*8 + 4
)

// withValued is a flag in the byte that says which Ladder an order is in. If it is set,
// Terms.Valued follows the order's other terms in the snapshot.
const withValued = 1 << 7

// namedAtOnce is how many restored orders are added to the index of client order ids in one batch.
const namedAtOnce = 64

// Code writes or reads the snapshot section of the open orders. The section lists the orders of one
// Ladder after another, such as an instrument's bids, in order of priority.
//
// When Code reads, the parameter open is the expected number of orders, and sizes the index of
// client order ids. Format 1 does not store Level.Stamp, so its levels get the value of the
// parameter stamp. Afterwards the caller must check each order's Session, Type and TIF, and pass
// the order to the function from ids.Relinker.
func (s *Store) Code(c *state.Codec, ids *clientid.Store, open int, stamp uint64) {
	orders := state.Each[uint64](c, s.used, len(s.orders)-2, "open orders: raise limits.orders")
	if c.Reading {
		s.byName.Reset(chainsPerOrder * open)
		s.restore(c, orders, stamp)
		return
	}
	ladder, slot := -1, uint32(0)
	for range orders {
		for ; slot == 0; slot = s.First(&s.ladders[ladder/Ladders][ladder%Ladders]) {
			ladder++
		}
		o := &s.orders[slot]
		which, number := uint8(ladder%Ladders), ids.StoredNumber(o.ID, &o.Entry)
		codeOrder(c, o, &s.terms[slot], &which, &s.levels[o.Level].Stamp, &number)
		slot = s.After(slot)
	}
}

// CodeFeeBounds writes or reads each order's FeeBound. It fails if a FeeBound is negative or above
// the given maximum. It must be called after Code.
func (s *Store) CodeFeeBounds(c *state.Codec, most int32) {
	for slot := range s.All {
		o := &s.orders[slot]
		state.Value(c, &o.FeeBound)
		if o.FeeBound < 0 || o.FeeBound > most {
			c.Fail("the fee of order %d", o.ID)
		}
	}
}

func codeOrder(c *state.Codec, o *Order, t *Terms, ladder *uint8, stamp *uint64, number *uint32) {
	state.Value(c, &o.Core)
	state.Value(c, &o.Name)
	if o.Marks&HasTerms != 0 && t.Valued != 0 {
		*ladder |= withValued
	}
	if c.Format >= 2 {
		state.Value(c, ladder)
		state.Value(c, stamp)
	} else {
		*ladder = o.Side
	}
	if c.Format >= 4 {
		state.Value(c, number)
	}
	if o.Marks&HasTerms == 0 {
		return
	}
	for _, p := range [...]*int64{&t.Stop, &t.Trail, &t.Expire} {
		state.Value(c, p)
	}
	state.Value(c, &t.Shown)
	state.Value(c, &t.Display)
	if c.Format < 4 {
		t.ToldStop, t.ToldPrice = t.Stop, o.Price
		return
	}
	state.Value(c, &t.ToldStop)
	state.Value(c, &t.ToldPrice)
	state.Value(c, &t.Details)
	state.Value(c, &t.Prevented)
	if *ladder&withValued != 0 {
		*ladder &^= withValued
		state.Value(c, &t.Valued)
	}
}

func (s *Store) restore(c *state.Codec, orders iter.Seq[int], stamp uint64) {
	unnamed := make([]uint32, 0, namedAtOnce)
	name := func() {
		if duplicate := s.linkNames(unnamed); duplicate != nil {
			c.Fail("order %d has another's id", duplicate.ID)
		}
		unnamed = unnamed[:0]
	}
	for range orders {
		slot, o := s.take()
		t, ladder := Terms{}, uint8(0)
		codeOrder(c, o, &t, &ladder, &stamp, &o.Number)
		price := PriceIn(ladder, o.Price, t.Stop)
		if o.Instrument == 0 || int(o.Instrument) >= len(s.ladders) || ladder >= Ladders || o.Side > 1 ||
			ladder < Paused && ladder&1 != o.Side ||
			o.Open == 0 || o.Open > o.Qty || !s.nodes.hasRoomWithReserve(0) || IsStopped(ladder) && o.Marks&HasTerms == 0 ||
			t.Display != 0 && ladder < Stopped && (t.Shown == 0 || t.Shown > t.Display || t.Shown > o.Open) {
			c.Fail("order %d", o.ID)
			return
		}
		if expire := t.Expire; o.Marks&HasTerms != 0 {
			t.Expire = 0
			s.terms[slot] = t
			s.SetExpire(slot, expire)
		}
		s.Enqueue(slot, ladder, price, stamp)
		s.levels[o.Level].Stamp = stamp
		unnamed = append(unnamed, slot)
		if len(unnamed) == namedAtOnce {
			name()
		}
	}
	name()
	if s.byID.all {
		s.index() // restored orders do not go through SetID, so index them here
	}
}

// Hash adds the open orders to the rolling hash h. It gives up and returns false if the function
// stop returns true. If ids is nil, Hash covers only the orders' places in the book, their order
// ids, prices and quantities. It then leaves out fields such as sessions, expiry times and client
// order ids.
func (s *Store) Hash(h uint64, ids *clientid.Store, stop func() bool) (hash uint64, ok bool) {
	read := 0
	for number := 1; number < len(s.ladders); number++ {
		for k := range s.ladders[number] {
			l := &s.ladders[number][k]
			if k < AllOrNones || l.Best != 0 {
				h = state.HashWords(h, uint64(number), uint64(k))
			}
			for slot := s.First(l); slot != 0; slot = s.After(slot) {
				read++
				if read%state.ReadAtOnce == 0 && stop() {
					return 0, false
				}
				o := &s.orders[slot]
				h = state.HashWords(h, o.ID, uint64(o.Price), uint64(o.Qty), uint64(o.Open), uint64(o.Notional))
				if o.Marks&HasTerms != 0 {
					t := &s.terms[slot]
					h = state.HashWords(h, uint64(t.Stop), uint64(t.Trail), uint64(t.Display)<<32|uint64(t.Shown))
					if ids != nil {
						h = state.HashWords(h, uint64(t.Expire), uint64(t.ToldStop), uint64(t.ToldPrice), uint64(t.Details))
					}
					if ids != nil && t.Prevented != 0 {
						h = state.HashWords(h, uint64(t.Prevented))
					}
					if ids != nil && t.Valued != 0 {
						h = state.HashWords(h, uint64(t.Valued)<<32)
					}
				}
				if ids != nil && o.FeeBound != 0 {
					h = state.HashWords(h, uint64(o.FeeBound))
				}
				if ids != nil {
					h = state.HashWords(h, o.Ref, uint64(o.Session), uint64(o.Marks)<<16|uint64(o.Type)<<8|uint64(o.TIF),
						uint64(ids.StoredNumber(o.ID, &o.Entry)), clientid.Hash(state.Seed, &o.Name))
				}
			}
		}
	}
	return h, true
}
