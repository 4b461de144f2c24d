package book

import (
	"encoding/binary"
	"fmt"
)

// uncarriedOrder is in the number of such an order, in a snapshot and in the hash.
const uncarriedOrder = 1 << 30

// numberOf is an open order's number as those have it.
func (m *Market) numberOf(o *order) uint32 {
	if m.sealing.uncarried(o) {
		return o.number | uncarriedOrder
	}
	return o.number
}

// appendSealing appends what a snapshot and the hash have of older ids, but for the sealed table:
// the marks of the forgotten ones, that of the sealed one (0: none), the progress with the open
// orders, and what was recalled for the next command.
func (m *Market) appendSealing(dst []byte) []byte {
	le, s := binary.LittleEndian, &m.sealing
	dst = le.AppendUint32(dst, uint32(len(s.forgotten)))
	for _, mark := range s.forgotten {
		dst = le.AppendUint64(dst, mark)
	}
	mark := uint64(0)
	if s.table != nil {
		mark = s.table.mark
	}
	dst = le.AppendUint32(le.AppendUint64(le.AppendUint64(dst, mark), s.last), uint32(s.carried))
	dst = append(m.appendPass(dst, &s.pass), byte(len(s.recalled)))
	for i := range s.recalled {
		r := &s.recalled[i]
		dst = append(le.AppendUint32(le.AppendUint64(dst, r.key.lo), r.key.hi), r.key.member)
		for _, w := range r.outcome.words() {
			dst = le.AppendUint64(dst, w)
		}
	}
	return dst
}

// restoreSealing reads that, and the sealed table. The orders follow.
func (m *Market) restoreSealing(r *reader) error {
	if r.version < 9 {
		return nil
	}
	s := &m.sealing
	for range min(r.u32(), MaxForgotten) {
		s.forgotten = append(s.forgotten, r.u64())
	}
	mark := r.u64()
	s.last, s.carried = r.u64(), int(r.u32())
	r.carriedNext = s.pass.restore(r)
	for range min(r.u8(), recallsAtOnce) {
		key := idKey{r.u64(), r.u32(), r.u8() & 63}
		o := r.outcome()
		s.recalled = append(s.recalled, recalled{key, o.foreign()})
	}
	if r.bad {
		return fmt.Errorf("%w: older ids", ErrSnapshot)
	}
	if mark == 0 {
		return nil
	}
	if err := m.restoreIDs(r); err != nil {
		return err
	}
	if err := m.restoreLeads(r); err != nil {
		return err
	}
	m.changeTable(mark)
	return nil
}

// restoreCarried notes whether a restored order is still to be carried over; false: it cannot be.
func (m *Market) restoreCarried(r *reader, slot uint32) bool {
	s, o := &m.sealing, &m.pool.orders[slot]
	if o.id == r.carriedNext {
		s.pass.next = slot
	}
	switch {
	case o.number&uncarriedOrder != 0:
		o.number &^= uncarriedOrder
		s.left++
		return s.table != nil && o.id <= s.last
	case s.table != nil:
		o.carriedFrom = s.table.mark
	}
	return true
}
