package records

import (
	"errors"
	"slices"
)

// knownGaps caches the result of the last search for gaps, so that a Keeper can answer questions
// without reading the disk.
type knownGaps struct {
	first   uint64
	all     []gapDetails
	shown   []Gap
	summary string
	// lostFromArchives has the moved parts that were found deleted or damaged.
	lostFromArchives map[tombstone]bool
}

// refreshGaps takes a new inventory of the records, adopts the days that it finds in the archives,
// and updates the gaps in the Status. It returns a nil inventory if there are no records yet, or if
// they cannot be listed.
func (k *Keeper) refreshGaps() (*inventory, error) {
	k.refreshing.Lock()
	defer k.refreshing.Unlock()
	if !hasBegun(k.o.JournalDir) {
		return nil, nil
	}
	s, err := takeInventory(k.o.JournalDir)
	if err != nil {
		return nil, err
	}
	_, err = s.adoptMoved()
	err = errors.Join(err, k.changeScope(s.store))
	found := knownGaps{s.first, s.gaps, s.shown(), s.summary(), s.lostFromArchives()}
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

// takeInventory lists a replica's parts, and finds the gaps between them. It holds the lock while
// it reads the replica's own disk, so that it sees no half-finished change.
func takeInventory(journalDir string) (s *inventory, err error) {
	err = withLock(journalDir, func() error {
		s, err = beginInventory(journalDir)
		return err
	})
	if err == nil {
		s.finish()
	}
	return s, err
}

// store copies the first expected entry and the archives' directories into the scope, so that they
// survive a loss of the tombstones. It drops the forgotten gaps that have been filled.
func (s *inventory) store(to *scope) {
	if to.First != s.scope.First {
		// Another goroutine or process has changed the scope since the inventory was taken.
		return
	}
	to.First = s.first
	to.Forgotten = slices.DeleteFunc(to.Forgotten, func(e Entries) bool {
		return slices.Contains(s.scope.Forgotten, e) && covers(storedIn(s.parts), e.First, e.Last)
	})
	for _, dir := range archivesOf(s.tombstones) {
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

// adviceIfLost returns the end of a gap's warning if no replica can fill the gap, and otherwise "".
// The caller must hold k.mu.
func (k *Keeper) adviceIfLost(g Gap) string {
	if !slices.Contains(k.lost, g.Last) {
		return ""
	}
	return ". No other replica has them: copy the day's folder from a backup. Without one, lists that need " +
		"the day fail until you give it up (exchange records move -c FILE --to DIR --forget-missing)"
}

// Awaits reports whether the missing entries from first to last still belong to the records. They
// do not if they were removed on purpose, or if no replica has them and the operator has given them
// up. The result known is false if the Keeper has not noticed yet that they are missing. Awaits
// does not wait for the disk.
func (k *Keeper) Awaits(first, last uint64) (awaits, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	known = last < k.gaps.first
	for _, g := range k.gaps.all {
		if g.First <= last && first <= g.Last {
			known = true
			awaits = awaits || !g.tombstone.retired() && !(g.forgotten && slices.Contains(k.lost, g.Last))
		}
	}
	return awaits, known
}
