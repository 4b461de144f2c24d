package records

import (
	"math"
	"path/filepath"
	"slices"
	"time"
)

const (
	goneName = "gone"
	// maxGone bounds the list: ten years of days.
	maxGone = 4096
)

// gone is a part that has left the records of a replica.
type gone struct {
	stretch
	When    time.Time `json:"when"`
	Why     string    `json:"why,omitempty"`      // it was removed
	MovedTo string    `json:"moved_to,omitempty"` // the day's folder
	// GivenUp says that the moved part has entries behind Last, which the cluster has given up.
	GivenUp bool `json:"given_up,omitempty"`
	// Cut says that those entries have left the moved part too.
	Cut bool `json:"cut,omitempty"`
}

type goneList struct {
	Format int    `json:"format"`
	Parts  []gone `json:"parts"`
}

// readGone returns the list in a directory of records. The list only explains gaps and finds moved
// days, so a damaged one counts as empty.
func readGone(dir string) []gone {
	var list goneList
	if readChecked(filepath.Join(dir, goneName), &list, &list.Format) != nil {
		return nil
	}
	return list.Parts
}

// noteGone adds to the list. The caller holds the directory's lock.
func noteGone(dir string, parts ...gone) error {
	return writeGone(dir, append(readGone(dir), parts...))
}

func writeGone(dir string, all []gone) error {
	return writeChecked(filepath.Join(dir, goneName), goneList{noteFormat, all[max(len(all)-maxGone, 0):]})
}

// uncut reports whether the moved part may still have entries that the cluster has given up.
func (g gone) uncut() bool { return g.MovedTo != "" && g.GivenUp && !g.Cut }

// movedParts returns what a moved day has of the present history.
func (s *shelf) movedParts(folder string) []*part {
	last := uint64(math.MaxUint64)
	for _, g := range s.gone {
		if g.MovedTo == folder && g.GivenUp {
			last = min(last, g.Last)
		}
	}
	parts, _ := findParts(folder) // if the day is needed, the gap says where it was
	return slices.DeleteFunc(parts, func(p *part) bool {
		if p.unreadable != nil {
			return false
		}
		// An earlier program has not noted what was given up.
		return p.First > last || p.endAt(last) != nil || sameHistory(s.runs, p.runs()) != nil
	})
}

// unreachable returns the parts that a replica has moved to the directory of its last move, if that
// directory has no day now: its disk is probably not mounted. If only the oldest days have left it,
// the operator has removed them, and the records begin later.
func (s *shelf) unreachable() (parts []gone) {
	if !s.replica || len(s.gone) == 0 || s.gone[len(s.gone)-1].MovedTo == "" {
		return nil
	}
	dir := filepath.Dir(s.gone[len(s.gone)-1].MovedTo)
	if slices.ContainsFunc(s.parts, func(p *part) bool { return filepath.Dir(p.day()) == dir }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.gone), func(g gone) bool { return filepath.Dir(g.MovedTo) != dir || g.Last < g.First })
}

func (g *gone) String() string {
	when := g.When.UTC().Format(time.DateOnly)
	if g.MovedTo != "" {
		return "day " + g.Session + " was moved to " + g.MovedTo + " on " + when + ", and is not there now; mount its disk, or add the folder that has it with --dir"
	}
	return "day " + g.Session + " was removed on " + when + " (" + g.Why + "); read a backup that has it"
}
