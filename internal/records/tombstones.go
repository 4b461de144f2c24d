package records

import (
	"os"
	"path/filepath"
	"time"
)

const (
	tombstonesName = "gone"
	// maxRemovedTombstones limits the tombstones of removed parts to about ten years of days. The
	// tombstones of moved parts are never dropped.
	maxRemovedTombstones = 4096
)

// A tombstone records that a part was removed from a replica's disk, or was moved to an archive.
type tombstone struct {
	dayRange
	When time.Time `json:"when"`
	// Why names the setting that caused the removal. It is empty for a moved part.
	Why string `json:"why,omitempty"`
	// MovedTo is the day's folder in the archive. It is empty for a removed part.
	MovedTo string `json:"moved_to,omitempty"`
	// GivenUp is true if the part had entries after Last, which a restore or a recovery has given
	// up.
	GivenUp bool `json:"given_up,omitempty"`
	// Cut is true once the moved part itself has been shortened to end at Last.
	Cut bool `json:"cut,omitempty"`
}

type tombstoneList struct {
	Format int         `json:"format"`
	Parts  []tombstone `json:"parts"`
}

// readTombstones returns the tombstones in a directory of records. It treats a damaged file as
// empty, because the replica can find its moved days again (archives.go).
func readTombstones(dir string) []tombstone {
	var list tombstoneList
	if readChecked(filepath.Join(dir, tombstonesName), &list, &list.Format) != nil {
		return nil
	}
	return list.Parts
}

// addTombstones appends to the tombstones in a directory of records. The caller must hold the
// directory's lock.
func addTombstones(dir string, parts ...tombstone) error {
	return writeTombstones(dir, append(readTombstones(dir), parts...))
}

func writeTombstones(dir string, all []tombstone) error {
	excess := -maxRemovedTombstones
	for _, g := range all {
		if g.MovedTo == "" {
			excess++
		}
	}
	var kept []tombstone
	for _, g := range all {
		if g.MovedTo == "" && excess > 0 {
			excess--
		} else {
			kept = append(kept, g)
		}
	}
	return writeList(dir, tombstonesName, tombstoneList{metadataFormat, kept})
}

// uncut reports whether the moved part may still have entries that the cluster has given up.
func (g tombstone) uncut() bool { return g.MovedTo != "" && g.GivenUp && !g.Cut }

// retired reports whether the part was removed for good, because of records.days or
// records.max_bytes.
func (g tombstone) retired() bool { return g.Why != "" && g.Why != whyDiskShort }

func (g *tombstone) String() string {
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

// whyUnread tells the operator why the folder of a moved day cannot be read, and what to do.
func whyUnread(folder string) string {
	if _, err := os.ReadDir(folder); ignoreMissing(err) != nil {
		return "cannot be read (" + err.Error() + "); check its disk, and give the archive to the replica's user (chown -R)"
	}
	return "is not there now; mount its disk, or name the folder that has it"
}
