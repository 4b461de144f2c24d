package records

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"exchange/book"
)

// Options say how records are read.
type Options struct {
	// Limits are those of the replica's market. nil: as noted in the records, or the default ones.
	// Larger ones that the records note are used in any case.
	Limits *book.Limits
}

// Reader reads the records in some places, which fill each other's gaps. It has what they had when
// it was opened, also if a replica runs there. It changes nothing, and holds no file open between
// calls. One goroutine uses it.
type Reader struct {
	places []string
	o      Options
	shelf  *shelf
	days   []Day
	end    uint64
}

// Day is the entries of one session of the feed. Those that change the day belong to both days.
type Day struct {
	Session string `json:"session"`
	// Ended is zero if the day goes on, or if its end is missing.
	Began time.Time `json:"began,omitzero"`
	Ended time.Time `json:"ended,omitzero"`
	// First and Last are the first and the last of its entries that the records have.
	First   uint64   `json:"first_entry"`
	Last    uint64   `json:"last_entry"`
	Bytes   int64    `json:"bytes"`
	Folders []string `json:"folders"`
	// Missing is empty if the day is whole. Damage in a file shows once its replica has found it.
	Missing []Gap `json:"missing"`

	begins bool      // at First
	until  time.Time // of Last
}

// Open reads what the places have. A place is the journal's directory of a replica, a backup, or a
// folder with days or with the parts of one day. Places that have different entries at the same
// index are refused. The error wraps journal.ErrNone if a place has neither a journal nor records.
func Open(places []string, o Options) (*Reader, error) {
	s, err := loadShelf(places)
	if err != nil {
		return nil, err
	}
	r := &Reader{places: places, o: o, shelf: s, end: s.end()}
	for _, stored := range s.stretches {
		r.addStretch(stored)
	}
	for i := range r.days {
		r.days[i].Missing = r.missingOf(i)
	}
	return r, nil
}

// Days returns the days, the oldest first.
func (r *Reader) Days() []Day { return slices.Clone(r.days) }

// Last returns the last entry.
func (r *Reader) Last() uint64 { return r.end }

func (r *Reader) addStretch(s storedStretch) {
	i := slices.IndexFunc(r.days, func(d Day) bool { return d.Session == s.Session && (d.Ended.IsZero() || s.First <= d.Last) })
	if i < 0 {
		i, r.days = len(r.days), append(r.days, Day{Session: s.Session, Began: s.Began, First: s.First})
	}
	d := &r.days[i]
	d.Bytes += s.bytes
	if !slices.Contains(d.Folders, s.folder) {
		d.Folders = append(d.Folders, s.folder)
	}
	d.Began = cmp.Or(d.Began, s.Began)
	if s.Begins && !d.begins {
		d.begins, d.First = true, s.First
	}
	if s.Last >= d.Last {
		d.Last, d.until = s.Last, s.Until
	}
	if s.Ends {
		d.Ended = s.Until
	}
}

// firstOf is the first entry that can be of a day.
func (r *Reader) firstOf(day int) uint64 {
	switch {
	case r.days[day].begins:
		return r.days[day].First
	case day > 0:
		return min(r.days[day-1].Last+1, r.days[day].First)
	}
	return 1
}

func (r *Reader) missingOf(day int) []Gap {
	d := &r.days[day]
	last := d.Last
	if d.Ended.IsZero() && day+1 < len(r.days) {
		last = max(last, r.days[day+1].First-1)
	}
	return r.withDamage(r.gapsBetween(r.firstOf(day), last), func(p *part) bool { return p.Session == d.Session })
}

// withDamage adds a gap for each wanted part that is damaged, unless other parts have its entries.
func (r *Reader) withDamage(gaps []Gap, wanted func(*part) bool) []Gap {
	for _, p := range r.shelf.parts {
		if p.fault == "" || p.unreadable != nil || !wanted(p) {
			continue
		}
		named := slices.ContainsFunc(gaps, func(g Gap) bool { return g.First <= p.reach() && p.First <= g.Last })
		if !named && !covers(filedIn(r.shelf.parts), p.First, p.reach()) {
			gaps = append(gaps, p.asGap())
		}
	}
	return gaps
}

// gapsBetween returns the entries that no base leads to.
func (r *Reader) gapsBetween(first, last uint64) []Gap {
	missing := []Gap{}
	for next, floor := first, uint64(0); next <= last; {
		b := r.shelf.baseFor(next, func(b *base) bool { return b.at.Index >= floor })
		if b != nil && b.at.Index < next {
			floor = r.shelf.reach(b.at.Index) + 1
			next = max(next, floor)
			continue
		}
		g := Gap{First: next, Last: last, From: r.timeBefore(next)}
		if b != nil && b.at.Index <= last {
			g.Last, g.To = b.at.Index, b.time
		}
		missing, next = append(missing, r.shelf.explain(g, nil)), g.Last+1
	}
	return missing
}

// timeBefore is the time of the entry before a gap; zero: not known.
func (r *Reader) timeBefore(entry uint64) time.Time {
	for _, s := range r.shelf.stretches {
		if s.Last+1 == entry {
			return s.Until
		}
	}
	return time.Time{}
}

// Gaps returns what is missing between the first day and the last entry, also between days.
func (r *Reader) Gaps() []Gap {
	gaps := r.withDamage(r.gapsBetween(r.start(), r.end), func(*part) bool { return true })
	return append(gaps, r.brokenEnds()...)
}

// brokenEnds has a gap for each journal that may have had entries behind the last one.
func (r *Reader) brokenEnds() (gaps []Gap) {
	for _, why := range r.shelf.broken {
		gaps = append(gaps, Gap{First: r.end + 1, Why: fmt.Sprintf("%v; or read only the other directories", why)})
	}
	return gaps
}

// GapBefore says why the records lack the entry before a day. false: the day is the venue's first.
func (r *Reader) GapBefore(d Day) (Gap, bool) {
	g := r.shelf.explain(Gap{First: d.First - 1, Last: d.First - 1}, nil)
	return Gap{Last: g.Last, To: d.Began, Why: g.Why}, d.First > 1
}

// start is the first entry of all days, also of those whose notes cannot be read, and of those that
// a replica should have.
func (r *Reader) start() uint64 {
	first := uint64(1)
	if len(r.days) > 0 {
		first = r.firstOf(0)
	}
	for _, p := range r.shelf.parts {
		if p.unreadable != nil {
			first = min(first, p.Base.Index+1)
		}
	}
	return min(first, cmp.Or(r.shelf.expected, first))
}
