package clientid

import (
	"cmp"

	"exchange/internal/prefetch"
)

// Store holds the client order ids of the day. New ids go into the table in the field present.
// Older ids may be on disk, or in a sealed table, which is a table that is on its way to disk
// (seal.go).
type Store struct {
	// Limit is the number of ids in the present table at which the market refuses new ids. The OUCH
	// ids of replaced orders, which AddNumber adds, do not count against Limit. They do count
	// against Places, which is the total number of ids at which AddNumber stops adding.
	Limit, Places int
	present       *Table
	sealing
}

// Entry is the part of an open order that belongs to this package.
type Entry struct {
	Name ID // the order's current client order id
	// carriedFrom identifies the last sealed table (see seal.go) from which the order's id was
	// copied to the present table. It is not reset when a slot is reused, so the value may come
	// from an earlier order.
	carriedFrom uint64
	// Number is the index of the order's first id in the table of ids, called the order's table
	// number. The order's final state (Outcome) will be stored under it. It is 0 if the table has
	// no id of the order. Its high bits hold flags such as Amended, which record changes to
	// the order.
	Number uint32
}

// NewStore returns an empty store with room for size ids. It reuses the tables of old where it can.
func NewStore(size int, old *Store) Store {
	old.sealing.newDay()
	return Store{present: NewTable(size, old.present), sealing: old.sealing}
}

// Touch writes to the memory for the given number of ids, so that those ids rarely cause page
// faults later. The store must be empty.
func (s *Store) Touch(ids int) {
	t, ids := s.present, min(ids, len(s.present.leads))
	clear(t.leads[:ids])
	clear(t.blocks[:ids/4]) // most ids share a block with others, so fewer blocks are needed
	clear(t.nextBlock[:ids/4])
	clear(t.chains.Heads[:ids/4])
	clear(t.outcomes[:ids])
}

// NewDay forgets all ids. The caller must then call TakeOver for each open order.
func (s *Store) NewDay() {
	s.present.clear()
	s.sealing.newDay()
}

// TakeOver adds an open order's current id to the present table, and sets the order's new
// Entry.Number, which keeps only the given flags. The table must not have the id yet.
func (s *Store) TakeOver(session uint16, e *Entry, flags uint32) {
	k := MakeKey(session, &e.Name)
	e.Number = s.present.add(s.present.block(k), k, WasOrder, newOrder) | e.Number&flags
}

// Noted returns how many ids in the present table count against Limit.
func (s *Store) Noted() int { return s.present.count - s.present.numbered + len(s.present.older) }

// Left returns how many more ids Limit allows. It reserves room for the open orders whose ids must
// still be copied from the table that is moving to disk.
func (s *Store) Left() int { return s.Limit - s.Noted() - s.toCarry() }

// Place is the result of Look. It has an id's state, and the position at which the id is or would
// be stored in the present table.
type Place struct {
	key   Key
	block uint32
	State State
	// Numbered is true for an OUCH id. Look does not search for such an id, because the session
	// knows which UserRefNums it has used.
	Numbered bool
}

// Look returns the state and the position of a session's id. For an empty id and for an OUCH id,
// the state is always NeverSeen. An id that only an older table has gets the state NotOrder, even
// if it belonged to an order.
func (s *Store) Look(session uint16, id *ID) (p Place) {
	if id[0] <= Numbered {
		return Place{Numbered: id[0] == Numbered}
	}
	k := MakeKey(session, id)
	t := s.present
	if t.older != nil || s.sealed != nil || len(s.recalled) > 0 {
		return s.lookEverywhere(k, session, id)
	}
	at := t.searchChain(*t.chains.Head(familyHash(k.Lo, k.Hi)), k) // t.block, inlined by hand to save two calls
	return Place{key: k, block: at, State: t.blocks[at].state(k.Member)}
}

// lookEverywhere is the general path of Look. Besides the present table's blocks, it searches the
// ids from a snapshot of format 1, the table that is moving to disk, and the ids that were read
// back from disk.
func (s *Store) lookEverywhere(k Key, session uint16, id *ID) Place {
	at, known := s.present.find(k, session, id)
	if known == NeverSeen && s.knows(k) {
		known = NotOrder
	}
	return Place{key: k, block: at, State: known}
}

// Foresee prefetches the head of the hash chain that Look will read for an id.
func (s *Store) Foresee(session uint16, id *ID) {
	prefetch.One(s.present.chainHead(MakeKey(session, id)))
}

// AddOrder adds the id of a new order, and returns the order's table number (see Entry.Number). p
// must come from Look.
func (s *Store) AddOrder(p Place) uint32 { return s.present.add(p.block, p.key, WasOrder, newOrder) }

// AddName adds a new id for an existing order, such as the id of a replacement. The second
// parameter is that order's Entry.Number.
func (s *Store) AddName(p Place, order uint32) { s.present.add(p.block, p.key, WasOrder, order) }

// AddRequest adds the id of a request. The second parameter is the Entry.Number of the order that
// the request is about, or 0 if there is no such order.
func (s *Store) AddRequest(p Place, order uint32) { s.present.add(p.block, p.key, NotOrder, order) }

// AddOver adds an id under which the final state of an order, the argument over, can be found
// later. It is used for the id of a rejected order, and for the id of a request about an order that
// has ended. If the present table does not have that final state yet, AddOver copies it there. That
// happens for a rejected order, and for a state from an older table.
func (s *Store) AddOver(p Place, over *Outcome) {
	if over.Number != 0 && over.Number&elsewhere == 0 {
		s.AddRequest(p, over.Number)
		return
	}
	number := s.present.add(p.block, p.key, NotOrder, newOrder)
	r := s.present.addOutcome(number)
	*r = *over
	r.Number = over.Number&changes | number
	s.present.keepIndexed()
}

// AddNumber adds the current id of an OUCH order that is about to be replaced. A request that was
// already in flight with that id can then still find the order. The parameter most limits how many
// such ids the table keeps. If there is no room, AddNumber does nothing, and the old id leads to no
// order.
func (s *Store) AddNumber(session uint16, e *Entry, slot uint32, most int) {
	var id ID
	copy(id[:8], e.Name[:])
	t, k := s.present, MakeKey(session, &id)
	if t.numbered+s.numbersToCarry() >= most || t.count+s.toCarry() >= s.Places {
		return
	}
	if at, known := t.find(k, session, &id); known == NeverSeen {
		number := t.add(at, k, WasOrder, cmp.Or(e.Number, newOrder))
		e.Number = cmp.Or(e.Number, number)
		t.numbered++
		s.Locate(e, slot)
	}
}

// Numbers returns how many OUCH ids of replaced orders the store keeps, for the limit that
// AddNumber checks. The count includes room for such ids that must still be copied from the table
// that is moving to disk.
func (s *Store) Numbers() int { return s.present.numbered + s.numbersToCarry() }

// Locate records the slot in which an open order is stored, so that Lead can find the order by its
// earlier ids too. Without this call, the order can be found only by its current id, through the
// index of package levels.
func (s *Store) Locate(e *Entry, slot uint32) {
	if number := e.Number & MostIDs; number != 0 {
		s.present.leads[number].order = slot | located
	}
}

// End adds an Outcome, to hold the final state of the order with the given Entry.Number, and
// returns it. The caller must set all its fields, and then call Ended.
func (s *Store) End(number uint32) *Outcome { return s.present.addOutcome(number) }

// Ended updates the index by order id, after the caller has filled in the outcome from End.
func (s *Store) Ended() {
	if len(s.present.outcomes) >= indexedFrom { // keepIndexed checks this too, but the check here saves a call
		s.present.keepIndexed()
	}
}

// KeepReport stores the answer to a mass cancel, so that it can be found later by the request's id.
// The caller passes the answer as an Outcome whose Number is 0. KeepReport does nothing if the
// present table does not have the id.
func (s *Store) KeepReport(session uint16, id *ID, r Outcome) {
	if number := s.present.number(MakeKey(session, id)); number != 0 {
		*s.present.addOutcome(number) = r
		s.present.keepIndexed()
	}
}

// WasOrderLongAgo reports whether an id belongs to an order that had ended before a snapshot of
// format 1, 2 or 3 was taken. Those formats have no outcomes, so nothing else is known about the
// order.
func (s *Store) WasOrderLongAgo(session uint16, id *ID) bool {
	k := MakeKey(session, id)
	_, known := s.present.find(k, session, id)
	return id[0] != 0 && known == WasOrder && s.present.number(k) == 0
}

// Lead returns what an id refers to. It searches the ids that were read back from disk, the present
// table, and the table that is moving to disk. If the id's order is open and Locate was called for
// it, Lead returns its slot. If the id leads to an order's final state, Lead returns that Outcome,
// which is valid until the next call. Otherwise it returns 0 and nil.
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
	if t := s.sealed; t != nil && s.present.number(k) == 0 {
		slot, r = t.follow(t.number(k))
		if r == nil {
			return slot, nil
		}
		k, next = r.Next()
		if !next {
			s.outcomeCopy = r.foreign()
			return 0, &s.outcomeCopy
		}
	}
	return s.present.follow(s.present.number(k))
}
