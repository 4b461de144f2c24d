package journal

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A process that is killed while it copies a journal leaves an incomplete copy. Open and Inspect
// must refuse that copy, and the next Fill may use the same directory.
func TestAnInterruptedCopyIsNoJournal(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "copy")
	write := func(last int) func(*Journal) error {
		return func(j *Journal) error {
			appendAll(t, j, &entries{}, last)
			return nil
		}
	}
	killed := filepath.Join(t.TempDir(), "killed")
	err := Fill(dir, Options{}, func(j *Journal) error {
		if err := write(20)(j); err != nil {
			return err
		}
		return os.CopyFS(killed, os.DirFS(dir)) // the files that a killed process would leave
	})
	if err != nil {
		t.Fatal(err)
	}
	if v, err := Inspect(dir, Options{}); err != nil || v.Last().Index != 20 || !v.Unbroken() {
		t.Errorf("the whole copy: %v", err)
	}
	if used, err := Used(dir); !used || err != nil {
		t.Errorf("the whole copy could be replaced: %v", err)
	}
	if _, err := Inspect(killed, Options{}); !errors.Is(err, ErrUnfinished) {
		t.Errorf("a part of a copy can be read: %v", err)
	}
	if _, err := Open(killed, Options{}); !errors.Is(err, ErrUnfinished) {
		t.Errorf("a part of a copy can be opened: %v", err)
	}
	if err := Fill(killed, Options{}, write(5)); err != nil {
		t.Fatalf("the next copy: %v", err)
	}
	if v, err := Inspect(killed, Options{}); err != nil || v.Last().Index != 5 {
		t.Errorf("the next copy: %v", err)
	}
	failure := errors.New("the disk is full")
	if err := Fill(filepath.Join(dir, "failed"), Options{}, func(*Journal) error { return failure }); !errors.Is(err, failure) {
		t.Errorf("a copy that failed: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "failed")); !os.IsNotExist(err) {
		t.Errorf("something is left of a copy that failed: %v", err)
	}
}
