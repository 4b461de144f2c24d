package records

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"exchange/consensus/journal"
	"exchange/internal/disk"
)

// Copy copies the records of a journal into the directory of a copy of that journal: for a backup,
// or from one. The replica may run.
type Copy struct {
	From, To string // directories of journals
	// Journal is the one in From. The copy in To has its entries behind Snapshot, up to Last.
	Journal  *journal.View
	Snapshot uint64
	// Days bounds the days' folders that are copied, the newest ones; 0: all.
	Days int
	Venue
	Progress func(done, total int64) // of bytes; may be nil
}

// Copied is what a Copy has found.
type Copied struct {
	Days int
	// Faults name what is damaged or missing in From. The rest is copied.
	Faults []error
	// Gaps are the entries that the records in From are known to lack.
	Gaps []Gap
}

// copyTries: a running replica may move entries from its journal to its records meanwhile.
const copyTries = 4

// Run copies and checks the records. After an error the caller removes them.
//
//  1. The notes are copied.
//  2. The entries between the newest part and Snapshot are filed in To. That is done early, because
//     the journal drops them soon.
//  3. The files that the notes name are copied. They never change.
//  4. The copy is read, which compares its checksums.
func (c Copy) Run(ctx context.Context) (result Copied, err error) {
	if result.Gaps, err = Missing(c.From); err != nil {
		return result, err
	}
	var parts []*part
	var unfiled error
	for try := 1; try == 1 || hasVanished(unfiled) && try <= copyTries; try++ {
		parts, result.Faults, err = c.copyNotes()
		if err != nil {
			return result, err
		}
		unfiled = c.fileRest(ctx, newest(parts))
	}
	if unfiled != nil {
		result.Faults = append(result.Faults, fmt.Errorf("the journal's entries up to %d: %w", c.Snapshot, unfiled))
	}
	if c.Days > 0 && len(parts) > 0 {
		result.Gaps = slices.DeleteFunc(result.Gaps, func(g Gap) bool { return g.Last < parts[0].First && parts[0].Begins })
	}
	m := &meter{ctx: ctx, progress: c.Progress, total: 2 * bytesOf(parts)}
	for _, p := range parts {
		if err := c.copyFiles(p, m); err != nil {
			return result, err
		}
	}
	if left := readGone(filepath.Join(c.From, Dir)); len(left) > 0 && len(parts) > 0 {
		if err := noteGone(filepath.Join(c.To, Dir), left...); err != nil {
			return result, err
		}
	}
	return result, c.check(&result, m)
}

func (c *Copy) target(p *part) string {
	return filepath.Join(c.To, Dir, filepath.Base(p.day()), filepath.Base(p.dir))
}

// copyNotes is step 1. It returns the parts in From, cut to the journal's last entry.
func (c *Copy) copyNotes() (parts []*part, faults []error, err error) {
	all, err := findParts(filepath.Join(c.From, Dir))
	if err = errors.Join(err, Remove(c.To)); err != nil {
		return nil, nil, err
	}
	last, days, day := c.Journal.Last().Index, 0, ""
	for _, p := range slices.Backward(all) {
		if p.unreadable == nil && p.First > last { // it was begun since
			continue
		}
		if p.day() != day {
			days, day = days+1, p.day()
		}
		if c.Days > 0 && days > c.Days {
			break
		}
		if fault := errors.Join(p.unreadable, p.endAt(last)); fault != nil {
			faults = append(faults, fault)
			continue
		}
		copied := &part{note: p.note, dir: c.target(p)}
		if err := errors.Join(disk.MakeDir(copied.dir), copied.writeNote()); err != nil {
			return nil, nil, err
		}
		parts = append(parts, p)
	}
	slices.Reverse(parts) // the oldest is the next to be removed
	return parts, faults, nil
}

// fileRest is step 2. last may be nil.
func (c *Copy) fileRest(ctx context.Context, last *part) error {
	if c.Snapshot <= c.Journal.First().Index || last != nil && c.Snapshot <= last.End.Index {
		return nil
	}
	f := &filing{Venue: c.Venue, ctx: ctx, journalDir: c.To, journal: c.Journal, partBytes: math.MaxUint64, reserve: func(int64) error { return nil }}
	_, err := f.file(c.Snapshot, true)
	return err
}

// copyFiles is step 3 for one part. Step 4 reports the files that are missing.
func (c *Copy) copyFiles(p *part, m *meter) error {
	for _, name := range p.dataFiles() {
		err := copyFile(filepath.Join(p.dir, name), filepath.Join(c.target(p), name), false, m)
		if errors.Is(err, os.ErrNotExist) && p.hasLeft() {
			return removePart(&part{dir: c.target(p)})
		} else if ignoreMissing(err) != nil {
			return err
		}
	}
	copied, err := readPart(c.target(p))
	if err != nil {
		return ignoreMissing(err)
	}
	return copied.writeNote() // which syncs the folder
}

// check is step 4.
func (c *Copy) check(result *Copied, m *meter) error {
	parts, err := findParts(filepath.Join(c.To, Dir))
	for i, p := range parts {
		if i == 0 || p.day() != parts[i-1].day() {
			result.Days++
		}
		if fault := p.verify(m); fault != nil && m.ctx.Err() == nil {
			result.Faults = append(result.Faults, fault)
		}
	}
	return errors.Join(err, m.add(int(max(m.total-m.done, 0))))
}

// Check reads the records in a journal's directory, and returns what is damaged or missing in them.
func Check(ctx context.Context, journalDir string, progress func(done, total int64)) (faults []error, err error) {
	parts, err := findParts(filepath.Join(journalDir, Dir))
	if err != nil {
		return nil, err
	}
	return verifyAll(ctx, parts, progress)
}
