package cluster

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"exchange/internal/disk"
)

// After a power cut, the substitute's files may have a mix of old and new pages. No replica of the
// next cluster may get them.
func TestReplicasNeverGetTheMemoryOfAnEarlierCluster(t *testing.T) {
	c := &Cluster{dir: t.TempDir()}
	const name = "memory-of-an-earlier-cluster"
	dir := filepath.Join(c.dir, memoryName)
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, name), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := c.makeSubstituteMemory(); err != nil {
		t.Fatal(err)
	}
	t.Setenv(disk.SubstituteVariable, dir)
	if _, err := os.Stat(disk.SharedMemory()); err != nil {
		t.Errorf("the replicas have no shared memory: %v", err)
	}
	if _, err := os.Stat(filepath.Join(disk.SharedMemory(), name)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the replicas get the earlier file: %v", err)
	}
}
