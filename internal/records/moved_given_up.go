package records

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// A day that was moved may have entries that the cluster gives up later. Its disk may be away or
// read-only then, so those entries leave it in two steps:
//
//  1. The list of moved days notes the last entry that stays. Readers of the replica's directory
//     obey that at once.
//  2. The entries are set aside, and the moved day ends at that entry. This step is repeated until
//     it succeeds. From then on the day is right for a reader that has only its folder.

// givenUpSuffix ends the name of a moved part that is given up as a whole. Readers pass over it.
const givenUpSuffix = ".given-up"

// giveUpMoved is step 1, and the first try of step 2.
func (f *filing) giveUpMoved(last uint64) error {
	all, changed := readGone(f.dir()), false
	for i := range all {
		if all[i].Last > last {
			all[i].giveUpAfter(last)
			changed = true
		}
	}
	if !changed {
		return nil
	}
	err := writeGone(f.dir(), all)
	if err != nil {
		return err
	}
	return f.cutMoved()
}

func (g *gone) giveUpAfter(last uint64) {
	g.Last, g.Ends, g.GivenUp, g.Cut = last, false, true, false
}

// NoteRestore is step 1 for a journal that was restored up to the entry last. Its list lacks the
// days that were moved after the backup, so they are looked for in the directory of moved days.
// found is false if that directory has no day now.
func NoteRestore(journalDir, movedTo string, last uint64) (found bool, err error) {
	parts, err := findParts(movedTo)
	if err != nil {
		return false, err
	}
	var later []gone
	for _, p := range parts {
		if p.unreadable == nil && p.Last > last {
			g := p.asMoved()
			g.giveUpAfter(last)
			later = append(later, g)
		}
	}
	if len(later) == 0 {
		return len(parts) > 0, nil
	}
	dir := filepath.Join(journalDir, Dir)
	unlock, err := lock(dir)
	if err != nil {
		return true, err
	}
	defer unlock()
	return true, noteGone(dir, later...)
}

// cutMoved is step 2. A day that cannot be cut stays on the list, and is no error.
func (f *filing) cutMoved() error {
	all, changed := readGone(f.dir()), false
	for i, g := range all {
		if g.uncut() && f.cutMovedPart(g) {
			all[i].Cut = true
			changed = true
		}
	}
	if !changed {
		return nil
	}
	return writeGone(f.dir(), all)
}

// cutMovedPart reports whether the part is there, and now ends where the list says. The folder may
// also have parts of the new history, which stay as they are.
func (f *filing) cutMovedPart(g gone) bool {
	parts, _ := findParts(g.MovedTo)
	i := slices.IndexFunc(parts, g.describes)
	if i < 0 {
		renamed, _ := filepath.Glob(filepath.Join(g.MovedTo, "*"+givenUpSuffix))
		return len(renamed) > 0 // an earlier try was not noted
	}
	if syscall.Access(parts[i].dir, writable) != nil {
		return false // each try would set another copy aside
	}
	return f.cutPart(parts[i], g.Last, whyGivenUp(g.Last), f.giveUpWhole) == nil
}

// writable is W_OK of access(2).
const writable = 2

func (f *filing) giveUpWhole(p *part, why string) error {
	return errors.Join(f.linkAside(p, p.Base.Index, why), rename(p.dir, p.dir+givenUpSuffix))
}

// CutMoved tries step 2 for a replica, which may run. It returns the folders of the moved days that
// may still have given-up entries. Only the replica's own user changes anything, because the
// replica must be able to read the new files.
func CutMoved(journalDir string) (uncut []string, err error) {
	f := &filing{journalDir: journalDir}
	if slices.ContainsFunc(readGone(f.dir()), gone.uncut) && isOwn(f.dir()) {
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
	for _, g := range readGone(f.dir()) {
		if g.uncut() {
			uncut = append(uncut, g.MovedTo)
		}
	}
	return slices.Compact(uncut), nil
}

func isOwn(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}
