package records

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Days that were moved to an archive stay part of a replica's records. Their tombstones
// (tombstones.go) say where each day is. A replica that has lost its tombstones finds the days
// again in the archives that the operator has named. It adopts a part only if the part's checksums
// lead to its own entries. So it never adopts a day of another cluster, or a day that a restore has
// given up.

func (g tombstone) archive() string { return filepath.Dir(g.MovedTo) }

func (p *part) asMoved() tombstone {
	return tombstone{dayRange: p.dayRange, When: time.Now().UTC(), MovedTo: p.day()}
}

func isAbsent(name string) bool {
	_, err := os.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

func movedFolders(left []tombstone) (folders []string) {
	for _, g := range left {
		if g.MovedTo != "" {
			folders = append(folders, g.MovedTo)
		}
	}
	slices.Sort(folders)
	return slices.Compact(folders)
}

// archivesOf returns the directories of the moved days, in the order of their first use.
func archivesOf(left []tombstone) []string { return archivesBefore(left, math.MaxUint64) }

func archivesBefore(left []tombstone, entry uint64) (dirs []string) {
	for _, g := range left {
		if g.MovedTo != "" && g.First <= min(g.Last, entry) && !slices.Contains(dirs, g.archive()) {
			dirs = append(dirs, g.archive())
		}
	}
	return dirs
}

// missingArchives returns the directories that have none of the days that were moved there. Their
// disks are probably not mounted.
func missingArchives(left []tombstone) []string {
	return slices.DeleteFunc(archivesOf(left), func(dir string) bool {
		for _, g := range slices.Backward(left) {
			if g.archive() != dir {
				continue
			}
			if _, err := os.Stat(g.MovedTo); err == nil {
				return true
			}
		}
		return false
	})
}

// movedParts returns the parts in the folder of a moved day. It leaves out the entries that the
// tombstones mark as given up by a restore or a recovery.
func movedParts(left []tombstone, folder string) []*part {
	last := uint64(math.MaxUint64)
	var kept []tombstone
	for _, g := range left {
		if g.MovedTo == folder && g.GivenUp {
			last = min(last, g.Last)
		} else if g.MovedTo == folder {
			kept = append(kept, g)
		}
	}
	// The error can be ignored, because an unreadable day is reported as a gap.
	parts, _ := findParts(folder)
	return slices.DeleteFunc(parts, func(p *part) bool {
		p.moved = true
		if p.unreadable != nil || slices.ContainsFunc(kept, func(g tombstone) bool { return g.describes(p) }) {
			return false
		}
		return p.First > last || p.endAt(last) != nil
	})
}

func (g tombstone) describes(p *part) bool { return p.First == g.First && p.Until.Equal(g.Until) }

// adoptMoved searches the archives for parts that the records lack. It writes a tombstone for each
// such part, so that readers find it, and updates the inventory. It returns the number of days
// found.
func (s *inventory) adoptMoved() (days int, err error) {
	if s.first == 1 && len(s.gaps) == 0 {
		return 0, nil
	}
	var found []tombstone
	intact, stored := s.intact(), storedIn(s.parts)
	for _, p := range slices.Backward(s.unlisted()) {
		if p.fault == "" && !covers(stored, p.First, p.Last) && s.leadsTo(p, intact) {
			found, intact = append(found, p.asMoved()), append(intact, p)
			stored = append(stored, Entries{First: p.First, Last: p.Last})
		}
	}
	if len(found) == 0 {
		return 0, nil
	}
	slices.Reverse(found)
	dir := filepath.Join(s.journalDir, Dir)
	err = withLock(s.journalDir, func() error {
		s.tombstones = append(s.withNewPlaces(readTombstones(dir), found), found...)
		return writeTombstones(dir, s.tombstones)
	})
	s.finish()
	return len(movedFolders(found)), err
}

// unlisted returns the parts in those folders of the archives that no tombstone refers to, the
// oldest part first.
func (s *inventory) unlisted() (parts []*part) {
	listed := movedFolders(s.tombstones)
	for _, archive := range s.scope.Archives {
		// If the archive cannot be read, its days simply remain a gap.
		entries, _ := os.ReadDir(archive)
		for _, e := range entries {
			folder := filepath.Join(archive, e.Name())
			if _, is := slices.BinarySearch(listed, folder); !is && e.IsDir() {
				parts, _ = appendParts(parts, folder, 1)
			}
		}
	}
	sortParts(parts)
	return parts
}

// leadsTo reports whether one of the known parts continues p, with the same checksum at p's last
// entry.
func (s *inventory) leadsTo(p *part, known []*part) bool {
	return slices.ContainsFunc(known, func(next *part) bool {
		if p.End.Index < next.Base.Index || p.End.Index > next.Last {
			return false
		}
		at, err := s.positionIn(next, p.End.Index)
		return err == nil && at == p.End
	})
}

// withNewPlaces handles an archive that is now mounted at another path. If a day of a missing
// archive was found in another directory, all tombstones of that archive are changed to point
// there.
func (s *inventory) withNewPlaces(left, found []tombstone) []tombstone {
	folders, renamed := map[string]string{}, map[string]string{}
	for _, g := range found {
		folders[filepath.Base(g.MovedTo)] = g.archive()
	}
	for _, g := range left {
		if now, is := folders[filepath.Base(g.MovedTo)]; is && slices.Contains(s.missing, g.archive()) {
			renamed[g.archive()] = now
		}
	}
	for i, g := range left {
		if now, is := renamed[g.archive()]; is {
			left[i].MovedTo = filepath.Join(now, filepath.Base(g.MovedTo))
		}
	}
	return left
}

// Archive is the result of UseArchive. It says how many archived trading days were added back to
// the records, and which archive directories have lost their data.
type Archive struct {
	// Found counts the days in the directory that have become part of the records again.
	Found int
	// Missing lists the archives that have lost all days that were moved there.
	Missing []string
}

// ErrMissingArchive means that an archive has lost all days that were moved there, for example
// because its disk is not mounted.
var ErrMissingArchive = errors.New("has none of the days that were moved there")

// UseArchive registers a directory as an archive of a replica, before days are moved there. Days
// that are already in the directory become part of the records, either now or when the replica has
// fetched the later days. If forget is true, the replica stops expecting the days of missing
// archives, and any missing days before its oldest day. It also lets lists go on without the
// present gaps that no other replica can fill. The replica may be running.
func UseArchive(journalDir, archive string, forget bool) (a Archive, err error) {
	dir := filepath.Join(journalDir, Dir)
	if archive, err = outside(archive, journalDir); err != nil {
		return a, err
	}
	s, found, err := registerArchive(journalDir, archive)
	a.Found = found
	switch {
	case err != nil:
		return a, err
	case forget:
		return a, withLock(journalDir, func() error {
			return errors.Join(changeScope(dir, s.forgetGaps), forgetArchives(dir, s.missing))
		})
	case slices.Contains(s.missing, archive):
		return a, fmt.Errorf("%s %w", archive, ErrMissingArchive)
	}
	a.Missing = s.missing
	return a, nil
}

// forgetGaps notes in the scope that the operator gives up the inventory's gaps.
func (s *inventory) forgetGaps(in *scope) {
	in.Forgotten = nil
	for _, g := range s.gaps {
		in.Forgotten = append(in.Forgotten, Entries{First: g.First, Last: g.Last})
	}
}

// registerArchive adds an archive to the scope, and adopts the days there that the records lack. It
// returns the new inventory and the number of those days.
func registerArchive(journalDir, archive string) (s *inventory, days int, err error) {
	dir := filepath.Join(journalDir, Dir)
	err = withLock(journalDir, func() error {
		return changeScope(dir, func(s *scope) { s.addArchive(archive) })
	})
	if err == nil {
		s, err = takeInventory(journalDir)
	}
	if err == nil {
		days, err = s.adoptMoved()
	}
	return s, days, err
}

// ForgetForeignArchives makes a restored journal forget the archives of the host that has written
// the backup, and returns them. An archive is foreign if it is missing here, and is not among this
// host's own archives. The replica would otherwise wait for its disk, and never fetch its days.
func ForgetForeignArchives(journalDir string, own []string) (foreign []string, err error) {
	dir := filepath.Join(journalDir, Dir)
	isOwnArchive := func(archive string) bool { return slices.Contains(own, archive) }
	foreign = slices.DeleteFunc(missingArchives(readTombstones(dir)), isOwnArchive)
	if len(foreign) == 0 {
		return nil, nil
	}
	return foreign, withLock(journalDir, func() error { return forgetArchives(dir, foreign) })
}

// forgetArchives deletes the tombstones of all days in the given archives. The replica then asks
// the other replicas where its records should begin, as it does with a new disk.
func forgetArchives(dir string, archives []string) error {
	left := slices.DeleteFunc(readTombstones(dir), func(g tombstone) bool { return slices.Contains(archives, g.archive()) })
	if err := changeScope(dir, func(s *scope) { s.First = 0 }); err != nil {
		return err
	}
	return writeTombstones(dir, left)
}
