//go:build long

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/internal/replicafile"
)

// Without a row in the table, a file would be missed by clean, by doctor and by the end of a demo.
func TestTheTableHasEachFileOfAReplica(t *testing.T) {
	t.Parallel()
	d := newDurable(t)
	d.startAll()
	d.status()
	d.enter("first")
	backup := filepath.Join(t.TempDir(), "backup")
	succeeds(t, "", "backup", "-c", d.file[d.leader(0)], "-o", backup)
	d.end(1, 2, 3)
	d.expectKnownFiles()
	d.restore(backup)
	d.status()
	d.end(1, 2, 3)
	d.expectKnownFiles()
}

func (s *served) expectKnownFiles() {
	s.t.Helper()
	for id, cfg := range s.cfg {
		files, err := os.ReadDir(cfg.Dir)
		if err != nil || len(files) == 0 {
			s.t.Fatalf("replica %d has left %d files: %v", id, len(files), err)
		}
		for _, file := range files {
			kind, isOwn := strings.CutPrefix(file.Name(), fmt.Sprintf("replica-%d.", id))
			if isOwn && !slices.Contains(replicafile.Kinds(0), kind) {
				s.t.Errorf("%s has no row in the table of internal/replicafile", file.Name())
			}
		}
	}
}
