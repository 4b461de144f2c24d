package journal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// withoutLinks is a disk without hard links, so SetAside must copy the files.
type withoutLinks struct{ Disk }

// The records that SetAside has saved in a folder stay readable there, even after the journal has
// dropped them and continued.
func TestSetAside(t *testing.T) {
	for name, disk := range map[string]Disk{"links": SystemDisk(), "copies": withoutLinks{SystemDisk()}} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			j, err := Open(dir, Options{Disk: disk})
			if err != nil {
				t.Fatal(err)
			}
			defer j.Close()
			e := &entries{}
			appendAll(t, j, e, 100)
			cut := e.at
			appendAll(t, j, e, 50)
			last := e.at
			if err := j.SaveSnapshot(last, 1, 1, strings.NewReader("state")); err != nil {
				t.Fatal(err)
			}
			a, made, err := j.SetAside(cut, "a test", func([]byte) int { return 2 })
			if err != nil || !made || a.First != 101 || a.Last != 150 || a.Orders != 100 || a.Snapshots != 1 {
				t.Fatalf("%+v, made %v, error %v", a, made, err)
			}
			if again, made, err := j.SetAside(cut, "again", nil); err != nil || made || again.Why != "a test" {
				t.Errorf("a second call: %+v, made %v, error %v", again, made, err)
			}
			if err := j.Truncate(cut); err != nil {
				t.Fatal(err)
			}
			e.at = cut
			appendAll(t, j, e, 7)
			close_(t, j)

			if all, err := ListAside(dir); err != nil || len(all) != 1 || all[0].Folder != a.Folder || all[0].Orders != 100 {
				t.Errorf("listed: %+v, error %v", all, err)
			}
			v, err := Inspect(a.Folder, Options{})
			if err != nil {
				t.Fatal(err)
			}
			damage, err := v.Verify()
			if err != nil || len(damage) > 0 || v.Last() != last || v.Ended() != EndClosed || len(v.Snapshots()) != 1 {
				t.Errorf("the folder ends at %v (%v), with damage %v, error %v", v.Last(), v.Ended(), damage, err)
			}
			expect(t, open(t, dir), 0, 107)
		})
	}
}

func segmentsOf(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*"+segmentSuffix))
	if err != nil || len(names) == 0 {
		t.Fatalf("%s has no segments: %v", dir, err)
	}
	return names
}

func change(t *testing.T, name string, f func([]byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(name, f(b), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestSalvagePassesOverDamage(t *testing.T) {
	dir := t.TempDir()
	j := open(t, dir)
	appendAll(t, j, &entries{}, 9)
	close_(t, j)
	change(t, segmentsOf(t, dir)[0], func(b []byte) []byte { return bytes.Replace(b, []byte("entry 4"), []byte("entry x"), 1) })
	if _, err := Open(dir, Options{}); !errors.As(err, new(*Damage)) {
		t.Fatalf("it opens: %v", err)
	}
	var got []uint64
	err := Salvage(dir, Options{}, 2, func(r Record) bool {
		got = append(got, r.After.Index)
		return r.After.Index < 7
	})
	if want := []uint64{3, 5, 6, 7}; err != nil || !slices.Equal(got, want) {
		t.Errorf("records %v, want %v; error %v", got, want, err)
	}
}

// With the default sizes, a segment has several MiB of zeros after its records, unless Close has
// truncated it. Verify must accept the zeros, and report any other byte there.
func TestZerosBehindTheRecordsAtDefaultSizes(t *testing.T) {
	dir := t.TempDir()
	j, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	appendAll(t, j, &entries{}, 10)
	close_(t, j)
	for _, last := range []byte{0, 1} {
		change(t, segmentsOf(t, dir)[0], func(b []byte) []byte { return append(append(b, make([]byte, firstSegment)...), last) })
		v, err := Inspect(dir, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if damage, err := v.Verify(); err != nil || len(damage) != int(last) {
			t.Errorf("with a last byte %d: damage %v, error %v", last, damage, err)
		}
	}
}

// Truncate leaves the dropped records in their segment. Verify must not report them as damage, even
// after a restart that has replaced the empty newest segment.
func TestACutOutlastsAnEmptySegment(t *testing.T) {
	dir := t.TempDir()
	j, e := open(t, dir), &entries{}
	appendAll(t, j, e, 10)
	cut := e.at
	appendAll(t, j, e, 10)
	if err := j.Truncate(cut); err != nil {
		t.Fatal(err)
	}
	close_(t, j)
	if damage, err := open(t, dir).Verify(); err != nil || len(damage) > 0 {
		t.Errorf("damage %v, error %v", damage, err)
	}
}

// An operator copies the files of another journal into the directory. Open must fail, and must
// remove no segment of either journal.
func TestMixedJournalsAreRefused(t *testing.T) {
	own, other := t.TempDir(), t.TempDir()
	j := open(t, own)
	appendAll(t, j, &entries{}, 10)
	close_(t, j)
	for range 3 { // each Open raises the number of the other journal's only segment
		close_(t, open(t, other))
	}
	if err := os.CopyFS(own, os.DirFS(other)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(own, Options{}); err == nil || !strings.Contains(err.Error(), "cannot be mixed") || len(segmentsOf(t, own)) != 2 {
		t.Errorf("segments %v, error %v", segmentsOf(t, own), err)
	}
}
