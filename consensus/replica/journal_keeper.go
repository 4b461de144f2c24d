package replica

import (
	"math"
	"time"

	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// Keeper keeps entries for longer than the journal does, for example as hard links to its segments.
// Its methods may wait for a disk. They are called one at a time, and never by a running loop.
type Keeper interface {
	// Keep is called after each new snapshot, when all entries before it are synced. With prune the
	// journal then drops its old snapshots, and the entries that neither it nor another member
	// needs, but none behind needed.
	Keep(j *journal.Journal) (needed uint64, prune bool)
	// Cut is called before the journal drops the entries behind last, because the cluster continues
	// without them. After an error the journal stays as it is.
	Cut(last uint64) error
	// Leave is Cut before the journal drops all its entries, to begin anew with another state.
	Leave(j *journal.Journal, last uint64) error
}

// keep calls Keeper.Keep after the snapshot of an entry.
func (s *storage) keep(snapshot uint64) (needed uint64, prune bool) {
	if s.r.cfg.Keeper == nil {
		return math.MaxUint64, true
	}
	for s.journal.Stored() < snapshot {
		if s.journal.Err() != nil || !s.rest(time.Millisecond) {
			return 0, false
		}
	}
	return s.r.cfg.Keeper.Keep(s.journal)
}

// handOver gives the Keeper the entries up to an index, before the journal begins anew. A journal
// of an earlier epoch may go on behind the base of the present one: the cluster gave that up.
func (s *storage) handOver(until uint64, r epoch.Record) error {
	if s.r.cfg.Keeper == nil {
		return nil
	}
	last := min(until, s.journal.Last().Index)
	if r.Log != r.Begun.Number || r.Ends != nil {
		last = min(last, r.Begun.Base.Index)
	}
	if r.Yields != nil {
		last = min(last, r.Yields.Base.Index)
	}
	return s.r.cfg.Keeper.Leave(s.journal, last)
}
