package records

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// A restore or a recovery may give up entries of a day that was already moved to an archive. The
// archive's disk may then be unmounted or read-only, so the entries are taken out in two steps:
//
//  1. The day's tombstone records the last entry that stays valid. Readers of the replica's
//     directory ignore the later entries at once.
//  2. The later entries are set aside, and the moved part is shortened. This step is repeated until
//     it succeeds. From then on, the day is also correct for a reader that has only the archive.

// givenUpSuffix is appended to the name of a moved part if all its entries are given up. Readers
// skip such a folder.
const givenUpSuffix = ".given-up"

// giveUpMoved marks the entries after the index last as given up in the tombstones. It then makes a
// first attempt to shorten the moved parts.
func (f *partWriter) giveUpMoved(last uint64) error {
	all, changed := readTombstones(f.dir()), false
	for i := range all {
		if all[i].Last > last {
			all[i].giveUpAfter(last)
			changed = true
		}
	}
	if !changed {
		return nil
	}
	err := writeTombstones(f.dir(), all)
	if err != nil {
		return err
	}
	return f.cutMoved()
}

func (g *tombstone) giveUpAfter(last uint64) {
	g.Last, g.Ends, g.GivenUp, g.Cut = last, false, true, false
}

// NoteRestore marks the entries after the index last as given up in the archive movedTo, after a
// journal was restored up to that index. A backup has no tombstones for days that were moved later,
// so NoteRestore searches the archive for them. It also registers the archive, and adopts the
// older days that the backup lacks. It returns false if the archive has no days.
func NoteRestore(journalDir, movedTo string, last uint64) (found bool, err error) {
	parts, err := findParts(movedTo)
	if err != nil || len(parts) == 0 {
		return false, err
	}
	dir := filepath.Join(journalDir, Dir)
	marked := readTombstones(dir)
	var later []tombstone
	for _, p := range parts {
		givesUp := func(g tombstone) bool { return g.uncut() && g.Last <= last && g.MovedTo == p.day() && g.describes(p) }
		if p.unreadable == nil && p.Last > last && !slices.ContainsFunc(marked, givesUp) {
			g := p.asMoved()
			g.giveUpAfter(last)
			later = append(later, g)
		}
	}
	err = withLock(journalDir, func() error { return addTombstones(dir, later...) })
	if err != nil {
		return true, err
	}
	// The days must be adopted before the replica starts, because the other replicas ask only once
	// where its records begin.
	_, _, err = registerArchive(journalDir, movedTo)
	return true, err
}

// cutMoved shortens the moved parts that still contain given-up entries. A part that cannot be
// changed now causes no error, and the next call tries again.
func (f *partWriter) cutMoved() error {
	all, changed := readTombstones(f.dir()), false
	for i, g := range all {
		if g.uncut() && f.cutMovedPart(g) {
			all[i].Cut = true
			changed = true
		}
	}
	if !changed {
		return nil
	}
	return writeTombstones(f.dir(), all)
}

// cutMovedPart shortens a moved part to the last entry in its tombstone, and reports whether that
// succeeded. It does not change other parts in the same folder.
func (f *partWriter) cutMovedPart(g tombstone) bool {
	parts, _ := findParts(g.MovedTo)
	i := slices.IndexFunc(parts, g.describes)
	if i < 0 {
		renamed, _ := filepath.Glob(filepath.Join(g.MovedTo, "*"+givenUpSuffix))
		// An earlier attempt may have renamed the part without updating the tombstone.
		return len(renamed) > 0
	}
	if syscall.Access(parts[i].dir, writable) != nil {
		// With a read-only part, every attempt would set another copy aside, and then fail.
		return false
	}
	if g.First <= g.Last && parts[i].saveUncutManifest() != nil {
		return false
	}
	return f.cutPart(parts[i], g.Last, whyGivenUp(g.Last), f.giveUpWhole) == nil
}

// writable is the mode W_OK of access(2), which tests for write permission.
const writable = 2

func (f *partWriter) giveUpWhole(p *part, why string) error {
	return errors.Join(f.linkAside(p, p.Base.Index, why), renameAsGivenUp(p.dir))
}

// renameAsGivenUp hides a moved part from readers. Several histories can have a part with the same
// name, so the new name gets a number if it is taken.
func renameAsGivenUp(dir string) error {
	to := dir + givenUpSuffix
	for n := 2; ; n++ {
		if _, err := os.Lstat(to); err != nil {
			return rename(dir, to)
		}
		to = fmt.Sprintf("%s.%d%s", dir, n, givenUpSuffix)
	}
}

// originalDir returns the path that a part had before renameAsGivenUp.
func originalDir(dir string) string {
	if name, wasRenamed := strings.CutSuffix(dir, givenUpSuffix); wasRenamed {
		return strings.TrimSuffix(name, filepath.Ext(name))
	}
	return dir
}

// CutMoved tries to take the given-up entries out of a replica's moved days, and returns the
// folders that may still have such entries. The replica may be running.
func CutMoved(journalDir string) (uncut []string, err error) {
	f := &partWriter{journalDir: journalDir}
	if slices.ContainsFunc(readTombstones(f.dir()), tombstone.uncut) {
		unlock, err := lock(f.dir())
		if err != nil {
			return nil, err
		}
		defer unlock()
		err = f.cutMoved()
		if err != nil {
			return nil, fmt.Errorf("set aside the given-up entries of moved days: %w", err)
		}
	}
	for _, g := range readTombstones(f.dir()) {
		if g.uncut() {
			uncut = append(uncut, g.MovedTo)
		}
	}
	return slices.Compact(uncut), nil
}
