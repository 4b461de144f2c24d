package disk

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReplaceLeavesOnlyTheNewFile(t *testing.T) {
	dir := t.TempDir()
	path, other := filepath.Join(dir, "file"), filepath.Join(t.TempDir(), "other")
	if err := os.Symlink(other, filepath.Join(dir, ".file")); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"a long first text", "second"} {
		if err := Replace(path, []byte(text)); err != nil {
			t.Fatal(err)
		}
		stored, _ := os.ReadFile(path)
		files, _ := os.ReadDir(dir)
		if string(stored) != text || len(files) != 1 {
			t.Errorf("the file has %q, and its directory %v", stored, files)
		}
	}
	if _, err := os.Stat(other); err == nil {
		t.Error("the text was written through a link")
	}
}
