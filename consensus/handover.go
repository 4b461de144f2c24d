package consensus

import (
	"errors"
	"fmt"

	"exchange/rdmaio"
)

// A planned change of leader:
//
//  1. HandOver names a successor among the confirmed followers that vote. From then on Propose says
//     ErrBusy.
//  2. When everything proposed is decided and lies with the successor, the leader steps down, shows
//     that, and only then summons it by a word in its memory: whoever is summoned READs no older
//     news.
//  3. The successor stands at once. The old leader lets it into its log without delay, and with
//     that the two of three are a majority; the third looks at the old leader when it is asked, and
//     sees that it does not lead.
//
// If 2 does not come about in time the leader goes on as before. If the successor dies after 2, or
// does not stand in time, an ordinary election follows. So a hand-over that fails costs time, and
// nothing else: the summons gives no rights. Each step gets handOverTime, so that a loaded host or
// a slow network only delays it.

// ErrNoSuccessor: the member, or every member, is not a confirmed follower that votes. Nothing was
// done.
var ErrNoSuccessor = errors.New("consensus: no successor: choose a confirmed follower that votes")

// HandOver begins to hand the leadership over to the member; 0: to the follower that has most of
// the log. It is complete when this node is no longer the leader. HandOverGivenUp reports a
// failure. A repeated call does not prolong a hand-over to the same member.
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

// handOverTime is as long as a replica may be silent (timeout.go), and some round trips to the
// farthest voter: in a move to another site, one round trip is longer than that silence.
func (n *Node) handOverTime() int64 {
	var longest int64
	for _, p := range n.peers {
		if p.alive && n.seated(p.id) {
			longest = max(longest, p.roundTrip)
		}
	}
	return n.silentAfter() + 2*admissionTrips*longest
}

// handOver is step 2, a leader's part of a Poll.
func (n *Node) handOver() {
	l := &n.lead
	p := l.successor
	switch {
	case p == nil:
	case !n.counted(p) || !p.alive:
		n.giveUpHandOver("it is no longer a confirmed follower")
	case n.fuo.Offset == l.end.Offset && p.acked == l.end.Offset && !p.bgOps.full() && p.background.State() == rdmaio.StateReady:
		number := l.proposal
		n.stats.HandedOver++
		n.handedOver = true
		n.awaited = awaited{from: n.cfg.Local, successor: p, until: n.now + n.handOverTime()}
		n.stepDown(fmt.Sprintf("handed over to replica %d", p.id))
		n.publish()
		n.writeBackgroundWord(p, wordSummons, number, op{kind: opSmall})
	case n.now >= l.successorUntil: // last: on a loaded host one turn may take longer than that
		n.giveUpHandOver("it did not get all entries in time")
	}
}

func (n *Node) giveUpHandOver(why string) {
	n.tell(Event{Kind: HandOverGivenUp, Peer: n.lead.successor.id, Reason: why})
	n.lead.successor = nil
}

// answerSummons is step 3. A summons counts only from the holder of our log, under the number that
// it led by.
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
	if n.cause != causeNone { // only a leader summons, though no read has shown yet that it leads
		n.succeeded()
	}
	h.yieldedAt = n.now
	h.fresh.flags &^= flagLeading | flagEstablished
	n.standFor(causeHandedOver, fmt.Sprintf("replica %d handed over", h.id))
	n.lead.summonedUntil = n.now + n.handOverTime()
}

// summoned tells whether this attempt is one that the old leader asked for.
func (n *Node) summoned() bool { return n.role == Candidate && n.now < n.lead.summonedUntil }

// awaited is a hand-over between its steps 2 and 3.
type awaited struct {
	from      rdmaio.NodeID
	successor *peer // nil: only the old leader knows it
	until     int64
}

// awaitsSuccessor tells whether this node leaves the election to a successor that was summoned. An
// attempt of its own would end the successor's, if it has the lower id.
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
