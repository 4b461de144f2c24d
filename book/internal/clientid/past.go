package clientid

import (
	"slices"

	"exchange/book/internal/state"
)

// Past keeps the ids of the last few days, so that a client can ask how an order ended. It always
// keeps yesterday, and at most maxPastDays days. It keeps a day before yesterday only if all later
// days together have at most smallDays ids, as over a weekend. So only the oldest day can be large
// or have tables on disk.
type Past struct {
	days []pastDay // newest first
	// Package book stores the optional fields of orders under rising numbers. The field details is
	// the lowest such number that today's orders use.
	details uint32
}

// pastDay has the client order ids of a day that has ended. Its field details is the lowest number
// under which package book has stored optional order fields for that day (see Past.details).
type pastDay struct {
	Store
	details uint32
}

const (
	maxPastDays = 7
	// smallDays is the highest count of ids for which a day counts as small. When a small day ends,
	// its ids are normally copied into a table of just the right size. A larger day keeps its
	// table, and the next day gets another one.
	smallDays = 1 << 16
	// pastFormat is the snapshot format that EndDay uses to copy a table. This format stores all of
	// a table's contents.
	pastFormat = 9
)

// EndDay adds today's ids to p, and drops the days that p no longer needs to keep. The parameter
// details is the new value of Past.details, for the next day. The caller must then call NewDay.
func (s *Store) EndDay(p *Past, details uint32) {
	day := pastDay{Store{present: s.present, sealing: sealing{sealed: s.sealed, forgotten: s.forgotten}}, p.details}
	p.days, p.details = slices.Insert(p.days, 0, day), details
	kept := 1
	for later := day.weight(); kept < min(len(p.days), maxPastDays) && later <= smallDays; kept++ {
		later += p.days[kept].weight()
	}
	var freed *Table
	for _, dropped := range p.days[kept:] {
		if dropped.present.size() == s.present.size() {
			freed = dropped.present
		}
	}
	p.days = slices.Delete(p.days, kept, len(p.days))
	if s.spare == nil {
		s.spare, freed = freed, nil
	}
	if s.present.count > smallDays || s.sealed != nil {
		s.present, s.sealed = s.takeSpare(), nil
		s.spare = freed // keep a spare table, or each large day would allocate one at its first Seal
		return
	}
	c := state.Codec{Format: pastFormat}
	s.present.code(&c)
	c.Reading, p.days[0].present = true, NewTable(s.present.sizeForCopy(), nil)
	p.days[0].present.code(&c)
	if c.Err != nil {
		panic("clientid: the day's table cannot be copied: " + c.Err.Error())
	}
}

// weight returns the day's count of ids, for comparison with smallDays. If the day has closed a
// table in order to move it to disk (Seal), the result is always above smallDays.
func (d *pastDay) weight() int {
	if d.sealed != nil || len(d.forgotten) > 0 {
		return smallDays + 1
	}
	return d.present.count
}

// sizeForCopy returns the size that a table must have to hold a copy of t. It returns 0 if t is
// nil.
func (t *Table) sizeForCopy() int {
	if t == nil {
		return 0
	}
	return max(t.count+len(t.older), len(t.outcomes))
}

// EndNeedsSpare reports whether EndDay may soon have to allocate a table of full size. The caller
// can prevent that delay by supplying a table with Store.Spare.
func (s *Store) EndNeedsSpare(p *Past) bool {
	return s.NeedsSpare() && s.present.count > smallDays/2 &&
		(len(p.days) == 0 || p.days[len(p.days)-1].present.size() != s.present.size())
}

// Len returns the number of past days that are kept.
func (p *Past) Len() int { return len(p.days) }

// Outcome returns the outcome of the newest order of a past day that had the client order id. It
// returns nil if that outcome is not known. The result is valid until the next call.
func (p *Past) Outcome(session uint16, id *ID) *Outcome {
	if r := p.newest(session, id); r != nil && r.Why != stayedOpen {
		return r
	}
	return nil
}

// stayedOpen is a special value of Outcome.Why, for an order that was open when its day ended. Such
// an Outcome has the order id in Notional, so that a search by order id does not find it.
const stayedOpen = 0xff

// StaysOpen records that an order was open at the end of the newest past day. r.Number must refer
// to the table that took that day's last ids.
func (p *Past) StaysOpen(r Outcome) {
	r.Why, r.Notional, r.ID = stayedOpen, int64(r.ID), 0
	t := p.days[0].present
	*t.addOutcome(r.Number) = r
	t.keepIndexed()
}

// StayedOpen returns what StaysOpen has recorded of the newest order that had the client order id.
// The result is zero if there is no such record.
func (p *Past) StayedOpen(session uint16, id *ID) Outcome {
	r := p.newest(session, id)
	if r == nil || r.Why != stayedOpen {
		return Outcome{}
	}
	return Outcome{ID: uint64(r.Notional), Number: r.Number, Kind: r.Kind, Price: r.Price, Qty: r.Qty}
}

// Report returns the stored answer if the id's newest use was a mass cancel, and otherwise nil.
func (p *Past) Report(session uint16, id *ID) *Outcome {
	for i := range p.days {
		if _, r := p.days[i].Lead(session, id); r != nil && r.Number == 0 {
			return r
		} else if r != nil {
			break
		}
	}
	return nil
}

// WasRequest reports whether the id's newest use was a request about an order that had been entered
// with another id. The result is false if the id is not in its day's last table.
func (p *Past) WasRequest(session uint16, id *ID) bool {
	for i := range p.days {
		if d := &p.days[i]; d.Look(session, id).State != NeverSeen {
			number := d.present.number(MakeKey(session, id))
			to := d.present.leads[number].order
			return to != 0 && to != number && to&(ended|located) == 0
		}
	}
	return false
}

// newest returns the record of the newest order of a past day that had the client order id, or nil.
func (p *Past) newest(session uint16, id *ID) *Outcome {
	for i := range p.days {
		d := &p.days[i]
		if _, r := d.Lead(session, id); r != nil && r.Number != 0 {
			return r
		} else if d.Look(session, id).State == WasOrder { // the order was still open when that day ended
			return nil
		}
	}
	return nil
}

// Oldest returns the oldest day, which is the only one that can have tables on disk. It returns nil
// if p has no days.
func (p *Past) Oldest() *Store {
	if len(p.days) == 0 {
		return nil
	}
	return &p.days[len(p.days)-1].Store
}

// Details says which optional order fields the past days still need. Package book stores such
// fields under rising numbers (Outcome.Details), and must keep those with the returned number or a
// higher one.
func (p *Past) Details() uint32 {
	if len(p.days) == 0 {
		return p.details
	}
	return p.days[len(p.days)-1].details
}

func noPass(*state.Codec) {}

// Code writes or reads the snapshot section of the past days.
func (p *Past) Code(c *state.Codec) {
	c.Values(&p.details)
	for i := range state.Each[uint8](c, len(p.days), maxPastDays, "past days") {
		d := state.Element(c, &p.days, i-1)
		size := state.Count[uint32](c, max(d.present.sizeForCopy(), d.sealed.sizeForCopy()))
		c.Values(&d.details)
		if c.Reading && size > min(MostIDs, len(c.Bytes)) {
			c.Fail("a past day of %d ids", size)
			return
		} else if c.Reading {
			d.present = NewTable(size, nil)
		}
		d.CodeOlder(c, noPass)
		d.Store.Code(c)
	}
}

// SnapshotBytes estimates the size of the snapshot section of the past days.
func (p *Past) SnapshotBytes() (n int) {
	for i := range p.days {
		n += p.days[i].SnapshotBytes()
	}
	return n
}

// Hash adds the past days to the rolling hash h. It gives up and returns false if stop returns
// true.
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
