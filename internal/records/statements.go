package records

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/config"
)

// Package ledger derives the files for statements from the records. Those files share the journal's
// disk with the records, and must never cause the removal of a day. So they are moved to the
// archive with their days, and are removed first when the disk is short of space. In both cases,
// the newest files stay, up to leastRoom bytes.

// A statementFile is a file that package ledger has written. Its name begins with the index of its
// first entry.
type statementFile struct {
	path  string
	first uint64
	bytes int64
}

// olderStatements returns the files for statements that may be moved or removed, the oldest first.
func olderStatements(journalDir string) (older []statementFile) {
	dir := filepath.Join(journalDir, config.StatementsDir)
	// The error can be ignored, because most markets have no such folder.
	entries, _ := os.ReadDir(dir)
	var newer int64
	for _, e := range slices.Backward(entries) {
		if !e.Type().IsRegular() || filepath.Ext(e.Name()) != config.StatementsSuffix {
			continue
		}
		first, named := baseOfName(e.Name()[:min(len(e.Name()), partDigits)])
		info, err := e.Info()
		if err != nil || !named {
			continue
		}
		newer += info.Size()
		if newer > leastRoom {
			older = append(older, statementFile{filepath.Join(dir, e.Name()), first, info.Size()})
		}
	}
	slices.Reverse(older)
	return older
}

// trimStatements removes the oldest files for statements until the disk has Policy.KeepFree bytes
// free. It lets package ledger rebuild them once all removed files would fit again.
func (k *Keeper) trimStatements() (err error) {
	spare, before := k.o.Free()-k.o.KeepFree, k.droppedStatements.Load()
	if spare >= before {
		k.droppedStatements.Store(0)
	}
	var older []statementFile
	if spare < 0 {
		older = olderStatements(k.o.JournalDir)
	}
	for ; spare < 0 && len(older) > 0; older = older[1:] {
		k.droppedStatements.Add(older[0].bytes)
		spare += older[0].bytes
		err = errors.Join(err, ignoreMissing(os.Remove(older[0].path)))
	}
	if k.droppedStatements.Load() != before {
		k.changed()
	}
	return err
}

// LacksRoomForStatements reports whether files for statements were removed for lack of space, and
// must not be rebuilt yet.
func (k *Keeper) LacksRoomForStatements() bool { return k.droppedStatements.Load() > 0 }

// MoveStatements moves the files for statements into the archive if their days are already there.
// It leaves a symbolic link in place of each file. The replica may be running.
func MoveStatements(ctx context.Context, journalDir, archive string) error {
	archive, err := filepath.Abs(archive)
	if err != nil {
		return err
	}
	left := readTombstones(filepath.Join(journalDir, Dir))
	for _, f := range olderStatements(journalDir) {
		i := slices.IndexFunc(left, func(g tombstone) bool {
			return g.First <= f.first && f.first <= g.Last && g.archive() == archive && !isAbsent(g.MovedTo)
		})
		if i < 0 {
			continue
		}
		if err := ignoreMissing(f.moveTo(ctx, left[i].MovedTo)); err != nil {
			return fmt.Errorf("the days are moved, but %s stays where it is: %w", f.path, err)
		}
	}
	return nil
}

func (f statementFile) moveTo(ctx context.Context, folder string) error {
	target, link := filepath.Join(folder, filepath.Base(f.path)), f.path+newSuffix
	if err := errors.Join(os.RemoveAll(target), os.RemoveAll(link)); err != nil {
		return err
	}
	if err := copyFile(f.path, target, true, &meter{ctx: ctx}); err != nil {
		return err
	}
	if err := os.Symlink(target, link); err != nil {
		return err
	}
	return os.Rename(link, f.path)
}
