package records

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/consensus"
)

// A replica should have every entry from the beginning of its scope on, in an intact part on its
// own disk or in an archive. All other entries in the scope are gaps. It does not matter whether
// the replica was down, its disk is new or was full, or a file was damaged or deleted.

// An inventory lists the parts that a replica has at one moment, and the entries that it should
// have but lacks.
type inventory struct {
	journalDir string
	scope      scope
	tombstones []tombstone
	// parts has all parts, including the moved ones, the oldest first.
	parts []*part
	// first is the first entry that the records should have, or 0 if that is unknown. The entries
	// before floor were removed on purpose.
	first, floor uint64
	// missing lists the archives that have none of the days that were moved there.
	missing []string
	// gaps is sorted by log index.
	gaps []gapDetails
}

// A gapDetails is a gap together with the facts that the replica needs to fill it.
type gapDetails struct {
	Gap
	// next is the part after the gap, or nil if the journal follows the gap. The field session
	// names the day of the first entry after the gap.
	next    *part
	session string
	// leading is true if no intact part comes before the gap.
	leading bool
	damaged []*part
	// tombstone is the newest tombstone of a part that had the gap's last entry. It is zero if
	// there is none.
	tombstone tombstone
	// forgotten is true if the operator has agreed to go on without the gap's entries, in case no
	// replica has them.
	forgotten bool
}

// beginInventory lists the parts on the replica's own disk. It reads the tombstones afterwards, so
// that it finds the tombstone of any part that is moved or removed meanwhile.
func beginInventory(journalDir string) (*inventory, error) {
	dir := filepath.Join(journalDir, Dir)
	parts, err := findParts(dir)
	return &inventory{journalDir: journalDir, parts: parts, tombstones: readTombstones(dir), scope: readScope(dir)}, err
}

// finish adds the parts in the archives to the inventory, and finds the gaps. An archive's disk may
// hang, so the caller should not hold the lock of the records.
func (s *inventory) finish() {
	s.parts = slices.DeleteFunc(s.parts, func(p *part) bool { return p.moved })
	for _, folder := range movedFolders(s.tombstones) {
		s.parts = append(s.parts, movedParts(s.tombstones, folder)...)
	}
	sortParts(s.parts)
	s.scope.markDamaged(s.parts)
	s.missing = missingArchives(s.tombstones)
	s.first, s.floor = s.scope.beginning(s.tombstones)
	if p := s.oldest(); p != nil && (s.first != 0 || p.First <= s.floor) {
		s.first = min(cmp.Or(s.first, p.First), p.First)
	}
	s.findGaps()
}

// oldest returns the first part whose manifest can be read, or nil.
func (s *inventory) oldest() *part {
	for _, p := range s.parts {
		if p.unreadable == nil {
			return p
		}
	}
	return nil
}

func (s *inventory) intact() []*part {
	return slices.DeleteFunc(slices.Clone(s.parts), func(p *part) bool { return p.fault != "" })
}

// storedIn returns the ranges of entries in the files of the given parts. It skips damaged parts.
func storedIn(parts []*part) (all []Entries) {
	for _, p := range parts {
		if p.fault == "" {
			all = append(all, Entries{First: p.First, Last: min(p.Last, p.End.Index)})
		}
	}
	return all
}

// start returns the first entry whose absence counts as a gap. Until the replica knows where its
// records should begin, it also expects the entries that it missed before its oldest part.
func (s *inventory) start() uint64 {
	p := s.oldest()
	switch {
	case s.first != 0 || p == nil:
		return max(s.first, 1)
	case p.Lacks != nil:
		return max(p.Lacks.First, s.floor)
	}
	return p.First
}

func (s *inventory) findGaps() {
	s.gaps = nil
	var before *part
	next := s.start()
	for _, p := range s.intactUpToJournal() {
		if p.First > next {
			g := gapDetails{Gap: Gap{First: next, Last: p.First - 1, To: p.BaseTime}, next: p, session: p.Session}
			if p.Begins {
				g.To = p.Began
			}
			s.addGap(g, before)
		}
		before, next = p, max(next, p.First, min(p.Last, p.End.Index)+1)
	}
	if b := s.lostUpTo(before, next); b != nil && b.at.Index >= next {
		s.addGap(gapDetails{Gap: Gap{First: next, Last: b.at.Index, To: b.time}, session: b.session}, before)
	}
}

// intactUpToJournal returns the intact parts up to the part that the journal continues. After a
// restore, an archive can have parts that come later. The journal has their entries too, so those
// parts must not be taken for the end of the records.
func (s *inventory) intactUpToJournal() []*part {
	parts := s.intact()
	end := len(parts)
	for end > 0 && parts[end-1].moved {
		end--
	}
	if end == 0 || end == len(parts) || parts[end-1].Ends {
		return parts
	}
	view, err := inspect(s.journalDir)
	if err != nil || view.First().Index > parts[end-1].End.Index {
		return parts
	}
	return parts[:end]
}

// lostUpTo returns the journal's newest snapshot if the part that should lead up to it is damaged
// or deleted, and nil otherwise. The parameter last is the newest intact part or nil, and next is
// the first entry after that part.
func (s *inventory) lostUpTo(last *part, next uint64) *base {
	damaged := slices.ContainsFunc(s.parts, func(p *part) bool { return p.fault != "" && p.reach() >= next })
	if !damaged && last != nil && !last.Ends && !last.moved {
		return nil
	}
	view, err := inspect(s.journalDir)
	if err != nil {
		return nil
	}
	bases := basesOf(view)
	if len(bases) == 0 || !damaged && last == nil && bases[0].at.Index < next {
		// Nothing is lost, because the replica has yet to write its first part.
		return nil
	}
	return bases[len(bases)-1]
}

func (s *inventory) addGap(g gapDetails, before *part) {
	g.leading = before == nil
	if before != nil {
		g.From = before.Until
	}
	for _, p := range s.parts {
		if p.fault != "" && p.First <= g.Last && g.First <= p.reach() {
			g.damaged = append(g.damaged, p)
		}
	}
	for _, left := range s.tombstones {
		if left.First <= g.Last && g.Last <= left.Last {
			g.tombstone = left
		}
	}
	g.forgotten = covers(s.scope.Forgotten, g.First, g.Last)
	g.Gap = (&catalog{parts: s.parts, tombstones: s.tombstones, replica: true}).explain(g.Gap, nil)
	s.gaps = append(s.gaps, g)
}

// isForbidden reports whether this process lacks the permission to list the parts in a folder.
func isForbidden(folder string) bool {
	_, err := findParts(folder)
	return errors.Is(err, fs.ErrPermission)
}

// lostFromArchives returns the set of moved parts that are deleted or damaged, although their
// archive is mounted and readable.
func (s *inventory) lostFromArchives() map[tombstone]bool {
	intact := map[string][]*part{}
	for _, p := range s.intact() {
		intact[p.day()] = append(intact[p.day()], p)
	}
	lost := map[tombstone]bool{}
	for _, g := range s.tombstones {
		if g.MovedTo == "" || g.First < s.first || slices.Contains(s.missing, g.archive()) {
			continue
		}
		if !slices.ContainsFunc(intact[g.MovedTo], g.describes) && !isForbidden(g.MovedTo) {
			lost[g] = true
		}
	}
	return lost
}

// isUnmounted reports whether the gap's entries are in an archive whose disk seems to be unmounted.
// Such entries are not fetched, because a short outage of that disk could otherwise cause years of
// records to be copied.
func (s *inventory) isUnmounted(g *gapDetails) bool {
	return g.tombstone.MovedTo != "" && slices.Contains(s.missing, g.tombstone.archive())
}

// shown returns the gaps to report to the operator. It leaves out days that the settings have
// removed for good, and adds damaged parts that cause no gap.
func (s *inventory) shown() (all []Gap) {
	var named []*part
	for _, g := range s.gaps {
		if !g.tombstone.retired() {
			all, named = append(all, g.Gap), append(named, g.damaged...)
		}
	}
	for _, p := range s.parts {
		if p.fault != "" && !slices.Contains(named, p) {
			all = append(all, p.asGap())
		}
	}
	return all
}

// summary encodes the beginning of the records and the ranges of their gaps as a string, so that
// two inventories can be compared.
func (s *inventory) summary() string {
	all := []uint64{s.first}
	for _, g := range s.gaps {
		all = append(all, g.First, g.Last)
	}
	return fmt.Sprint(all)
}

// positionIn returns the log position after the entry with the given index. It reads the part p, or
// the journal if p is nil or ends before that entry.
func (s *inventory) positionIn(p *part, index uint64) (consensus.Position, error) {
	if p != nil && index <= p.End.Index {
		return p.positionAt(index)
	}
	view, err := inspect(s.journalDir)
	if err != nil {
		return consensus.Position{}, err
	}
	if index > view.Last().Index {
		return consensus.Position{}, fmt.Errorf("the journal has no entry %d yet", index)
	}
	return positionOf(view.Read(index))
}

// hasBegun reports whether a replica should have records by now. A replica writes its first records
// after its first snapshot.
func hasBegun(journalDir string) bool {
	entries, _ := os.ReadDir(journalDir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		index, isSnapshot := baseOfName(strings.TrimSuffix(e.Name(), ".snapshot"))
		return isSnapshot && index > 0 || e.Name() == Dir
	})
}

// Missing returns the gaps in a replica's records, except for the damage that Check reports. The
// replica may be running. For any other directory, such as a backup, Missing returns no gaps.
func Missing(journalDir string) (gaps []Gap, err error) {
	if !isReplica(journalDir) || isAbsent(filepath.Join(journalDir, Dir)) {
		return nil, nil
	}
	s, err := beginInventory(journalDir)
	if err != nil {
		return nil, err
	}
	s.finish()
	for _, g := range s.gaps {
		isFault := slices.ContainsFunc(g.damaged, func(p *part) bool { return !p.moved })
		// A gap after the newest part is left out, because the replica may be storing those entries
		// right now.
		if !g.tombstone.retired() && !isFault && g.next != nil {
			gaps = append(gaps, g.Gap)
		}
	}
	return gaps, nil
}
