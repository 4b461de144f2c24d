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

// Folder is the parts in a day's folder that get no more entries.
type Folder struct {
	Session string    `json:"session"`
	Dir     string    `json:"folder"`
	Until   time.Time `json:"until"` // time of its last entry
	Bytes   int64     `json:"bytes"`
}

// Closed lists the days in a journal's directory that can be moved, the oldest first. Of the
// day that goes on, these are the parts before its newest one.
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

// Move moves a closed day into another directory, and returns its new folder. The replica may run.
//
//  1. The day is copied under a name that readers pass over; on the same disk, as hard links.
//  2. The copy is read and checked. Then it gets its name.
//  3. The replica's records note where the day is, so that readers find it.
//  4. The day is removed from them.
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
	var created []string
	for dir := folder; isAbsent(dir); dir = filepath.Dir(dir) {
		created = append(created, dir)
	}
	copies := map[string]*part{}
	for _, p := range parts {
		copies[p.dir], err = p.copyChecked(folder, m)
		giveToOwnerOf(records, created...)
		if err != nil {
			_ = syscall.Rmdir(folder) // if it is empty
			return "", fmt.Errorf("day %s stays where it is: %w", day.Session, err)
		}
	}
	if err := m.add(int(max(m.total-m.done, 0))); err != nil {
		return "", err
	}
	return folder, leave(records, parts, copies)
}

// outside returns the absolute name of a directory, unless the journal's directory contains it.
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

// copyChecked is steps 1 and 2 for one part. It returns the part in the folder that has the
// entries. That part may be there already, from an interrupted move or from an earlier disk.
func (p *part) copyChecked(folder string, m *meter) (*part, error) {
	if p.unreadable != nil {
		return nil, p.unreadable
	}
	dir := filepath.Join(folder, filepath.Base(p.dir))
	present, _ := findParts(folder) // the copy fails too if the folder cannot be read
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
	for _, name := range append(copied.dataFiles(), noteName, ".") {
		giveToOwnerOf(p.dir, filepath.Join(copied.dir, name))
	}
	return copied, copied.takePlace(dir)
}

// sync makes a part outlast a power cut. A part that was copied by hand, or by a move that was
// killed, may be only in the system's cache, and a check of its contents cannot see that.
func (p *part) sync() error {
	for _, name := range append(p.dataFiles(), noteName) {
		if err := disk.SyncFile(filepath.Join(p.dir, name)); err != nil {
			return err
		}
	}
	return disk.SyncPath(p.dir)
}

// leave is steps 3 and 4. A part that has changed meanwhile stays. The copies are by the folders of
// their originals.
func leave(records string, copied []*part, copies map[string]*part) error {
	unlock, err := lock(records)
	if err != nil {
		return err
	}
	defer unlock()
	parts, err := findParts(records)
	if err != nil {
		return err
	}
	var left []gone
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
	if err := noteGone(records, left...); err != nil {
		return err
	}
	for _, p := range parts {
		changed = errors.Join(changed, removePart(p))
	}
	return changed
}
