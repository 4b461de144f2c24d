//go:build long && power

package main

import (
	"path/filepath"
	"testing"

	"exchange/internal/config"
	"exchange/internal/store/archive"
)

// The power fails as soon as the snapshots omit reports. Each disk alone must have those reports,
// also that of the leader, which has only copied its snapshot.
func TestPowerCutAfterSnapshotsOmitReports(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		p := newPowered(t, fs, func(c *config.Config) {
			omittingReports(c)
			c.Limits.Orders, c.Limits.ClientIDs = 1<<12, 1<<14
		})
		d := &durable{served: p.served, NextOut: 1}
		for range 2 {
			p.boot(1, 2, 3)
			p.serving(1, 2, 3)
			d.enterBlocks()
			p.cut()
			for id := range d.cfg {
				dir := filepath.Join(d.journal(id), config.ArchiveDir)
				gaps, err := archive.Check(t.Context(), dir, d.omitted(id), func(_, _ int64) {})
				if err != nil || len(gaps) > 0 {
					t.Fatalf("the archive of replica %d has the gaps %+v: %v", id, gaps, err)
				}
			}
		}
		p.boot(1, 2, 3)
		p.serving(1, 2, 3)
		d.eachResends()
	})
}
