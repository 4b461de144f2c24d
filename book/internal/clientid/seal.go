package clientid

import "cmp"

// sealing is the part of a store that is about older ids. book/session_id_seal.go describes its steps.
type sealing struct {
	sealed *Table // nil: none is
	spare  *Table // for the next time; no part of the state
	// last is the id of the newest order when the table was sealed, left how many open orders are
	// not carried over yet.
	last uint64
	left int
	// carried is how many ids of the present table came from the sealed one.
	carried   int
	forgotten []uint64 // marks, the oldest first; appended to, never changed
	recalled  []recalled
	copy      Outcome // the last one that was asked for of the sealed table
}

// recalled is a forgotten id that the next command may ask for.
type recalled struct {
	key     Key
	outcome Outcome // zero: it leads to none
}

const (
	// MaxForgotten is how many tables a day can forget.
	MaxForgotten = 1 << 12
	// RecallsAtOnce is how many ids a command has.
	RecallsAtOnce = 2
)

// newDay drops everything but the memory.
func (s *sealing) newDay() { *s = sealing{spare: cmp.Or(s.sealed, s.spare)} }

// New is how many ids have come since the last Seal, or today.
func (s *Store) New() int { return s.now.count - s.carried }

// Uncarried is how many open orders have their ids in the sealed table only.
func (s *Store) Uncarried() int { return s.left }

// Sealed is the sealed table, nil if there is none.
func (s *Store) Sealed() *Table { return s.sealed }

// Forgotten are the marks of the tables that were dropped today, the oldest first.
func (s *Store) Forgotten() []uint64 { return s.forgotten }

// NeedsSpare tells whether Seal would have to make a table; Spare gives it one.
func (s *Store) NeedsSpare() bool { return s.sealed == nil && s.spare == nil }
func (s *Store) Spare(t *Table)   { s.spare = t }

// MaySeal tells whether Seal may be called.
func (s *Store) MaySeal() bool {
	return s.sealed == nil && len(s.forgotten) < MaxForgotten && len(s.now.older) == 0
}

// Seal puts the present table aside. So many orders are open, the newest with the id last.
func (s *Store) Seal(mark, last uint64, open int) {
	s.now.mark = mark
	s.sealed, s.now = s.now, s.takeSpare()
	s.last, s.left, s.carried = last, open, 0
}

// takeSpare gives an empty table.
func (s *Store) takeSpare() *Table {
	t := s.spare
	s.spare = nil
	if t == nil || t.holders.Load() > 0 {
		return NewTable(s.now.size(), nil)
	}
	t.clear()
	return t
}

// CarryRequest notes the id of a request that is under way in the present table too.
func (s *Store) CarryRequest(session uint16, id *ID) {
	if k := MakeKey(session, id); id[0] != 0 && s.sealed.number(k) != 0 && s.now.number(k) == 0 {
		s.now.add(s.now.block(k), k, NotOrder, 0)
		s.carried++
	}
}

// InSealed tells whether the number of the open order with an id is of the sealed table.
func (s *Store) InSealed(order uint64, e *Entry) bool {
	return s.left > 0 && order <= s.last && e.carriedFrom != s.sealed.mark
}

// Carry carries over an order that is InSealed. It tells whether an id was noted.
func (s *Store) Carry(session uint16, e *Entry, slot uint32) bool {
	e.carriedFrom = s.sealed.mark
	s.left--
	if e.Number == 0 {
		return false
	}
	*s.sealed.conclude(e.Number) = forwardTo(MakeKey(session, &e.Name))
	s.sealed.keepIndexed()
	amended := e.Number & Amended
	s.TakeOver(session, e)
	e.Number |= amended
	s.carried++
	if e.Name[0] == Numbered {
		s.now.numbered++
	}
	s.Locate(e, slot)
	return true
}

// toCarry is for how many ids the present table has to keep room.
func (s *sealing) toCarry() int {
	if s.left == 0 {
		return 0
	}
	return min(s.left, s.sealed.count-s.carried)
}

// numbersToCarry is the same for the ids that are numbers.
func (s *sealing) numbersToCarry() int {
	if s.left == 0 {
		return 0
	}
	return min(s.left, s.sealed.numbered)
}

// Forget drops the sealed table, if it has the mark and all orders are carried over.
func (s *Store) Forget(mark uint64) {
	if t := s.sealed; t != nil && s.left == 0 && t.mark == mark {
		s.forgotten, s.sealed, s.spare, s.last = append(s.forgotten, mark), nil, t, 0
	}
}

// Recall lets a forgotten id be found until EndRecall. What is in memory is newer, and stays.
func (s *Store) Recall(session uint16, id *ID, r Outcome) {
	k := MakeKey(session, id)
	if len(s.forgotten) > 0 && len(s.recalled) < RecallsAtOnce && id[0] != 0 && s.now.number(k) == 0 && !s.knows(k) {
		s.recalled = append(s.recalled, recalled{k, r.foreign()})
	}
}

// EndRecall forgets the recalled ids again.
func (s *Store) EndRecall() { s.recalled = s.recalled[:0] }

// knows tells whether an id is recalled or sealed.
func (s *sealing) knows(k Key) bool {
	return s.recalledAs(k) != nil || s.sealed != nil && s.sealed.blocks[s.sealed.block(k)].seen>>k.Member&1 != 0
}

func (s *sealing) recalledAs(k Key) *Outcome {
	for i := range s.recalled {
		if s.recalled[i].key == k {
			return &s.recalled[i].outcome
		}
	}
	return nil
}
