package cluster

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAClaimCoversTheArchiveOfAReplicaWithoutAJournal(t *testing.T) {
	dir := t.TempDir()
	c, err := newClaim(dir, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	folder := filepath.Join(dir, "replica-1.archive")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, "reports.blocks1"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	kept := c.remove(dir, false)
	if left, _ := os.ReadDir(dir); len(left)+len(kept) > 0 {
		t.Errorf("the directory still has %v, and the claim has kept %v", left, kept)
	}
}
