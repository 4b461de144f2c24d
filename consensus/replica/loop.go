package replica

import (
	"runtime"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/thread"
	"exchange/internal/planted"
)

// The loop of a replica: it turns, and waits when there is no work.

const (
	// SpinFor is how long an adaptive leader polls without work before it sleeps, ns: a few round
	// trips of a client that waits for each answer.
	SpinFor   = 200_000
	syncSpin  = 1_000_000              // the same while its answers wait for disks: a sync of a fast one
	leaderNap = 500 * time.Microsecond // the longest sleep of a leader
	// crowdedNap bounds what a sleep is longer than usual while the loop gets a processor so much
	// too late: on a crowded machine it would take the time of those whom it waits for.
	crowdedNap = 2 * time.Millisecond
	// Followers sleep that long for crowdedFor after a new leader's first entry, ns: without
	// streams all clients come to it at once, and nobody waits for a follower.
	crowdedFor = int64(15 * time.Millisecond)
	// A follower for which no client waits sleeps 5/2 as long as FollowerNap, up to unattendedNap.
	unattendedNap = time.Millisecond
	// No WRITE of an election wakes a loop, so it sleeps only electionNap for electionFor ns. It
	// must not poll instead: the Go scheduler interrupts a loop every 10 ms, and an ordinary thread
	// has to resume it, which gets no processor from a real-time loop that polls.
	electionNap = 50 * time.Microsecond
	electionFor = int64(5 * time.Millisecond)
	// A loop that polls yields after so long without work, ns: a client that its answer woke on
	// this processor waits for that.
	yieldEvery    = 3_000
	publishEvery  = int64(5 * time.Millisecond)
	handoverEvery = int64(100 * time.Millisecond)
	// A turn applies entries for so long at most; it looks at the clock before every fourth one.
	applyFor     = int64(250 * time.Microsecond)
	clockEntries = 4
)

// loop turns until the replica stops, on a thread of its own.
func (r *Replica) loop() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	processors := runtime.GOMAXPROCS(0)
	runtime.GOMAXPROCS(max(processors, 2) + 1) // the loop occupies one
	defer runtime.GOMAXPROCS(processors)
	r.turns.Begin(r.cfg.Realtime)
	var worked, yielded int64
	for before, busy := int64(0), false; !r.stopping.Load() && !r.leaving.Load(); {
		now := Now()
		if busy {
			r.times.add(now-before, now)
		}
		r.turns.Turn(now)
		before, busy = now, r.Turn(now)
		if busy {
			worked = now
			r.awaitNextCommand()
			continue
		}
		switch {
		case r.cfg.Spin == SpinBusy:
		case r.cfg.Spin == SpinAdaptive && now-worked < r.spinTime():
			if now-max(worked, yielded) >= yieldEvery {
				yielded = now
				thread.Yield()
			}
		default:
			r.wait()
		}
	}
}

// spinTime is how long an adaptive loop polls without work before it waits, ns. Nobody waits for a
// follower, so it sleeps at once. It then has unused processor time when it has to lead, and the
// scheduler runs it as soon as it wakes. With DurabilityDisk answers do wait for the followers, and
// a disk's word wakes nobody. A follower whose own clients are sending polls like a leader.
func (r *Replica) spinTime() int64 {
	disks := r.gate.policy == policyDisk && r.waitsForDisks()
	switch {
	case disks && r.node.Leading() && r.gate.released < r.applied.Index:
		return syncSpin
	case disks || r.node.Leading() || r.node.Standing() || r.streams.active(r.now):
		return SpinFor
	}
	return 0
}

// wait sleeps until Wake is called, or until the nap is over.
func (r *Replica) wait() {
	r.park.Prepare()
	if !r.app.Rest() || len(r.requests) > 0 || r.stopping.Load() || r.leaving.Load() {
		r.park.Cancel()
		return
	}
	nap := max(r.nap(r.longestNap()), min(r.overslept, crowdedNap))
	nap = min(nap, r.node.LongestNap())
	if r.now < r.electionUntil {
		nap = min(nap, electionNap)
	}
	began := Now()
	r.streams.sleep(nap)
	r.overslept += (max(time.Duration(Now()-began)-nap, 0) - r.overslept) / 8
}

// longestNap is how long the loop may sleep in its role.
func (r *Replica) longestNap() time.Duration {
	switch {
	case r.node.Leading():
		return leaderNap
	case r.now < r.crowdedUntil:
		return max(r.cfg.FollowerNap, crowdedNap)
	case r.unattended():
		return max(r.cfg.FollowerNap, min(r.cfg.FollowerNap*5/2, unattendedNap))
	}
	return r.cfg.FollowerNap
}

// unattended tells whether nobody waits for this follower: no client of its own, no answer for its
// disk, and no election.
func (r *Replica) unattended() bool {
	app, knows := r.app.(Occupied)
	return knows && r.haveState && r.gate.policy <= policyMemory && !r.node.Standing() &&
		r.now-r.streams.activeAt > streamNapsFor && r.now-r.electionUntil > streamNapsFor && !app.HasClients()
}

// The low bits of an entry's first byte say what it is. The others name a policy (durability_policy.go).
const (
	// entryLead is a new leader's first entry, which has no payload. When it is applied, everything
	// that earlier leaders decided has been applied. While a leader lowers the policy, its payloads
	// have this kind too.
	entryLead = 1
	// entryPayload is followed by a payload of the application.
	entryPayload = 2
	// entryMembers is followed by a list of members (members.go).
	entryMembers = 3
)

// lead is the state of this replica's own leadership.
type lead struct {
	active bool // the node leads
	// its own first entry is released: the application was notified (Lead)
	current  bool
	own      consensus.Position // after that entry; zero: not proposed yet
	applied  bool               // the first entry is applied
	change   policyChange
	lowers   bool   // that entry is released; own is the second one, which lowers the policy
	proposed uint64 // the index of its last entry with a payload
	since    int64  // when the node became leader
	first    int64  // when it became current
	handover int64  // when it last began to hand over because its state is missing
}

// Turn is one turn of the loop; worked: there was something to do.
//
//  1. The leader of a Prompt application serves the commands that have come (loop_prompt.go). The other
//     steps are the chores, which may then wait for a later turn.
//  2. Consensus: completions, elections, what others wrote into this replica's log.
//  3. Decided entries go to the journal and to the application. What is on enough disks is
//     released.
//  4. A leader asks the application for the next payload and proposes it.
//  5. It runs a function of Do, then the application's own Turn.
//  6. What the application has sent to its stream is written to the leader.
func (r *Replica) Turn(now int64) (worked bool) {
	r.now = now
	served := r.serveFirst(now)
	if served && r.putChoresOff(now) {
		return true
	}
	r.choresWait = false
	r.streams.beginTurn()
	r.poll(now)
	worked = r.apply(now) || served
	if r.lead.active && !served && r.propose(now) {
		r.apply(now) // over shared memory it is decided already
		r.poll(now)
		r.apply(now)
		worked = true
	}
	select {
	case q := <-r.requests:
		q.run()
		thread.PassOn() // its caller
		worked = true
	default:
	}
	worked = r.streams.follow(now) || worked
	worked = r.app.Turn(now) || worked
	worked = r.streams.flush(now) || worked
	if now-r.published >= publishEvery || len(r.notices) > 0 {
		r.published = now
		r.chooseSuspicion()
		r.proposeIdentity()
		r.promoteJoining()
		r.publish()
		r.showPolicy()
		r.tail.expire(now)
	}
	return worked
}

// poll runs one turn of consensus and handles its events.
func (r *Replica) poll(now int64) {
	r.node.Poll(now)
	r.followMembers()
	r.notices = r.node.AppendEvents(r.notices[:0])
	for _, e := range r.notices {
		if r.cfg.Notice != nil {
			r.cfg.Notice(e)
		}
		if !r.embedded {
			r.forwarded.notice(e)
		}
		switch e.Kind {
		case consensus.LeaderStalled, consensus.PeerSilent, consensus.PeerDied, consensus.RoleChanged:
			r.crowdedUntil = 0 // a candidate may wait for this replica
			if !r.lead.current || !r.node.Leading() {
				r.turns.Hurry(now)
				r.electionUntil = now + electionFor
			}
		case consensus.Stopped:
			r.Fail(r.node.Err())
		case consensus.SnapshotNeeded:
			r.haveState, r.atNode = false, true
			r.fetch()
		}
	}
	switch leads := r.node.Leading(); {
	case leads && !r.lead.active:
		r.lead = lead{active: true, since: now}
		if planted.Bug("streams continue before Lead") && r.haveState {
			r.streams.lead()
		}
	case !leads && r.lead.active:
		r.endLead()
	}
}

// endLead drops what was not proposed. What was proposed may still be decided.
func (r *Replica) endLead() {
	current := r.lead.current
	r.lead = lead{}
	r.batch = r.batch[:0]
	if planted.Bug("a deposed leader drops its records") {
		r.streams.own.kept = r.streams.own.end
	}
	if current && !r.app.Follow(r.node.Status().Reason) {
		r.Refetch()
	}
}

// apply hands decided entries to the application, and releases what may leave.
func (r *Replica) apply(now int64) (worked bool) {
	r.streams.push()
	r.look(now)
	if r.frozen.Load() || !r.haveState {
		if r.haveState && !r.slow {
			r.gate.setAside(r.node)
		}
		r.waitForThaw()
		return r.release(now)
	}
	for n := range r.cfg.EntriesPerTurn {
		if r.paced != nil && !r.paced.Room() || n%clockEntries == clockEntries-1 && !r.embedded && Now()-now > applyFor {
			break
		}
		e := r.take()
		if e == nil {
			break
		}
		if g, first := &r.gate, e.Payload[0]; first != g.first {
			r.putInForce(g.after(first, policyNamed(r.cfg.Durability), now))
			g.first = first
		}
		r.gate.permit(e.Index)
		r.tail.add(e.After(), e.Payload)
		r.applied, r.appliedAt = e.After(), now
		if e.Payload[0]&kindMask == entryLead && !r.streaming() {
			r.crowdedUntil = now + crowdedFor
		}
		r.applyEntry(e.Payload)
		worked = true
	}
	return r.release(now) || worked
}

// propose proposes the next payload of the application.
func (r *Replica) propose(now int64) bool {
	if !r.haveState {
		r.giveUpLead(now)
		return false
	}
	if r.gate.stuck(now) {
		r.giveUpLead(now) // without a successor it goes on
	}
	if !r.lead.current {
		if r.lead.own.Index != 0 {
			return false // not applied yet
		}
		kind := byte(entryLead)
		if r.lead.lowers {
			kind = entryPayload
		} else {
			r.gate.own = r.firstPolicy()
		}
		after, err := r.node.Propose([]byte{r.gate.own.firstByte(kind)})
		if err == nil {
			r.lead.own = after
		}
		return err == nil
	}
	kind, needed := r.entryKind()
	if len(r.batch) == 0 {
		r.batch = r.streams.propose(now, append(r.batch, 0), r.node.MaxPayload()-1)
		if len(r.batch) == 1 && !needed {
			r.batch = r.batch[:0]
			return false
		}
	}
	r.batch[0] = r.gate.own.firstByte(kind)
	after, err := r.node.Propose(r.batch)
	if err == consensus.ErrBusy {
		return false // the log is full of undecided or unread entries
	}
	if err == nil {
		r.lead.proposed = after.Index
		r.streams.proposed(after.Index)
		r.lead.change.proposed(kind, after.Index)
	}
	// proposed, or this is no longer the leader and the sender repeats it to the next one
	r.batch = r.batch[:0]
	return err == nil
}

// giveUpLead hands over, and repeats it until another replica leads: a leader without a state, or
// with a disk that stands still, cannot answer clients.
func (r *Replica) giveUpLead(now int64) {
	if now-r.lead.handover >= handoverEvery {
		r.lead.handover = now
		_ = r.node.HandOver(0) // a failure is reported as an event
	}
}
