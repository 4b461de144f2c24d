package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/replicafile"
)

// Without a note, the first start of a new replica looks like the start of an existing one from the
// wrong working directory. Only the data itself tells them apart, so a start searches for it. What
// it finds may belong to another market, so it is named and never used.

// maxEntries bounds the entries of one directory that a search looks at.
const maxEntries = 1000

// refuseNewDir returns an error if a relative Dir does not exist, and found is true for another
// working directory. A replica with a whole Dir notices by itself that its journal is missing.
func (p Paths) refuseNewDir(here string, found func(base string) bool) error {
	if p.relative()[0] != p.Dir || exists(*p.Dir) {
		return nil
	}
	for _, base := range p.usualBases(here) {
		ownsFile := exists(filepath.Join(base, filepath.Base(p.File))) // then it is another installation
		if found(base) && !ownsFile {
			return fmt.Errorf("dir %s is relative and does not exist in %s, but replica %d has data in %s; "+
				"write the absolute path into %s, or make the directory here for a new replica",
				*p.Dir, here, p.ID, filepath.Join(base, *p.Dir), p.File)
		}
	}
	return nil
}

// hasData tells whether the replica has run, joined or been restored with this base.
func (p Paths) hasData(base string) bool {
	for _, path := range p.relative() {
		prefix, marks := "", []string{"epoch"}
		if path == p.Dir {
			prefix, marks = fmt.Sprintf("replica-%d.", p.ID), replicafile.Kinds(replicafile.Evidence)
		}
		for _, mark := range marks {
			if exists(filepath.Join(base, *path, prefix+mark)) {
				return true
			}
		}
	}
	return false
}

// ofEarlierProgram reports whether a base has data of a program that wrote no notes. Such a program
// did not store its cluster's id either.
func (p Paths) ofEarlierProgram(base string) bool {
	return p.hasData(base) && !exists(filepath.Join(base, *p.Dir, fmt.Sprintf("replica-%d.id", p.ID)))
}

// usualBases lists the working directories that an operator may have used: some known places, all
// directories above them, and the entries of each of those.
func (p Paths) usualBases(here string) (bases []string) {
	var known []string
	for _, dir := range []string{here, filepath.Dir(p.file()), os.Getenv("HOME"), "/home", "/var/lib", "/srv", "/opt"} {
		for ; filepath.IsAbs(dir) && !slices.Contains(known, dir); dir = filepath.Dir(dir) {
			known = append(known, dir)
			bases = append(append(bases, dir), subdirectories(dir)...)
		}
	}
	return bases
}

// subdirectories returns none for a directory that cannot be read.
func subdirectories(dir string) (all []string) {
	f, err := os.Open(dir)
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, _ := f.ReadDir(maxEntries)
	for _, e := range entries {
		if e.IsDir() {
			all = append(all, filepath.Join(dir, e.Name()))
		}
	}
	return all
}
