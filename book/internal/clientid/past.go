package clientid

import (
	"slices"

	"exchange/book/internal/state"
)

// Past has the ids of the last days, so that a client can ask what became of an order. It always
// has yesterday. It has the days before that as long as the later ones are small together, as those
// of a weekend are. So only the oldest day can be large, or have forgotten tables.
type Past struct {
	days []pastDay // the newest first
	// details is the lowest number of details that today's orders have.
	details uint32
}

// pastDay is a store that does not change any more, and the lowest number of its details.
type pastDay struct {
	Store
	details uint32
}

const (
	maxPastDays = 7
	// smallDays is how many ids small days have. Such a day is copied when it ends. A larger one
	// keeps its table, and the next day takes another.
	smallDays = 1 << 16
	// pastFormat is the oldest format of snapshots that has all of a table.
	pastFormat = 9
)

// EndDay adds the day to the past. NewDay must follow. The next day's orders have details from a
// number on.
func (s *Store) EndDay(p *Past, details uint32) {
	day := pastDay{Store{now: s.now, sealing: sealing{sealed: s.sealed, forgotten: s.forgotten}}, p.details}
	p.days, p.details = slices.Insert(p.days, 0, day), details
	kept := 1
	for later := day.weight(); kept < min(len(p.days), maxPastDays) && later <= smallDays; kept++ {
		later += p.days[kept].weight()
	}
	var freed *Table
	for _, dropped := range p.days[kept:] {
		if dropped.now.size() == s.now.size() {
			freed = dropped.now
		}
	}
	p.days = slices.Delete(p.days, kept, len(p.days))
	if s.spare == nil {
		s.spare, freed = freed, nil
	}
	if s.now.count > smallDays || s.sealed != nil {
		s.now, s.sealed = s.takeSpare(), nil
		s.spare = freed // otherwise each large day would need a new table for its first Seal
		return
	}
	c := state.Codec{Format: pastFormat}
	s.now.code(&c)
	c.Reading, p.days[0].now = true, NewTable(s.now.needs(), nil)
	p.days[0].now.code(&c)
	if c.Err != nil {
		panic("clientid: the day's table cannot be copied: " + c.Err.Error())
	}
}

// weight is how many ids count against smallDays.
func (d *pastDay) weight() int {
	if d.sealed != nil || len(d.forgotten) > 0 {
		return smallDays + 1
	}
	return d.now.count
}

// needs is the size of a table that can take this one's contents.
func (t *Table) needs() int {
	if t == nil {
		return 0
	}
	return max(t.count+len(t.older), len(t.outcomes))
}

// EndNeedsSpare tells whether EndDay may soon have to make a table.
func (s *Store) EndNeedsSpare(p *Past) bool {
	return s.NeedsSpare() && s.now.count > smallDays/2 &&
		(len(p.days) == 0 || p.days[len(p.days)-1].now.size() != s.now.size())
}

// Len is how many days there are.
func (p *Past) Len() int { return len(p.days) }

// Outcome is what became of the last order that had an id; nil: that is not known. It is valid
// until the next call.
func (p *Past) Outcome(session uint16, id *ID) *Outcome {
	for i := range p.days {
		d := &p.days[i]
		if _, r := d.Lead(session, id); r != nil && r.Number != 0 {
			return r
		} else if d.Look(session, id).State == WasOrder { // it lived on, under another id
			return nil
		}
	}
	return nil
}

// Oldest is the day that may have forgotten tables; nil: there is no day.
func (p *Past) Oldest() *Store {
	if len(p.days) == 0 {
		return nil
	}
	return &p.days[len(p.days)-1].Store
}

// Details is the lowest number of details that an outcome may have.
func (p *Past) Details() uint32 {
	if len(p.days) == 0 {
		return p.details
	}
	return p.days[len(p.days)-1].details
}

func noPass(*state.Codec) {}

// Code is the section of the past.
func (p *Past) Code(c *state.Codec) {
	c.Values(&p.details)
	for i := range state.Each[uint8](c, len(p.days), maxPastDays, "past days") {
		d := state.Element(c, &p.days, i-1)
		size := state.Count[uint32](c, max(d.now.needs(), d.sealed.needs()))
		c.Values(&d.details)
		if c.Reading && size > min(MostIDs, len(c.Bytes)) {
			c.Fail("a past day of %d ids", size)
			return
		} else if c.Reading {
			d.now = NewTable(size, nil)
		}
		d.CodeOlder(c, noPass)
		d.Store.Code(c)
	}
}

// SnapshotBytes is about what the section takes.
func (p *Past) SnapshotBytes() (n int) {
	for i := range p.days {
		n += p.days[i].SnapshotBytes()
	}
	return n
}

// Hash takes the past into a rolling hash; ok is false if stop said so.
func (p *Past) Hash(h uint64, stop func() bool) (_ uint64, ok bool) {
	for i := range p.days {
		d := &p.days[i]
		h, ok = d.Hash(state.HashWords(h, uint64(p.details), uint64(d.details)), nil, noPass, stop)
		if !ok {
			return 0, false
		}
	}
	return h, true
}
