package records

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// An archive can outlast several restores. It may then have entries that an earlier restore gave up
// and that the next backup continues, and days of a history that this backup does not continue.
// Their indexes overlap, so only the checksums can tell them apart.

// uncutManifestName is the file in which a shortened moved part keeps its original manifest. The
// part's segments are never shortened, so that manifest is enough to undo the cut.
const uncutManifestName = manifestName + givenUpSuffix

func (p *part) saveUncutManifest() error {
	if p.infos[uncutManifestName] != nil {
		return nil
	}
	return writeChecked(filepath.Join(p.dir, uncutManifestName), &p.manifest)
}

// MatchArchives compares a host's archives with a journal that was restored up to the index last.
// It brings back the given-up entries that lead to the journal, and marks the parts that contradict
// the journal as given up. Call it before NoteRestore, which gives up the entries after last.
func MatchArchives(journalDir string, archives []string, last uint64) (err error) {
	parts := uncutParts(archives)
	if len(parts) == 0 {
		return nil
	}
	history := new(catalog)
	if err := history.addPlace(journalDir); err != nil {
		return err
	}
	compare := func(p *part) (equal, known bool) {
		if p.First > last {
			return false, false
		}
		return history.compareAt(&catalog{runs: p.runs()}, min(p.End.Index, last))
	}
	// Each part that matches extends the known history to the end of the day before.
	var matched, unmatched []*part
	for _, p := range slices.Backward(parts) {
		if equal, _ := compare(p); !equal {
			unmatched = append(unmatched, p)
			continue
		}
		matched = append(matched, p)
		history.runs = append(history.runs, p.runs()...)
	}
	for _, p := range matched {
		// Two parts with the same name both match if their histories diverge after last.
		dir := originalDir(p.dir)
		if dir == p.dir || !slices.ContainsFunc(matched, func(other *part) bool { return other.dir == dir }) {
			err = errors.Join(err, p.undoCut())
		}
	}
	var contradicted []tombstone
	for _, uncut := range unmatched {
		// An earlier cut may already have taken out all entries of the other history.
		p, unread := readPart(uncut.dir)
		if unread != nil || strings.HasSuffix(p.dir, givenUpSuffix) {
			continue
		}
		if equal, known := compare(p); known && !equal {
			g := p.asMoved()
			g.giveUpAfter(p.lastValid(history.tombstones))
			contradicted = append(contradicted, g)
		}
	}
	if len(contradicted) == 0 {
		return err
	}
	add := func() error { return addTombstones(filepath.Join(journalDir, Dir), contradicted...) }
	return errors.Join(err, withLock(journalDir, add))
}

// lastValid returns the entry after which a moved part of another history must end. The part keeps
// its first entries only if a tombstone says where the histories diverge.
func (p *part) lastValid(left []tombstone) uint64 {
	for _, g := range slices.Backward(left) {
		if g.GivenUp && g.MovedTo == p.day() && g.describes(p) {
			return g.Last
		}
	}
	return p.First - 1
}

// uncutParts returns the readable parts in the archives as they were before any of their entries
// were given up, the oldest first.
func uncutParts(archives []string) (parts []*part) {
	for _, archive := range archives {
		// Glob skips what it cannot read. NoteRestore reports such an archive.
		names, _ := fs.Glob(os.DirFS(archive), "*/*")
		for _, name := range names {
			if _, is := baseOfName(filepath.Base(originalDir(name))); !is {
				continue
			}
			dir, manifest := filepath.Join(archive, name), uncutManifestName
			if isAbsent(filepath.Join(dir, manifest)) {
				manifest = manifestName
			}
			if p, err := readPartWith(dir, manifest); err == nil && p.unreadable == nil {
				parts = append(parts, p)
			}
		}
	}
	sortParts(parts)
	return parts
}

// undoCut gives a moved part its original manifest and name again. If a part of another history has
// taken that name, undoCut gives that part up.
func (p *part) undoCut() error {
	if p.infos[uncutManifestName] != nil {
		err := rename(filepath.Join(p.dir, uncutManifestName), filepath.Join(p.dir, manifestName))
		if err != nil {
			return err
		}
	}
	dir := originalDir(p.dir)
	if dir == p.dir {
		return nil
	}
	if !isAbsent(dir) {
		if err := renameAsGivenUp(dir); err != nil {
			return err
		}
	}
	if err := rename(p.dir, dir); err != nil {
		return err
	}
	p.dir = dir
	return nil
}
