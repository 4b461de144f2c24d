package records

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/testnet"
)

// tend does once what a replica does in the background, and returns why a gap remains.
func (r *member) tend() error {
	r.t.Helper()
	var peers []Peer
	for _, other := range r.replicas {
		if other != r {
			peers = append(peers, other.peer(nil))
		}
	}
	r.keeper.Trim()
	must(r.t, r.keeper.Scrub(r.t.Context()))
	defer r.keeper.Trim()
	return r.fillFrom(peers...)
}

// moveDays is exchange records move.
func (r *member) moveDays(archive string, leave int) {
	r.t.Helper()
	closed, err := Closed(r.dir)
	must(r.t, err)
	_, err = UseArchive(r.dir, archive, false)
	must(r.t, err)
	for _, day := range closed[:max(len(closed)-leave, 0)] {
		_, err := Move(r.t.Context(), day, archive, nil)
		must(r.t, err)
	}
	must(r.t, MoveStatements(r.t.Context(), r.dir, archive))
}

// expectSound checks that the replica has every day, and shows neither a gap nor damage.
func (r *member) expectSound() {
	r.t.Helper()
	all := r.open(r.dir)
	r.expectWhole(all, Span{}, r.trades)
	for day := 1; day <= r.day; day++ {
		r.expectWhole(all, Span{Session: session(day)}, r.tradesOf(day, day))
	}
	faults, err := all.Verify(r.t.Context(), nil)
	if s := r.keeper.Status(); err != nil || len(faults)+len(all.Gaps())+s.Gaps+len(r.logged("set aside")) > 0 {
		r.t.Fatalf("%v, %v; gaps: %v; %+v; %v", faults, err, all.Gaps(), s, r.logged("set aside"))
	}
}

// expectNoSilentLoss checks that each read is whole, or names a gap.
func (r *member) expectNoSilentLoss() {
	r.t.Helper()
	all := r.open(r.dir)
	for span, want := range map[Span][]trade{{}: r.trades, {Session: session(r.day)}: r.tradesOf(r.day, r.day)} {
		if got, result := r.replay(all, span); len(result.Missing) == 0 && !slices.Equal(got, want) {
			r.t.Fatalf("%+v: %d of %d trades, and no gap", span, len(got), len(want))
		}
	}
}

func (r *member) newDisk() {
	must(r.t, r.journal.Close())
	r.dir = scratch(r.t)
	must(r.t, os.WriteFile(filepath.Join(r.dir, "epoch"), nil, 0o600))
	r.start()
	r.takeState()
}

// unevenDays plays days in which each replica takes its snapshots at other entries.
func (v *venue) unevenDays(random *rand.Rand, days int) {
	for day := range days {
		if day > 0 {
			v.newDay()
		}
		for range 2 + random.IntN(3) {
			for _, r := range v.replicas {
				v.trade(1 + random.IntN(30))
				must(v.t, r.journal.SaveSnapshot(v.at, 1, 0, v.state()))
				needed, _ := r.keeper.Keep(r.journal)
				must(v.t, r.journal.Prune(2, needed))
			}
		}
	}
}

// harmOne damages or deletes one file or folder. A seed takes the next kind, and draws the rest.
func harmOne(t *testing.T, seed int, random *rand.Rand, dirs ...string) {
	kinds := []string{manifestName, marketName, "*.segment", "*-DAY*", "000*", tombstonesName, scopeName, Dir, manifestName, "*.segment"}
	var names []string
	for _, dir := range dirs {
		must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			isKind, _ := filepath.Match(kinds[seed%len(kinds)], filepath.Base(path))
			mayGo, _ := filepath.Match(filepath.Join(dirs[1], "*-DAY1"), path) // the oldest moved day
			if isKind && !mayGo {
				names = append(names, path)
			}
			return err
		}))
	}
	if len(names) == 0 {
		return // only a replica that has moved days has a list of them
	}
	name := names[random.IntN(len(names))]
	content, isFolder := os.ReadFile(name)
	must(t, os.RemoveAll(name))
	how := random.IntN(3)
	t.Log(name, how)
	if isFolder != nil || how == 0 {
		return
	}
	at := random.IntN(len(content))
	content[at] ^= 1 << random.IntN(8)
	if how == 1 {
		content = content[:at]
	}
	must(t, os.WriteFile(name, content, 0o600))
}

func TestAnyOneFileOfTheRecordsIsRepaired(t *testing.T) {
	t.Parallel()
	seeds := 3
	if testnet.Long {
		seeds = 60 // Seed 40 found that a day with a damaged note was removed for its age.
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			v := newVenue(t, 2, smallSegments)
			weak, archives := v.replicas[0], []string{scratch(t), scratch(t)}
			v.unevenDays(random, 4)
			for i, r := range v.replicas {
				r.moveDays(archives[i], random.IntN(4))
				must(t, r.tend())
			}
			harmOne(t, seed, random, filepath.Join(weak.dir, Dir), archives[0])
			if random.IntN(2) == 0 {
				weak.restart()
			}
			weak.expectNoSilentLoss()
			if random.IntN(2) == 0 { // the replica files more entries before it notices
				v.unevenDays(random, 1+random.IntN(2))
				weak.expectNoSilentLoss()
			}
			must(t, weak.tend())
			weak.expectSound()
			v.unevenDays(random, 2)
			weak.moveDays(archives[0], 0)
			must(t, weak.tend())
			weak.expectSound()
		})
	}
}

func TestDamageThatChangesNoTimeIsFoundAndShown(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(4, 60)
	must(t, r.tend())
	files, _ := filepath.Glob(filepath.Join(r.folder(2), "*", marketName))
	whole, _ := os.ReadFile(files[0])
	before, _ := os.Stat(files[0])
	flip(t, files[0])
	must(t, os.Chtimes(files[0], before.ModTime(), before.ModTime()))
	v.now = v.now.Add(scrubEvery)
	err, day := r.tend(), v.open(r.dir).Days()[1]
	awaits, _ := r.keeper.Awaits(day.First, day.Last)
	if err == nil || r.keeper.Status().Gaps != 1 || len(day.Missing) != 1 || !awaits || len(r.logged("is damaged")) != 1 {
		t.Fatalf("%v; %+v; %v", err, day, r.log)
	}
	must(t, os.WriteFile(files[0], whole, 0o600)) // from a backup
	must(t, os.Chtimes(files[0], firstMorning, firstMorning))
	must(t, r.tend())
	r.expectSound()
}

func TestANewDiskGetsDaysOfAnyAge(t *testing.T) {
	t.Parallel()
	for _, hasArchive := range []bool{true, false} {
		v := newVenue(t, 2, smallSegments)
		one, two, archive := v.replicas[0], v.replicas[1], scratch(t)
		v.unevenDays(rand.New(rand.NewPCG(1, 1)), 6)
		one.moveDays(scratch(t), 1)
		two.moveDays(archive, 1)
		two.policy.Days = 2
		two.newDisk()
		err := two.tend()
		if awaits, _ := two.keeper.Awaits(1, 2); err == nil || !awaits {
			t.Fatalf("the old days are no gap: %v", err)
		}
		v.expectGap(v.open(two.dir), Span{}, "exchange records move -c FILE --to DIR")
		if !hasArchive {
			archive = scratch(t)
		}
		two.moveDays(archive, 1)
		if hasArchive {
			v.expectWhole(v.open(two.dir), Span{}, v.trades)
		}
		must(t, two.tend())
		two.expectSound()
	}
}

func TestAMissingArchiveIsAnError(t *testing.T) {
	t.Parallel()
	v, stranger := newVenue(t, 1, smallSegments), newVenue(t, 1, smallSegments)
	r, archive, foreign := v.replicas[0], filepath.Join(scratch(t), "archive"), scratch(t)
	stranger.now = stranger.now.Add(1)
	stranger.days(4, 60)
	stranger.replicas[0].moveDays(foreign, 0)
	v.days(5, 60)
	r.moveDays(archive, 2)
	must(t, errors.Join(os.Rename(archive, archive+"-2"), os.Mkdir(archive, 0o700)))
	if _, err := UseArchive(r.dir, archive, false); !errors.Is(err, ErrMissingArchive) {
		t.Errorf("an empty mount point: %v", err)
	}
	if a, err := UseArchive(r.dir, foreign, false); err != nil || a.Found > 0 || len(a.Missing) != 1 {
		t.Errorf("another cluster's archive: %+v, %v", a, err)
	}
	r.moveDays(scratch(t), 1)
	must(t, r.tend())
	v.expectGap(v.open(r.dir), Span{}, "mount its disk")
	if _, copied := r.copyOf(0, func() {}); r.keeper.Status().Gaps != 1 || len(copied.Gaps) != 1 {
		t.Errorf("%+v; a backup: %+v", r.keeper.Status(), copied)
	}
	if a, err := UseArchive(r.dir, archive+"-2", false); err != nil || a.Found != 2 || len(a.Missing) > 0 {
		t.Errorf("the archive at another path: %+v, %v", a, err)
	}
	must(t, r.tend())
	r.expectSound()

	must(t, os.RemoveAll(archive+"-2"))
	_, err := UseArchive(r.dir, archive+"-2", true)
	must(t, errors.Join(err, r.tend()))
	v.expectWhole(v.open(r.dir), Span{}, v.tradesOf(3, v.day))
}

func TestADayThatEveryArchiveHasLostIsAwaitedUntilItIsGivenUp(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	one, two := v.replicas[0], v.replicas[1]
	archives := []string{scratch(t), filepath.Join(scratch(t), "archive")}
	v.days(5, 20)
	day, folder := v.open(one.dir).Days()[1], filepath.Base(one.folder(2))
	for i, r := range v.replicas {
		r.moveDays(archives[i], 0)
		must(t, r.tend())
	}
	expectAwaited := func(when string, want bool) {
		t.Helper()
		must(t, two.keeper.Scrub(t.Context()))
		err := one.tend()
		awaits, known := one.keeper.Awaits(day.First, day.Last)
		if awaits != want || !known || err == nil || one.keeper.Status().Gaps != 1 {
			t.Errorf("%s: awaited %t, known %t; %v; %+v", when, awaits, known, err, one.keeper.Status())
		}
	}
	must(t, os.RemoveAll(filepath.Join(archives[0], folder)))
	must(t, os.Rename(archives[1], archives[1]+"-away"))
	expectAwaited("the other archive is unmounted", true)

	must(t, os.Rename(archives[1]+"-away", archives[1]))
	lastCopy, backup := filepath.Join(archives[1], folder), filepath.Join(scratch(t), folder)
	must(t, os.Rename(lastCopy, backup))
	expectAwaited("both archives have lost the day", true)
	if warnings := one.keeper.Status().Warnings; !strings.Contains(warnings[0], "--forget-missing") {
		t.Errorf("the warning names no way on: %q", warnings)
	}
	_, err := UseArchive(one.dir, archives[0], true)
	must(t, err)
	expectAwaited("the operator has given the day up", false)

	must(t, os.Rename(backup, lastCopy))
	must(t, two.tend())
	must(t, one.tend())
	one.expectSound()

	must(t, errors.Join(os.RemoveAll(lastCopy), os.RemoveAll(filepath.Join(archives[0], folder))))
	expectAwaited("the day is lost a second time", true)
}

// The day of the backup has ended and was moved before the restore, so it is then in two places.
func TestARestoreShowsNoFalseGap(t *testing.T) {
	t.Parallel()
	// The bits of a seed choose whether days were moved before the backup, whether a day began
	// after the backup's snapshot, and whose backup is restored.
	seeds := []int{0, 3}
	if testnet.Long {
		seeds = append(seeds, 1, 2, 4, 5, 6, 7)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 2))
			v := newVenue(t, 2, smallSegments)
			r, archive := v.replicas[0], scratch(t)
			v.unevenDays(random, 2)
			if seed&1 != 0 {
				r.moveDays(archive, 0)
			}
			if seed&2 != 0 {
				v.newDay()
			}
			v.trade(5)
			backup, _ := v.replicas[seed/4].copyOf(0, func() {})
			v.replicas = v.replicas[:1]
			rewind := v.checkpoint()
			v.unevenDays(random, 3)
			r.moveDays(archive, 0)

			rewind()
			must(t, r.journal.Close())
			r.dir = backup
			must(t, os.WriteFile(filepath.Join(r.dir, "epoch"), nil, 0o600))
			_, err := NoteRestore(r.dir, archive, v.at.Index)
			must(t, err)
			r.start()
			for _, days := range []int{0, 1, 2} {
				v.unevenDays(random, days)
				must(t, r.tend())
				v.expectWhole(v.open(r.dir), Span{}, v.trades)
			}
			if warnings := r.logged("have a gap"); len(warnings) > 0 {
				t.Error(warnings)
			}
		})
	}
}

// takeBackupAsJournal stops the replica, and makes a backup its journal's directory.
func (r *member) takeBackupAsJournal(backup string) {
	must(r.t, r.journal.Close())
	r.dir = backup
	must(r.t, os.WriteFile(filepath.Join(r.dir, "epoch"), nil, 0o600))
}

func TestARestoreKeepsAnArchiveThatTheBackupDoesNotName(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r, archive := v.replicas[0], scratch(t)
	v.days(5, 60)
	v.trade(5)
	backup, _ := r.copyOf(2, func() {})
	r.moveDays(archive, 1)

	r.takeBackupAsJournal(backup)
	_, err := NoteRestore(r.dir, archive, v.at.Index)
	must(t, err)
	r.start()
	if h, err := r.keeper.Holdings(); err != nil || !covers(h.readable(), 1, v.at.Index) {
		t.Errorf("the first answer to another replica: %+v, %v", h, err)
	}
	must(t, r.tend())
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
}

func TestARestoreFetchesTheDaysOfAnotherHostsArchive(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	one, two, archive := v.replicas[0], v.replicas[1], filepath.Join(scratch(t), "archive")
	v.days(5, 60)
	v.trade(5)
	two.moveDays(archive, 2)
	backup, _ := two.copyOf(0, func() {})
	// From now on only the second replica can find the archive, as if it ran on another host.
	must(t, os.Rename(archive, archive+"-2"))
	two.moveDays(archive+"-2", 2)
	must(t, two.tend())

	one.takeBackupAsJournal(backup)
	if foreign, err := ForgetForeignArchives(one.dir, []string{archive}); err != nil || len(foreign) > 0 {
		t.Fatalf("the host's own unmounted archive: %q, %v", foreign, err)
	}
	if foreign, err := ForgetForeignArchives(one.dir, nil); err != nil || !slices.Equal(foreign, []string{archive}) {
		t.Fatalf("another host's archive: %q, %v", foreign, err)
	}
	one.start()
	must(t, one.tend())
	v.expectWhole(v.open(one.dir), Span{}, v.trades)
}

func TestADeletedOldestDayCanBeForgotten(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(5, 60)
	must(t, r.tend())
	must(t, os.RemoveAll(r.folder(1)))
	if err := r.tend(); err == nil {
		t.Fatal("the deleted day is no gap")
	}
	_, err := UseArchive(r.dir, scratch(t), true)
	must(t, errors.Join(err, r.tend()))
	if s := r.keeper.Status(); s.Gaps != 0 {
		t.Errorf("%+v", s)
	}
	v.expectWhole(v.open(r.dir), Span{}, v.tradesOf(2, v.day))
}

func TestAnUnreadableMovedDayIsNotCalledAbsent(t *testing.T) {
	t.Parallel()
	// Even root cannot read a file as a folder.
	g := tombstone{MovedTo: addFile(t, filepath.Join(scratch(t), "day"), 0)}
	if why := g.String(); !strings.Contains(why, "cannot be read") {
		t.Error(why)
	}
}

// addFile adds a file that counts with its size, and takes no memory.
func addFile(t *testing.T, name string, size int64) string {
	must(t, os.MkdirAll(filepath.Dir(name), 0o700))
	must(t, errors.Join(os.WriteFile(name, nil, 0o600), os.Truncate(name, size)))
	return name
}

func (r *member) addStatements(t *testing.T, first uint64) string {
	name := fmt.Sprint(partName(first), "-", first, config.StatementsSuffix)
	return addFile(t, filepath.Join(r.dir, config.StatementsDir, name), leastRoom)
}

// largeDays makes each of three finished days count as leastRoom at each replica.
func largeDays(t *testing.T) (v *venue, one, two *member) {
	v = newVenue(t, 3, smallSegments)
	v.days(4, 60)
	for _, r := range v.replicas {
		for day := 1; day <= 3; day++ {
			parts, _ := findParts(r.folder(day))
			addFile(t, filepath.Join(parts[0].dir, "ballast"), leastRoom)
		}
		must(t, r.tend())
	}
	return v, v.replicas[0], v.replicas[1]
}

func (r *member) leaveFree(bytes int64) { r.diskSize = r.used() + bytes }

func (r *member) expectRemoved(days ...int) {
	r.t.Helper()
	var want []string
	for _, day := range days {
		want = append(want, "removed: "+session(day)+" by "+whyDiskShort)
	}
	if got := r.logged("removed: "); !slices.Equal(got, want) {
		r.t.Fatalf("%q, want %q", got, want)
	}
}

func TestAShortDiskLosesFirstWhatComesBack(t *testing.T) {
	t.Parallel()
	v, one, two := largeDays(t)
	must(t, os.RemoveAll(two.folder(1)))
	older, newer := one.addStatements(t, 1), one.addStatements(t, 2)
	one.leaveFree(one.policy.KeepFree - 1<<20)
	must(t, one.tend())
	one.expectRemoved()
	if !isAbsent(older) || isAbsent(newer) || !one.keeper.LacksRoomForStatements() {
		t.Errorf("the older file for statements has not gone first: %v", one.log)
	}
	one.leaveFree(one.policy.KeepFree / 2)
	err := one.tend()
	one.expectRemoved(2, 3)
	if err == nil || !one.keeper.Status().DiskShort || one.keeper.Status().Gaps != 1 {
		t.Errorf("%v; %+v", err, one.keeper.Status())
	}
	v.expectGap(v.open(one.dir), Span{}, "free the disk")
	one.leaveFree(2 * one.policy.KeepFree)
	must(t, one.tend())
	one.expectSound()
	if one.keeper.Status().DiskShort {
		t.Errorf("%+v", one.keeper.Status())
	}
}

func TestTheLastCopyStaysOnAFullDisk(t *testing.T) {
	t.Parallel()
	v, _, _ := largeDays(t)
	leaveFree := func(bytes int64, warning string, lacksRoom bool) {
		t.Helper()
		for _, r := range v.replicas {
			r.leaveFree(bytes)
			r.keeper.Trim()
		}
		v.now = v.now.Add(oneDay)
		for _, r := range v.replicas {
			must(t, r.tend())
			r.expectRemoved()
			warnings := strings.Join(r.keeper.Status().Warnings, "")
			if r.keeper.LacksRoom() != lacksRoom || !strings.Contains(warnings, warning) || warning == "" && warnings != "" {
				t.Errorf("with %d bytes free, LacksRoom is %t: %q", bytes, r.keeper.LacksRoom(), warnings)
			}
		}
	}
	keepFree := v.replicas[0].policy.KeepFree
	leaveFree(keepFree*3/2, "will soon have less free", false)
	leaveFree(keepFree-1<<20, "has less free", true)
	leaveFree(0, "has less free", true)
	leaveFree(3*keepFree, "", false)
}

func TestTwoShortReplicasKeepTwoCopies(t *testing.T) {
	t.Parallel()
	v, one, two := largeDays(t)
	one.leaveFree(one.policy.KeepFree - 1<<20)
	one.keeper.Trim()
	if one.keeper.LacksRoom() {
		t.Error("the replica holds up orders before it has tried to make room")
	}
	// The second disk runs short after its replica has answered, and before the first one removes.
	one.keeper.askOthers(t.Context(), slices.Values([]Peer{two.peer(nil), v.replicas[2].peer(nil)}))
	two.leaveFree(0)
	must(t, two.tend())
	one.keeper.Trim()
	must(t, two.tend())
	one.expectRemoved(1)
	two.expectRemoved()
	if one.keeper.LacksRoom() || !two.keeper.LacksRoom() {
		t.Errorf("%v; %v", one.log, two.log)
	}
	v.expectWhole(v.open(two.dir), Span{}, v.trades)

	// If the other copies are lost after all, the records must not simply begin later.
	must(t, errors.Join(os.RemoveAll(two.folder(1)), os.RemoveAll(v.replicas[2].folder(1))))
	for _, r := range v.replicas {
		r.leaveFree(3 * r.policy.KeepFree)
		must(t, r.keeper.Scrub(t.Context()))
	}
	for _, r := range v.replicas {
		err := r.tend()
		if awaits, _ := r.keeper.Awaits(1, 2); err == nil || !awaits {
			t.Errorf("awaited %t; %v", awaits, err)
		}
	}
}

func TestStatementsFollowTheirDays(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(3, 5)
	moved, stays := r.addStatements(t, 1), r.addStatements(t, v.at.Index-1)
	r.addStatements(t, v.at.Index)
	r.moveDays(scratch(t), 0)
	if left := olderStatements(r.dir); isAbsent(moved) || len(left) != 1 || left[0].path != stays {
		t.Errorf("the journal's disk has %+v", left)
	}
	r.expectSound()
}
