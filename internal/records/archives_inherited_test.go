package records

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// inherit leaves the replica's lists of days as release 1.1.0 wrote them.
func (r *member) inherit() {
	dir := filepath.Join(r.dir, Dir)
	left := readTombstones(dir)
	for i := range left {
		left[i].Guarded = false
	}
	must(r.t, writeTombstones(dir, left))
	must(r.t, os.Remove(filepath.Join(dir, scopeName)))
	r.restart()
}

// expectNoWait checks that lists do not wait for the first day, and how many gaps are shown.
func (r *member) expectNoWait(gaps int) {
	r.t.Helper()
	must(r.t, r.tend())
	if awaits, known := r.keeper.Awaits(1, 2); awaits || !known || r.keeper.Status().Gaps != gaps {
		r.t.Fatalf("awaited %t, known %t; %+v", awaits, known, r.keeper.Status())
	}
}

func TestAnInheritedArchiveCanBeEmptiedEveryNight(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	r, archive := v.replicas[0], scratch(t)
	v.days(3, 20)
	r.moveDays(archive, 0)
	r.inherit()
	for range 2 {
		must(t, os.RemoveAll(archive))
		r.expectNoWait(1)
		v.expectGap(v.open(r.dir), Span{}, "was moved to "+archive)
		v.days(1, 20)
		if a, err := UseArchive(r.dir, archive, false); err != nil || !slices.Equal(a.Missing, []string{archive}) {
			t.Fatalf("%+v, %v", a, err)
		}
		r.moveDays(archive, 0)
		r.expectNoWait(0)
		v.expectWhole(v.open(r.dir), Span{}, v.tradesOf(v.day-2, v.day))
	}
}

func TestAnInheritedArchiveOfEarlierDaysCanLeaveAndReturn(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	r, older := v.replicas[0], filepath.Join(scratch(t), "older")
	v.days(5, 20)
	r.moveDays(older, 2)
	r.moveDays(scratch(t), 1)
	r.inherit()
	must(t, os.Rename(older, older+"-away"))
	r.expectNoWait(0)
	v.expectWhole(v.open(r.dir), Span{}, v.tradesOf(3, v.day))
	must(t, os.Rename(older+"-away", older))
	must(t, r.tend())
	r.expectSound()
}
