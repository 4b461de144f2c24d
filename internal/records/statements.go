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

// Package ledger derives the files for statements from the records. They share the journal's disk
// with the records, and must never cost a day. So they follow their days into the archive, and they
// go first when the disk is short. The newest leastRoom bytes of them stay in both cases.

// statementFile is one of those files. Its name begins with its first entry.
type statementFile struct {
	path  string
	first uint64
	bytes int64
}

// olderStatements returns the files that may leave the journal's disk, the oldest first.
func olderStatements(journalDir string) (older []statementFile) {
	dir := filepath.Join(journalDir, config.StatementsDir)
	entries, _ := os.ReadDir(dir) // most markets have no such folder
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

// trimStatements removes the oldest files while the disk is short. It allows them again when all
// that it has removed would fit.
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

// LacksRoomForStatements reports whether the files for earlier entries must not be made now.
func (k *Keeper) LacksRoomForStatements() bool { return k.droppedStatements.Load() > 0 }

// MoveStatements moves the files for statements of moved days into those days' folders. A symbolic
// link takes the place of each file. The replica may run.
func MoveStatements(ctx context.Context, journalDir, archive string) error {
	archive, err := filepath.Abs(archive)
	if err != nil {
		return err
	}
	left := readGone(filepath.Join(journalDir, Dir))
	for _, f := range olderStatements(journalDir) {
		i := slices.IndexFunc(left, func(g gone) bool {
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
	giveToOwnerOf(f.path, target)
	if err := os.Symlink(target, link); err != nil {
		return err
	}
	return os.Rename(link, f.path)
}
