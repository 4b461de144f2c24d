package records

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/consensus/journal"
)

func TestMovedDaysAreStillRead(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, archive := v.replicas[0], filepath.Join(t.TempDir(), "archive") // on another disk
	v.days(4, 60)
	closed, err := Closed(r.dir)
	if err != nil || len(closed) != 3 {
		t.Fatalf("%+v, %v", closed, err)
	}
	for _, day := range closed[:2] {
		_, err := Move(t.Context(), day, archive, nil)
		must(t, err)
	}
	if left, _ := Closed(r.dir); len(left) != 1 {
		t.Errorf("%+v", left)
	}
	if _, err := Closed(archive); err == nil {
		t.Error("days can be moved out of any directory")
	}
	v.days(1, 60)
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
	v.expectWhole(v.open(archive), Span{Session: "DAY2"}, v.tradesOf(2, 2))
	v.expectGap(v.open(archive), Span{From: firstMorning, To: v.now}, "the entries from")
	v.expectGap(v.open(archive), Span{From: firstMorning}, "the entries from")

	must(t, os.Rename(archive, archive+"-on-tape"))
	v.expectGap(v.open(r.dir), Span{Session: "DAY1"}, "was moved to "+archive)
	v.expectGap(v.open(r.dir), Span{}, "was moved to "+archive)
	v.expectWhole(v.open(r.dir, archive+"-on-tape"), Span{}, v.trades)

	// The operator removes the oldest day from the archive.
	must(t, os.Rename(archive+"-on-tape", archive))
	must(t, os.RemoveAll(filepath.Join(archive, filepath.Base(closed[0].Dir))))
	v.expectWhole(v.open(r.dir), Span{}, v.tradesOf(2, v.day))
}

func TestTheOlderPartsOfALargeDayCanBeMoved(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, archive := v.replicas[0], scratch(t)
	r.policy.MaxBytes = 4 << 20
	r.restart()
	for range 2 {
		for range 2 {
			v.fill()
		}
		closed, err := Closed(r.dir)
		if err != nil || len(closed) != 1 {
			t.Fatalf("%+v, %v; log: %v", closed, err, r.log)
		}
		_, err = Move(t.Context(), closed[0], archive, nil)
		must(t, err)
		v.expectWhole(v.open(r.dir), Span{}, v.trades)
	}
}

func TestADayCanBeMovedByHand(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, elsewhere := v.replicas[0], filepath.Join(scratch(t), "any name")
	v.days(4, 60)
	must(t, os.Rename(r.folder(2), elsewhere))
	v.days(1, 60)
	v.expectGap(v.open(r.dir), Span{}, "name the folder that has them")
	v.expectWhole(v.open(r.dir), Span{Session: "DAY1"}, v.tradesOf(1, 1))
	v.expectWhole(v.open(r.dir), Span{Session: "DAY3"}, v.tradesOf(3, 3))
	v.expectWhole(v.open(r.dir, elsewhere), Span{}, v.trades)
	if gaps := v.open(r.dir).Gaps(); len(gaps) != 1 || len(r.log) > 0 {
		t.Errorf("%v; log: %v", gaps, r.log)
	}
}

func TestAMoveThatFailsLeavesTheDay(t *testing.T) {
	t.Parallel()
	v, other := newVenue(t, 1, smallSegments), newVenue(t, 1, smallSegments)
	r, archive := v.replicas[0], scratch(t)
	v.days(4, 60)
	other.days(2, 30)
	closed, _ := Closed(r.dir)
	others, _ := Closed(other.replicas[0].dir)
	_, err := Move(t.Context(), others[0], archive, nil)
	must(t, err)
	files, _ := filepath.Glob(filepath.Join(r.folder(2), "*", "*.segment"))
	flip(t, files[1])
	ended, end := context.WithCancel(t.Context())
	end()
	for _, c := range []struct {
		ctx        context.Context
		day        int
		into, says string
	}{
		{t.Context(), 0, archive, "has other entries"},
		{t.Context(), 1, archive, "its copy is incomplete"},
		{t.Context(), 2, filepath.Join(r.dir, "old"), "inside the journal's directory"},
		{ended, 2, archive, "canceled"},
	} {
		if _, err := Move(c.ctx, closed[c.day], c.into, nil); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.says, err)
		}
	}
	entries, _ := os.ReadDir(archive)
	if left, _ := Closed(r.dir); !slices.Equal(left, closed) || len(entries) != 1 {
		t.Errorf("%+v; moved: %v", left, entries)
	}
	// The copy was complete when the move was interrupted.
	must(t, os.CopyFS(filepath.Join(archive, filepath.Base(closed[2].Dir)), os.DirFS(closed[2].Dir)))
	_, err = Move(t.Context(), closed[2], archive, nil)
	must(t, err)
	v.expectWhole(v.open(r.dir), Span{Session: "DAY3"}, v.tradesOf(3, 3))
}

// copyOf copies a journal as a backup does: its newest snapshot and the entries behind it. Then it
// lets the venue go on, and copies the records.
func (r *member) copyOf(days int, meanwhile func()) (dir string, copied Copied) {
	view, err := inspect(r.dir)
	must(r.t, err)
	dir, snapshot := scratch(r.t), view.Snapshots()[0]
	j, err := journal.Open(dir, r.options)
	must(r.t, err)
	must(r.t, os.Link(snapshot.File(), filepath.Join(dir, filepath.Base(snapshot.File()))))
	must(r.t, j.Begin(snapshot.At))
	entries, err := view.Read(snapshot.At.Index)
	must(r.t, err)
	for e, err := entries.Next(); err == nil; e, err = entries.Next() {
		j.Append(e)
	}
	must(r.t, entries.Close())
	must(r.t, j.Close())
	meanwhile()
	copied, err = Copy{From: r.dir, To: dir, Journal: view, Snapshot: snapshot.At.Index, Days: days}.Run(r.t.Context())
	must(r.t, err)
	return dir, copied
}

func TestACopyHasEverythingUpToItsLastEntry(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(3, 70)
	for _, meanwhile := range []func(){func() {}, func() {
		v.trade(300)
		v.snapshot()
	}, func() { v.days(2, 70) }} {
		v.trade(70)
		v.snapshot()
		v.trade(10)
		want, last := slices.Clone(v.trades), v.at.Index
		dir, copied := r.copyOf(0, meanwhile)
		if got, result := v.replay(v.open(dir), Span{}); !slices.Equal(got, want) || len(result.Missing)+len(copied.Faults) > 0 || result.Last != last {
			t.Errorf("%d of %d trades; %+v, %+v", len(got), len(want), result, copied)
		}
	}
	v.snapshot()
	dir, copied := r.copyOf(2, func() {})
	v.expectWhole(v.open(dir), Span{}, v.tradesOf(v.day-1, v.day))
	if copied.Days != 2 {
		t.Errorf("%+v", copied)
	}
	v.expectGap(v.open(dir), Span{To: v.now.AddDate(0, 0, 1)}, "the entries from")

	// A replica goes on with a copy.
	dir, _ = r.copyOf(0, func() {})
	must(t, r.journal.Close())
	r.dir = dir
	r.start()
	v.days(2, 70)
	v.snapshot()
	r.expectDays(1, v.day-1)

	files, _ := filepath.Glob(filepath.Join(r.folder(2), "*", "*.segment"))
	flip(t, files[1])
	_, copied = r.copyOf(0, func() {})
	if len(copied.Faults) != 1 {
		t.Errorf("%+v", copied)
	}
}

func TestEntriesThatWereGivenUpLeaveAMovedDay(t *testing.T) {
	t.Parallel()
	for _, mounted := range []bool{true, false} {
		v := newVenue(t, 1, smallSegments)
		r, archive := v.replicas[0], filepath.Join(t.TempDir(), "archive")
		v.trade(20)
		v.snapshot()
		v.trade(20)
		rewind := v.checkpoint()
		v.trade(20)
		v.newDay()
		v.snapshot()
		closed, _ := Closed(r.dir)
		_, err := Move(t.Context(), closed[0], archive, nil)
		must(t, err)
		rewind()
		if !mounted {
			must(t, os.Rename(archive, archive+"-away"))
		}
		must(t, r.keeper.Cut(v.at.Index))
		must(t, r.journal.Truncate(v.at))
		if !mounted {
			uncut, err := CutMoved(r.dir)
			must(t, err)
			if len(uncut) != 1 {
				t.Errorf("the days that still have given-up entries: %q", uncut)
			}
			must(t, os.Rename(archive+"-away", archive))
			r.keeper.Trim()
		}
		v.expectWhole(v.open(archive), Span{Last: v.at.Index}, v.trades)
		if days := v.open(archive).Days(); days[0].Last != v.at.Index {
			t.Errorf("the archive ends at entry %d, and the history at %d", days[0].Last, v.at.Index)
		}
		v.trade(30)
		v.expectWhole(v.open(r.dir), Span{}, v.trades)
		v.days(2, 10)
		v.expectWhole(v.open(r.dir), Span{}, v.trades)
	}
}

func TestARestoreGivesUpADayThatWasMovedAfterTheBackup(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	archive, restored := t.TempDir(), t.TempDir()
	v.trade(20)
	last := v.at.Index
	v.trade(20)
	v.newDay()
	v.snapshot()
	closed, _ := Closed(v.replicas[0].dir)
	_, err := Move(t.Context(), closed[0], archive, nil)
	must(t, err)
	_, err = NoteRestore(restored, archive, last)
	must(t, err)
	uncut, err := CutMoved(restored)
	must(t, err)
	if end := v.open(archive).Last(); end != last || len(uncut) > 0 {
		t.Errorf("the archive ends at entry %d, and the backup at %d; not cut: %q", end, last, uncut)
	}
}
