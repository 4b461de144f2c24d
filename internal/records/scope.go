package records

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const (
	scopeName = "scope"
	// maxArchives bounds the directories in which a replica looks for moved days that it does not
	// know yet.
	maxArchives = 64
)

// scope says what a replica's records should have. The folders alone cannot say that, because a
// deleted oldest day leaves no trace in them. The scope and the list of parts that have left
// (gone.go) are two files, so that the replica can make either of them again from the other.
type scope struct {
	Format int `json:"format"`
	// First is the first entry that the records should have. It is 0 until the replica knows that.
	First uint64 `json:"first_entry,omitempty"`
	// Archives are the directories that the operator has named for moved days.
	Archives []string `json:"archives,omitempty"`
	// Damaged has what the background check has found, by the stamps of the files.
	Damaged map[string]string `json:"damaged,omitempty"`
}

// readScope returns the scope in a directory of records. A damaged file counts as a missing one.
func readScope(dir string) (s scope) {
	if readChecked(filepath.Join(dir, scopeName), &s, &s.Format) != nil {
		return scope{}
	}
	return s
}

// changeScope writes the file if the function has changed the scope. The caller holds the lock.
func changeScope(dir string, change func(*scope)) error {
	s := readScope(dir)
	before := fmt.Sprint(s)
	change(&s)
	if fmt.Sprint(s) == before {
		return nil
	}
	s.Format = noteFormat
	return writeList(dir, scopeName, &s)
}

func (s *scope) addArchive(dir string) {
	if !slices.Contains(s.Archives, dir) {
		s.Archives = append(s.Archives[max(len(s.Archives)+1-maxArchives, 0):], dir)
	}
}

// markDamaged gives the parts the faults that the background check has found. A file that was
// replaced since then has another stamp.
func (s *scope) markDamaged(parts []*part) {
	if len(s.Damaged) == 0 {
		return
	}
	for _, p := range parts {
		for _, name := range p.dataFiles() {
			if why, is := s.Damaged[p.stamp(name)]; is && p.fault == "" {
				p.fault = why
			}
		}
	}
}

// stamp identifies a file of the part by its name, its size and the time of its last change.
func (p *part) stamp(name string) string {
	info := p.infos[name]
	if info == nil {
		return ""
	}
	path := strings.Join([]string{filepath.Base(p.day()), filepath.Base(p.dir), name}, "/")
	return fmt.Sprint(path, " ", info.Size(), " ", info.ModTime().UnixNano())
}

// beginning returns the first entry that the records should have, or 0 if that is not known. The
// entries before floor were removed on purpose, by a setting or by the operator.
func (s *scope) beginning(left []gone) (first, floor uint64) {
	left = slices.DeleteFunc(slices.Clone(left), func(g gone) bool { return g.Last < g.First })
	slices.SortStableFunc(left, func(a, b gone) int { return cmp.Compare(a.First, b.First) })
	missing := missingArchives(left)
	first, floor = s.First, 1
	for _, g := range left {
		if g.MovedTo != "" && (slices.Contains(missing, g.archive()) || !isAbsent(g.MovedTo)) {
			return min(cmp.Or(first, g.First), g.First), floor
		}
		// A moved day that comes this far was the oldest one, and the operator has deleted it.
		if g.retired() || g.MovedTo != "" {
			floor = max(floor, g.Last+1)
		}
		if first != 0 {
			first = max(first, floor)
		}
	}
	return first, floor
}
