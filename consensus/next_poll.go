package consensus

import (
	"math"
	"slices"
	"time"
)

// Over a transport such as tcp, each completion and each READ or WRITE of a peer can wake the
// node's caller. That caller has to poll only for the node's timers. But each READ then costs two
// members processor time, so the members of a quiet cluster READ each other less often.
//
// A cluster is quiet if it had at most one entry, and no Event, within the normal failure timeout.
// A single entry does not count, because applications propose one now and then to mark the time.
//
// A cluster under heavy load has fewer heartbeats too, because its commits show that the leader and
// a majority run. The next heartbeat then comes at most one normal interval after the last commit.

const (
	// quietLook is how many times Config.SuspectAfter a follower of a quiet cluster waits before it
	// READs the leader's heartbeat counter again.
	quietLook = 2
	// quietHeartbeats is how many heartbeat intervals pass between two heartbeats in a quiet
	// cluster, or under heavy load.
	quietHeartbeats = 4
	// The load is heavy if heavyBytes of the log were committed since the last heartbeat.
	heavyBytes = 32 << 10
)

// rest is what a node knows about its caller's sleeps, and about how quiet the cluster is. Times
// are in ns.
type rest struct {
	until   int64    // the end of the last sleep that NextPoll has allowed; 0 if it was never called
	fuo     uint64   // the commit offset at the last call of NextPoll
	entryAt [2]int64 // the last two times at which that offset rose, the older one first
	beatFUO uint64   // the commit offset at the last heartbeat
}

// NextPoll returns how long after now the caller may sleep. It is for a caller that its transport
// wakes for each completion, and for each READ or WRITE of a peer. Other callers use LongestNap.
// The node remembers the result, so that it does not take the sleep for a delay of its host.
func (n *Node) NextPoll(now int64) time.Duration {
	r := &n.rest
	if r.fuo != n.fuo.Offset {
		r.fuo, r.entryAt = n.fuo.Offset, [2]int64{r.entryAt[1], n.now}
	}
	due := min(n.nextHeartbeat(), n.nextLook())
	if pushAt := n.lead.proposed + n.cfg.CommitPush; n.role == Leader && n.now < pushAt && n.owesCommit() {
		due = min(due, pushAt)
	}
	if n.role == Leader && slices.ContainsFunc(n.peers, n.awaitsEntry) {
		due = min(due, n.lead.proposed+unhurriedFor)
	}
	// If the timers are already overdue, the caller has paused since the last Poll. That pause must
	// not count as an allowed sleep.
	r.until = max(due, n.now)
	return time.Duration(max(due-now, 0))
}

// owesCommit reports whether every entry is committed, and a follower has not been sent that news.
func (n *Node) owesCommit() bool {
	for _, p := range n.peers {
		if p.state == confirmed && p.pushed < n.fuo.Offset {
			return n.fuo.Offset == n.lead.end.Offset
		}
	}
	return false
}

// nextLook returns when this node has to check its leader again. A leader needs no timer to raise
// its heartbeat counter, because each READ of the counter wakes it.
func (n *Node) nextLook() int64 {
	switch {
	case n.cfg.SuspectAfter <= 0 || n.role == Leader || !n.votes() && !n.requestWaits():
		return math.MaxInt64
	case n.looksSeldom():
		return n.lookDue()
	}
	return n.now + int64(n.LongestNap())
}

// lookDue returns when this follower has to probe its leader again.
func (n *Node) lookDue() int64 {
	if n.looksSeldom() {
		return n.watch.signAt + quietLook*n.cfg.SuspectAfter
	}
	return n.watch.lookAt
}

// looksSeldom reports whether this follower may rest between two looks at its leader. The cluster
// must be quiet, and the last look must have shown progress.
func (n *Node) looksSeldom() bool {
	w := &n.watch
	return n.isQuiet() && w.leader != nil && !w.leader.probed
}

// nextHeartbeat returns when the next heartbeat is due. In a quiet cluster and under heavy load it
// comes later, as long as every peer is alive, and has shown progress since the last heartbeat.
func (n *Node) nextHeartbeat() int64 {
	missed := func(p *peer) bool { return !p.alive || n.silence(p) >= n.cfg.HeartbeatInterval }
	latest := n.heartbeatAt + (quietHeartbeats-1)*n.cfg.HeartbeatInterval
	switch {
	case !n.isSettled() || slices.ContainsFunc(n.peers, missed):
	case n.isQuiet():
		return latest
	case n.fuo.Offset >= n.rest.beatFUO+heavyBytes:
		return max(n.heartbeatAt, min(latest, n.rest.entryAt[1]+n.cfg.HeartbeatInterval))
	}
	return n.heartbeatAt
}

// isQuiet reports whether the cluster is settled and quiet.
func (n *Node) isQuiet() bool {
	return n.isSettled() && n.now-n.rest.entryAt[0] > silentIntervals*n.cfg.HeartbeatInterval
}

// isSettled reports whether no election is in progress, and there was no Event within the normal
// failure timeout. It returns false if the caller does not use NextPoll.
func (n *Node) isSettled() bool {
	return n.rest.until != 0 && n.holder != 0 && n.role != Candidate && !n.requestWaits() &&
		n.now-n.watch.changedAt > silentIntervals*n.cfg.HeartbeatInterval
}
