package backup

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"exchange/internal/records"
)

// NoRecords, as Options.RecordDays, leaves the records out.
const NoRecords = -1

// copyRecords copies the records that lead up to the copy's snapshot, and returns their days.
func (s *source) copyRecords(ctx context.Context, to string, snapshot uint64) (days int, err error) {
	if s.RecordDays == NoRecords {
		return 0, nil
	}
	c := records.Copy{From: s.dir, To: to, Journal: s.view, Snapshot: snapshot, Days: s.RecordDays,
		Progress: s.progress("bytes copied and checked of the records")}
	if s.Config != nil {
		c.Venue = records.VenueOf(s.Config)
	}
	c.Cluster = s.cluster
	copied, err := c.Run(ctx)
	for _, fault := range copied.Faults {
		s.noteInRecords(strings.ReplaceAll(fault.Error(), filepath.Join(to, records.Dir), filepath.Join(s.dir, records.Dir)))
	}
	s.warnOfGaps(copied.Gaps)
	return copied.Days, err
}

func (s *source) warnOfGaps(gaps []records.Gap) {
	for _, gap := range gaps {
		s.warnOnce("the daily records have a gap: " + gap.String())
	}
}

// checkRecords reads the records of a directory without a manifest.
func (s *source) checkRecords(ctx context.Context) error {
	faults, err := records.Check(ctx, s.dir, s.progress("bytes checked of the records"))
	for _, fault := range faults {
		s.noteInRecords(fault.Error())
	}
	gaps, unread := records.Missing(s.dir)
	s.warnOfGaps(gaps)
	return cmp.Or(err, unread)
}

// noteInRecords decides whether damage in the records is a fault. A backup that agrees with its
// manifest has damage only if it was written with AllowGaps.
func (s *source) noteInRecords(found string) {
	f := Fault{File: filepath.Join(s.dir, records.Dir), Found: found, InArchive: true}
	if s.AllowGaps || s.manifest != nil && len(s.manifest.Warnings) > 0 {
		s.warn("%s (--allow-gaps)", f)
	} else {
		s.Faults = append(s.Faults, f)
	}
}
