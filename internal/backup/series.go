package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/disk"
)

// A series is a directory of backups that are named by their times. A new backup gets such a name
// only if it is whole and current, and older backups are removed only after that. So failures
// neither fill the disk nor displace a good backup.

const (
	seriesLayout = "2006-01-02T150405Z"
	// unconfirmed is the folder of a backup that is being written or removed, or is not current.
	unconfirmed = "unconfirmed"
)

// ErrNotCurrent is wrapped by the error of Add for a backup that may lack committed entries.
var ErrNotCurrent = errors.New("the backup is not known to be current")

// Add is Write for a path from NextIn. It then leaves only the newest keep backups of the series.
func Add(ctx context.Context, from, to string, keep int, o Options) (c *Copied, err error) {
	dir := filepath.Dir(to)
	unlock, err := journal.SystemDisk().Lock(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	next := filepath.Join(dir, unconfirmed)
	if err := os.RemoveAll(next); err != nil {
		return nil, err
	}
	c, err = Write(ctx, from, next, o)
	if err != nil {
		return nil, err
	}
	if !o.Present.IsIn(c) {
		return nil, fmt.Errorf("%w, so it stays in %s, and replaces no other: %s", ErrNotCurrent, next,
			strings.Join(c.Warnings, "; "))
	}
	if err := errors.Join(os.Rename(next, to), disk.SyncDir(dir)); err != nil {
		return nil, err
	}
	return c, removeOldest(dir, filepath.Base(to), keep)
}

// NextIn returns the path for a new backup of a series. It waits if this second has one already.
func NextIn(dir string) string {
	for {
		path := filepath.Join(dir, time.Now().UTC().Format(seriesLayout))
		if _, err := os.Lstat(path); err != nil {
			return path
		}
		time.Sleep(retryPause)
	}
}

// removeOldest leaves keep backups. The added one is among them, even if the clock was set back.
func removeOldest(dir, added string, keep int) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var others []string
	for _, e := range entries {
		if _, err := time.Parse(seriesLayout, e.Name()); err == nil && e.Name() != added {
			if _, err := os.Stat(filepath.Join(dir, e.Name(), manifestName)); !errors.Is(err, os.ErrNotExist) {
				others = append(others, filepath.Join(dir, e.Name()))
			}
		}
	}
	leaving := filepath.Join(dir, unconfirmed)
	for _, old := range others[:max(len(others)+1-keep, 0)] {
		if err := errors.Join(os.Rename(old, leaving), os.RemoveAll(leaving)); err != nil {
			return fmt.Errorf("the backup %s was written, but %s cannot be removed: %w", added, old, err)
		}
	}
	return nil
}
