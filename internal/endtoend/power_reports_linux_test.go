//go:build long && power

package endtoend

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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

// Besides the other kinds of harm, another program fills a replica's disk for a moment.
func TestPowerArchivesResendEverything(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		p := newPowered(t, fs, withTwoTraders)
		h := startHarmedArchives(p.served, *powerSeed)
		h.recover = func() { p.serving(1, 2, 3) }
		h.run(archiveHarm{"a full disk", func(id int) {
			p.until("the replica notices it, or the replica stops", func() bool {
				p.disk(id).fill()
				return strings.Contains(p.log[id].String(), "has less free than") || !p.process[id].Alive()
			})
			p.disk(id).free()
		}})
	})
}

// The archive frees and measures parts of files, in which file systems differ.
func TestPowerArchivesPassTheirOwnTests(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		tests := exec.Command("go", "test", "-count=1", "-vet=off", "exchange/internal/store/archive")
		dir := newLoopDisk(t, fs).dir
		tests.Env = append(os.Environ(), "TMPDIR="+dir, "GOTMPDIR="+dir)
		if out, err := tests.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	})
}
