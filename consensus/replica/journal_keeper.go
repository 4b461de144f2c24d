package replica

import (
	"math"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/consensus/epoch"
)

// Keeper keeps entries for longer than the journal does, for example as hard links to its segments.
// Its methods may wait for a disk. They are called one at a time, and never by the replica's loop
// while it runs consensus.
type Keeper interface {
	// Keep lets the Keeper take the entries that it wants before the journal is pruned. It is
	// called after each new snapshot, once all entries up to the snapshot are synced. If it returns
	// true for prune, the journal drops its old snapshots, and the entries that neither this
	// replica nor another member needs. But the journal keeps all entries after the returned index,
	// needed.
	Keep(j *journal.Journal) (needed uint64, prune bool)
	// Cut is called before the journal drops the entries after the given index, because the cluster
	// continues without them. If Cut fails, the journal stays unchanged.
	Cut(last uint64) error
	// Leave is called before the journal drops all its entries, to restart from another state. Only
	// the entries up to the given index remain part of the cluster's history.
	Leave(j *journal.Journal, last uint64) error
}

// keep waits until the entries up to the snapshot's index are synced, and then calls Keeper.Keep.
// Without a Keeper, it allows pruning at once. If the journal fails or closes first, it forbids
// pruning.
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

// passToKeeper passes the entries up to the given index to the Keeper, before the journal restarts.
// A journal of an earlier epoch may have entries after the position at which the current epoch
// began. The cluster has given those entries up, so the Keeper must not keep them.
func (s *storage) passToKeeper(until uint64, r epoch.Record) error {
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
