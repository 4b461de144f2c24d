package backup

import (
	"context"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/wait"
)

// Present is what the running cluster has said just before a backup. The zero value: no replica has
// answered.
type Present struct {
	// Applied is the last entry that any replica has applied.
	Applied uint64
	// Doubt says why the backup may be outdated even if it has that entry; empty: it is not.
	Doubt string
}

// IsIn reports whether a backup is current: it has all that the cluster had committed.
func (p Present) IsIn(c *Copied) bool { return p.Doubt == "" && c.Index >= p.Applied }

// A running replica's disk follows the cluster within about a second. Write looks at the journal so
// many times, with retryPause, before it takes what is there.
const presentTries = 12

// awaitPresent waits a moment for the journal to have an entry, unless its replica has stopped.
func awaitPresent(ctx context.Context, dir string, applied uint64) {
	for try := 0; applied > 0 && try < presentTries && ctx.Err() == nil; try++ {
		view, err := journal.Inspect(dir, journal.Options{Disk: journal.ReadOnlyDisk()})
		if err == nil && (view.Last().Index >= applied || view.Ended() == journal.EndClosed) {
			return
		}
		wait.Sleep(ctx, retryPause)
	}
}

// comparePresent warns if a copy lacks what the cluster had committed before it began.
func (s *source) comparePresent(c *Copied) {
	if s.Present.Doubt != "" {
		s.warn("the backup may be outdated: %s", s.Present.Doubt)
	}
	if c.Index < s.Present.Applied {
		s.warn("the backup is outdated: it ends with entry %d of %s, and the cluster had committed entry %d. Its replica is "+
			"stopped or behind; take a backup at another replica", c.Index, c.Time.Format(time.RFC3339), s.Present.Applied)
	}
}
