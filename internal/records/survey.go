package records

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/consensus"
)

// A replica should have every entry from the beginning of its scope on, in a sound part on its own
// disk or in an archive. Whatever else it finds is a gap, whether the replica was down, its disk is
// new or was short, or a file is damaged or deleted.

// survey compares a replica's parts with its scope at one moment.
type survey struct {
	journalDir string
	scope      scope
	gone       []gone
	parts      []*part // the oldest first, with the moved ones
	// first and floor are as in scope.beginning.
	first, floor uint64
	// missing are the archives that have none of their days.
	missing []string
	gaps    []lack // the oldest first
}

// lack is a gap, with what is needed to fill it.
type lack struct {
	Gap
	// next is the part after the gap, or nil if the journal follows. session is the day there.
	next    *part
	session string
	// leading says that no sound part comes before the gap.
	leading bool
	damaged []*part
	// left is the newest note of a part that had the gap's last entry; zero: there is none.
	left gone
}

// beginSurvey reads the replica's own disk. It reads the parts before the lists, because a part is
// listed before it leaves.
func beginSurvey(journalDir string) (*survey, error) {
	dir := filepath.Join(journalDir, Dir)
	parts, err := findParts(dir)
	return &survey{journalDir: journalDir, parts: parts, gone: readGone(dir), scope: readScope(dir)}, err
}

// finish reads the archives, and finds the gaps. An archive may hang, so the replica does not hold
// the lock of its records meanwhile.
func (s *survey) finish() {
	s.parts = slices.DeleteFunc(s.parts, func(p *part) bool { return p.moved })
	for _, folder := range movedFolders(s.gone) {
		s.parts = append(s.parts, movedParts(s.gone, folder)...)
	}
	sortParts(s.parts)
	s.scope.markDamaged(s.parts)
	s.missing = missingArchives(s.gone)
	s.first, s.floor = s.scope.beginning(s.gone)
	if p := s.oldest(); p != nil && (s.first != 0 || p.First <= s.floor) {
		s.first = min(cmp.Or(s.first, p.First), p.First)
	}
	s.findGaps()
}

// oldest returns the first part whose note can be read, or nil.
func (s *survey) oldest() *part {
	for _, p := range s.parts {
		if p.unreadable == nil {
			return p
		}
	}
	return nil
}

func (s *survey) sound() []*part {
	return slices.DeleteFunc(slices.Clone(s.parts), func(p *part) bool { return p.fault != "" })
}

// filedIn returns the entries that the sound ones of some parts have in their own files.
func filedIn(parts []*part) (all []Entries) {
	for _, p := range parts {
		if p.fault == "" {
			all = append(all, Entries{First: p.First, Last: min(p.Last, p.End.Index)})
		}
	}
	return all
}

// start is the entry from which on gaps count. Until the replica knows its scope, it expects the
// entries that it has missed.
func (s *survey) start() uint64 {
	p := s.oldest()
	switch {
	case s.first != 0 || p == nil:
		return max(s.first, 1)
	case p.Lacks != nil:
		return max(p.Lacks.First, s.floor)
	}
	return p.First
}

func (s *survey) findGaps() {
	s.gaps = nil
	var before *part
	next := s.start()
	for _, p := range s.sound() {
		if p.First > next {
			g := lack{Gap: Gap{First: next, Last: p.First - 1, To: p.BaseTime}, next: p, session: p.Session}
			if p.Begins {
				g.To = p.Began
			}
			s.addGap(g, before)
		}
		before, next = p, max(next, p.First, min(p.Last, p.End.Index)+1)
	}
	if b := s.lostUpTo(before, next); b != nil && b.at.Index >= next {
		s.addGap(lack{Gap: Gap{First: next, Last: b.at.Index, To: b.time}, session: b.session}, before)
	}
}

// lostUpTo returns the journal's newest base if the part that leads there is damaged or deleted.
// last is the newest sound part or nil, and next is the entry after it.
func (s *survey) lostUpTo(last *part, next uint64) *base {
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
		return nil // the first filing is still to come
	}
	return bases[len(bases)-1]
}

func (s *survey) addGap(g lack, before *part) {
	g.leading = before == nil
	if before != nil {
		g.From = before.Until
	}
	for _, p := range s.parts {
		if p.fault != "" && p.First <= g.Last && g.First <= p.reach() {
			g.damaged = append(g.damaged, p)
		}
	}
	for _, left := range s.gone {
		if left.First <= g.Last && g.Last <= left.Last {
			g.left = left
		}
	}
	g.Gap = (&shelf{parts: s.parts, gone: s.gone, replica: true}).explain(g.Gap, nil)
	s.gaps = append(s.gaps, g)
}

// isUnmounted reports whether the gap's entries are in a missing archive. They are not fetched,
// because that could copy years of records for a disk that is away for an hour.
func (s *survey) isUnmounted(g *lack) bool {
	return g.left.MovedTo != "" && slices.Contains(s.missing, g.left.archive())
}

// shown returns the gaps of which the operator has to know, and each other damaged part.
func (s *survey) shown() (all []Gap) {
	var named []*part
	for _, g := range s.gaps {
		if !g.left.retired() {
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

// summary differs between two surveys if the records have gained or lost entries of the past.
func (s *survey) summary() string {
	all := []uint64{s.first}
	for _, g := range s.gaps {
		all = append(all, g.First, g.Last)
	}
	return fmt.Sprint(all)
}

// positionIn returns the position after an entry of a part. The newest entries are only in the
// journal, which is also read if the part is nil.
func (s *survey) positionIn(p *part, index uint64) (consensus.Position, error) {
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

// hasBegun reports whether a replica should have records by now: it files entries after each
// snapshot.
func hasBegun(journalDir string) bool {
	entries, _ := os.ReadDir(journalDir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		index, isSnapshot := baseOfName(strings.TrimSuffix(e.Name(), ".snapshot"))
		return isSnapshot && index > 0 || e.Name() == Dir
	})
}

// Missing returns the gaps of a replica's records, without those that Check reports as faults. The
// replica may run. Any other directory has no scope, and so no such gaps.
func Missing(journalDir string) (gaps []Gap, err error) {
	if !isReplica(journalDir) || isAbsent(filepath.Join(journalDir, Dir)) {
		return nil, nil
	}
	s, err := beginSurvey(journalDir)
	if err != nil {
		return nil, err
	}
	s.finish()
	for _, g := range s.gaps {
		isFault := slices.ContainsFunc(g.damaged, func(p *part) bool { return !p.moved })
		if !g.left.retired() && !isFault && g.next != nil { // without a next part, a filing may be in progress
			gaps = append(gaps, g.Gap)
		}
	}
	return gaps, nil
}
