package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// unfinishedName is the name of a file that marks a directory into which a journal is being copied.
// Without that file, an incomplete copy would look like an older journal, and using the copy would
// silently lose entries.
const unfinishedName = "unfinished"

// ErrUnfinished means that a directory has an incomplete copy of a journal.
var ErrUnfinished = errors.New("a copy of a journal was interrupted here, and it is incomplete: repeat the backup " +
	"or the restore")

// Fill creates a journal, and calls the function write to fill it. The directory must be empty, or
// left by an interrupted call of Fill. Others cannot open or read the journal until it is complete.
// Fill removes a journal that it could not complete.
func Fill(dir string, o Options, write func(*Journal) error) error {
	if used, err := Used(dir); err != nil {
		return err
	} else if used {
		return fmt.Errorf("%s is not empty; name a new directory, or move what is in it away", dir)
	}
	o.fills = true
	j, err := Open(dir, o)
	if err != nil {
		_ = Remove(dir) // harmless if another process is filling the directory: Remove then fails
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

// Used reports whether a directory has any content that Fill must not replace.
func Used(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	is := func(name string) bool {
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name })
	}
	freshDisk := len(entries) == 1 && is("lost+found") // the root of a new file system has this folder
	return len(entries) > 0 && !is(unfinishedName) && !freshDisk, err
}

// beginFilling marks the directory as unfinished, and removes the files of an interrupted Fill.
func (j *Journal) beginFilling() error {
	f, err := j.disk.Create(filepath.Join(j.dir, unfinishedName), 0)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close(), j.disk.SyncDir(j.dir))
	}
	if err != nil {
		return err
	}
	return j.remove(isJournalFile)
}
