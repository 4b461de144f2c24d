package replica

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// How what a replica sends waits for disks:
//
//  1. take: a decided entry goes to the journal, and then to the application. The journal copies it
//     and never waits. While it has no room, nothing is applied.
//  2. The journal's thread writes and syncs, and wakes the loop.
//  3. look: the loop tells the cluster what is stored here, and gets to know what is durable
//     (consensus, SetStored and Durable). From that follows the limit, by the policy.
//  4. release: the application is notified when the released index rises, up to the limit.
//
// The application runs ahead; only what it sends waits. The same entries are released in the same
// order on all replicas. The limit of a member without a vote is what the leader has released: then
// the policy is met by voters, also that of DurabilityMemory, where a journal only has to take it.

// Releaser is implemented by an application that keeps back what it sends until the policy
// (Config.Durability) is met.
type Releaser interface {
	// Released says that what follows from the entries up to the index may leave this replica. The
	// index rises, also after a change of leader, and is never above that of the entry that is
	// applied next: what may leave at once is released just before its Apply. It is called with
	// every policy, also while a state is copied.
	//
	// In Apply, Progress().Applied is the position behind the entry.
	Released(index uint64)
}

// Versioned is implemented by an application whose rules change from one version of the program to
// the next: the journal notes under which version each entry was applied, so that it can be applied
// again in the same way.
type Versioned interface {
	// BehaviourVersion is the version of the rules under which the next entry is applied. The loop
	// calls it before each Apply if there is a journal.
	BehaviourVersion() uint32
}

// entryJournal is what the loop needs of a journal (package journal).
type entryJournal interface {
	Append(journal.Record) bool
	// Stored is the index up to which this replica could restore its state from disk.
	Stored() uint64
	// Answerable tells whether entries may be released before a disk has them.
	Answerable() bool
	Err() error
}

// gate is what the loop knows of disks.
type gate struct {
	journal entryJournal // nil: none
	epoch   uint64       // of the records
	app     Releaser     // nil: the application does not wait
	rules   Versioned    // nil: they never change

	relies bool // see Replica.relies

	policyState
	own   policy // that this replica's entries name when it leads
	first byte   // of the last entry applied; 0: none since the policy was set otherwise

	aside    aside
	next     consensus.Entry // the last one that was taken from the node
	full     bool            // the journal had no room for it
	fullAt   int64           // when that began; 0: there is room
	limit    uint64          // what the policy allows at present
	released uint64          // the application was notified up to here
	backlog  backlog
	late     bool  // the policy is not met
	toldAt   int64 // when the cluster was last told what is stored here
}

const (
	// releaseNap is the longest sleep of a leader while entries wait for disks, and of a follower
	// whose disk others wait for. A follower's word does not wake the leader.
	releaseNap = 50 * time.Microsecond
	// busyFor is how long after the last entry a follower expects the next.
	busyFor = int64(5 * time.Millisecond)
	// lateAfter is for how long entries may wait for disks before the status says why.
	lateAfter = int64(100 * time.Millisecond)
	// tellEvery is how often the cluster is told what is stored here if nobody waits for it.
	tellEvery = int64(5 * time.Millisecond)
	// stuckAfter is for how long the journal of a leader may have no room before another replica is
	// to lead.
	stuckAfter = int64(500 * time.Millisecond)
)

// beginRelease prepares the gate for a log that begins at the position: everything up to there is
// released.
func (r *Replica) beginRelease(at consensus.Position) {
	g := gate{journal: r.gate.journal, epoch: r.gate.epoch, limit: math.MaxUint64}
	g.app, _ = r.app.(Releaser)
	g.rules, _ = r.app.(Versioned)
	g.own = policyNamed(r.cfg.Durability)
	g.relies = r.relies()
	g.policy, g.logged = g.own, g.own
	if g.journal != nil || g.relies {
		g.limit = at.Index
	}
	if r.storage != nil && !r.start.learner {
		// Journals that end at the base may name any policy, so the first entry of the epoch has to
		// meet the strongest one.
		g.policy, g.logged = policyDisk, r.storage.lastPolicy()
	}
	r.gate = g
	r.release(r.now)
}

// relies tells whether this replica's journal and disk promise nothing, so that it releases what
// the leader has released.
func (r *Replica) relies() bool {
	if !r.node.Seats().Has(r.cfg.ID) {
		return !planted.Bug("non-voter releases by its own journal")
	}
	return r.node.OnProbation(rdmaio.NodeID(r.cfg.ID)) && !r.node.Leading()
}

// chooseReliance follows a change of this replica's seat.
func (r *Replica) chooseReliance() {
	if g := &r.gate; g.relies != r.relies() {
		g.relies, g.limit, g.late = !g.relies, g.released, false
		if !r.waitsForDisks() && !g.relies {
			g.limit = math.MaxUint64
		}
	}
}

// take returns the next entry to apply, or nil. It is valid until the next call.
func (r *Replica) take() *consensus.Entry {
	g, e := &r.gate, &r.gate.next
	for !g.full || e.Index <= r.applied.Index {
		g.full = false
		if !g.aside.next(r.node, e) {
			return nil
		}
		if e.Index > r.applied.Index {
			break // otherwise the installed state has it
		}
	}
	if g.journal != nil {
		g.full = !g.keep(e)
		if g.full && !planted.Bug("applied without room in the journal") {
			g.fullAt = cmp.Or(g.fullAt, r.now)
			return nil
		}
		g.fullAt = 0
	}
	return e
}

// stuck tells whether the disk has taken nothing for so long that this replica should not lead: it
// applies nothing, so no client gets an answer, while the disks of the others may work.
func (g *gate) stuck(now int64) bool { return g.fullAt != 0 && now-g.fullAt > stuckAfter }

// keep gives an entry to the journal; false: there is no room.
func (g *gate) keep(e *consensus.Entry) bool {
	record := journal.Record{After: e.After(), Epoch: g.epoch, Payload: e.Payload}
	if g.rules != nil {
		record.Version = g.rules.BehaviourVersion()
	}
	return g.journal.Append(record)
}

// stored is the last entry on this replica's disk.
func (g *gate) stored() uint64 {
	if g.journal == nil {
		return 0
	}
	return g.journal.Stored()
}

// look finds out how far the policy allows to release.
func (r *Replica) look(now int64) {
	g := &r.gate
	if r.members.voting.Promoted != 0 {
		if g.policy == policyNone {
			r.node.EndProbation()
		}
		r.chooseReliance()
	}
	if g.relies {
		g.limit = max(g.limit, r.node.Released())
		g.late = g.backlog.age(now, r.applied.Index, g.limit, lateAfter) > lateAfter
	}
	if !r.waitsForDisks() {
		return
	}
	if g.journal != nil && g.journal.Err() != nil {
		r.Fail(fmt.Errorf("replica %d stops, and the others continue without it: %w", r.cfg.ID, g.journal.Err()))
		return
	}
	memory := g.policy <= policyMemory
	r.node.SetDiskCopies(g.policy.diskCopies(r.node.Seats()), r.applied.Index)
	if !g.relies && (!memory || g.late) || now-g.toldAt >= tellEvery {
		g.toldAt = now
		r.node.SetStored(g.stored())
	}
	if g.relies {
		return
	}
	durable, patience := r.node.Durable(), lateAfter
	if planted.Bug("published before it is durable") {
		durable = r.applied.Index
	}
	if memory {
		patience = int64(r.cfg.MaxBehind)
	}
	g.late = g.backlog.age(now, r.applied.Index, durable, patience) > patience
	g.limit = max(g.limit, durable)
	if memory {
		g.late = g.late || r.applied.Index >= durable+r.cfg.MaxBehindEntries
		g.limit = durable
		if !g.late && (g.journal == nil || g.journal.Answerable()) && !r.node.OnProbation(rdmaio.NodeID(r.cfg.ID)) {
			g.limit += r.cfg.MaxBehindEntries
		}
	}
}

// permit notifies the application that an entry may leave at once, before it is applied.
func (g *gate) permit(index uint64) {
	if index <= g.limit && index > g.released {
		g.released = index
		if g.app != nil {
			g.app.Released(index)
		}
	}
}

// release lets out what has waited, and makes a new leader current when its first entry is out.
func (r *Replica) release(now int64) (worked bool) {
	g := &r.gate
	if to := min(r.applied.Index, g.limit); to > g.released {
		g.permit(to)
		worked = true
	}
	r.node.SetReleased(min(g.released, r.applied.Index))
	if l := &r.lead; l.active && !l.current && l.own.Index != 0 && l.own.Index <= r.applied.Index {
		return r.becomeCurrent(now) || worked
	}
	return worked
}

// becomeCurrent takes the next step of a new leader whose own entry is applied.
func (r *Replica) becomeCurrent(now int64) (worked bool) {
	g, l := &r.gate, &r.lead
	if !l.applied { // earlier leaders may have raised the policy after this one chose its own
		l.applied, g.own = true, max(g.own, r.firstPolicy())
	}
	switch released := l.own.Index <= g.released || planted.Bug("leads before its entry is released"); {
	case g.policy != g.own && (released || g.own == policyNone):
		l.own, l.lowers = consensus.Position{}, true
		return true
	case !released:
		return false
	}
	l.current, l.first = true, now
	if !planted.Bug("streams continue before Lead") {
		r.streams.lead()
	}
	r.app.Lead()
	r.turns.Calm() // the threads that accept clients are next
	if g.own != policyNamed(r.cfg.Durability) {
		r.askVotersSoon()
	}
	return true
}

// nap is the longest sleep for the policy: others wait for what the journal has, or for what the
// others' journals have.
func (r *Replica) nap(longest time.Duration) time.Duration {
	g := &r.gate
	if g.relies && g.released < r.applied.Index && !g.late {
		return min(longest, releaseNap)
	}
	if !r.waitsForDisks() || g.relies || g.policy <= policyMemory && !g.late {
		return longest
	}
	if g.released < r.applied.Index || r.now-r.appliedAt < busyFor {
		return min(longest, releaseNap)
	}
	return longest
}

// held says why entries are applied and not released; empty: they do not wait for longer than
// usual.
func (r *Replica) held() string {
	g := &r.gate
	if !g.late || g.released >= r.applied.Index && !g.full {
		return ""
	}
	if g.relies {
		return fmt.Sprintf("this replica is a non-voter, and the leader has not released entry %d", g.released+1)
	}
	durable := r.node.Durable()
	if g.policy <= policyMemory {
		return fmt.Sprintf("the journals are %d entries behind and may be %d entries or %v behind: the disks are too slow (%s)",
			r.applied.Index-min(durable, r.applied.Index), r.cfg.MaxBehindEntries, r.cfg.MaxBehind, r.disksText())
	}
	return fmt.Sprintf("entry %d must be on %d disks: %s", durable+1, g.policy.diskCopies(r.node.Seats()), r.disksText())
}

// disksText says what each replica has on disk, as far as this one knows.
func (r *Replica) disksText() string {
	if !r.node.Leading() {
		return fmt.Sprintf("this replica has entry %d; the leader knows of the others", r.gate.stored())
	}
	var all []string
	for _, d := range r.disks() {
		all = append(all, fmt.Sprintf("replica %d has entry %d", d.ID, d.Stored))
	}
	return strings.Join(all, ", ")
}

// disks lists what the replicas have on disk, as far as this one knows.
func (r *Replica) disks() (all []Disk) {
	if !r.waitsForDisks() {
		return nil
	}
	for _, m := range r.members.voting.Members {
		if stored := r.node.Stored(rdmaio.NodeID(m.ID)); stored > 0 || r.node.Leading() {
			all = append(all, Disk{ID: m.ID, Stored: stored})
		}
	}
	return all
}
