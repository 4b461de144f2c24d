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
	// maxArchives limits the number of directories that a replica searches for moved days without a
	// tombstone.
	maxArchives = 64
)

// A scope says which entries a replica's records should have. The folders alone cannot say that,
// because a deleted oldest day leaves no trace in them. The scope and the tombstones
// (tombstones.go) are in separate files, so that the replica can rebuild either file from the
// other.
type scope struct {
	Format int `json:"format"`
	// First is the first entry that the records should have. It is 0 until the replica knows that.
	First uint64 `json:"first_entry,omitempty"`
	// Archives are the directories that the operator has named for moved days.
	Archives []string `json:"archives,omitempty"`
	// Forgotten lists the gaps that existed when the operator last used --forget-missing, and that
	// are not filled yet.
	Forgotten []Entries `json:"forgotten,omitempty"`
	// Damaged has an error text for each file in which Scrub has found damage, keyed by the file's
	// fingerprint.
	Damaged map[string]string `json:"damaged,omitempty"`
}

// readScope returns the scope in a directory of records. It returns the zero scope if the file is
// missing or damaged.
func readScope(dir string) (s scope) {
	if readChecked(filepath.Join(dir, scopeName), &s, &s.Format) != nil {
		return scope{}
	}
	return s
}

// changeScope applies a function to the stored scope, and writes the scope back if it has changed.
// The caller must hold the directory's lock.
func changeScope(dir string, change func(*scope)) error {
	s := readScope(dir)
	before := fmt.Sprint(s)
	change(&s)
	if fmt.Sprint(s) == before {
		return nil
	}
	s.Format = metadataFormat
	return writeList(dir, scopeName, &s)
}

func (s *scope) addArchive(dir string) {
	if !slices.Contains(s.Archives, dir) {
		s.Archives = append(s.Archives[max(len(s.Archives)+1-maxArchives, 0):], dir)
	}
}

// markDamaged sets the field fault of each part in which Scrub has found a damaged file. A file
// that was replaced since then has a new fingerprint, and no longer counts as damaged.
func (s *scope) markDamaged(parts []*part) {
	if len(s.Damaged) == 0 {
		return
	}
	for _, p := range parts {
		for _, name := range p.dataFiles() {
			if why, is := s.Damaged[p.fingerprint(name)]; is && p.fault == "" {
				p.fault = why
			}
		}
	}
}

// fingerprint identifies one version of a part's file by its path, its size and its modification
// time.
func (p *part) fingerprint(name string) string {
	info := p.infos[name]
	if info == nil {
		return ""
	}
	path := strings.Join([]string{filepath.Base(p.day()), filepath.Base(p.dir), name}, "/")
	return fmt.Sprint(path, " ", info.Size(), " ", info.ModTime().UnixNano())
}

// beginning returns the first entry that the records should have, or 0 if that is not known. The
// entries before floor were removed on purpose, by a setting or by the operator.
func (s *scope) beginning(left []tombstone) (first, floor uint64) {
	left = slices.DeleteFunc(slices.Clone(left), func(g tombstone) bool { return g.Last < g.First })
	slices.SortStableFunc(left, func(a, b tombstone) int { return cmp.Compare(a.First, b.First) })
	missing := missingArchives(left)
	first, floor = s.First, 1
	for _, g := range left {
		if g.MovedTo != "" && (slices.Contains(missing, g.archive()) || !isAbsent(g.MovedTo)) {
			return min(cmp.Or(first, g.First), g.First), floor
		}
		// If this day was moved, the operator has deleted it and all older days from the archive,
		// which counts as intended.
		if g.retired() || g.MovedTo != "" {
			floor = max(floor, g.Last+1)
		}
		if first != 0 {
			first = max(first, floor)
		}
	}
	return first, floor
}
