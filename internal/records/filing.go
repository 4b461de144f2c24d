package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/disk"
)

// Entries get from a journal into the days' folders like this:
//
//  1. The newest part is compared with the journal. Entries that the journal contradicts are set
//     aside (set_aside.go).
//  2. The journal is divided into days (journal_days.go).
//  3. The newest part is extended. A segment that lies wholly in the part becomes a hard link. Of a
//     segment at either end, only the part's entries are copied.
//  4. Each further day begins a part, with a copy of the market from the snapshot before it.
//
// Files come first, and then the note that makes them count. The journal drops nothing behind the
// End of the newest part, so after a crash the same steps are done again.

// Venue is what a part notes of its replica.
type Venue struct {
	Cluster string
	Limits  book.Limits
	// Zone gives the dates in the names of folders; nil: UTC.
	Zone *time.Location
	// Histories, if not nil, lists the marks of the log, the oldest first. Any goroutine calls it.
	Histories func() []History
}

// filing is one run of these steps. Its owner holds the lock of the directory.
type filing struct {
	Venue
	ctx        context.Context
	journalDir string // where the records are
	journal    Journal
	// linkFrom is the directory of the journal's segments; empty: all entries are copied.
	linkFrom string
	// partBytes is how large a part grows before the next one begins.
	partBytes uint64
	// reserve fails if so many bytes are not to be written.
	reserve  func(bytes int64) error
	setAside func(journal.Aside)
	// leftGap is set when a part is begun that does not continue the one before it.
	leftGap bool
}

func (f *filing) dir() string { return filepath.Join(f.journalDir, Dir) }

// file keeps the entries up to last, and returns the newest part, or nil. Unless all is set, those
// in a segment that also has later entries stay in the journal, if their day goes on.
func (f *filing) file(last uint64, all bool) (*part, error) {
	p, continues, err := f.newestPart()
	if err != nil || last == 0 {
		return p, err
	}
	bases := basesOf(f.journal)
	for continues && len(bases) > 1 && bases[1].at.Index <= min(p.End.Index, last) {
		bases = bases[1:]
	}
	var days []journalDay
	if !continues || p.Last <= last {
		if days, err = daysOf(f.journal, bases, last); err != nil {
			return p, describe(err)
		}
	}
	if p == nil && len(days) == 1 && days[0].Begins && days[0].Until.IsZero() {
		return nil, nil // no command has given the first day its name and date yet
	}
	var lacks *Gap
	if continues {
		days, err = f.continuePart(p, days, last, all)
	} else if len(days) > 0 {
		lacks = f.gapBefore(days[0].base, p)
		f.leftGap = lacks != nil
	}
	for ; err == nil && len(days) > 0; days, lacks = days[1:], nil {
		var next *part
		if next, err = f.beginPart(days[0], p, lacks); err == nil {
			p, err = next, f.extend(next, days[0].stretch, all || len(days) > 1)
		}
	}
	if err != nil || p == nil || len(bases) == 0 {
		return p, err
	}
	return f.divide(p, bases[len(bases)-1], last)
}

// newestPart is step 1. continues says that the journal has the entries behind the part.
func (f *filing) newestPart() (p *part, continues bool, err error) {
	last := f.journal.Last().Index
	if err := f.cut(last, fmt.Sprintf("the journal ends at entry %d", last)); err != nil {
		return nil, false, err
	}
	parts, err := findParts(f.dir())
	for ; err == nil; parts = slices.DeleteFunc(parts, func(other *part) bool { return other == p }) {
		p = newest(parts)
		if p == nil || p.End.Index < f.journal.First().Index {
			return p, false, nil
		}
		at, unread := positionOf(f.journal.Read(p.End.Index))
		if unread != nil || at == p.End {
			return p, true, describe(unread)
		}
		err = f.setPartAside(p, fmt.Sprintf("the journal has another entry %d", at.Index))
	}
	return nil, false, err
}

// continuePart is step 3. It returns the days behind the part's.
func (f *filing) continuePart(p *part, days []journalDay, last uint64, all bool) ([]journalDay, error) {
	i := slices.IndexFunc(days, func(d journalDay) bool { return cmp.Or(p.Session, d.Session) == d.Session && d.Last >= p.Last })
	if i >= 0 {
		return days[i+1:], f.extend(p, days[i].stretch, all || i+1 < len(days))
	}
	if len(days) > 0 && p.Ends {
		return days, f.bridge(p, days[0].base.at.Index)
	}
	if len(days) > 0 { // the day has changed before the oldest snapshot
		last, all = days[0].base.at.Index, true
	}
	return days, f.extend(p, stretch{Last: last}, all)
}

// bridge keeps the entries up to last in a part whose day has ended, because the next day's part is
// lost. They do not count as entries of this day, but a replay can go on through them.
func (f *filing) bridge(p *part, last uint64) error {
	if err := p.removeLeftovers(); err != nil {
		return err
	}
	if err := f.copyEntries(p, last); err != nil {
		return err
	}
	return f.extend(p, p.stretch, true)
}

// gapBefore describes the entries between a part, which may be nil, and the journal's oldest base.
func (f *filing) gapBefore(b *base, before *part) *Gap {
	g := &Gap{First: 1, Last: b.at.Index, To: b.time, Why: whyNotKept}
	if b.at == f.journal.First() {
		g.Why = whyNew
	}
	if before != nil {
		g.First, g.From = before.End.Index+1, before.Until
		if b.at == f.journal.First() {
			g.Why = whyAway
		}
	}
	for _, left := range readGone(f.dir()) {
		if left.Last < g.Last {
			g.First = max(g.First, left.Last+1)
		}
	}
	if g.First > g.Last {
		return nil
	}
	return g
}

// beginPart is step 4. before is the newest part so far, or nil.
func (f *filing) beginPart(d journalDay, before *part, lacks *Gap) (*part, error) {
	p := &part{note: note{stretch: d.stretch, Base: d.base.at, BaseTime: d.base.time, End: d.base.at, Lacks: lacks}}
	p.Ends = false
	p.Limits = f.Limits
	if before != nil {
		p.Cluster, p.Limits, p.Histories = before.Cluster, cmp.Or(f.Limits, before.Limits), before.Histories
	}
	f.noteVenue(p)
	dir := filepath.Join(f.folderOf(d.stretch, before), partName(p.Base.Index))
	p.dir = dir + newSuffix
	err := errors.Join(os.RemoveAll(p.dir), disk.MakeDir(p.dir))
	if err == nil && d.base.open != nil {
		err = f.copyMarket(p, d.base)
	}
	if err == nil {
		err = p.writeNote()
	}
	if err == nil {
		err = f.install(p, dir)
	}
	if err != nil {
		_ = os.RemoveAll(dir + newSuffix)
		_ = syscall.Rmdir(filepath.Dir(dir))
	}
	return p, err
}

// install gives a new part its name. The journal has all entries of a damaged part with that name.
func (f *filing) install(p *part, dir string) error {
	if other, err := readPart(dir); err == nil && other.unreadable == nil {
		if err := f.setPartAside(other, "a new part has its name"); err != nil {
			return err
		}
	}
	return p.takePlace(dir)
}

// folderOf is the folder of a day: that of its other part, or one named by its date and session.
func (f *filing) folderOf(s stretch, other *part) string {
	if other != nil && other.Session == s.Session {
		return other.day()
	}
	name := cmp.Or(s.Began, s.Until).In(cmp.Or(f.Zone, time.UTC)).Format(time.DateOnly)
	if s.Session != "" {
		name += "-" + strings.Map(letterOrDigit, s.Session)
	}
	return filepath.Join(f.dir(), name)
}

func letterOrDigit(r rune) rune {
	if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' {
		return r
	}
	return '_'
}

func (f *filing) noteVenue(p *part) {
	p.Cluster, p.Limits = cmp.Or(f.Cluster, p.Cluster), atLeast(cmp.Or(f.Limits, p.Limits), p.Limits)
	if f.Histories == nil {
		return
	}
	if marks := f.Histories(); len(marks) > 0 { // a replica without a state has none
		p.Histories = marks
	}
}

func (f *filing) copyMarket(p *part, b *base) error {
	market, size, err := b.open()
	if err != nil {
		return err
	}
	defer market.Close()
	if err := f.reserve(size); err != nil {
		return err
	}
	return p.writeMarket(market, size)
}

func (p *part) writeMarket(from io.Reader, size int64) error {
	sum := crc32.NewIEEE()
	_, err := create(filepath.Join(p.dir, marketName), func(w io.Writer) error {
		_, err := io.CopyN(io.MultiWriter(w, sum), from, size)
		return err
	})
	p.MarketCRC = sum.Sum32()
	return err
}

// extend adds the entries of a stretch to a part.
func (f *filing) extend(p *part, s stretch, all bool) error {
	if err := p.removeLeftovers(); err != nil {
		return err
	}
	if err := f.linkSegments(p, s.Last); err != nil {
		return err
	}
	if all {
		if err := f.copyEntries(p, s.Last); err != nil {
			return err
		}
	}
	if s.Last >= p.Last {
		p.Session, p.Last, p.Until, p.Ends = cmp.Or(p.Session, s.Session), s.Last, cmp.Or(s.Until, p.Until), s.Ends || p.Ends && s.Last == p.Last
	}
	p.SetBack.add(s.SetBack)
	if s.SetBack.Entry != 0 && p.Began.After(s.SetBack.To) {
		p.Began = s.SetBack.To
	}
	f.noteVenue(p)
	if err := disk.SyncDir(p.dir); err != nil {
		return err
	}
	return p.writeNote()
}

// removeLeftovers removes the files that an interrupted extend has not named in the note.
func (p *part) removeLeftovers() error {
	entries, err := os.ReadDir(p.dir)
	for _, e := range entries {
		if f, is := parseSegmentName(e.Name()); is && f.after >= p.End.Index {
			err = errors.Join(err, os.Remove(filepath.Join(p.dir, f.name)))
		}
	}
	return err
}

// linkSegments adds the segments that end at the entry last or before, and are not written again.
func (f *filing) linkSegments(p *part, last uint64) error {
	if f.linkFrom == "" {
		return nil
	}
	segments, err := f.journal.Segments()
	if err != nil {
		return err
	}
	for _, s := range segments[:len(segments)-1] {
		if s.Last <= p.End.Index {
			f.linkAgain(p, s)
			continue
		} else if s.Last > last {
			break
		}
		name := segmentName(p.End.Index, s.Last)
		if s.First == p.End.Index+1 && os.Link(filepath.Join(f.linkFrom, s.File), filepath.Join(p.dir, name)) == nil {
			err = f.added(p, name, s.Last)
		} else {
			err = f.copyEntries(p, s.Last)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// linkAgain takes the journal's segment in place of the part's, if the journal has repaired it: a
// repair writes a new file. If that fails, the part keeps the file that it has.
func (f *filing) linkAgain(p *part, s journal.SegmentInfo) {
	from, to := filepath.Join(f.linkFrom, s.File), filepath.Join(p.dir, segmentName(s.First-1, s.Last))
	own, err := os.Stat(to)
	if present, missing := os.Stat(from); err != nil || missing != nil || os.SameFile(own, present) {
		return
	}
	if _, unread := positionOf(p.read(segmentFile{filepath.Base(to), s.First - 1, s.Last}, s.Last)); unread != nil {
		_ = os.Remove(to + newSuffix)
		if os.Link(from, to+newSuffix) == nil {
			_ = os.Rename(to+newSuffix, to)
		}
	}
}

// copyEntries adds a file with the entries up to last.
func (f *filing) copyEntries(p *part, last uint64) error {
	if last <= p.End.Index {
		return nil
	}
	end, err := positionOf(f.journal.Read(last))
	if err == nil {
		err = f.reserve(int64(end.Offset - p.End.Offset + entryHeader*(last-p.End.Index)))
	}
	if err != nil {
		return describe(err)
	}
	name := segmentName(p.End.Index, last)
	_, err = create(filepath.Join(p.dir, name), func(w io.Writer) error {
		segment, err := journal.NewSegmentWriter(w, p.End)
		if err != nil {
			return err
		}
		from := run{where: "the journal", read: f.journal.Read}
		failure, err := from.follow(f.ctx, &cursor{at: p.End, exact: true}, last, func(e *journal.Record) error { return segment.Append(*e) })
		return cmp.Or(failure, err)
	})
	if err != nil {
		return err
	}
	return f.added(p, name, last)
}

func (f *filing) added(p *part, name string, last uint64) error {
	end, err := positionOf(f.journal.Read(last))
	if err == nil {
		p.files, p.End = append(p.files, segmentFile{name, p.End.Index, last}), end
	}
	return err
}

// divide begins the next part of a large day, so that its oldest entries can be removed alone.
func (f *filing) divide(p *part, b *base, last uint64) (*part, error) {
	if p.End.Offset-p.Base.Offset < f.partBytes || b.at.Index != last || p.Last != last || p.Ends || b.session != p.Session {
		return p, nil
	}
	if err := f.extend(p, p.stretch, true); err != nil {
		return p, err
	}
	return f.beginPart(journalDay{stretch{Session: p.Session, Began: p.Began, First: last + 1, Last: last, Until: b.time}, b}, p, nil)
}
