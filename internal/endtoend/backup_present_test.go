//go:build long

package endtoend

import (
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// copied is a part of what backup --json prints.
type copied struct {
	To           string
	Index        uint64
	Warnings     []string
	Time         time.Time
	ClusterIndex uint64 `json:"cluster_index"`
}

func TestABackupSaysHowNewItIs(t *testing.T) {
	t.Parallel()
	d := newDurable(t)
	take := func(id int) copied {
		to := filepath.Join(t.TempDir(), "backup")
		return decoded[copied](t, succeeds(t, "", "backup", "-c", d.file[id], "-o", to, "--json"))
	}
	d.startAll()
	d.status()
	d.enter("first")
	d.end(3)
	leader := d.leader(3)
	d.enter("second")
	old := take(3)
	if len(old.Warnings) != 1 || !strings.Contains(old.Warnings[0], "is outdated") || old.Index >= old.ClusterIndex {
		t.Errorf("a stopped replica: %+v", old)
	}
	expectOutput(t, 0, []string{"journal", "verify", "--dir", old.To}, "warning: the backup is outdated", "has the time")
	fresh := take(leader)
	isBehind := fresh.Index < fresh.ClusterIndex
	if isBehind != (len(fresh.Warnings) > 0) || fresh.ClusterIndex == 0 || old.Time.IsZero() || !fresh.Time.After(old.Time) {
		t.Errorf("a running replica: %+v", fresh)
	}
	d.end(1, 2)
	stopped := take(leader)
	if len(stopped.Warnings) != 1 || !strings.Contains(stopped.Warnings[0], "no replica has said") || stopped.ClusterIndex != 0 {
		t.Errorf("a stopped cluster: %+v", stopped)
	}
}
