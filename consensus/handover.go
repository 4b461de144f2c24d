package consensus

import (
	"errors"
	"fmt"

	"exchange/rdmaio"
)

// A handover is a planned change of leader:
//
//  1. HandOver chooses a successor among the confirmed voters. From then on, Propose returns
//     ErrBusy.
//  2. The leader waits until every entry is committed and is in the successor's log. It steps down
//     and publishes that. Only then does it write a summons into the successor's memory, so that
//     the successor cannot READ an older status afterwards.
//  3. The successor becomes a candidate at once. The old leader grants it write permission without
//     delay, which makes a majority in a cluster of three. Another voter READs the old leader's
//     record when it is asked, and sees that the old leader has stepped down.
//
// If step 2 does not happen in time, the leader continues as before. If the successor dies after
// step 2, or does not become a candidate in time, an ordinary election follows. The summons gives
// no rights, so a failed handover costs only time. Each step may take handOverTime, so that a
// loaded host or a slow network only delays the handover.

// ErrNoSuccessor means that HandOver found no confirmed voter to hand over to, or that the chosen
// member is not one. Nothing was done.
var ErrNoSuccessor = errors.New("consensus: no successor: choose a confirmed follower that votes")

// HandOver begins to hand the leadership over to the given member. If the id is 0, it chooses the
// confirmed voter that has the most of the log. The handover is complete when this node is no
// longer the leader. The event HandOverGivenUp reports a failure. A repeated call for the same
// member does not extend the timeout.
func (n *Node) HandOver(to rdmaio.NodeID) error {
	if n.role != Leader {
		return ErrNotLeader
	}
	if p := n.lead.successor; p != nil && (to == 0 || to == p.id) {
		return nil
	}
	var best *peer
	for _, p := range n.peers {
		if n.counted(p) && p.alive && (to == 0 || p.id == to) && (best == nil || p.acked > best.acked) {
			best = p
		}
	}
	if best == nil {
		return ErrNoSuccessor
	}
	n.lead.successor, n.lead.successorUntil = best, n.now+n.handOverTime()
	return nil
}

// handOverTime returns the timeout for one step of a handover. It is the failure timeout
// (timeout.go), plus some round trips to the farthest voter. In a handover to another site, one
// round trip may be longer than the failure timeout.
func (n *Node) handOverTime() int64 {
	var longest int64
	for _, p := range n.peers {
		if p.alive && n.seated(p.id) {
			longest = max(longest, p.roundTrip)
		}
	}
	return n.silentAfter() + 2*admissionTrips*longest
}

// handOver performs step 2 of a handover. The leader calls it in each Poll.
func (n *Node) handOver() {
	l := &n.lead
	p := l.successor
	switch {
	case p == nil:
	case !n.counted(p) || !p.alive:
		n.giveUpHandOver("it is no longer a confirmed follower")
	case n.fuo.Offset == l.end.Offset && p.acked == l.end.Offset &&
		!p.bgOps.full() && p.background.State() == rdmaio.StateReady:
		number := l.proposal
		n.stats.HandedOver++
		n.handedOver = true
		n.awaited = awaited{from: n.cfg.Local, successor: p, until: n.now + n.handOverTime()}
		n.stepDown(fmt.Sprintf("handed over to replica %d", p.id))
		n.publish()
		n.writeBackgroundWord(p, wordSummons, number, op{kind: opSmall})
	case n.now >= l.successorUntil: // checked last, because one turn may exceed the timeout on a loaded host
		n.giveUpHandOver("it did not get all entries in time")
	}
}

func (n *Node) giveUpHandOver(why string) {
	n.emit(Event{Kind: HandOverGivenUp, Peer: n.lead.successor.id, Reason: why})
	n.lead.successor = nil
}

// answerSummons performs step 3 of a handover: it makes this node a candidate if the leader has
// chosen it as the successor. The summons counts only if it has the proposal number that is in this
// log's header, which identifies the current holder.
func (n *Node) answerSummons() {
	number := load(n.background, wordSummons)
	if number == n.summons {
		return
	}
	n.summons = number
	h := n.byID[n.holder]
	if h == nil || n.role != Follower || !n.votes() || n.empty || number != load(n.log.region, wordMinProposal) {
		return
	}
	// The summons proves that the holder had become the leader, although no READ has shown that
	// yet. So count that change of leader first.
	if n.cause != causeNone {
		n.countLeaderChange()
	}
	h.yieldedAt = n.now
	h.published.flags &^= flagLeading | flagEstablished
	n.standFor(causeHandedOver, fmt.Sprintf("replica %d handed over", h.id))
	n.lead.summonedUntil = n.now + n.handOverTime()
}

// summoned reports whether this node is a candidate because of a handover that has not timed out.
func (n *Node) summoned() bool { return n.role == Candidate && n.now < n.lead.summonedUntil }

// awaited describes a handover in which the old leader has stepped down, and the successor has not
// yet taken over.
type awaited struct {
	from      rdmaio.NodeID
	successor *peer // nil on all nodes except the old leader
	until     int64
}

// awaitsSuccessor reports whether this node must not become a candidate, because a handover is in
// progress. If this node has a lower id, its attempt would end the successor's attempt. The wait
// ends after a timeout, or when a voter that may be the successor has failed.
func (n *Node) awaitsSuccessor() bool {
	a := &n.awaited
	if n.holder != a.from || n.now >= a.until {
		return false
	}
	for _, p := range n.peers {
		if !p.alive && (p == a.successor || a.successor == nil && n.seated(p.id)) {
			return false
		}
	}
	return true
}
