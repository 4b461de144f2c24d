package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// unfinishedName is a file in a directory whose journal is being written from another one. A part
// of a journal looks like an older one: whoever used it would lose entries without a word.
const unfinishedName = "unfinished"

// ErrUnfinished says that only a part of a journal was copied to a directory.
var ErrUnfinished = errors.New("a copy of a journal was interrupted here, and it is incomplete: repeat the backup " +
	"or the restore")

// Fill makes a journal in an empty directory, or in one where an earlier call was interrupted.
// Until it is whole, nobody can open or read it. After an error, nothing is left of it.
func Fill(dir string, o Options, write func(*Journal) error) error {
	if used, err := Used(dir); err != nil {
		return err
	} else if used {
		return fmt.Errorf("%s is not empty; name a new directory, or move what is in it away", dir)
	}
	o.fills = true
	j, err := Open(dir, o)
	if err != nil {
		_ = Remove(dir) // not if another process fills it
		return err
	}
	if err = errors.Join(write(j), j.Close()); err == nil {
		err = j.remove(func(name string) bool { return name == unfinishedName })
	}
	if err == nil {
		return j.disk.SyncDir(filepath.Dir(filepath.Clean(dir)))
	}
	return errors.Join(err, Remove(dir))
}

// Used tells whether a directory has anything that Fill must not replace.
func Used(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	is := func(name string) bool {
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name })
	}
	return len(entries) > 0 && !is(unfinishedName) && !(len(entries) == 1 && is("lost+found")), err // a disk of its own has that
}

// beginFilling marks the directory, and removes what an earlier call left.
func (j *Journal) beginFilling() error {
	f, err := j.disk.Create(filepath.Join(j.dir, unfinishedName), 0)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close(), j.disk.SyncDir(j.dir))
	}
	if err != nil {
		return err
	}
	return j.remove(isJournals)
}
