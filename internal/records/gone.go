package records

import (
	"os"
	"path/filepath"
	"time"
)

const (
	goneName = "gone"
	// maxGone bounds the removed parts on the list: ten years of days. Moved parts stay on it.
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

// readGone returns the list in a directory of records. A damaged one counts as empty, and the
// replica then finds its moved days again (archives.go).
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
	excess := -maxGone
	for _, g := range all {
		if g.MovedTo == "" {
			excess++
		}
	}
	var kept []gone
	for _, g := range all {
		if g.MovedTo == "" && excess > 0 {
			excess--
		} else {
			kept = append(kept, g)
		}
	}
	return writeList(dir, goneName, goneList{noteFormat, kept})
}

// uncut reports whether the moved part may still have entries that the cluster has given up.
func (g gone) uncut() bool { return g.MovedTo != "" && g.GivenUp && !g.Cut }

// retired reports whether the part was removed because the operator's settings do not keep it.
func (g gone) retired() bool { return g.Why != "" && g.Why != whyDiskShort }

func (g *gone) String() string {
	when := g.When.UTC().Format(time.DateOnly)
	if g.MovedTo != "" {
		return "day " + g.Session + " was moved to " + g.MovedTo + " on " + when + ", and " + whyUnread(g.MovedTo)
	}
	advice := "read a backup that has it"
	if !g.retired() {
		advice = "free the disk, so that the replica can fetch the day from another one, or " + advice
	}
	return "day " + g.Session + " was removed on " + when + " (" + g.Why + "); " + advice
}

// whyUnread says why the folder of a moved day gives no entries, and what to do.
func whyUnread(folder string) string {
	if _, err := os.ReadDir(folder); ignoreMissing(err) != nil {
		return "cannot be read (" + err.Error() + "); check its disk, and give the archive to the replica's user (chown -R)"
	}
	return "is not there now; mount its disk, or add the folder that has it with --dir"
}
