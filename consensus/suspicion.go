package consensus

import (
	"fmt"
	"math"
	"time"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// With Config.SuspectAfter, a leader that stalls is replaced long before the failure timeout
// (timeout.go). Safety does not depend on this file, because write permissions fence the old
// leader.
//
//  1. Each voter watches the leader, but only if the leader has SuspectAfter too. A leader without
//     it may have clients for which a change of leader is costly. A new entry or a changed
//     heartbeat counter is a sign of life. The voter's own pauses do not count as the leader's
//     silence.
//  2. After the suspicion timeout without a sign of life, the voter suspects the leader, and
//     publishes that for the other members to READ. It does nothing else, because a single
//     candidate could depose a healthy leader.
//  3. A member that sees a majority of the voters suspect the leader regards the leader as stalled.
//     The election (election.go) then skips that leader. A member with an older release neither
//     publishes nor reads suspicions, so it only delays this step.
//  4. If the leader continues before the failure timeout, the alarm was false, and the suspicion
//     timeout doubles. It halves again after each backoffDecay.
//
// The suspicion timeout also stays well above the recent delays of this node and of the leader. If
// it reaches the normal failure timeout, only the failure timeout applies.

const (
	// looksPerTimeout is how often a voter READs an idle leader's counter within SuspectAfter.
	// Every node must be polled at least that often.
	looksPerTimeout = 5
	// suspiciousNap is the longest sleep of a voter that suspects the leader and waits for the
	// other voters to agree, in ns.
	suspiciousNap = int64(50 * time.Microsecond)
	// The suspicion timeout is at least stallFactor times the second longest recent delay. A delay
	// counts as recent for between stallWindow and twice that time, in ns.
	stallFactor = 4
	stallWindow = int64(time.Second)
	// changeTakes is how long after an Event a delay does not raise the suspicion timeout, in ns.
	// The work for the event, such as moving a write permission, may itself delay the members for
	// that long.
	changeTakes = int64(3 * time.Millisecond)
	// backoffDecay is the time after which one doubling of the timeout is undone, in ns. In the
	// long run there is at most one false alarm in that time.
	backoffDecay = int64(10 * time.Second)
	// stalledIntervals is for how many heartbeat intervals a leader still counts as stalled after a
	// majority has suspected it, even if it shows signs of life. Finishing the election is faster
	// than abandoning it.
	stalledIntervals = 3
)

// suspicion is a node's state for detecting a stalled leader. Times are in ns.
type suspicion struct {
	leader   *peer  // the leader that is watched, or nil
	scanned  uint64 // the offset of Node.scan at the last Poll, to detect new entries
	signAt   int64  // when the leader's last sign of life was seen
	silence  int64  // the time since signAt or since the watch began, without this node's long pauses
	timeout  int64  // the suspicion timeout at the last Poll
	polledAt int64
	lookAt   int64 // when the next READ is due
	suspect  *peer // the leader that this node publishes as suspected, or nil

	delays      delays
	changedAt   int64 // when the node last emitted an Event other than FalseAlarm
	doublings   int   // how often false alarms have doubled SuspectAfter
	halveAt     int64 // when the next doubling is undone
	falseAlarms uint64
}

// SetSuspectAfter changes Config.SuspectAfter.
func (n *Node) SetSuspectAfter(ns int64) {
	if ns != n.cfg.SuspectAfter {
		n.cfg.SuspectAfter = ns
		n.watch.leader, n.watch.suspect, n.watch.polledAt = nil, nil, 0
	}
}

// LongestNap returns how long the caller may sleep before the next Poll. A leader that sleeps
// longer risks being suspected. A follower that sleeps longer may take its own delay for a sign of
// an overloaded host, and raise its suspicion timeout.
func (n *Node) LongestNap() time.Duration {
	nap := n.cfg.SuspectAfter / looksPerTimeout
	switch w := &n.watch; {
	case n.cfg.SuspectAfter <= 0:
		return math.MaxInt64
	case w.leader != nil && w.leader == w.suspect:
		nap = min(nap, suspiciousNap)
	case w.leader != nil && w.silence < w.timeout:
		nap = min(nap, w.timeout-w.silence) // wake up when the timeout expires
	}
	return time.Duration(nap)
}

// watchLeader measures the leader's silence, and suspects the leader after the timeout. It marks
// the leader as stalled when a majority suspects it.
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
	// The leader may have paused for the same reason as this node: the whole host was paused, or
	// both applied a long command. So a long gap between this node's Polls must not count fully as
	// silence of the leader. Cap it at a little more than a normal sleep.
	timeout := n.suspectTimeout()
	w.timeout = timeout
	if !planted.Bug("own pause counts as the leader's") {
		gap = min(gap, max(timeout, n.cfg.SuspectAfter)/(looksPerTimeout-1))
	}
	const watchable = flagEstablished | flagSuspectable
	w.silence += gap
	if w.leader != h || !n.votes() || h.published.flags&watchable != watchable {
		w.leader, w.silence = h, 0
	}
	if n.scan.Offset > w.scanned {
		n.signOfLife(h, n.now)
	}
	w.scanned = n.scan.Offset
	lookAt := w.lookAt
	if n.looksSeldom() {
		// The leader is not silent as long as nobody asks it.
		w.silence = min(w.silence, n.cfg.SuspectAfter/looksPerTimeout)
		lookAt = n.nextLook()
	}
	overdue := timeout > 0 && w.silence >= timeout
	challenged := n.requestWaits()
	if overdue || n.now >= lookAt && (n.votes() || challenged) {
		w.lookAt = n.now + n.cfg.SuspectAfter/looksPerTimeout
		for _, p := range n.peers {
			if p == h || overdue || challenged {
				n.readRecord(p)
			}
		}
		n.pollCompletions() // with shared memory, the READs have already completed
	}
	if timeout > 0 && w.silence >= timeout {
		w.suspect, h.suspected = h, true
	}
	if !h.stalled && (w.suspect == h || challenged) && n.suspectedByMajority(h) {
		w.suspect, h.suspected = h, true
		h.stalled, h.stalledAt = true, n.now
		n.emit(Event{Kind: LeaderStalled, Peer: h.id, Reason: "a majority of the voters suspects it"})
	}
}

// sinceLastPoll returns the time since the last Poll. It also passes that time to noteStall,
// because a long gap may show that the host is overloaded. A sleep that NextPoll has allowed does
// not count there.
func (n *Node) sinceLastPoll() (gap int64) {
	if w := &n.watch; w.polledAt != 0 {
		gap = n.now - w.polledAt
	}
	n.watch.polledAt = n.now
	n.noteStall(min(gap, n.now-n.rest.until))
	return gap
}

// noteStall records a delay of this node or of the leader, so that the suspicion timeout can stay
// above the host's usual delays. It ignores a delay that is as short as a normal sleep, or as long
// as the failure timeout. It also ignores delays around an Event such as a change of leader,
// because they say nothing about the host's load.
func (n *Node) noteStall(delay int64) {
	if delay > n.cfg.SuspectAfter/2 && delay < n.silentAfter() && n.now-delay > n.watch.changedAt+changeTakes &&
		!planted.Bug("suspicion not adapted to delays") {
		n.watch.delays.add(delay, n.now, stallWindow)
	}
}

// suspectTimeout returns the silence after which this node suspects a leader, in ns. It returns 0
// if only the failure timeout applies.
func (n *Node) suspectTimeout() int64 {
	w := &n.watch
	for w.doublings > 0 && n.now >= w.halveAt {
		w.doublings--
		w.halveAt += backoffDecay
	}
	w.delays.turn(n.now, stallWindow)
	timeout := max(n.cfg.SuspectAfter<<w.doublings, stallFactor*w.delays.second())
	if n.cfg.SuspectAfter <= 0 || timeout >= silentIntervals*n.cfg.HeartbeatInterval {
		return 0
	}
	return timeout
}

// requestWaits reports whether a peer's request for write permission is waiting. Such a request is
// a reason to READ the other voters' suspicions, because the requester may already have seen a
// majority suspect the leader.
func (n *Node) requestWaits() bool {
	for _, p := range n.peers {
		if load(n.background, requestAt(p.id)) > n.served[p.id] {
			return true
		}
	}
	return false
}

// suspectedByMajority reports whether a majority of the voters suspects the leader. It ignores a
// peer's suspicion if it was read before the leader's last sign of life.
func (n *Node) suspectedByMajority(leader *peer) bool {
	votes := 0
	if n.votes() && n.watch.suspect == leader {
		votes++
	}
	for _, p := range n.peers {
		suspects := rdmaio.NodeID(p.published.flags>>suspectShift&0xff) == leader.id
		if suspects && p.alive && n.seated(p.id) && p.published.flags&flagVoter != 0 && p.seenAt >= n.watch.signAt {
			votes++
		}
	}
	return votes >= n.majority || votes > 0 && planted.Bug("suspected by one voter")
}

// signOfLife handles a sign of life from the peer, which was seen at the time lookedAt. If the peer
// is the watched leader, its silence starts again from 0. If this node suspected the peer and had
// not declared it dead, the alarm was false, and backOff raises the suspicion timeout.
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
		n.clearSuspicion(p)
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
	n.emit(Event{Kind: FalseAlarm, Peer: p.id,
		Reason: fmt.Sprintf("it continued; a leader is now suspected after %v", n.leaderTimeout())})
}

// clearSuspicion ends this node's suspicion of the peer, and no longer regards the peer as stalled.
func (n *Node) clearSuspicion(p *peer) {
	p.suspected, p.stalled = false, false
	if n.watch.suspect == p {
		n.watch.suspect = nil
	}
}

// leaderTimeout returns how long the leader may make no progress before this node wants to replace
// it.
func (n *Node) leaderTimeout() time.Duration {
	h := n.byID[n.holder]
	if timeout := n.suspectTimeout(); timeout > 0 && (h == nil || h.published.flags&flagSuspectable != 0) {
		return time.Duration(timeout)
	}
	return time.Duration(n.silentAfter())
}

// suspectFlags returns the bits of wordFlags that publish this node's suspicion.
func (n *Node) suspectFlags() (flags uint64) {
	if n.cfg.SuspectAfter > 0 {
		flags = flagSuspectable
	}
	if p := n.watch.suspect; p != nil {
		flags |= uint64(p.id) << suspectShift
	}
	return flags
}

// eligible reports whether the peer may become or stay the leader, as far as this node can see.
func (p *peer) eligible() bool { return p.alive && !p.stalled }
