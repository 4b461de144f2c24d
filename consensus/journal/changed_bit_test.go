package journal

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

// piece is a range of bytes in a segment: the header pages, an entry, a sync marker, or the rest of
// the file.
type piece struct {
	file     string
	from, to int64
	entry    uint64 // index of the entry, or 0 if the piece is not an entry
}

// pieces divides all segments of a journal into byte ranges (see the type piece).
func pieces(t *testing.T, dir string) (all []piece) {
	t.Helper()
	v, err := Inspect(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for s := v.oldest; s != nil; s = s.next.Load() {
		f, err := v.disk.Open(s.name)
		if err != nil {
			t.Fatal(err)
		}
		size, err := f.Size()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, piece{s.name, 0, segmentPage, 0})
		c, at := newCursor(f), s.start
		for {
			r, err := c.next(at)
			if err != nil {
				break
			}
			p := piece{s.name, c.at - int64(r.size()), c.at, 0}
			if r.kind == kindEntry {
				p.entry = r.After.Index
			}
			all, at = append(all, p), r.After
		}
		if c.at < size {
			all = append(all, piece{s.name, c.at, size, 0})
		}
		f.Close()
	}
	return all
}

func flipBit(t *testing.T, name string, at int64, bit int) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, at); err != nil {
		t.Fatal(err)
	}
	b[0] ^= 1 << bit
	if _, err := f.WriteAt(b, at); err != nil {
		t.Fatal(err)
	}
}

// One changed bit anywhere in a segment is found, located, and repaired from another replica. To
// run the test with more records:
//
//	JOURNAL_RECORDS=1000000 go test -run ChangedBit -v ./consensus/journal
func TestOneChangedBit(t *testing.T) {
	records, changes := uint64(20_000), 60
	if n, err := strconv.ParseUint(os.Getenv("JOURNAL_RECORDS"), 10, 64); err == nil {
		records, changes = n, 200
	}
	dirs := [2]string{t.TempDir(), t.TempDir()}
	for i, dir := range dirs {
		// The two replicas get different segment sizes, so that their files differ.
		j, err := Open(dir, Options{SegmentBytes: int64(records) * 20 << i})
		if err != nil {
			t.Fatal(err)
		}
		rng := rand.New(rand.NewPCG(1, 1))
		for e := (&entries{epoch: 1, version: 1}); e.at.Index < records; {
			payload := make([]byte, rng.IntN(200))
			for i := range payload {
				payload[i] = byte(rng.Uint32())
			}
			for r := e.next(string(payload)); !j.Append(r); {
			}
		}
		close_(t, j)
	}
	other, err := Inspect(dirs[1], Options{})
	if err != nil {
		t.Fatal(err)
	}
	all, rng := pieces(t, dirs[0]), rand.New(rand.NewPCG(2, 2))
	entries := 0
	for n := range changes {
		hit := all[rng.IntN(len(all))]
		// Random choices would rarely hit a byte range that is not an entry. So the first rounds go
		// through the list of those ranges from its end, with two rounds for each position. Each
		// round also checks the previous round's repair, because it must find only its own damage.
		if others := withoutEntries(all); n < 2*len(others) {
			hit = others[len(others)-1-n/2]
		}
		flipBit(t, hit.file, hit.from+rng.Int64N(hit.to-hit.from), rng.IntN(8))
		v, err := Inspect(dirs[0], Options{})
		if err != nil {
			t.Fatal(err)
		}
		found, err := v.Verify()
		if err != nil || len(found) != 1 {
			t.Fatalf("changed %+v: found %v, error %v", hit, found, err)
		}
		d := found[0]
		if d.File != hit.file || d.Offset < hit.from || d.Offset >= hit.to || hit.entry != 0 && (d.First != hit.entry || d.Last != hit.entry) || hit.entry == 0 && d.Last >= d.First {
			t.Fatalf("changed %+v: found %v", hit, d)
		}
		repairFrom(t, dirs[0], d, other)
		if hit.entry != 0 {
			entries++
		} else {
			all = pieces(t, dirs[0]) // the repair omits a damaged sync marker, which moves the later ranges
		}
	}
	if v, err := Inspect(dirs[0], Options{}); err != nil || v.Last() != other.Last() || v.Ended() != EndClosed {
		t.Errorf("repaired, the journal ends at %v, error %v", v.Last(), err)
	} else if found, err := v.Verify(); err != nil || len(found) > 0 {
		t.Errorf("damage is left: %v, error %v", found, err)
	}
	t.Logf("%d records in %d files: %d bits changed, %d of them in records", records, len(fileNames(all)), changes, entries)
}

// withoutEntries returns the byte ranges that are not entries.
func withoutEntries(all []piece) (others []piece) {
	for _, p := range all {
		if p.entry == 0 {
			others = append(others, p)
		}
	}
	return others
}

func fileNames(all []piece) map[string]bool {
	names := map[string]bool{}
	for _, p := range all {
		names[filepath.Base(p.file)] = true
	}
	return names
}

func repairFrom(t *testing.T, dir string, d *Damage, other *View) {
	t.Helper()
	r, err := other.Read(min(d.First-1, other.Last().Index))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := Repair(dir, Options{}, d, r); err != nil {
		t.Fatal(err)
	}
}
