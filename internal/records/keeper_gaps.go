package records

import (
	"errors"
	"slices"
)

// knownGaps is what a Keeper remembers of its last survey.
type knownGaps struct {
	first   uint64
	all     []lack
	shown   []Gap
	summary string
}

// look takes a survey, lists the days that it finds in the archives, and shows the gaps. The survey
// is nil if there are no records yet, or if they cannot be listed.
func (k *Keeper) look() (*survey, error) {
	k.looking.Lock()
	defer k.looking.Unlock()
	if !hasBegun(k.o.JournalDir) {
		return nil, nil
	}
	s, err := takeSurvey(k.o.JournalDir)
	if err != nil {
		return nil, err
	}
	_, err = s.adoptMoved()
	err = errors.Join(err, k.changeScope(s.store))
	found := knownGaps{s.first, s.gaps, s.shown(), s.summary()}
	k.mu.Lock()
	before := k.gaps
	k.gaps = found
	k.mu.Unlock()
	if !slices.Equal(before.shown, found.shown) {
		k.Trim()
	}
	if before.summary != found.summary {
		k.changed()
	}
	return s, err
}

// takeSurvey reads the replica's own disk under the lock, so that it sees no filing half done.
func takeSurvey(journalDir string) (s *survey, err error) {
	err = withLock(journalDir, func() error {
		s, err = beginSurvey(journalDir)
		return err
	})
	if err == nil {
		s.finish()
	}
	return s, err
}

// store adds to a scope what the survey knows only from the list of parts that have left.
func (s *survey) store(to *scope) {
	if to.First != s.scope.First {
		return // another goroutine or process has changed the scope since
	}
	to.First = s.first
	for _, dir := range archivesOf(s.gone) {
		to.addArchive(dir)
	}
}

func (k *Keeper) changeScope(change func(*scope)) error {
	return k.locked(func() error { return changeScope(k.dir(), change) })
}

func (k *Keeper) changed() {
	if k.o.Changed != nil {
		k.o.Changed()
	}
}

// Awaits reports whether the replica should have some entries that a reader has not found. It does
// not if they were removed on purpose, or if no replica has them. known is false if the last survey
// has not seen them missing. Awaits does not wait for the disk.
func (k *Keeper) Awaits(first, last uint64) (awaits, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	known = last < k.gaps.first
	for _, g := range k.gaps.all {
		if g.First <= last && first <= g.Last {
			known = true
			awaits = awaits || !g.left.retired() && !slices.Contains(k.lost, g.Last)
		}
	}
	return awaits, known
}
