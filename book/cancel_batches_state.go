package book

import (
	"encoding/binary"
	"fmt"
)

// appendSweeps appends what is left to be done of sweeps, as a snapshot has it and the hash takes
// it: the pieces done and the pass that went on last, the sweeps, the passes that are under way,
// each with the number of the order that it looks at next (0: none), and the day that follows.
func (m *Market) appendSweeps(dst []byte) []byte {
	le, t := binary.LittleEndian, &m.sweeps
	dst = le.AppendUint32(append(le.AppendUint64(dst, t.pieces), t.turn), uint32(len(t.asked)))
	for i := range t.asked {
		s := &t.asked[i]
		dst = append(dst, byte(s.whose), byte(s.why), s.pass, s.flags, byte(s.side), s.code)
		dst = le.AppendUint16(le.AppendUint16(le.AppendUint16(dst, s.of), s.instrument), s.session)
		dst = le.AppendUint64(le.AppendUint64(le.AppendUint64(dst, s.last), uint64(s.count)), s.inSeq)
		dst = le.AppendUint64(dst, s.action)
		dst = append(append(dst, s.pattern[:]...), s.id[:]...)
	}
	for k := range t.passes {
		dst = m.appendPass(dst, &t.passes[k])
	}
	dst = append(appendText(dst, m.NextDay()), flag(m.day.reset), flag(m.opening.busy))
	return le.AppendUint32(m.appendPass(dst, &m.opening.pass), m.opening.kept)
}

func (m *Market) appendPass(dst []byte, p *pass) []byte {
	le := binary.LittleEndian
	dst = le.AppendUint16(le.AppendUint16(append(dst, flag(p.busy), p.ladder), p.instrument), p.only)
	return le.AppendUint64(dst, m.pool.orders[p.next].id) // slot 0 has none
}

// restoreSweeps reads what appendSweeps wrote. The orders are there.
func (m *Market) restoreSweeps(r *reader) error {
	if r.version < 7 {
		return nil
	}
	t := &m.sweeps
	t.pieces, t.turn = r.u64(), r.u8()%passes
	for range r.u32() {
		s := sweep{whose: sweepScope(r.u8()), why: Reason(r.u8()), pass: r.u8(), flags: r.u8(), side: Side(r.u8()), code: r.u8(), of: r.u16(), instrument: r.u16(), session: r.u16(),
			last: r.u64(), count: int64(r.u64()), inSeq: r.u64(), action: r.u64()}
		copy(s.pattern[:], r.take(ClientIDLen))
		copy(s.id[:], r.take(ClientIDLen))
		if r.bad || s.whose >= sweepScopes || s.pass > passes || int(s.instrument) >= len(m.books) || int(s.session) >= len(m.sessions) {
			return fmt.Errorf("%w: sweep %d", ErrSnapshot, len(t.asked)+1)
		}
		if t.asked = append(t.asked, s); s.pass != 0 {
			m.noteSweep(&s)
		}
	}
	var next [passes + 1]uint64
	for k := range t.passes {
		next[k] = t.passes[k].restore(r)
	}
	day := r.text()
	copy(m.day.next[:], day)
	m.day.reset, m.opening.busy = r.u8() == 1, r.u8() == 1
	next[passes] = m.opening.pass.restore(r)
	if m.opening.kept = r.u32(); r.bad || len(day) > maxFeedSession || !m.findNext(next) {
		return fmt.Errorf("%w: what is left to be done with many orders", ErrSnapshot)
	}
	return nil
}

// restore reads a pass, and gives the number of the order that it looks at next.
func (p *pass) restore(r *reader) (next uint64) {
	*p = pass{busy: r.u8() == 1, ladder: r.u8(), instrument: r.u16(), only: r.u16()}
	r.bad = r.bad || p.ladder >= ladders
	return r.u64()
}

// findNext finds the orders that passes look at next by their numbers.
func (m *Market) findNext(next [passes + 1]uint64) (found bool) {
	if next == [passes + 1]uint64{} {
		return true
	}
	for number := range m.books {
		for k := range m.books[number].ladders {
			for slot := m.first(&m.books[number].ladders[k]); slot != 0; slot = m.after(slot) {
				for k, id := range next {
					switch {
					case id != m.pool.orders[slot].id:
						continue
					case k == passes:
						m.opening.pass.next = slot
					default:
						m.sweeps.passes[k].next = slot
					}
					next[k] = 0
				}
			}
		}
	}
	return next == [passes + 1]uint64{}
}
