package consensus

import (
	"fmt"
	"math"
	"time"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// With Config.SuspectAfter, a leader that stalls is replaced long before it counts as silent
// (timeout.go). Nothing here is needed for safety: permissions fence the old leader.
//
//  1. Each voter watches the holder of its log, if that has the setting too: otherwise a change may
//     cost its clients much. A new entry, or a counter that moved, is a sign of life. The voter's
//     own pauses do not count as the leader's silence.
//  2. After the timeout without a sign of life the voter suspects the leader, and shows that in its
//     record. It does nothing else: a single candidate would depose a healthy leader.
//  3. A member that sees a majority of the voters suspect the leader regards it as stalled. The
//     election (election.go) then passes over it. An older program shows no suspicion and reads
//     none, so it only delays this step.
//  4. If the leader continues before it counts as silent, the alarm was false, and the timeout
//     doubles. It halves again after each backoffDecay.
//
// The timeout also stays well above the recent delays of this node and of the leader. If it reaches
// the time after which a replica counts as silent, only that rule applies.

const (
	// looksPerTimeout is how often a voter READs an idle leader's counter within SuspectAfter, and
	// how often every node has to be polled.
	looksPerTimeout = 5
	// suspiciousNap is the longest sleep of a voter that waits for the suspicion of others, ns.
	suspiciousNap = int64(50 * time.Microsecond)
	// The timeout is at least stallFactor times the second longest delay of the last one or two
	// stallWindows (ns).
	stallFactor = 4
	stallWindow = int64(time.Second)
	// changeTakes is how long after an event of the node its work may still delay the members, ns.
	changeTakes = int64(3 * time.Millisecond)
	// backoffDecay also bounds the false alarms: in the long run there is at most one in that time.
	backoffDecay = int64(10 * time.Second)
	// stalledIntervals is for how many heartbeats a stalled leader is passed over even if it
	// continues: an election that has begun ends sooner than one that is given up.
	stalledIntervals = 3
)

// suspicion is what a node keeps to detect a stalled leader. Times are in ns.
type suspicion struct {
	leader   *peer  // the one that is watched; nil: none
	scanned  uint64 // where the entries in our log ended at the last Poll
	signAt   int64  // when the leader's last sign of life was seen
	silence  int64  // the time since then, without our own pauses
	timeout  int64  // in force at the last Poll
	polledAt int64
	lookAt   int64 // when the next READ is due
	suspect  *peer // shown in our record; nil: none

	delays      delays
	changedAt   int64 // when the node last had an event
	doublings   int   // of SuspectAfter, by false alarms
	halveAt     int64 // when one of them is taken back
	falseAlarms uint64
}

// SetSuspectAfter changes Config.SuspectAfter.
func (n *Node) SetSuspectAfter(ns int64) {
	if ns != n.cfg.SuspectAfter {
		n.cfg.SuspectAfter = ns
		n.watch.leader, n.watch.suspect, n.watch.polledAt = nil, nil, 0
	}
}

// LongestNap is how long the caller may wait until the next Poll. If it waits longer, a leader is
// suspected without cause, and a follower takes the host for overloaded.
func (n *Node) LongestNap() time.Duration {
	nap := n.cfg.SuspectAfter / looksPerTimeout
	switch w := &n.watch; {
	case n.cfg.SuspectAfter <= 0:
		return math.MaxInt64
	case w.leader != nil && w.leader == w.suspect:
		nap = min(nap, suspiciousNap)
	case w.leader != nil && w.silence < w.timeout:
		nap = min(nap, w.timeout-w.silence) // no sleep lasts beyond the timeout
	}
	return time.Duration(nap)
}

// watchLeader is steps 1 to 3.
func (n *Node) watchLeader() {
	if n.cfg.SuspectAfter <= 0 {
		return
	}
	w := &n.watch
	gap := n.sinceLastPoll()
	h := n.byID[n.holder]
	if h == nil || !h.alive {
		w.leader = nil
		return
	}
	// The leader may have paused for the same reason as this node: the host stood still, or both
	// applied a long command. So a pause counts like a sleep that ends a little late.
	timeout := n.suspectTimeout()
	w.timeout = timeout
	if !planted.Bug("own pause counts as the leader's") {
		gap = min(gap, max(timeout, n.cfg.SuspectAfter)/(looksPerTimeout-1))
	}
	const watchable = flagEstablished | flagSuspectable
	w.silence += gap
	if w.leader != h || !n.votes() || h.fresh.flags&watchable != watchable {
		w.leader, w.silence = h, 0
	}
	if n.scan.Offset > w.scanned {
		n.signOfLife(h, n.now)
	}
	w.scanned = n.scan.Offset
	overdue := timeout > 0 && w.silence >= timeout
	challenged := n.requestWaits()
	if overdue || n.now >= w.lookAt && (n.votes() || challenged) {
		w.lookAt = n.now + n.cfg.SuspectAfter/looksPerTimeout
		for _, p := range n.peers {
			if p == h || overdue || challenged {
				n.look(p)
			}
		}
		n.complete() // over shared memory the answers are there already
	}
	if timeout > 0 && w.silence >= timeout {
		w.suspect, h.suspected = h, true
	}
	if !h.stalled && (w.suspect == h || challenged) && n.suspectedByMajority(h) {
		w.suspect, h.suspected = h, true
		h.stalled, h.stalledAt = true, n.now
		n.tell(Event{Kind: LeaderStalled, Peer: h.id, Reason: "a majority of the voters suspects it"})
	}
}

// sinceLastPoll returns the time since the last Poll, and records it if it is a delay.
func (n *Node) sinceLastPoll() (gap int64) {
	if w := &n.watch; w.polledAt != 0 {
		gap = n.now - w.polledAt
	}
	n.watch.polledAt = n.now
	n.noteStall(gap)
	return gap
}

// noteStall records a delay of this node or of the leader. A short sleep or a long stop is none.
// Nor is the work of a change of leader, such as moving a permission: it says nothing of the host.
func (n *Node) noteStall(delay int64) {
	if delay > n.cfg.SuspectAfter/2 && delay < n.silentAfter() && n.now-delay > n.watch.changedAt+changeTakes &&
		!planted.Bug("suspicion not adapted to delays") {
		n.watch.delays.add(delay, n.now, stallWindow)
	}
}

// suspectTimeout is the silence after which this node suspects a leader, ns; 0: it never does.
func (n *Node) suspectTimeout() int64 {
	w := &n.watch
	for w.doublings > 0 && n.now >= w.halveAt {
		w.doublings, w.halveAt = w.doublings-1, w.halveAt+backoffDecay
	}
	w.delays.turn(n.now, stallWindow)
	timeout := max(n.cfg.SuspectAfter<<w.doublings, stallFactor*w.delays.second())
	if n.cfg.SuspectAfter <= 0 || timeout >= silentIntervals*n.cfg.HeartbeatInterval {
		return 0
	}
	return timeout
}

// requestWaits tells whether a member asks for our log. It may have seen a majority that this node
// has not looked for.
func (n *Node) requestWaits() bool {
	for _, p := range n.peers {
		if load(n.background, requestAt(p.id)) > n.served[p.id] {
			return true
		}
	}
	return false
}

// suspectedByMajority counts the voters that suspect the leader, by records that are no older than
// its last sign of life.
func (n *Node) suspectedByMajority(leader *peer) bool {
	votes := 0
	if n.votes() && n.watch.suspect == leader {
		votes++
	}
	for _, p := range n.peers {
		suspects := rdmaio.NodeID(p.fresh.flags>>suspectShift&0xff) == leader.id
		if suspects && p.alive && n.seated(p.id) && p.fresh.flags&flagVoter != 0 && p.seenAt >= n.watch.signAt {
			votes++
		}
	}
	return votes >= n.majority || votes > 0 && planted.Bug("suspected by one voter")
}

// signOfLife notes that a look at the given time showed progress of the peer. It is step 4.
func (n *Node) signOfLife(p *peer, lookedAt int64) {
	w := &n.watch
	if p == w.leader {
		if !p.suspected {
			n.noteStall(w.silence)
		}
		w.signAt, w.silence = lookedAt, 0
		w.lookAt = lookedAt + n.cfg.SuspectAfter/looksPerTimeout
	}
	if p.suspected && p.alive {
		n.backOff(p)
	}
	p.suspected = false
	if !p.stalled || n.now-p.stalledAt >= stalledIntervals*n.cfg.HeartbeatInterval {
		n.acquit(p)
	}
}

// backOff doubles the timeout after a false alarm.
func (n *Node) backOff(p *peer) {
	w := &n.watch
	w.falseAlarms++
	w.halveAt = n.now + backoffDecay
	timeout := max(n.suspectTimeout(), n.cfg.SuspectAfter<<w.doublings)
	for n.cfg.SuspectAfter > 0 && !planted.Bug("no back-off after a false alarm") &&
		n.cfg.SuspectAfter<<w.doublings < min(2*timeout, silentIntervals*n.cfg.HeartbeatInterval) {
		w.doublings++
	}
	n.tell(Event{Kind: FalseAlarm, Peer: p.id, Reason: fmt.Sprintf("it continued; a leader is now suspected after %v", n.leaderTimeout())})
}

// acquit ends every suspicion of the peer.
func (n *Node) acquit(p *peer) {
	p.suspected, p.stalled = false, false
	if n.watch.suspect == p {
		n.watch.suspect = nil
	}
}

// leaderTimeout is how long a leader may stand still before this node wants another one.
func (n *Node) leaderTimeout() time.Duration {
	h := n.byID[n.holder]
	if timeout := n.suspectTimeout(); timeout > 0 && (h == nil || h.fresh.flags&flagSuspectable != 0) {
		return time.Duration(timeout)
	}
	return time.Duration(n.silentAfter())
}

// suspectFlags is this file's part of our record's flags.
func (n *Node) suspectFlags() (flags uint64) {
	if n.cfg.SuspectAfter > 0 {
		flags = flagSuspectable
	}
	if p := n.watch.suspect; p != nil {
		flags |= uint64(p.id) << suspectShift
	}
	return flags
}

// eligible tells whether the peer may lead, or go on leading, as far as this node can see.
func (p *peer) eligible() bool { return p.alive && !p.stalled }
