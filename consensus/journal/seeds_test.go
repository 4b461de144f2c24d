package journal_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/consensus/simdisk"
)

// world is a journal on a simulated disk, together with a model of what the journal must contain.
type world struct {
	seed uint64
	rng  *rand.Rand
	disk *simdisk.Disk
	o    journal.Options
	j    *journal.Journal
	dirs int

	base      consensus.Position // position before the first record in w.decided
	decided   []journal.Record   // the records that the cluster has committed; the journal may have fewer
	appended  uint64             // index of the last appended record; truncating or reopening resets it
	stored    uint64             // index up to which the records must survive a power cut
	snapshots map[uint64]bool    // indexes of the snapshots that must exist, unless a silent fault hit them

	intact int // count of silent disk faults before the last batch; a further fault may have lost that batch

	syncFails float64
	seen      outcomes
}

// outcomes counts the situations that occurred, so that a test can check that it covered them.
type outcomes struct{ opened, records, damaged, repaired, hidden, stopped, hopeless int }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func newWorld(seed uint64, faults simdisk.Faults) *world {
	w := &world{seed: seed, rng: rand.New(rand.NewPCG(seed, 1)), disk: simdisk.New(seed), snapshots: map[uint64]bool{}}
	w.disk.Faults = faults
	w.disk.Before = func(operation, _ string) error {
		if operation == "sync" && w.rng.Float64() < w.syncFails {
			return syscall.EIO
		}
		return nil
	}
	w.o = journal.Options{SegmentBytes: 16<<10 + w.rng.Int64N(48<<10), RingBytes: 64 << 10, Disk: w.disk, Manual: true, Now: func() int64 { return 0 }}
	return w
}

func (w *world) dir() string { return fmt.Sprintf("replica%d", w.dirs) }

// record returns the committed record with the index. It generates new records up to there if
// necessary.
func (w *world) record(index uint64) journal.Record {
	for w.base.Index+uint64(len(w.decided)) < index {
		at := w.base
		if n := len(w.decided); n > 0 {
			at = w.decided[n-1].After
		}
		size := w.rng.IntN(400)
		if w.rng.IntN(50) == 0 {
			size = w.rng.IntN(12_000)
		}
		payload := make([]byte, size)
		for i := range payload {
			payload[i] = byte(w.rng.Uint32())
		}
		at = consensus.Position{Index: at.Index + 1, Offset: at.Offset + uint64(size) + 48, Chain: crc32.Update(at.Chain, castagnoli, payload)}
		w.decided = append(w.decided, journal.Record{After: at, Epoch: index / 1000, Version: 3, Payload: payload})
	}
	return w.decided[index-w.base.Index-1]
}

func (w *world) position(index uint64) consensus.Position {
	if index == w.base.Index {
		return w.base
	}
	return w.record(index).After
}

// from implements journal.Source. It returns the committed records, as another replica would.
type from struct {
	w     *world
	index uint64
}

func (f *from) Next() (journal.Record, error) {
	f.index++
	return f.w.record(f.index), nil
}

// open opens the journal, and repairs it each time that Open reports damage.
func (w *world) open() error {
	fails := w.syncFails
	w.syncFails = 0
	defer func() { w.syncFails = fails }()
	for range 100 {
		j, err := journal.Open(w.dir(), w.o)
		var d *journal.Damage
		switch {
		case err == nil:
			w.j = j
			w.seen.opened++
			return nil
		case !errors.As(err, &d):
			return fmt.Errorf("open: %w", err)
		case d.First == 0: // a segment's header is lost beyond repair, so the replica starts empty
			if made := w.disk.SilentFaults(); made == 0 {
				return fmt.Errorf("open: %w", err)
			}
			w.seen.hopeless++
			w.dirs++
			w.base, w.decided, w.appended, w.stored = consensus.Position{}, nil, 0, 0
			clear(w.snapshots)
		default:
			if err := w.repair(d, func(s journal.Source) error { return journal.Repair(w.dir(), w.o, d, s) }); err != nil {
				return err
			}
		}
	}
	return errors.New("the journal is damaged again and again")
}

func (w *world) repair(d *journal.Damage, repair func(journal.Source) error) error {
	if made := w.disk.SilentFaults(); made == 0 {
		return fmt.Errorf("damage without a fault: %w", d)
	}
	w.seen.damaged++
	if d.First <= w.base.Index || d.Last > w.appended {
		return fmt.Errorf("damage to records that there never were: %w", d)
	}
	fails := w.syncFails
	w.syncFails = 0
	defer func() { w.syncFails = fails }()
	if err := repair(&from{w, d.First - 1}); err != nil {
		return err
	}
	w.seen.repaired++
	return nil
}

// check compares the reopened journal with the model. The first parameter is the index that the
// journal must reach. The second is the disk's count of silent faults (writes that were lost,
// misdirected or changed without an error) before the journal was opened.
func (w *world) check(least uint64, made int) error {
	last := w.j.Last()
	if last.Index < least {
		if made <= w.intact || w.j.Unbroken() {
			return fmt.Errorf("record %d was stored, the last one there is %d", least, last.Index)
		}
		w.seen.hidden++ // the disk silently lost the last batch of records, which no journal can detect
	}
	if last.Index > w.appended || last != w.position(last.Index) {
		return fmt.Errorf("the last position is %v; %d records were appended", last, w.appended)
	}
	if first := w.j.First(); first != w.position(first.Index) {
		return fmt.Errorf("the first position is %v, want %v", first, w.position(first.Index))
	}
	w.appended, w.stored = last.Index, last.Index
	return w.read(w.j.First().Index)
}

// read compares all records after an index with the model, and repairs the damage that it finds.
func (w *world) read(after uint64) error {
	for damaged := 0; ; damaged++ {
		err := w.readOnce(after)
		var d *journal.Damage
		if !errors.As(err, &d) || damaged > 100 {
			return err
		}
		if err := w.repair(d, func(s journal.Source) error { return w.j.Repair(d, s) }); err != nil {
			return err
		}
	}
}

func (w *world) readOnce(after uint64) error {
	r, err := w.j.Read(after)
	if err != nil {
		return fmt.Errorf("read behind %d: %w", after, err)
	}
	defer r.Close()
	for index := after + 1; ; index++ {
		got, err := r.Next()
		if err == io.EOF {
			if index-1 != w.j.Last().Index {
				return fmt.Errorf("the last record read is %d, the last one there %d", index-1, w.j.Last().Index)
			}
			return nil
		}
		if err != nil {
			return fmt.Errorf("read record %d: %w", index, err)
		}
		want := w.record(index)
		if got.After != want.After || got.Epoch != want.Epoch || got.Version != want.Version || string(got.Payload) != string(want.Payload) {
			return fmt.Errorf("record %d is %v with %d bytes, want %v with %d bytes", index, got.After, len(got.Payload), want.After, len(want.Payload))
		}
		w.seen.records++
	}
}

// state returns the content of the snapshot after the entry with the index.
func (w *world) state(index uint64) string {
	return strings.Repeat(fmt.Sprintf("state behind entry %d, chain %d\n", index, w.position(index).Chain), 50)
}

func (w *world) checkSnapshots() error {
	found := map[uint64]bool{}
	for _, s := range w.j.Snapshots() {
		found[s.At.Index] = true
		if !w.snapshots[s.At.Index] || s.At != w.position(s.At.Index) {
			return fmt.Errorf("the snapshot at %v was dropped or never saved", s.At)
		}
		f, err := s.Open()
		if err != nil {
			return err
		}
		got, err := io.ReadAll(f)
		f.Close()
		if err == nil && string(got) != w.state(s.At.Index) {
			return fmt.Errorf("the snapshot at %d has another state", s.At.Index)
		}
		if made := w.disk.SilentFaults(); err != nil && made == 0 {
			return err
		}
	}
	if made := w.disk.SilentFaults(); made == 0 {
		for index := range w.snapshots {
			if !found[index] {
				return fmt.Errorf("the snapshot at %d is missing", index)
			}
		}
	}
	return nil
}

// step performs one random operation or fault.
func (w *world) step() error {
	switch n := w.rng.IntN(100); {
	case n < 40:
		for range 1 + w.rng.IntN(20) {
			if !w.j.Append(w.record(w.appended + 1)) {
				break
			}
			w.appended++
		}
	case n < 70:
		if made := w.disk.SilentFaults(); w.j.Work() {
			w.intact = made
		}
	case n < 75:
		w.j.Mark()
	case n < 79:
		first, last := w.j.First().Index, w.j.Last().Index
		return w.read(first + w.rng.Uint64N(last-first+1))
	case n < 83:
		return w.snapshot()
	case n < 85:
		if w.j.Err() == nil {
			return w.prune()
		}
	case n < 88:
		return w.cut()
	case n < 90:
		err := w.j.Close()
		if err != nil {
			w.seen.stopped++
			w.disk.Kill()
		}
		return w.reopen(w.appended)
	case n < 94:
		w.disk.Kill()
		return w.reopen(w.appended)
	case n < 99:
		w.disk.PowerCut()
		return w.reopen(w.stored)
	default:
		w.syncFails = 0.05 - w.syncFails
	}
	if stored := w.j.Stored(); stored < w.stored || stored > w.appended {
		return fmt.Errorf("stored fell from %d to %d; %d records were appended", w.stored, stored, w.appended)
	}
	w.stored = w.j.Stored()
	return nil
}

func (w *world) reopen(least uint64) error {
	made := w.disk.SilentFaults()
	if err := w.open(); err != nil {
		return err
	}
	if err := w.check(min(least, w.appended), made); err != nil {
		return err
	}
	return w.checkSnapshots()
}

func (w *world) snapshot() error {
	last := w.j.Last().Index
	index := last - w.rng.Uint64N(min(last-w.j.First().Index, 50)+1)
	err := w.j.SaveSnapshot(w.position(index), 1, 1, strings.NewReader(w.state(index)))
	if err == nil {
		w.snapshots[index] = true
	} else if made := w.disk.SilentFaults(); w.syncFails == 0 && made == 0 {
		return err
	}
	return nil
}

func (w *world) prune() error {
	needed := w.j.First().Index + w.rng.Uint64N(w.appended-w.j.First().Index+1)
	if err := w.j.Prune(2, needed); err != nil {
		return err
	}
	kept := w.j.Snapshots()
	if len(w.snapshots) > 0 && len(kept) == 0 && w.disk.SilentFaults() == 0 {
		return errors.New("no snapshot is left")
	}
	if first := w.j.First().Index; len(kept) > 0 && first > min(needed, kept[len(kept)-1].At.Index) {
		return fmt.Errorf("the journal begins behind %d; records behind %d are needed", first, min(needed, kept[len(kept)-1].At.Index))
	}
	clear(w.snapshots)
	for _, s := range kept {
		w.snapshots[s.At.Index] = true
	}
	return nil
}

// cut sometimes truncates the journal, or empties it and continues from a snapshot at a later
// index. The model then generates new records from that position on.
func (w *world) cut() error {
	for w.j.Work() {
	}
	if w.j.Err() != nil || w.rng.IntN(3) != 0 {
		return nil
	}
	w.stored = w.appended
	first, last := w.j.First().Index, w.j.Last().Index
	at := w.position(last - w.rng.Uint64N(min(last-first, 100)+1))
	begins := w.rng.IntN(3) == 0
	if begins {
		at.Index, at.Chain = last+100, uint32(w.rng.Uint32())
	}
	before := *w
	if begins {
		w.base, w.decided = at, nil
		if err := w.j.SaveSnapshot(at, 1, 1, strings.NewReader(w.state(at.Index))); err != nil {
			*w = before
			return nil
		}
		clear(w.snapshots)
		w.snapshots[at.Index] = true
		if err := w.j.Begin(at); err != nil {
			return errHalf
		}
	} else {
		for index := range w.snapshots {
			if index > at.Index {
				delete(w.snapshots, index)
			}
		}
		if err := w.j.Truncate(at); err != nil {
			return errHalf
		}
		w.decided = w.decided[:at.Index-w.base.Index]
	}
	w.appended, w.stored = at.Index, at.Index
	return w.read(at.Index)
}

// errHalf ends a run after a failed Truncate or Begin, because it is then unknown whether the
// records were dropped.
var errHalf = errors.New("a cut failed")

func (w *world) run(steps int) error {
	if err := w.open(); err != nil {
		return err
	}
	for n := range steps {
		if err := w.step(); err == errHalf {
			return nil
		} else if err != nil {
			return fmt.Errorf("seed %d, step %d: %w", w.seed, n, err)
		}
	}
	w.disk.PowerCut()
	if err := w.reopen(w.stored); err != nil {
		return fmt.Errorf("seed %d, at the end: %w", w.seed, err)
	}
	return nil
}

// seeds returns the number of seeds that a test runs: JOURNAL_SEEDS if it is set, otherwise the
// given default.
func seeds(usual int) int {
	if n, err := strconv.Atoi(os.Getenv("JOURNAL_SEEDS")); err == nil {
		return n
	}
	return usual
}

func runSeeds(t *testing.T, faults simdisk.Faults) (sum outcomes) {
	for seed := range uint64(seeds(40)) {
		w := newWorld(seed, faults)
		if err := w.run(300); err != nil {
			t.Fatal(err)
		}
		s := w.seen
		sum.opened, sum.records, sum.damaged, sum.repaired = sum.opened+s.opened, sum.records+s.records, sum.damaged+s.damaged, sum.repaired+s.repaired
		sum.hidden, sum.stopped, sum.hopeless = sum.hidden+s.hidden, sum.stopped+s.stopped, sum.hopeless+s.hopeless
	}
	t.Logf("%+v", sum)
	return sum
}

// After any power cut, the journal has every stored record, unchanged and in order.
func TestPowerCuts(t *testing.T) {
	if sum := runSeeds(t, simdisk.Faults{}); sum.opened == 0 || sum.stopped == 0 {
		t.Errorf("the runs test too little: %+v", sum)
	}
}

// On a disk that loses, misdirects and corrupts writes, a stored record is either intact, or
// reported as damaged and then repaired. The test allows two exceptions: the disk may silently lose
// the last batch of records, and a segment's header may be lost beyond repair.
func TestSilentFaults(t *testing.T) {
	if sum := runSeeds(t, simdisk.Faults{Lost: 0.01, Misdirected: 0.01, Changed: 0.01}); sum.repaired == 0 {
		t.Errorf("the runs test too little: %+v", sum)
	}
}
