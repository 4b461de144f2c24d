package clientid

import "cmp"

// A day can have more ids than fit in memory, so older ids move to disk in these steps.
// book/session_id_seal.go describes the commands that start them.
//
//  1. Seal sets the present table aside as the sealed table, and an empty table takes its place.
//  2. Carry adds the current id of each open order to the new table. We say that the order is
//     carried over.
//  3. When all open orders are carried over, the sealed table stops changing, and the replica
//     writes it to disk.
//  4. Forget drops the sealed table. Only its mark stays, which is a value that identifies the
//     table.
//  5. When a command needs a forgotten id, Recall brings that id back for the one command.

// sealing is the part of a Store that deals with older client order ids, which are on disk or on
// their way there.
type sealing struct {
	sealed *Table // the table that is on its way to disk, or nil
	spare  *Table // a table for the next Seal, or nil; not part of the replicated state
	// The field last is the highest order id at the time when the sealed table was closed, or 0 if
	// there is no sealed table. The field left counts the open orders whose ids still have to be
	// copied from the sealed table to the present table.
	last uint64
	left int
	// The field carried counts the ids that were copied from the sealed table to the present table.
	carried   int
	forgotten []uint64 // identifies each table that is only on disk, oldest first; only ever appended to
	recalled  []recalled
	// A lookup that finds an outcome in an older table copies it to outcomeCopy, and returns a
	// pointer to the copy. The next such lookup overwrites it.
	outcomeCopy Outcome
}

// recalled is a client order id that has been read back from disk for the next command.
type recalled struct {
	key     Key
	outcome Outcome // zero if no ended order has this id
}

const (
	// MaxForgotten is the maximum number of tables of ids that can move to disk in one day.
	MaxForgotten = 1 << 12
	// RecallsAtOnce is how many ids can be read back from disk for one command. A command has at
	// most two client order ids.
	RecallsAtOnce = 2
)

// newDay resets all fields, but keeps one table in the field spare, so that its memory can be
// reused.
func (s *sealing) newDay() { *s = sealing{spare: cmp.Or(s.sealed, s.spare)} }

// New returns how many ids have been added since the last call of Seal, or since the day began if
// there was none. Ids that were only copied from the previous table do not count.
func (s *Store) New() int { return s.present.count - s.carried }

// Uncarried returns how many open orders have ids that Carry must still copy from the sealed table
// to the present table.
func (s *Store) Uncarried() int { return s.left }

// Sealed returns the table that Seal has closed for new ids so that it can move to disk, or nil if
// there is none.
func (s *Store) Sealed() *Table { return s.sealed }

// Forgotten lists today's tables of ids that have left memory and are only on disk, oldest first.
// Each table is identified by the value (mark) that was passed to Seal.
func (s *Store) Forgotten() []uint64 { return s.forgotten }

// NeedsSpare reports whether the store has no table to reuse at the next call of Seal: no spare
// table, and no sealed table that will become the spare. Seal would then have to allocate a table.
func (s *Store) NeedsSpare() bool { return s.sealed == nil && s.spare == nil }

// Spare gives the store a table to use at the next Seal.
func (s *Store) Spare(t *Table) { s.spare = t }

// MaySeal reports whether Seal may be called now.
func (s *Store) MaySeal() bool {
	return s.sealed == nil && len(s.forgotten) < MaxForgotten && len(s.present.older) == 0
}

// Seal closes the present table for new ids, so that it can move to disk, and starts an empty
// present table. Its parameters are a value that identifies the closed (sealed) table, the highest
// order id so far, and the count of open orders.
func (s *Store) Seal(mark, last uint64, open int) {
	s.present.mark = mark
	s.sealed, s.present = s.present, s.takeSpare()
	s.last, s.left, s.carried = last, open, 0
}

// takeSpare returns an empty table. It reuses the spare table, unless there is none or a goroutine
// still reads it.
func (s *Store) takeSpare() *Table {
	t := s.spare
	s.spare = nil
	if t == nil || t.holders.Load() > 0 {
		return NewTable(s.present.size(), nil)
	}
	t.clear()
	return t
}

// CarryRequest keeps the id of an unfinished mass cancel in memory, so that KeepReport can later
// store the answer under that id. It copies the id from the sealed table, which is moving to disk,
// to the present table.
func (s *Store) CarryRequest(session uint16, id *ID) {
	if k := MakeKey(session, id); id[0] != 0 && s.sealed.number(k) != 0 && s.present.number(k) == 0 {
		s.present.add(s.present.block(k), k, NotOrder, 0)
		s.carried++
	}
}

// InSealed reports whether an open order's id is still only in the sealed table, the old table that
// is moving to disk. If so, e.Number refers to that table, and Carry has yet to copy the id to the
// present table. The first parameter is the order id.
func (s *Store) InSealed(order uint64, e *Entry) bool {
	return s.left > 0 && order <= s.last && e.carriedFrom != s.sealed.mark
}

// Carry copies an open order's current id from the sealed table, which is moving to disk, to the
// present table. The order's ids in the sealed table then point to that copy. InSealed must be true
// for the order. Carry returns false if the order had no id in the sealed table, so that no id was
// added.
func (s *Store) Carry(session uint16, e *Entry, slot uint32) bool {
	e.carriedFrom = s.sealed.mark
	s.left--
	if e.Number == 0 {
		return false
	}
	*s.sealed.addOutcome(e.Number) = forwardTo(MakeKey(session, &e.Name))
	s.sealed.keepIndexed()
	s.TakeOver(session, e, changes)
	s.carried++
	if e.Name[0] == Numbered {
		s.present.numbered++
	}
	s.Locate(e, slot)
	return true
}

// toCarry returns an upper bound on the ids that Carry will still add. The present table must keep
// room for them.
func (s *sealing) toCarry() int {
	if s.left == 0 {
		return 0
	}
	return min(s.left, s.sealed.count-s.carried)
}

// numbersToCarry returns an upper bound on the OUCH ids (UserRefNums) that Carry will still add to
// the present table.
func (s *sealing) numbersToCarry() int {
	if s.left == 0 {
		return 0
	}
	return min(s.left, s.sealed.numbered)
}

// Forget drops the old (sealed) table of ids from memory once it is on disk, and keeps its memory
// for the next Seal. It does nothing unless mark is the value that was passed to Seal for that
// table, and Carry has copied the ids of all open orders out of it.
func (s *Store) Forget(mark uint64) {
	if t := s.sealed; t != nil && s.left == 0 && t.mark == mark {
		s.forgotten, s.sealed, s.spare, s.last = append(s.forgotten, mark), nil, t, 0
	}
}

// Recall makes an id from a table on disk known again, with the outcome r, until EndRecall is
// called. It does nothing if the id is still in memory, because the data in memory is newer. It
// also does nothing if the id is empty, if no table is on disk, or if RecallsAtOnce ids are already
// recalled.
func (s *Store) Recall(session uint16, id *ID, r Outcome) {
	k := MakeKey(session, id)
	if len(s.forgotten) > 0 && len(s.recalled) < RecallsAtOnce && id[0] != 0 && s.present.number(k) == 0 && !s.knows(k) {
		s.recalled = append(s.recalled, recalled{k, r.foreign()})
	}
}

// EndRecall drops the ids that Recall has added.
func (s *Store) EndRecall() { s.recalled = s.recalled[:0] }

// knows reports whether an id has been recalled or is in the sealed table.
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
