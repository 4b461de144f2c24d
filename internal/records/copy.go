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

// Copy copies the daily records from one journal directory to another, to write or to restore a
// backup. The journal itself must have been copied before. The source's replica may be running.
type Copy struct {
	// From and To are the journal directories of the source and the target.
	From, To string
	// Journal is the source's journal. The target's journal begins after the entry with the index
	// Snapshot, and ends with the same entry as Journal.
	Journal  *journal.View
	Snapshot uint64
	// Days limits the copy to that many of the newest days. The value 0 copies all days.
	Days int
	Venue
	// Progress, if not nil, is called with the number of bytes processed so far, and their total.
	Progress func(done, total int64)
}

// Copied says how many days Copy.Run has copied, and which problems it has found in the source.
type Copied struct {
	Days int
	// Faults has an error for each damaged or incomplete part of the source. All other parts are
	// copied.
	Faults []error
	// Gaps are the entries that the records in From are known to lack.
	Gaps []Gap
}

// copyTries limits the attempts to copy the newest entries. An attempt fails if the running replica
// moves those entries from its journal to its records meanwhile.
const copyTries = 4

// Run copies and checks the records. After an error, the caller must remove the incomplete copy.
//
//  1. The manifests of the parts are copied.
//  2. The journal's entries between the newest part and Snapshot are added to the target's records.
//     That is done early, because the journal will soon drop them.
//  3. The files that the manifests describe are copied. Those files never change.
//  4. The copy is read, to verify its checksums.
func (c Copy) Run(ctx context.Context) (result Copied, err error) {
	if result.Gaps, err = Missing(c.From); err != nil {
		return result, err
	}
	var parts []*part
	var unstored error
	for try := 1; try == 1 || hasVanished(unstored) && try <= copyTries; try++ {
		parts, result.Faults, err = c.copyManifests()
		if err != nil {
			return result, err
		}
		unstored = c.storeRest(ctx, newest(parts))
	}
	if unstored != nil {
		result.Faults = append(result.Faults, fmt.Errorf("the journal's entries up to %d: %w", c.Snapshot, unstored))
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
	if left := readTombstones(filepath.Join(c.From, Dir)); len(left) > 0 && len(parts) > 0 {
		if err := addTombstones(filepath.Join(c.To, Dir), left...); err != nil {
			return result, err
		}
	}
	return result, c.check(&result, m)
}

func (c *Copy) target(p *part) string {
	return filepath.Join(c.To, Dir, filepath.Base(p.day()), filepath.Base(p.dir))
}

// copyManifests copies the manifests of the selected days (step 1 of Run). It returns the source's
// parts, shortened so that they end no later than the copied journal.
func (c *Copy) copyManifests() (parts []*part, faults []error, err error) {
	all, err := findParts(filepath.Join(c.From, Dir))
	if err = errors.Join(err, Remove(c.To)); err != nil {
		return nil, nil, err
	}
	last, days, day := c.Journal.Last().Index, 0, ""
	for _, p := range slices.Backward(all) {
		if p.unreadable == nil && p.First > last {
			// The replica has begun this part after the journal was copied.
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
		copied := &part{manifest: p.manifest, dir: c.target(p)}
		if err := errors.Join(disk.MakeDir(copied.dir), copied.writeManifest()); err != nil {
			return nil, nil, err
		}
		parts = append(parts, p)
	}
	// The oldest part must be copied first, because the replica will remove it first.
	slices.Reverse(parts)
	return parts, faults, nil
}

// storeRest adds the journal's entries up to Snapshot to the target's records (step 2 of Run). The
// parameter last is the source's newest part, or nil if it has no parts.
func (c *Copy) storeRest(ctx context.Context, last *part) error {
	if c.Snapshot <= c.Journal.First().Index || last != nil && c.Snapshot <= last.End.Index {
		return nil
	}
	f := &partWriter{Venue: c.Venue, ctx: ctx, journalDir: c.To, journal: c.Journal, partBytes: math.MaxUint64, reserve: func(int64) error { return nil }}
	_, err := f.storeUpTo(c.Snapshot, true)
	return err
}

// copyFiles copies the snapshot and the segments of one part (step 3 of Run). It skips missing
// files, which Copy.check reports later.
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
	// Writing the manifest again also syncs the folder.
	return copied.writeManifest()
}

// check verifies the checksums of the copy, and counts its days (step 4 of Run).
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
