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

// Moved days stay part of a replica's records. The list of parts that have left (gone.go) says
// where each one is. A replica that has lost that list finds the days again in the archives of its
// scope. It takes a part only if the entries lead to its own, so it never takes a day of another
// cluster, or one that a restore has given up.

func (g gone) archive() string { return filepath.Dir(g.MovedTo) }

func (p *part) asMoved() gone {
	return gone{stretch: p.stretch, When: time.Now().UTC(), MovedTo: p.day()}
}

func isAbsent(name string) bool {
	_, err := os.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

func movedFolders(left []gone) (folders []string) {
	for _, g := range left {
		if g.MovedTo != "" {
			folders = append(folders, g.MovedTo)
		}
	}
	slices.Sort(folders)
	return slices.Compact(folders)
}

// archivesOf returns the directories of the moved days, in the order of their first use.
func archivesOf(left []gone) []string { return archivesBefore(left, math.MaxUint64) }

func archivesBefore(left []gone, entry uint64) (dirs []string) {
	for _, g := range left {
		if g.MovedTo != "" && g.First <= min(g.Last, entry) && !slices.Contains(dirs, g.archive()) {
			dirs = append(dirs, g.archive())
		}
	}
	return dirs
}

// missingArchives returns the directories that have none of the days that were moved there. Their
// disks are probably not mounted.
func missingArchives(left []gone) []string {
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

// movedParts returns the parts of a moved day, without the entries that the list calls given up.
func movedParts(left []gone, folder string) []*part {
	last := uint64(math.MaxUint64)
	var kept []gone
	for _, g := range left {
		if g.MovedTo == folder && g.GivenUp {
			last = min(last, g.Last)
		} else if g.MovedTo == folder {
			kept = append(kept, g)
		}
	}
	parts, _ := findParts(folder) // if the day is needed, the gap says where it was
	return slices.DeleteFunc(parts, func(p *part) bool {
		p.moved = true
		if p.unreadable != nil || slices.ContainsFunc(kept, func(g gone) bool { return g.describes(p) }) {
			return false
		}
		return p.First > last || p.endAt(last) != nil
	})
}

func (g gone) describes(p *part) bool { return p.First == g.First && p.Until.Equal(g.Until) }

// adoptMoved lists the parts in the archives that the records lack, and returns how many days those
// are. The survey then has them too.
func (s *survey) adoptMoved() (days int, err error) {
	if s.first == 1 && len(s.gaps) == 0 {
		return 0, nil
	}
	var found []gone
	sound, filed := s.sound(), filedIn(s.parts)
	for _, p := range slices.Backward(s.unlisted()) {
		if p.fault == "" && !covers(filed, p.First, p.Last) && s.leadsTo(p, sound) {
			found, sound = append(found, p.asMoved()), append(sound, p)
			filed = append(filed, Entries{First: p.First, Last: p.Last})
		}
	}
	if len(found) == 0 {
		return 0, nil
	}
	slices.Reverse(found)
	dir := filepath.Join(s.journalDir, Dir)
	err = withLock(s.journalDir, func() error {
		s.gone = append(s.withNewPlaces(readGone(dir), found), found...)
		return writeGone(dir, s.gone)
	})
	s.finish()
	return len(movedFolders(found)), err
}

// unlisted returns the parts in the archives' folders that the list lacks, the oldest first.
func (s *survey) unlisted() (parts []*part) {
	listed := movedFolders(s.gone)
	for _, archive := range s.scope.Archives {
		entries, _ := os.ReadDir(archive) // the gap stays if the archive cannot be read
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

// leadsTo reports whether one of the known parts continues a part.
func (s *survey) leadsTo(p *part, known []*part) bool {
	return slices.ContainsFunc(known, func(next *part) bool {
		if p.End.Index < next.Base.Index || p.End.Index > next.Last {
			return false
		}
		at, err := s.positionIn(next, p.End.Index)
		return err == nil && at == p.End
	})
}

// withNewPlaces changes the list for a missing archive whose days were found in another
// directory: the archive has that name now.
func (s *survey) withNewPlaces(left, found []gone) []gone {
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

// Archive is what UseArchive has found.
type Archive struct {
	// Found counts the days in the directory that have become part of the records again.
	Found int
	// Missing are the other directories that have lost all days that were moved there.
	Missing []string
}

// ErrMissingArchive is wrapped by the error about a directory that has lost all its moved days.
var ErrMissingArchive = errors.New("has none of the days that were moved there")

// UseArchive names a directory for a replica's moved days, before days are moved there. The days
// that it has already become part of the records, now or when the replica has fetched the later
// ones. With forget, the replica first gives up the days in missing archives, and the missing days
// before its oldest one. The replica may run.
func UseArchive(journalDir, archive string, forget bool) (a Archive, err error) {
	dir := filepath.Join(journalDir, Dir)
	if archive, err = outside(archive, journalDir); err != nil {
		return a, err
	}
	err = withLock(journalDir, func() error {
		giveToOwnerOf(journalDir, dir)
		return changeScope(dir, func(s *scope) { s.addArchive(archive) })
	})
	if err != nil {
		return a, err
	}
	s, err := takeSurvey(journalDir)
	if err == nil {
		a.Found, err = s.adoptMoved()
	}
	switch {
	case err != nil:
		return a, err
	case forget:
		return a, withLock(journalDir, func() error { return forgetArchives(dir, s.missing) })
	case slices.Contains(s.missing, archive):
		return a, fmt.Errorf("%s %w", archive, ErrMissingArchive)
	}
	a.Missing = s.missing
	return a, nil
}

// forgetArchives takes the days of some archives off the list. The replica then asks the others
// where its records should begin, as it does with a new disk.
func forgetArchives(dir string, archives []string) error {
	left := slices.DeleteFunc(readGone(dir), func(g gone) bool { return slices.Contains(archives, g.archive()) })
	if err := changeScope(dir, func(s *scope) { s.First = 0 }); err != nil {
		return err
	}
	return writeGone(dir, left)
}
