//go:build long

package endtoend

import (
	"os"
	"testing"

	"exchange/internal/config"
)

func TestAFirstNightlyBackupThatFailsIsMarked(t *testing.T) {
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	s.start(1)
	s.leader(0)
	cfg, noDirectory := s.cfg[1], s.file[1]
	markAfter := func(dir string) int64 {
		_, errs, _ := run(t, "", "backup", "-c", s.file[1], "-o", dir, "--keep", "1")
		info, err := os.Stat(cfg.BackupMark())
		if err != nil {
			t.Fatal(err, errs)
		}
		return info.ModTime().Unix()
	}
	first, good, later := markAfter(noDirectory), markAfter(t.TempDir()), markAfter(noDirectory)
	if first != 0 || good == 0 || later != good {
		t.Errorf("the mark is %d after a failure, %d after a backup, and %d after another failure", first, good, later)
	}
}
