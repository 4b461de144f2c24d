package clientid

import (
	"cmp"

	"exchange/book/internal/table"
)

// Store has the ids of the day: those in the present table, and older ones (seal.go).
type Store struct {
	// Limit is how many ids of FIX the present table may have, Places how many of all kinds.
	Limit, Places int
	now           *Table
	sealing
}

// Entry is what an open order has of its ids.
type Entry struct {
	Name ID // its present id
	// carriedFrom is the mark of the last table that it was carried over from, or that an earlier
	// order in its slot was.
	carriedFrom uint64
	Number      uint32 // of its first id, by which its outcome is found, perhaps Amended; 0: none
}

// NewStore makes a store for so many ids of all kinds, in the memory of an old one if that fits.
func NewStore(size int, old *Store) Store {
	old.sealing.newDay()
	return Store{now: NewTable(size, old.now), sealing: old.sealing}
}

// Touch writes once to the memory for so many ids.
func (s *Store) Touch(ids int) {
	t, ids := s.now, min(ids, len(s.now.leads))
	clear(t.leads[:ids])
	clear(t.blocks[:ids/4]) // most are of families
	clear(t.behind[:ids/4])
	clear(t.chains.Heads[:ids/4])
	clear(t.outcomes[:ids])
}

// NewDay forgets all ids. TakeOver must follow for each open order.
func (s *Store) NewDay() {
	s.now.clear()
	s.sealing.newDay()
}

// TakeOver notes the id of an open order in a table that does not have it.
func (s *Store) TakeOver(session uint16, e *Entry) {
	k := MakeKey(session, &e.Name)
	e.Number = s.now.add(s.now.block(k), k, WasOrder, itself)
}

// Noted is how many ids of FIX the present table has, Left for how many more there is room.
func (s *Store) Noted() int { return s.now.count - s.now.numbered + len(s.now.older) }
func (s *Store) Left() int  { return s.Limit - s.Noted() - s.toCarry() }

// Place is where an id is, or would be, in the present table.
type Place struct {
	key   Key
	block uint32
	State State
	// Numbered ids are not looked up: their session knows which were used.
	Numbered bool
}

// Look finds the place of a session's id; one that is empty is never seen.
func (s *Store) Look(session uint16, id *ID) (p Place) {
	if id[0] <= Numbered {
		return Place{Numbered: id[0] == Numbered}
	}
	k := MakeKey(session, id)
	t := s.now
	if t.older != nil || s.sealed != nil || len(s.recalled) > 0 {
		return s.lookEverywhere(k, session, id)
	}
	at := t.along(*t.chains.Head(familyHash(k.Lo, k.Hi)), k) // t.block, without its two calls
	return Place{key: k, block: at, State: t.blocks[at].state(k.Member)}
}

// lookEverywhere is Look while some ids are not in the present table's blocks.
func (s *Store) lookEverywhere(k Key, session uint16, id *ID) Place {
	at, known := s.now.find(k, session, id)
	if known == NeverSeen && s.knows(k) {
		known = NotOrder
	}
	return Place{key: k, block: at, State: known}
}

// Foresee prefetches what Look reads first.
func (s *Store) Foresee(session uint16, id *ID) {
	table.PrefetchOne(s.now.home(MakeKey(session, id)))
}

// AddOrder notes the id of a new order, and returns the order's number.
func (s *Store) AddOrder(p Place) uint32 { return s.now.add(p.block, p.key, WasOrder, itself) }

// AddName notes a further id of the order with a number.
func (s *Store) AddName(p Place, order uint32) { s.now.add(p.block, p.key, WasOrder, order) }

// AddRequest notes the id of a request about the order with a number, 0: about none.
func (s *Store) AddRequest(p Place, order uint32) { s.now.add(p.block, p.key, NotOrder, order) }

// AddOver notes the id of a request that leads to an outcome. An outcome that the present table
// does not have is copied into it: that of a refused order, or one of an older table.
func (s *Store) AddOver(p Place, over *Outcome) {
	if over.Number != 0 && over.Number&elsewhere == 0 {
		s.AddRequest(p, over.Number)
		return
	}
	number := s.now.add(p.block, p.key, NotOrder, itself)
	r := s.now.conclude(number)
	*r = *over
	r.Number = over.Number&Amended | number
	s.now.keepIndexed()
}

// AddNumber notes the present id of an OUCH order that is being replaced, so that a request which
// was under way finds the order. There is room for most such ids; later ones lead to no order.
func (s *Store) AddNumber(session uint16, e *Entry, slot uint32, most int) {
	var id ID
	copy(id[:8], e.Name[:])
	t, k := s.now, MakeKey(session, &id)
	if t.numbered+s.numbersToCarry() >= most || t.count+s.toCarry() >= s.Places {
		return
	}
	if at, known := t.find(k, session, &id); known == NeverSeen {
		number := t.add(at, k, WasOrder, cmp.Or(e.Number, itself))
		e.Number = cmp.Or(e.Number, number)
		t.numbered++
		s.Locate(e, slot)
	}
}

// Numbers returns how many ids AddNumber has noted.
func (s *Store) Numbers() int { return s.now.numbered + s.numbersToCarry() }

// Locate lets an open order be found by ids that are not its present one.
func (s *Store) Locate(e *Entry, slot uint32) {
	if number := e.Number & lastNumber; number != 0 {
		s.now.leads[number].order = slot | located
	}
}

// End returns the outcome of the order with a number, to be filled. Ended must follow.
func (s *Store) End(number uint32) *Outcome { return s.now.conclude(number) }

// Ended is called when that outcome is filled.
func (s *Store) Ended() {
	if len(s.now.outcomes) >= indexedFrom { // saves the call
		s.now.keepIndexed()
	}
}

// KeepReport lets a request's id lead to an outcome without a number, if the table has the id.
func (s *Store) KeepReport(session uint16, id *ID, r Outcome) {
	if number := s.now.number(MakeKey(session, id)); number != 0 {
		*s.now.conclude(number) = r
		s.now.keepIndexed()
	}
}

// WasOrderLongAgo tells whether an id is of an order that ended before a snapshot of the first
// formats was taken. Nothing else is known of such an order.
func (s *Store) WasOrderLongAgo(session uint16, id *ID) bool {
	k := MakeKey(session, id)
	_, known := s.now.find(k, session, id)
	return id[0] != 0 && known == WasOrder && s.now.number(k) == 0
}

// Lead is what an id leads to, wherever it is: an open order that was located, or an outcome, which
// is valid until the next call, or nothing.
func (s *Store) Lead(session uint16, id *ID) (slot uint32, r *Outcome) {
	k, next := MakeKey(session, id), false
	r = s.recalledAs(k)
	if r != nil {
		if *r == (Outcome{}) {
			return 0, nil
		}
		k, next = r.Next()
		if !next {
			return 0, r
		}
	}
	if t := s.sealed; t != nil && s.now.number(k) == 0 {
		slot, r = t.follow(t.number(k))
		if r == nil {
			return slot, nil
		}
		k, next = r.Next()
		if !next {
			s.copy = r.foreign()
			return 0, &s.copy
		}
	}
	return s.now.follow(s.now.number(k))
}
