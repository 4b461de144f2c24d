package replica

import (
	"time"

	"exchange/internal/waitset"
)

// A loop that naps does a whole iteration some thousand times a second, even if nothing happens.
// That drains a laptop. So an application may ask for a cheaper way to wait while the cluster is
// quiet (waitset.Dozer). The code calls it dozing:
//
//  1. The loop takes the longest naps that do not delay the failure detector.
//  2. After each nap, it polls only the consensus node. So it raises its heartbeat counter, watches
//     its leader, and finds new entries.
//  3. It returns to whole iterations when the node has news, another member has forwarded a
//     command, or Replica.Wake was called. It also returns for the application's timers.
//
// A client's command wakes the loop as before, and so does the death of a replica. The price is
// that a follower finds a lone entry, or a handover, up to followerDozeNap late.

const (
	// followerDozeNap is how often a follower must look at its leader with DefaultSuspectAfter.
	// leaderDozeNap is shorter, so that each such look finds progress.
	followerDozeNap = time.Millisecond
	leaderDozeNap   = 800 * time.Microsecond
	// dozeFor is the longest time between two whole iterations, in ns.
	dozeFor = int64(20 * time.Millisecond)
	// quietFor is the time within which a quiet cluster has had at most one entry, in ns.
	quietFor = int64(10 * time.Millisecond)
)

// dozes reports whether an application has asked for dozing.
func dozes(app Application) bool {
	dozer, is := app.(waitset.Dozer)
	return is && dozer.Dozes()
}

// mayDoze reports whether the cluster is quiet, and this replica waits for nothing that would not
// wake its loop.
func (r *Replica) mayDoze() bool {
	if !r.dozes || !r.haveState || r.frozen.Load() || r.polls() {
		return false
	}
	led, behind := r.node.Led()
	settled := r.lead.current || !r.lead.active && !r.node.Standing() && led && !behind
	answered := max(r.lead.proposed, r.node.Decided().Index) <= r.applied.Index &&
		r.streams.own.kept == r.streams.own.end
	released := r.gate.policy <= policyMemory && r.gate.released >= r.applied.Index && !r.gate.late && !r.gate.full
	return settled && answered && released && r.now >= max(r.appliedBefore+quietFor, r.electionUntil)
}

// doze naps until the loop has a reason for a whole iteration.
func (r *Replica) doze() {
	nap := max(r.cfg.FollowerNap, followerDozeNap)
	if r.lead.active {
		nap = leaderDozeNap
	}
	until, decided := r.now+dozeFor, r.node.Decided()
	for r.wait(nap) && !r.woken.Swap(false) && !r.streams.written() {
		r.now = Now()
		if r.now >= until {
			return
		}
		r.turns.Turn(r.now)
		r.poll(r.now)
		if len(r.notices) > 0 {
			r.published = 0 // the next iteration must publish the news
			return
		}
		if r.node.Decided() != decided {
			return
		}
	}
}
