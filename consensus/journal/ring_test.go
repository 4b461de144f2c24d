package journal

import (
	"testing"

	"exchange/consensus"
)

// While the disk keeps up, a ring that is never empty uses only the front of its buffer. When the
// disk stalls, the ring uses the whole buffer. Every record is read back as it was appended.
func TestBusyRingUsesLittleMemory(t *testing.T) {
	const size, waiting = 4 * ringFar, 100
	r := newRing(Memory{Bytes: make([]byte, ringPage+size)})
	var appended, synced, highest uint64
	add := func() bool {
		rec := Record{After: consensus.Position{Index: appended + 1}, Payload: make([]byte, 4000+appended%100)}
		if !r.append(&rec) {
			return false
		}
		appended, highest = appended+1, max(highest, r.head&r.mask)
		return true
	}
	sync := func() {
		rec, next, ok := r.read(r.load(ringTail), r.head)
		if !ok || rec.After.Index != synced+1 || len(rec.Payload) != int(4000+synced%100) {
			t.Fatalf("behind record %d: %v, record %d of %d bytes", synced, ok, rec.After.Index, len(rec.Payload))
		}
		synced++
		r.release(next, synced)
	}
	for appended < 3*size/4000 || r.head&r.mask < ringFar-2<<20 {
		if !add() {
			t.Fatalf("no room with %d records waiting", appended-synced)
		}
		if appended > waiting {
			sync()
		}
	}
	if highest > ringFar+8000 {
		t.Errorf("%d bytes of the circle were used", highest)
	}
	for add() { // the disk stalls, so nothing is synced
	}
	if held := (appended - synced) * 4100; held < size*9/10 {
		t.Errorf("the ring is full with %d bytes", held)
	}
	for synced < appended {
		sync()
	}
}

// A ring is half full when it has taken half of the records that fit, wherever the disk stalls. The
// space that an early wrap-around skips does not make it half full.
func TestRingIsHalfFull(t *testing.T) {
	record := Record{Payload: make([]byte, 1024-ringRecord)}
	for _, syncedBefore := range []int{0, 100, ringNear / 1024, ringNear/1024 + 1} {
		r := newRing(Memory{Bytes: make([]byte, ringPage+4*ringNear)})
		for range syncedBefore {
			r.append(&record)
			r.release(r.head, 0)
		}
		var fit, belowHalf int
		for r.append(&record) {
			fit++
			if !r.halfFull() {
				belowHalf++
			}
		}
		if belowHalf != fit/2-1 {
			t.Errorf("after %d records: half full with %d of %d", syncedBefore, belowHalf+1, fit)
		}
		r.release(r.head, 0)
		if r.halfFull() {
			t.Errorf("after %d records: an empty ring is half full", syncedBefore)
		}
	}
}

// A process may be killed between the two stores of ring.release.
func TestAKillDuringAReleaseStoresNoRecordTwice(t *testing.T) {
	substituteMemory(t)
	dir, e := t.TempDir(), new(entries)
	killed, err := Open(dir, Options{SegmentBytes: 64 << 10, RingBytes: 1 << 20, Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, synced := range []bool{true, true, false} {
		if !killed.Append(e.next("payload")) {
			t.Fatal("the ring has no room")
		}
		for synced && killed.Work() {
		}
	}
	killed.ring.store(ringTail, 0)
	if err := killed.release(false); err != nil {
		t.Fatal(err)
	}
	j := open(t, dir)
	defer close_(t, j)
	if last := j.Last().Index; last != 3 {
		t.Errorf("the journal ends with record %d", last)
	}
}
