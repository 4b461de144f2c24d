package replica

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"exchange/consensus"
	"exchange/rdmaio"
)

// A disk that hangs returns no error, so the loop watches the journal's progress:
//
//  1. Before it publishes the status, the loop notes for how long entries have waited while the
//     journal has synced none. This needs no system call, so the hung disk cannot block it. The
//     check does not depend on clients, if the leader proposes an entry now and then by itself.
//  2. After hungAfter, Status.DiskHung reports the failure. The replica keeps running and voting,
//     because the disk may continue. The next sync ends the failure.
//  3. A leader stops answering clients when its journal's buffer is full. So it hands over before
//     that: when its disk hangs, or after stuckAfter if the buffer is already half full.
//  4. The leader hands over only when the other disks have met the durability policy for entries
//     that its own disk lacks. So replicas whose disks are all slow do not pass the lead around.

const (
	// hungAfter is how long a journal may sync nothing before its disk counts as hung. A busy disk
	// that works can take a second or two for one sync.
	hungAfter = 5 * time.Second
	// stuckAfter replaces hungAfter for a leader's handover if the journal's buffer is half full.
	stuckAfter = 500 * time.Millisecond
	// longestStallStep is the most that one check adds to a stall. A longer time between two checks
	// means that the whole process has paused, which says nothing about the disk.
	longestStallStep = 250 * time.Millisecond
	// diskStalled is the cause that the log gives for such a handover.
	diskStalled = "its disk has stalled"
)

// stall measures for how long an index has not risen although work was waiting.
type stall struct {
	index  uint64
	waited bool // set if work was waiting at the last check
	lasted time.Duration
}

// check notes the current index, and whether work waits. The parameter passed is the time since the
// last check.
func (s *stall) check(index uint64, waits bool, passed time.Duration) {
	if s.waited && waits && index == s.index {
		s.lasted += min(passed, longestStallStep)
		return
	}
	*s = stall{index: index, waited: waits}
}

// diskWatch is the loop's state for detecting a hung disk.
type diskWatch struct {
	checkedAt int64
	syncs     stall // of this replica's journal
	releases  stall // of the output, which depends on the other replicas' disks too
	// members has, on the leader, the stall of each member's disk by its id.
	members [rdmaio.MaxNodes + 1]stall
	// goal is the last entry that this leader had applied when it chose to hand over. The other
	// disks must store that entry first. It is 0 if no handover is wanted.
	goal uint64
}

// hungFor returns for how long the journal has synced nothing, or 0 if the disk does not hang.
func (w *diskWatch) hungFor() time.Duration {
	if w.syncs.lasted < hungAfter {
		return 0
	}
	return w.syncs.lasted
}

// watchDisk measures the stalls of the journal and of the output. It makes a leader hand over if
// its disk has stalled.
func (r *Replica) watchDisk(now int64) {
	g, w := &r.gate, &r.gate.watch
	passed := time.Duration(now - w.checkedAt)
	w.checkedAt = now
	w.releases.check(g.released, g.released < r.applied.Index || g.full, passed)
	for _, m := range r.members.voting.Members {
		stored := r.node.Stored(rdmaio.NodeID(m.ID))
		w.members[m.ID].check(stored, r.lead.active && stored < r.applied.Index, passed)
	}
	if g.journal == nil {
		return
	}
	synced, waits := g.journal.Synced()
	w.syncs.check(synced, waits, passed)
	if !r.lead.active || !g.stuck() {
		w.goal = 0
		return
	}
	w.goal = cmp.Or(w.goal, r.applied.Index)
	if g.policy == policyNone {
		r.giveUpLead(now, diskStalled) // the other replicas may have no journals, and need none
	} else if r.node.Durable() >= w.goal {
		r.handOverToDiskWith(w.goal)
	}
}

// checkDisks returns an error if too few of the given voters have a working disk to meet the
// durability policy. A disk does not work if it has stalled for the given time. Only the leader
// knows that, and only for its own leadership.
func (g *gate) checkDisks(voters consensus.Seats, stalled time.Duration) error {
	var hung consensus.Seats
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		if voters.Has(id) && g.watch.members[id].lasted >= stalled {
			hung = hung.With(id)
		}
	}
	if g.policy <= policyMemory || voters.Count()-hung.Count() >= g.policy.diskCopies(voters) {
		return nil
	}
	return fmt.Errorf("the cluster would acknowledge nothing, because the disk of replica %v stores no "+
		"entries: repair it or remove that replica first", hung)
}

// stuck reports whether the journal has stalled for so long that this replica should not lead.
func (g *gate) stuck() bool {
	lasted := g.watch.syncs.lasted
	return lasted >= hungAfter || lasted >= stuckAfter && (g.full || g.journal.HalfFull())
}

// handOverToDiskWith begins a handover to a voter that has stored the given entry, if there is one.
// It prefers the voter whose disk has the most entries. The replica keeps leading until the
// successor takes over.
func (r *Replica) handOverToDiskWith(entry uint64) {
	if r.now-r.lead.handover < handoverEvery {
		return
	}
	r.lead.handover = r.now
	disks := r.disks()
	slices.SortStableFunc(disks, func(a, b Disk) int { return cmp.Compare(b.Stored, a.Stored) })
	for _, d := range disks {
		if d.Stored < entry {
			return
		}
		if err := r.node.HandOverBecause(rdmaio.NodeID(d.ID), diskStalled); err == nil {
			return
		}
	}
}
