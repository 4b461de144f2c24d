package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Remove deletes a journal that is not in use. It deletes the segments, the snapshots, the shared
// memory, the folders in which SetAside has saved dropped records, and any further files that the
// caller names. It also deletes the directory if that is then empty.
func Remove(dir string, others ...string) error {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	disk := SystemDisk()
	unlock, err := disk.Lock(dir)
	if err != nil {
		return fmt.Errorf("remove the journal: %w", err)
	}
	m, err := disk.Memory(dir, 0)
	if err == nil {
		err = m.Close(true)
	}
	f := files{dir: dir, disk: disk}
	err = errors.Join(err, f.remove(func(name string) bool {
		return isJournalFile(name) || slices.Contains(others, name)
	}))
	if err == nil {
		err = os.RemoveAll(filepath.Join(dir, AsideDir))
	}
	if err == nil { // remove this marker last, so that a half-removed copy still counts as unfinished
		err = f.remove(func(name string) bool { return name == unfinishedName })
	}
	if err == nil {
		_ = os.Remove(dir) // this fails if the directory has other files
	}
	if err = errors.Join(err, unlock()); err != nil {
		return fmt.Errorf("remove the journal: %w", err)
	}
	return nil
}

// isJournalFile reports whether the name is that of a segment or a snapshot, complete or not.
func isJournalFile(name string) bool {
	whole := strings.TrimSuffix(name, newSuffix)
	return filepath.Ext(whole) == segmentSuffix || filepath.Ext(whole) == snapshotSuffix
}
