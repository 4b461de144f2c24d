package journal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"
	"testing"

	"exchange/consensus"
)

// entries generates consecutive records.
type entries struct {
	at      consensus.Position
	epoch   uint64
	version uint32
}

func (e *entries) next(payload string) Record {
	e.at.Index++
	e.at.Offset += uint64(48+len(payload)+63) &^ 63
	e.at.Chain = crc32.Update(e.at.Chain, crc32.MakeTable(crc32.Castagnoli), []byte(payload))
	return Record{After: e.at, Epoch: e.epoch, Version: e.version, Payload: []byte(payload)}
}

func open(t *testing.T, dir string) *Journal {
	t.Helper()
	j, err := Open(dir, Options{SegmentBytes: 64 << 10, RingBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.Close() })
	return j
}

func appendAll(t *testing.T, j *Journal, e *entries, n int) {
	t.Helper()
	for range n {
		r := e.next(fmt.Sprintf("payload of entry %d", e.at.Index+1))
		for !j.Append(r) {
			if err := j.Err(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func close_(t *testing.T, j *Journal) {
	t.Helper()
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
}

// expect checks that the journal has the records of appendAll from index after+1 to last, and no
// later record.
func expect(t *testing.T, j *Journal, after, last uint64) {
	t.Helper()
	r, err := j.Read(after)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for i := after + 1; i <= last; i++ {
		got, err := r.Next()
		if err != nil {
			t.Fatalf("record %d: %v", i, err)
		}
		if want := fmt.Sprintf("payload of entry %d", i); got.After.Index != i || string(got.Payload) != want {
			t.Fatalf("record %d is %d %q, want %q", i, got.After.Index, got.Payload, want)
		}
	}
	if _, err := r.Next(); err != io.EOF {
		t.Fatalf("behind record %d: %v, want io.EOF", last, err)
	}
}

func TestWhatWasAppendedIsThereAfterClose(t *testing.T) {
	dir := t.TempDir() + "/journal"
	j := open(t, dir)
	if j.Ended() != EndNew {
		t.Errorf("a new journal ended %v", j.Ended())
	}
	e := &entries{epoch: 1, version: 2}
	appendAll(t, j, e, 5000)
	close_(t, j)
	j = open(t, dir)
	if j.Ended() != EndClosed || j.Last() != e.at || j.Stored() != 5000 || j.First() != (consensus.Position{}) {
		t.Fatalf("ended %v, first %v, last %v, stored %d; want the last %v", j.Ended(), j.First(), j.Last(), j.Stored(), e.at)
	}
	expect(t, j, 0, 5000)
	appendAll(t, j, e, 10)
	close_(t, j)
	expect(t, open(t, dir), 4990, 5010)
}

func TestTruncate(t *testing.T) {
	dir := t.TempDir()
	j := open(t, dir)
	e := &entries{}
	appendAll(t, j, e, 3000)
	at := e.at
	appendAll(t, j, e, 3000)
	if err := j.Truncate(consensus.Position{Index: 3000}); err == nil {
		t.Error("truncated at a position that the journal does not have")
	}
	if err := j.Truncate(at); err != nil {
		t.Fatal(err)
	}
	expect(t, j, 0, 3000)
	e.at = at
	appendAll(t, j, e, 100)
	close_(t, j)
	expect(t, open(t, dir), 0, 3100)
}

func TestBeginAndSnapshots(t *testing.T) {
	dir := t.TempDir()
	j := open(t, dir)
	e := &entries{}
	appendAll(t, j, e, 3000)
	for _, index := range []uint64{1000, 2000} {
		if err := j.SaveSnapshot(consensus.Position{Index: index}, 1, 1, strings.NewReader("old")); err != nil {
			t.Fatal(err)
		}
	}
	e.at = consensus.Position{Index: 9000, Offset: 1 << 20, Chain: 77}
	state := strings.Repeat("the state ", 100_000)
	if err := j.SaveSnapshot(e.at, 3, 4, strings.NewReader(state)); err != nil {
		t.Fatal(err)
	}
	if err := j.Begin(e.at); err != nil {
		t.Fatal(err)
	}
	appendAll(t, j, e, 3000)
	close_(t, j)
	j = open(t, dir)
	expect(t, j, 9000, 12000)
	if _, err := j.Read(8999); !errors.Is(err, ErrPruned) {
		t.Errorf("read before the first record: %v", err)
	}
	s := j.Snapshots()
	if len(s) != 1 || s[0].At != j.First() || s[0].Epoch != 3 || s[0].Version != 4 {
		t.Fatalf("snapshots %+v, want one at %v", s, j.First())
	}
	f, err := s[0].Open()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got, err := io.ReadAll(f); err != nil || string(got) != state {
		t.Errorf("the state has %d bytes, error %v, want %d bytes", len(got), err, len(state))
	}
}

func TestPrune(t *testing.T) {
	j := open(t, t.TempDir())
	e := &entries{}
	for range 4 {
		appendAll(t, j, e, 2000)
		if err := j.SaveSnapshot(e.at, 1, 1, strings.NewReader("state")); err != nil {
			t.Fatal(err)
		}
	}
	for j.Stored() < 8000 {
	}
	if err := j.Prune(2, 5500); err != nil {
		t.Fatal(err)
	}
	if first := j.First().Index; first > 5500 || first < 4000 {
		t.Errorf("the journal begins behind %d, want just before 5500", first)
	}
	if s := j.Snapshots(); len(s) != 2 || s[1].At.Index != 6000 {
		t.Errorf("snapshots %+v, want the newest 2", s)
	}
	expect(t, j, 5500, 8000)
}

// Prune removes no record while the journal has fewer snapshots than it should keep. If the only
// snapshot is damaged, the records are needed to rebuild the state.
func TestPruneKeepsAllWithOneSnapshot(t *testing.T) {
	j := open(t, t.TempDir())
	e := &entries{}
	appendAll(t, j, e, 4000)
	if err := j.SaveSnapshot(e.at, 1, 1, strings.NewReader("state")); err != nil {
		t.Fatal(err)
	}
	appendAll(t, j, e, 4000)
	for j.Stored() < 8000 {
	}
	if err := j.Prune(2, 8000); err != nil {
		t.Fatal(err)
	}
	if first := j.First().Index; first != 0 {
		t.Errorf("the journal begins behind %d, want its first record", first)
	}
	expect(t, j, 0, 8000)
}

// A reader that begins in the middle of a segment finds its record, even if an earlier payload
// contains bytes that look like that record.
func TestReadFarIntoASegment(t *testing.T) {
	j, err := Open(t.TempDir(), Options{SegmentBytes: 4 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	e := &entries{}
	looksLike := stored{Record: (&entries{at: consensus.Position{Index: 14_999}}).next("not an entry")}
	fake := string(looksLike.appendTo(nil))
	for e.at.Index < 20_000 {
		payload := fmt.Sprintf("payload of entry %d", e.at.Index+1)
		if e.at.Index+1 == 12_000 {
			payload = fake
		}
		for r := e.next(payload + strings.Repeat(".", 50)); !j.Append(r); {
		}
	}
	for j.Stored() < e.at.Index {
	}
	// The first read fills the index of offsets, which the later reads use.
	for _, after := range []uint64{0, 19_990, 14_999, 11_999, 19_999, 1} {
		r, err := j.Read(after)
		if err != nil {
			t.Fatal(err)
		}
		for want := after + 1; want <= 20_000; want++ {
			got, err := r.Next()
			if err != nil || got.After.Index != want || want != 12_000 && !strings.HasPrefix(string(got.Payload), fmt.Sprintf("payload of entry %d.", want)) {
				t.Fatalf("record %d is %d %q, error %v", want, got.After.Index, got.Payload, err)
			}
		}
		r.Close()
	}
}

// Background checks call Options.Pause before each read. Verify does not, because its caller is
// waiting.
func TestVerificationPauses(t *testing.T) {
	pauses := 0
	j, err := Open(t.TempDir(), Options{Pause: func() { pauses++ }})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	e := &entries{}
	appendAll(t, j, e, 100)
	if err := j.SaveSnapshot(e.at, 1, 1, strings.NewReader(strings.Repeat("s", 4*snapshotBlock))); err != nil {
		t.Fatal(err)
	}
	if found, err := j.Verify(); err != nil || len(found) > 0 || pauses > 0 {
		t.Fatalf("%v, %v, %d pauses", found, err, pauses)
	}
	if dropped, err := j.DropDamagedSnapshots(); err != nil || len(dropped) > 0 || pauses < 4 {
		t.Errorf("a snapshot: %v, %v, %d pauses", dropped, err, pauses)
	}
	pauses = 0
	segments, _ := j.Segments()
	if found, err := j.VerifySegment(segments[0].File); err != nil || len(found) > 0 || pauses == 0 {
		t.Errorf("a segment: %v, %v, %d pauses", found, err, pauses)
	}
}

func TestDamagedSnapshotsAreDropped(t *testing.T) {
	j := open(t, t.TempDir())
	e := &entries{}
	for range 3 {
		appendAll(t, j, e, 100)
		if err := j.SaveSnapshot(e.at, 1, 1, strings.NewReader(strings.Repeat("state", 1000))); err != nil {
			t.Fatal(err)
		}
	}
	name := j.Snapshots()[1].File()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	b[2000] ^= 1
	if err := os.WriteFile(name, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if dropped, err := j.DropDamagedSnapshots(); err != nil || len(dropped) != 1 {
		t.Errorf("dropped %v, error %v, want one", dropped, err)
	}
	if s := j.Snapshots(); len(s) != 2 || s[0].At.Index != 300 || s[1].At.Index != 100 {
		t.Errorf("left: %+v", s)
	}
}
