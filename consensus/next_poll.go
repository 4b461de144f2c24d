package consensus

import (
	"math"
	"time"
)

// Over a transport such as tcp, each completion and each READ or WRITE of a peer can wake the node's
// caller. That caller has to poll only for the node's timers. But the peers' READs then cost it
// processor time, so in a quiet cluster the followers look at their leader less often.

// quietLook is how many times Config.SuspectAfter a follower of a quiet cluster waits before it
// READs the leader's heartbeat counter again. With the defaults, the next heartbeat comes first.
const quietLook = 2

// NextPoll returns how long after now the caller may sleep. It is for a caller that its transport
// wakes for each completion, and for each READ or WRITE of a peer. Other callers use LongestNap. The
// node remembers the result, so that it does not take the sleep for a delay of its host.
func (n *Node) NextPoll(now int64) time.Duration {
	due := min(n.heartbeatAt, n.nextLook())
	if pushAt := n.lead.proposed + n.cfg.CommitPush; n.role == Leader && n.now < pushAt && n.owesCommit() {
		due = min(due, pushAt)
	}
	n.watch.asleepUntil = max(due, now)
	return time.Duration(n.watch.asleepUntil - now)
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
	case n.isQuiet():
		return n.watch.signAt + quietLook*n.cfg.SuspectAfter
	}
	return n.now + int64(n.LongestNap())
}

// isQuiet reports whether this follower may rest between two looks at its leader. Its caller must use
// NextPoll, no entry may have arrived for the normal failure timeout, the last look must have shown
// progress, and no candidate may be waiting.
func (n *Node) isQuiet() bool {
	w := &n.watch
	return w.asleepUntil != 0 && w.leader != nil && w.leader.readAt <= w.signAt &&
		n.now-w.entryAt > silentIntervals*n.cfg.HeartbeatInterval && !n.requestWaits()
}
