package records

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

// backUp writes a backup. The returned function does what exchange restore does with that backup,
// starts the replica, and checks that the records have exactly the backup's trades.
func (r *member) backUp() (restore func(archives ...string)) {
	backup, _ := r.copyOf(0, func() {})
	rewind, trades := r.checkpoint(), slices.Clone(r.trades)
	return func(archives ...string) {
		r.t.Helper()
		r.trades = slices.Clone(trades)
		rewind()
		dir := scratch(r.t)
		must(r.t, os.CopyFS(dir, os.DirFS(backup)))
		r.takeBackupAsJournal(dir)
		must(r.t, MatchArchives(dir, archives, r.at.Index))
		for _, archive := range archives {
			_, err := NoteRestore(dir, archive, r.at.Index)
			must(r.t, err)
		}
		r.start()
		must(r.t, r.tend())
		r.expectWhole(r.open(dir), Span{}, trades)
		r.expectWhole(r.open(dir, archives[0]), Span{}, trades)
	}
}

func TestBackupsCanBeRestoredInAnyOrder(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, archives := v.replicas[0], []string{scratch(t), scratch(t)}
	var restores []func(...string)
	for i := range 3 {
		v.days(2, 10)
		v.trade(5)
		r.moveDays(archives[i/2], 0)
		restores = append(restores, r.backUp())
	}
	for _, i := range []int{0, 2, 1, 0, 0, 1, 2} {
		restores[i](archives...)
	}
}

// After the first restore, the market trades and moves days. Those days end before or after the
// last entry of the second backup.
func TestARestoreGivesUpTheMovedDaysOfAnotherHistory(t *testing.T) {
	t.Parallel()
	for _, trades := range []int{3, 17} {
		t.Run(fmt.Sprint(trades), func(t *testing.T) {
			v := newVenue(t, 1, smallSegments)
			r, first, second := v.replicas[0], scratch(t), scratch(t)
			v.days(2, 10)
			v.trade(5)
			restoreOlder, common := r.backUp(), v.at.Index
			v.days(4, 10)
			r.moveDays(first, 0)
			restoreNewer := r.backUp()

			restoreOlder(first)
			v.days(5, trades)
			r.moveDays(second, 0)
			restoreOther := r.backUp()

			restoreNewer(first, second)
			v.expectWhole(v.open(r.dir, second), Span{}, v.trades)
			restoreOther(first, second)
			if end := v.open(first).Last(); end != common {
				t.Errorf("the first archive ends at entry %d, and the histories diverge after %d", end, common)
			}
		})
	}
}

// The nightly move goes on after a restore, so both histories move the backup's day to one folder.
func TestAMoveKeepsTheEntriesThatARestoreGaveUp(t *testing.T) {
	t.Parallel()
	for _, trades := range []int{3, 17} {
		t.Run(fmt.Sprint(trades), func(t *testing.T) {
			v := newVenue(t, 1, smallSegments)
			r, archive := v.replicas[0], scratch(t)
			v.days(1, 10)
			v.trade(5)
			oldest := r.backUp()
			v.days(2, 10)
			v.trade(5)
			older := r.backUp()
			v.days(4, 10)
			r.moveDays(archive, 0)
			newer := r.backUp()

			older(archive)
			v.days(5, trades)
			r.moveDays(archive, 0)
			other := r.backUp()

			for _, restore := range []func(...string){newer, other, older, newer, oldest, other, oldest, older, newer} {
				restore(archive)
			}
		})
	}
}
