package records

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"exchange/book"
)

type Options struct {
	// Limits has the table sizes for the replayed market. If it is nil, the sizes stored in the
	// records or the defaults apply. Larger sizes in the records always take precedence.
	Limits *book.Limits
	// AllowEarlyEnd makes it no gap if a backup or an archive ends before a span does.
	AllowEarlyEnd bool
}

// A Reader reads the records in one or more directories, which can fill each other's gaps. It sees
// the entries that existed when it was opened, even if a replica is running there. It changes no
// file, and keeps none open between calls. It is not safe for concurrent use.
type Reader struct {
	places  []string
	o       Options
	catalog *catalog
	days    []Day
	end     uint64
	// markets has the markets of earlier replays, whose tables the next ones reuse.
	markets [2]keptMarket
	// small is true if replays get only the tables of a Tail that has grown so many times.
	small bool
	grown int
}

type keptMarket struct {
	market *book.Market
	limits book.Limits
	unused bool
}

// Day describes the entries of one trading day, which is one feed session. The entries that change
// the day belong to both the old and the new day.
type Day struct {
	Session string `json:"session"`
	// Began and Ended are the times of the day's start and end. Ended is zero if the day is still
	// running, or if its end is missing.
	Began time.Time `json:"began,omitzero"`
	Ended time.Time `json:"ended,omitzero"`
	// First and Last are the indexes of the day's first and last entry that the records have.
	First   uint64   `json:"first_entry"`
	Last    uint64   `json:"last_entry"`
	Bytes   int64    `json:"bytes"`
	Folders []string `json:"folders"`
	// Missing lists the day's gaps. Damage inside a file appears here only after the replica's
	// background check has found it.
	Missing []Gap `json:"missing"`

	// begins is true if the records have the start of the day, at the entry First.
	begins bool
	// until is the time of the entry Last.
	until time.Time
}

// Open returns a Reader for the records in the given directories. Each may be a replica's journal
// directory, a backup, or a folder with days or with the parts of one day. Open fails if two
// directories have different entries at the same index. The error wraps journal.ErrNone if a
// directory has neither a journal nor records.
func Open(places []string, o Options) (*Reader, error) {
	s, err := loadCatalog(places)
	if err != nil {
		return nil, err
	}
	r := &Reader{places: places, o: o, catalog: s, end: s.end()}
	for _, stored := range s.dayRanges {
		r.addRange(stored)
	}
	for i := range r.days {
		r.days[i].Missing = r.missingOf(i)
	}
	return r, nil
}

// Days returns the days, the oldest first.
func (r *Reader) Days() []Day { return slices.Clone(r.days) }

// Last returns the index of the newest entry in the records.
func (r *Reader) Last() uint64 { return r.end }

// ReadsReplica reports whether one of the directories is a replica's, and not a backup or an
// archive.
func (r *Reader) ReadsReplica() bool { return r.catalog.replica }

// TimeWasSetBack reports whether an operator has set the market's time back within the records.
// A day can then have commands with times before its start, or after its end.
func (r *Reader) TimeWasSetBack() bool {
	return slices.ContainsFunc(r.catalog.dayRanges, func(s storedRange) bool { return s.SetBack.Entry != 0 })
}

func (r *Reader) addRange(s storedRange) {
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

// firstOf returns the index of a day's first entry. If the start of the day is missing, it returns
// the lowest index that could belong to the day.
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

// withDamage appends a gap for each damaged part that the function wanted selects, unless other
// parts have its entries.
func (r *Reader) withDamage(gaps []Gap, wanted func(*part) bool) []Gap {
	for _, p := range r.catalog.parts {
		if p.fault == "" || p.unreadable != nil || !wanted(p) {
			continue
		}
		named := slices.ContainsFunc(gaps, func(g Gap) bool { return g.First <= p.reach() && p.First <= g.Last })
		if !named && !covers(storedIn(r.catalog.parts), p.First, p.reach()) {
			gaps = append(gaps, p.asGap())
		}
	}
	return gaps
}

// gapsBetween returns the ranges between first and last that cannot be replayed from any snapshot.
func (r *Reader) gapsBetween(first, last uint64) []Gap {
	missing := []Gap{}
	for next, floor := first, uint64(0); next <= last; {
		b := r.catalog.baseFor(next, func(b *base) bool { return b.at.Index >= floor })
		if b != nil && b.at.Index < next {
			floor = r.catalog.reach(b.at.Index) + 1
			next = max(next, floor)
			continue
		}
		g := Gap{First: next, Last: last, From: r.timeBefore(next)}
		if b != nil && b.at.Index <= last {
			g.Last, g.To = b.at.Index, b.time
		}
		missing, next = append(missing, r.catalog.explain(g, nil)), g.Last+1
	}
	return missing
}

// timeBefore returns the time of the last entry before a gap that begins at the given index. It
// returns the zero time if that time is unknown.
func (r *Reader) timeBefore(entry uint64) time.Time {
	for _, s := range r.catalog.dayRanges {
		if s.Last+1 == entry {
			return s.Until
		}
	}
	return time.Time{}
}

// Gaps returns all gaps from the beginning of the records to their last entry, including gaps
// between days.
func (r *Reader) Gaps() []Gap {
	gaps := r.withDamage(r.gapsBetween(r.start(), r.end), func(*part) bool { return true })
	return append(gaps, r.brokenEnds()...)
}

// brokenEnds returns an open-ended gap for each damaged journal, because such a journal may have
// had entries after the last readable one.
func (r *Reader) brokenEnds() (gaps []Gap) {
	for _, why := range r.catalog.broken {
		gaps = append(gaps, Gap{First: r.end + 1, Why: fmt.Sprintf("%v; or read only the other directories", why)})
	}
	return gaps
}

// GapBefore explains why the records lack the entries before a day. It returns false if the day is
// the market's first, so that nothing is missing.
func (r *Reader) GapBefore(d Day) (Gap, bool) {
	g := r.catalog.explain(Gap{First: d.First - 1, Last: d.First - 1}, nil)
	return Gap{Last: g.Last, To: d.Began, Why: g.Why}, d.First > 1
}

// start returns the index at which the records should begin. It takes into account parts with
// unreadable manifests, and missing days that a replica should have.
func (r *Reader) start() uint64 {
	first := uint64(1)
	if len(r.days) > 0 {
		first = r.firstOf(0)
	}
	for _, p := range r.catalog.parts {
		if p.unreadable != nil {
			first = min(first, p.Base.Index+1)
		}
	}
	return min(first, cmp.Or(r.catalog.expected, first))
}
