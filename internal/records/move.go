package records

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"exchange/internal/disk"
)

// Folder describes the finished parts of one day, which can be moved to an archive.
type Folder struct {
	Session string `json:"session"`
	Dir     string `json:"folder"`
	// Until is the time of the last entry in those parts.
	Until time.Time `json:"until"`
	Bytes int64     `json:"bytes"`
}

// Closed lists the days in a journal's directory that can be moved, the oldest first. If the
// current day has several parts, it is listed without its newest part.
func Closed(journalDir string) (all []Folder, err error) {
	if !isReplica(journalDir) {
		return nil, fmt.Errorf("%s is not the journal's directory of a replica; name that, and move other folders by hand", journalDir)
	}
	parts, err := findParts(filepath.Join(journalDir, Dir))
	open := newest(parts)
	for _, p := range parts {
		if p == open {
			continue
		}
		if len(all) == 0 || all[len(all)-1].Dir != p.day() {
			all = append(all, Folder{Session: p.name(), Dir: p.day()})
		}
		f := &all[len(all)-1]
		f.Until, f.Bytes = p.Until, f.Bytes+p.bytes
	}
	return all, err
}

// Move moves a closed day into another directory, and returns its new folder. The replica may be
// running.
//
//  1. The day is copied under a temporary name that readers skip. On the same disk, the copy
//     consists of hard links.
//  2. The copy is verified, and gets its final name.
//  3. A tombstone records where the day is now, so that readers find it.
//  4. The original is removed.
//
// After an interruption, the same call completes the move.
func Move(ctx context.Context, day Folder, into string, progress func(done, total int64)) (folder string, err error) {
	records := filepath.Dir(day.Dir)
	if into, err = outside(into, filepath.Dir(records)); err != nil {
		return "", err
	}
	parts, err := findParts(records)
	if err != nil {
		return "", err
	}
	open := newest(parts)
	parts = slices.DeleteFunc(parts, func(p *part) bool { return p == open || p.day() != day.Dir })
	if len(parts) == 0 {
		return "", fmt.Errorf("day %s has left %s meanwhile", day.Session, records)
	}
	folder = filepath.Join(into, filepath.Base(day.Dir))
	m := &meter{ctx: ctx, progress: progress, total: 2 * bytesOf(parts)}
	copies := map[string]*part{}
	for _, p := range parts {
		copies[p.dir], err = p.copyChecked(folder, m)
		if err != nil {
			// Rmdir removes the new folder only if it is still empty.
			_ = syscall.Rmdir(folder)
			return "", fmt.Errorf("day %s stays where it is: %w", day.Session, err)
		}
	}
	if err := m.add(int(max(m.total-m.done, 0))); err != nil {
		return "", err
	}
	return folder, removeOriginals(records, parts, copies)
}

// outside returns the absolute path of dir. It fails if dir is inside the journal's directory.
func outside(dir, journalDir string) (string, error) {
	abs, err := filepath.Abs(dir)
	own, ownErr := filepath.Abs(journalDir)
	if err == nil && ownErr == nil && strings.HasPrefix(abs+"/", own+"/") {
		return "", fmt.Errorf("%s is inside the journal's directory; name a directory elsewhere", dir)
	}
	return abs, errors.Join(err, ownErr)
}

func errOtherEntries(dir string) error {
	return fmt.Errorf("%s exists, and has other entries; give each replica a directory of its own, "+
		"and take a new one after a restore or a recovery", dir)
}

// copyChecked copies a part into a day's folder in an archive, verifies the copy, and returns it.
// If the folder already has an intact part with the same entries, for example from an interrupted
// move, copyChecked returns that part instead.
func (p *part) copyChecked(folder string, m *meter) (*part, error) {
	if p.unreadable != nil {
		return nil, p.unreadable
	}
	dir := filepath.Join(folder, filepath.Base(p.dir))
	// The error can be ignored, because copying into an unreadable folder fails below.
	present, _ := findParts(folder)
	for _, there := range present {
		if there.dir == dir && there.contradicts(p) {
			return nil, errOtherEntries(dir)
		}
		if at, err := there.positionAt(p.End.Index); err != nil || at != p.End || there.First > p.First {
			continue
		}
		if there.verify(m) == nil {
			return there, there.sync()
		}
	}
	if err := os.RemoveAll(dir + newSuffix); err != nil {
		return nil, err
	}
	copied, err := p.copyTo(dir+newSuffix, true, m)
	if err == nil {
		if err = copied.verify(m); err != nil && m.ctx.Err() == nil {
			err = fmt.Errorf("its copy is incomplete: %w; exchange records verify checks the original", err)
		}
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir+newSuffix))
	}
	return copied, copied.takePlace(dir)
}

// sync flushes all files of a part to disk. A part that was copied by hand, or by a move that was
// killed, may be only in the page cache, and verifying its contents does not reveal that.
func (p *part) sync() error {
	for _, name := range append(p.dataFiles(), manifestName) {
		if err := disk.SyncFile(filepath.Join(p.dir, name)); err != nil {
			return err
		}
	}
	return disk.SyncPath(p.dir)
}

// removeOriginals writes tombstones for the copied parts, and removes those parts from the
// replica's disk. It keeps a part that has changed since it was copied. The map copies is keyed by
// the folders of the originals.
func removeOriginals(records string, copied []*part, copies map[string]*part) error {
	unlock, err := lock(records)
	if err != nil {
		return err
	}
	defer unlock()
	parts, err := findParts(records)
	if err != nil {
		return err
	}
	var left []tombstone
	var changed error
	open := newest(parts)
	parts = slices.DeleteFunc(parts, func(p *part) bool {
		i := slices.IndexFunc(copied, func(c *part) bool { return c.dir == p.dir })
		if i >= 0 && (p == open || p.End != copied[i].End) {
			i, changed = -1, fmt.Errorf("%s has changed while it was copied, and stays; remove %s, and move the day again",
				p.dir, copies[p.dir].dir)
		} else if i >= 0 {
			left = append(left, copies[p.dir].asMoved())
		}
		return i < 0
	})
	if err := addTombstones(records, left...); err != nil {
		return err
	}
	for _, p := range parts {
		changed = errors.Join(changed, removePart(p))
	}
	return changed
}
