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
	// Add removes it unseen, so its name is one that no operator would choose.
	unconfirmed = "exchange-backup.unconfirmed"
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
	foreign, err := removeOldest(dir, filepath.Base(to), keep)
	if len(foreign) > 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("these backups in %s have another cluster id or an unreadable manifest, "+
			"and stay until you remove them: %s", dir, strings.Join(foreign, ", ")))
	}
	return c, err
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
// It neither counts nor removes the backups of other clusters, and returns their names: a market
// that was founded by mistake must not displace the backups of the real one.
func removeOldest(dir, added string, keep int) (foreign []string, err error) {
	own, err := manifestIn(filepath.Join(dir, added))
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var others []string
	for _, e := range entries {
		if _, err := time.Parse(seriesLayout, e.Name()); err != nil || e.Name() == added || !e.IsDir() {
			continue
		}
		path := filepath.Join(dir, e.Name())
		m, err := manifestIn(path)
		if err == nil && m.Cluster == own.Cluster && m.ClusterID == own.ClusterID {
			others = append(others, path)
		} else if !errors.Is(err, os.ErrNotExist) {
			foreign = append(foreign, e.Name())
		}
	}
	leaving := filepath.Join(dir, unconfirmed)
	for _, old := range others[:max(len(others)+1-keep, 0)] {
		if err := errors.Join(os.Rename(old, leaving), os.RemoveAll(leaving)); err != nil {
			return nil, fmt.Errorf("the backup %s was written, but %s cannot be removed: %w", added, old, err)
		}
	}
	return foreign, nil
}

func manifestIn(dir string) (*manifest, error) {
	text, err := os.ReadFile(filepath.Join(dir, manifestName))
	if err != nil {
		return nil, err
	}
	return decodeManifest(text)
}
