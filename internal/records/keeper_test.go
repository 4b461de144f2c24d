package records

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/config"
)

// expectDays checks that each day's folder has that day whole, without any other file.
func (r *member) expectDays(first, last int) {
	r.t.Helper()
	for day := first; day <= last; day++ {
		r.expectWhole(r.open(r.folder(day)), Span{Session: session(day)}, r.tradesOf(day, day))
	}
	if faults, err := Check(r.t.Context(), r.dir, nil); err != nil || len(faults) > 0 {
		r.t.Fatalf("%v, %v", faults, err)
	}
}

func TestEveryTradeOutlivesTheJournal(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	for range 3 {
		v.days(1, 150)
		v.expectWhole(v.open(r.dir), Span{}, v.trades)
		r.restart()
	}
	v.snapshot()
	v.trade(1)
	v.snapshot()
	if first := r.journal.First().Index; first < v.at.Index-400 || len(r.log) > 0 {
		t.Errorf("the journal has entries %d to %d; log: %v", first+1, v.at.Index, r.log)
	}
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
	r.expectDays(1, 3)
}

// At the default sizes one segment has many quiet days. Each takes only its entries and its market.
func TestQuietDaysAreSmall(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, 0)
	v.days(5, 2)
	v.snapshot()
	r := v.replicas[0]
	r.expectDays(1, 5)
	if size := sizeOf(t, filepath.Join(r.dir, Dir)); size > 200<<10 {
		t.Errorf("5 days with 40 trades take %d bytes", size)
	}
}

func TestWholeSegmentsAreLinkedAndNotCopied(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, 0)
	r := v.replicas[0]
	for range 20_000 { // more than the first segment has room for
		v.decide(slices.Repeat([]book.Command{{Kind: book.Tick}}, 4)...)
	}
	v.snapshot()
	kept, _ := filepath.Glob(filepath.Join(r.folder(1), "*", "1-*.segment"))
	if len(kept) != 1 {
		t.Fatalf("%v", kept)
	}
	a, _ := os.Stat(kept[0])
	b, _ := os.Stat(filepath.Join(r.dir, "0000000001.segment"))
	if !os.SameFile(a, b) {
		t.Errorf("%s is no link", kept[0])
	}
}

func TestARepairOfTheJournalReachesTheRecords(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.trade(300)
	v.snapshot()
	name := filepath.Join(r.dir, "0000000001.segment")
	whole, err := os.ReadFile(name)
	must(t, err)
	must(t, os.WriteFile(name, whole[:len(whole)/2], 0o600)) // both links have the damage
	must(t, os.Remove(name))
	must(t, os.WriteFile(name, whole, 0o600))
	for _, want := range []int{1, 0} {
		if faults, err := Check(t.Context(), r.dir, nil); err != nil || len(faults) != want {
			t.Errorf("%v, %v; expected %d faults", faults, err, want)
		}
		v.trade(1)
		v.snapshot()
	}
}

// A crash leaves files that the note does not name, or a part that has no name yet.
func TestFilingIsRepeatedAfterACrash(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(1, 100)
	notes, _ := filepath.Glob(filepath.Join(r.folder(1), "*", manifestName))
	old, err := os.ReadFile(notes[0])
	must(t, err)
	v.trade(300)
	must(t, r.journal.SaveSnapshot(v.at, 1, 0, v.state()))
	for _, crash := range []func(second string){
		func(second string) { must(t, os.Rename(second, second+newSuffix)) },
		func(second string) {
			must(t, os.RemoveAll(second))
			must(t, os.WriteFile(notes[0], old, 0o600))
		},
	} {
		r.keeper.Keep(r.journal)
		second, _ := filepath.Glob(filepath.Join(r.folder(2), "*"))
		crash(second[0])
		v.expectWhole(v.open(r.dir), Span{}, v.trades)
		r.restart()
	}
	v.days(2, 100)
	v.snapshot()
	r.expectDays(1, 3)
}

func TestNothingIsPrunedWhileTheRecordsCannotBeWritten(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(1, 100)
	obstacle := filepath.Join(r.dir, Dir, "2027-03-02-DAY2")
	must(t, os.WriteFile(obstacle, nil, 0o600))
	v.days(2, 100)
	if !r.keeper.Status().Failing || len(r.logged("cannot be updated")) == 0 {
		t.Errorf("%+v, %v", r.keeper.Status(), r.log)
	}
	r.diskSize = r.policy.KeepFree / 8
	if _, prune := r.keeper.Keep(r.journal); prune {
		t.Error("the journal may drop the only copy of its entries")
	}
	r.diskSize = 1 << 40
	must(t, os.Remove(obstacle))
	v.snapshot()
	r.expectDays(1, 3)
	if r.keeper.Status().Failing {
		t.Errorf("%+v", r.keeper.Status())
	}
}

// checkpoint returns a function that takes the venue back to now, as exchange recover may.
func (v *venue) checkpoint() (rewind func()) {
	saved, snapshot := *v, v.market.AppendSnapshot(nil)
	return func() {
		var err error
		v.market, err = book.RestoreMarket(v.limits, snapshot)
		must(v.t, err)
		v.at, v.day, v.sequence, v.trades = saved.at, saved.day, saved.sequence, v.trades[:len(saved.trades)]
		v.now = saved.now.Add(time.Hour)
	}
}

func TestEntriesThatTheClusterGaveUpAreSetAside(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(1, 100)
	v.trade(100)
	v.snapshot()
	v.trade(333)
	rewind := v.checkpoint()
	v.trade(300)
	v.newDay()
	v.trade(300)
	v.snapshot()
	lost := v.tradesOf(2, 2)
	rewind()
	must(t, r.keeper.Cut(v.at.Index))
	must(t, r.journal.Truncate(v.at))
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
	v.days(2, 100)
	v.snapshot()
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
	r.expectDays(1, 3)

	aside, err := journal.ListAside(r.dir)
	if err != nil || len(aside) != 2 || len(r.logged("set aside")) != 2 {
		t.Fatalf("%+v, %v", aside, err)
	}
	v.expectWhole(v.open(filepath.Join(r.dir, journal.AsideDir)), Span{Session: "DAY2"}, lost)
}

// A program that keeps no records may have cut the journal.
func TestRecordsThatTheJournalContradictsAreSetAside(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(1, 100)
	v.trade(100)
	v.snapshot()
	rewind := v.checkpoint()
	v.trade(400)
	v.snapshot()
	rewind()
	must(t, r.journal.Truncate(v.at))
	v.trade(500)
	v.snapshot()
	if len(r.logged("set aside")) != 1 {
		t.Errorf("%v", r.log)
	}
	if got, _ := v.expectGap(v.open(r.dir), Span{}, "no records were kept"); !slices.Equal(got, append(v.tradesOf(1, 1), v.trades[500:]...)) {
		t.Errorf("%d of %d trades", len(got), len(v.trades))
	}
}

func TestADayIsRemovedForItsAgeOnlyAfterAWarning(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, 0)
	r := v.replicas[0]
	warned := map[string]time.Time{}
	for range 33 {
		v.trade(1)
		v.newDay()
		v.snapshot()
		v.now = v.now.Add(time.Hour)
		r.keeper.Trim()
		for _, line := range r.log {
			if words := strings.Fields(line); words[0] == "warning:" && warned[words[5]].IsZero() {
				warned[words[5]] = v.now
			} else if at := warned[words[1]]; words[0] == "removed:" && (at.IsZero() || v.now.Sub(at) < 70*time.Hour) {
				t.Errorf("%s at %v, with a warning at %v", line, v.now, at)
			}
		}
		r.log = nil
	}
	reader, s := v.open(r.dir), r.keeper.Status()
	if days := reader.Days(); len(days) != 31 || days[0].Session != "DAY4" || s.Days != 31 || s.Removed != 3 || !s.Expiring || len(s.Warnings) != 3 {
		t.Fatalf("%d days from %s on; %+v", len(days), days[0].Session, s)
	}
	v.expectWhole(reader, Span{}, v.tradesOf(4, 34))
	v.expectGap(reader, Span{Session: "DAY2"}, "day DAY2 was removed on 2027-04-02 (records.days = 30)")
	v.expectGap(v.open(filepath.Join(r.dir, Dir)), Span{To: firstMorning.AddDate(0, 0, 9), From: firstMorning}, "was removed")

	// A replica that was stopped for a year warns first, also across a restart.
	v.now = v.now.AddDate(1, 0, 0)
	r.keeper.Trim()
	v.now = v.now.Add(23 * time.Hour)
	r.restart()
	r.keeper.Trim()
	if r.keeper.Status().Days != 28 || len(r.logged("up to DAY33")) == 0 {
		t.Errorf("%+v", r.keeper.Status())
	}
	v.now = v.now.Add(time.Hour)
	r.keeper.Trim()
	if r.keeper.Status().Days != 1 {
		t.Errorf("%+v", r.keeper.Status())
	}
}

// fill adds about a megabyte of entries, and a snapshot.
func (v *venue) fill() {
	for range 200 {
		v.decide(slices.Repeat([]book.Command{{Kind: book.Tick}}, 64)...)
	}
	v.trade(1)
	v.snapshot()
}

// One endless day stays within its space.
func TestTheOldestRecordsGoForSpaceAfterAWarning(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, 1<<20)
	r := v.replicas[0]
	r.policy.MaxBytes = 20 << 20
	r.restart()
	for warnedAt := -1; len(r.logged("removed: DAY1 by "+whyMaxBytes)) < 2; {
		v.fill()
		if size := sizeOf(t, filepath.Join(r.dir, Dir)); size > 20<<20+4096 || v.at.Index > 20_000 {
			t.Fatalf("the records take %d bytes", size)
		}
		if warnedAt < 0 && r.keeper.Status().NearlyFull {
			warnedAt = len(r.log)
			if warnedAt != 1 || !strings.Contains(r.log[0], whyMaxBytes) {
				t.Errorf("%v", r.log)
			}
		}
	}
	got, _ := v.expectGap(v.open(r.dir), Span{}, "was removed on 2027-03-01 ("+whyMaxBytes+")")
	if len(got) < len(v.trades)/2 || !slices.Equal(got, v.trades[len(v.trades)-len(got):]) {
		t.Errorf("%d of %d trades are left", len(got), len(v.trades))
	}
}

func TestNoDayIsRemovedByDefault(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, usual := v.replicas[0], config.Default().Records
	r.policy = Policy{Days: usual.Days, MaxBytes: int64(usual.MaxBytes), KeepFree: int64(usual.KeepFreeBytes)}
	r.restart()
	v.days(3, 5)
	v.snapshot()
	for range 3 {
		v.now = v.now.AddDate(20, 0, 0)
		r.keeper.Trim()
	}
	if s := r.keeper.Status(); len(r.log) > 0 || !s.NextRemoval.IsZero() {
		t.Errorf("%+v; %v", s, r.log)
	}
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
}

func TestASnapshotBeforeTheFirstCommandBeginsNoDay(t *testing.T) {
	t.Parallel()
	v := newEmptyVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.decide() // a new leader's first entry
	v.snapshot()
	v.begin(book.KnownBehaviour())
	v.days(1, 10)
	v.snapshot()
	v.expectWhole(v.open(r.folder(1)), Span{Session: "DAY1"}, v.trades)
	if first := v.open(r.dir).Days()[0]; first.Began.IsZero() || first.First != 1 {
		t.Errorf("%+v", first)
	}
}

// A day that takes a third of the room leads from below 80 % to more than the room in one step.
func TestTheWarningOfSpaceComesADayAhead(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	day := func() {
		v.trade(400)
		v.newDay()
		v.snapshot()
	}
	day()
	r.policy.MaxBytes = r.keeper.Status().Bytes * 28 / 10
	r.restart()
	for len(r.logged("removed:")) < 3 {
		warned, removed := r.keeper.Status().NearlyFull, len(r.logged("removed:"))
		day()
		if len(r.logged("removed:")) > removed && !warned || v.day > 10 {
			t.Fatalf("day %d: %v", v.day, r.log)
		}
	}
}

func TestADiskWithoutRoomForRecordsIsNamedAtOnce(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	r.diskSize = r.policy.KeepFree / 2
	r.keeper.Trim() // There are no records yet.
	if !r.keeper.LacksRoom() {
		t.Error("the replica takes orders until its first snapshot")
	}
	if len(r.log) != 1 || !strings.Contains(r.log[0], "records.keep_free_bytes") {
		t.Errorf("%v", r.log)
	}
}

func TestDisposableRecordsGoWithoutAWarningButNotWhileTheyAreRecent(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(3, 50)
	r.policy.Days, r.policy.MaxBytes, r.policy.DisposableAfter = 30, 1000, 10*oneDay
	r.restart()
	for _, removed := range []int{0, 2} {
		r.keeper.Trim()
		if len(r.logged("removed:")) != removed || len(r.keeper.Status().Warnings) > 0 {
			t.Fatalf("want %d removals, and no warning: %v", removed, r.log)
		}
		v.now = v.now.Add(r.policy.DisposableAfter)
	}
}

func TestALoweredLimitWaitsForTheOperator(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(3, 50)
	r.policy.MaxBytes = 1000
	r.restart()
	r.keeper.Trim()
	if len(r.log) != 1 || !r.keeper.Status().NearlyFull {
		t.Fatalf("%v", r.log)
	}
	v.now = v.now.Add(startGrace)
	r.keeper.Trim()
	if len(r.logged("removed:")) != 2 {
		t.Errorf("%v", r.log)
	}
}
