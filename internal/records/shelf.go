package records

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"exchange/consensus/journal"
	"exchange/consensus/replica"
)

// shelf is everything that some places had at one moment.
type shelf struct {
	parts     []*part
	bases     []*base // ordered by their entries
	runs      []run   // in the order of the places
	stretches []storedStretch
	gone      []gone
	named     *part // the first one that has given the name of its cluster
	// replica: one of the places is the directory of a replica, and no copy.
	replica bool
	// scopes are those of the replicas. expected is the first entry that any of them should have,
	// or 0 if none knows that.
	scopes   []scope
	expected uint64
	// histories are the marks that the first place has filed, if that is a replica's directory.
	histories []History
	// broken says why journals cannot be read.
	broken []error
	// journal is that of the last place, or nil. unread then says why.
	journal *journal.View
	unread  error
}

// run is the entries behind after, up to last, in a file of a part or in a journal.
type run struct {
	after, last uint64
	where       string
	read        func(after uint64) (*journal.Reader, error)
}

func (p *part) run(f segmentFile) run {
	return run{f.after, f.last, filepath.Join(p.dir, f.name), func(after uint64) (*journal.Reader, error) { return p.read(f, after) }}
}

func (p *part) runs() (all []run) {
	for _, f := range p.files {
		all = append(all, p.run(f))
	}
	return all
}

// storedStretch is a stretch with the folder that has it.
type storedStretch struct {
	stretch
	folder string
	bytes  int64
}

// inspectTries: a running replica may prune its journal while it is inspected.
const inspectTries = 3

func loadShelf(places []string) (*shelf, error) {
	s := new(shelf)
	for _, place := range places {
		known := len(s.runs)
		err := s.addPlace(filepath.Clean(place))
		if err == nil {
			err = sameHistory(s.runs[:known], s.runs[known:])
		}
		if err != nil {
			return nil, fmt.Errorf("read the records in %s: %w", place, err)
		}
	}
	for _, folder := range movedFolders(s.gone) {
		// An earlier program has not noted what was given up.
		isGivenUp := func(p *part) bool { return sameHistory(s.runs, p.runs()) != nil }
		s.addParts(slices.DeleteFunc(movedParts(s.gone, folder), isGivenUp))
	}
	for _, known := range s.scopes {
		known.markDamaged(s.parts)
	}
	slices.SortStableFunc(s.bases, func(a, b *base) int { return cmp.Compare(a.at.Index, b.at.Index) })
	slices.SortStableFunc(s.stretches, func(a, b storedStretch) int {
		return cmp.Or(cmp.Compare(a.First, b.First), a.Began.Compare(b.Began))
	})
	return s, nil
}

var errOvertaken = errors.New("other members have taken over, and this replica has not set aside yet what they " +
	"gave up; start it, and let it reach one of them")

// addPlace reads the journal before the parts: what it drops meanwhile is then in the parts.
func (s *shelf) addPlace(dir string) error {
	if _, err := os.Stat(dir); err != nil {
		return fmt.Errorf("%w: %w", journal.ErrNone, err)
	}
	if replica.Overtaken(dir) {
		return errOvertaken
	}
	view, unread := inspect(dir)
	if errors.Is(unread, journal.ErrUnfinished) {
		return unread
	}
	var bases []*base
	var days []journalDay
	if unread == nil {
		bases = basesOf(view)
		days, _ = daysOf(view, bases, view.Last().Index) // a replay reports what cannot be read
	}
	parts, err := findParts(dir)
	if err = cmp.Or(err, s.checkCluster(newest(parts))); err != nil {
		return err
	}
	if len(parts) == 0 && unread != nil {
		return unread
	}
	latest := newest(parts)
	if len(s.runs) == 0 && latest != nil && isReplica(dir) {
		s.histories = latest.Histories
	}
	s.addParts(parts)
	s.gone = slices.Concat(s.gone, readGone(dir), readGone(filepath.Join(dir, Dir)))
	if isReplica(dir) {
		s.addScope(filepath.Join(dir, Dir))
	}
	s.journal, s.unread = nil, unread
	if unread == nil {
		s.journal = view
		s.addJournal(dir, view, bases, days, parts)
	} else if !errors.Is(unread, journal.ErrNone) {
		s.broken = append(s.broken, unread)
	}
	return nil
}

func (s *shelf) addScope(dir string) {
	known := readScope(dir)
	s.scopes = append(s.scopes, known)
	if first, _ := known.beginning(readGone(dir)); first != 0 {
		s.expected = min(cmp.Or(s.expected, first), first)
	}
}

func inspect(dir string) (view *journal.View, err error) {
	for range inspectTries {
		view, err = journal.Inspect(dir, journal.Options{Disk: journal.ReadOnlyDisk()})
		if !errors.Is(err, fs.ErrNotExist) && !errors.As(err, new(*journal.Damage)) {
			break
		}
	}
	if err == nil {
		_, err = replica.OmitPoisoned(view, dir)
	}
	return view, err
}

func (s *shelf) addParts(parts []*part) {
	for _, p := range parts {
		if slices.ContainsFunc(s.parts, func(known *part) bool { return known.dir == p.dir }) {
			continue
		}
		s.parts = append(s.parts, p)
		if p.unreadable != nil {
			continue
		}
		s.bases = append(s.bases, p.base())
		s.stretches = append(s.stretches, storedStretch{p.stretch, p.day(), p.bytes})
		s.runs = append(s.runs, p.runs()...)
	}
}

// isReplica tells whether a replica has run in a journal's directory.
func isReplica(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, "epoch"))
	return err == nil
}

// addJournal adds a journal whose directory has the parts.
func (s *shelf) addJournal(dir string, view *journal.View, bases []*base, days []journalDay, parts []*part) {
	s.replica = s.replica || isReplica(dir)
	kept := view.First()
	if p := newest(parts); p != nil {
		for _, b := range bases {
			b.limits, b.histories = &p.Limits, p.Histories
		}
		if p.End.Index > kept.Index {
			kept = p.End
		}
	}
	s.bases = append(s.bases, bases...)
	s.runs = append(s.runs, run{view.First().Index, view.Last().Index, dir, view.Read})
	for i, day := range days {
		stored := storedStretch{stretch: day.stretch, folder: dir}
		if end := view.Last(); i == len(days)-1 && end.Index > kept.Index {
			stored.bytes = int64(end.Offset - kept.Offset) // roughly: that is their size in the log
		}
		if day.Last > kept.Index || len(parts) == 0 && day.Last > 0 {
			s.stretches = append(s.stretches, stored)
		}
	}
	if d := view.Damage(); d != nil && d.Last >= view.Last().Index {
		s.broken = append(s.broken, d)
	}
}

// checkCluster compares the newest parts of the places. Older ones may have the name that the
// cluster had before a restore.
func (s *shelf) checkCluster(p *part) error {
	if p == nil || p.Cluster == "" {
		return nil
	}
	s.named = cmp.Or(s.named, p)
	if p.Cluster != s.named.Cluster {
		return fmt.Errorf("they are of cluster %q, and %s of cluster %q; name the records of one cluster", p.Cluster, s.named.day(), s.named.Cluster)
	}
	return nil
}

// sameHistory compares the last entry that two lists of runs both have. Its position has a checksum
// over all earlier entries. An entry that cannot be read is left to the replay.
func sameHistory(known, added []run) error {
	var a, b run
	var last uint64
	for _, x := range known {
		for _, y := range added {
			if both := min(x.last, y.last); both > last && both >= max(x.after, y.after) {
				a, b, last = x, y, both
			}
		}
	}
	if last == 0 {
		return nil
	}
	inA, errA := positionOf(a.read(last))
	inB, errB := positionOf(b.read(last))
	if errA != nil || errB != nil || inA == inB {
		return nil
	}
	return fmt.Errorf("they have another entry %d than %s: one directory has entries that a restore or a recovery gave up, "+
		"or is of another cluster; read each directory alone, or name only the folders of earlier days", last, a.where)
}

// end is the last entry.
func (s *shelf) end() (last uint64) {
	for _, r := range s.runs {
		last = max(last, r.last)
	}
	for _, p := range s.parts {
		last = max(last, p.End.Index)
	}
	return last
}

// reach is the last entry that follows an entry without a gap.
func (s *shelf) reach(at uint64) uint64 {
	for before := at + 1; before != at; {
		before = at
		for _, r := range s.runs {
			if r.after <= at && at < r.last {
				at = r.last
			}
		}
	}
	return at
}

// baseFor returns the newest usable base before an entry, or else the oldest one behind it, or nil.
func (s *shelf) baseFor(entry uint64, usable func(*base) bool) (found *base) {
	for _, b := range s.bases {
		if usable(b) && (found == nil || found.at.Index < b.at.Index && b.at.Index < entry) {
			found = b
		}
	}
	return found
}
