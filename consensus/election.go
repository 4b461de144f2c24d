package consensus

import (
	"fmt"

	"exchange/rdmaio"
)

// heartbeat READs every peer's record once an interval. A peer whose counter stands still, or that
// cannot be read, loses a point.
func (n *Node) heartbeat() {
	if n.now < n.heartbeatAt {
		return
	}
	if n.heartbeatAt > 0 {
		n.delays.note(n.now-n.heartbeatAt, n.now, n.cfg.HeartbeatInterval)
	}
	n.heartbeatAt = n.now + n.cfg.HeartbeatInterval
	n.watchLink()
	n.repeatDisks()
	for _, p := range n.peers {
		// as soon as a READ ends: one that is slow says nothing, a slow network does not look like
		// a death
		p.due = true
		if !p.reading && !n.look(p) {
			n.score(p) // it cannot even be asked
		}
	}
}

// learn takes in a record that was read.
func (n *Node) learn(p *peer) {
	old, oldFlags := p.fresh.counter, p.fresh.flags
	p.seenAt = p.readAt
	if trip := max(n.now-p.readAt, 1); p.roundTrip == 0 || trip < p.roundTrip {
		p.roundTrip = trip
	}
	p.fresh = record{
		counter: load(p.record, wordCounter), incarnation: load(p.record, wordIncarnation), flags: load(p.record, wordFlags),
		head: load(p.record, wordHead), fuo: load(p.record, wordFUO), holder: load(p.record, wordHolder), layout: load(p.record, wordLayout),
		chain: load(p.record, wordFUOChain),
	}
	if n.otherSeats(p) {
		n.refuseSeats(p)
		p.fresh.flags &^= flagVoter | flagLeading | flagEstablished
	}
	p.seen = max(p.seen, p.fresh.incarnation)
	p.moved = p.moved || p.fresh.counter != old
	if p.fresh.counter != old {
		n.signOfLife(p, p.readAt)
	}
	if old == 0 {
		p.still = 0 // it was starting, not late
	}
	if p.id == n.holder && p.readAt <= n.grantedAt {
		p.fresh.flags |= flagLeading // it was let in since: it tries to
	}
	if p.yieldedAt > 0 && p.readAt <= p.yieldedAt {
		p.fresh.flags &^= flagLeading | flagEstablished
	}
	if p.id == n.holder && p.readAt > n.grantedAt && p.fresh.flags&flagEstablished != 0 && n.cause != causeNone {
		n.succeeded()
	}
	if p.id == n.holder && p.fresh.flags&^oldFlags&flagHandedOver != 0 {
		n.awaited = awaited{from: p.id, until: n.now + n.handOverTime()}
	}
	n.watchHolder(p)
	if p.id == n.holder && p.fresh.flags&flagEstablished == 0 {
		n.compare(p) // it wants to lead, and writes nothing here before it does
	}
}

// score counts what was seen in an interval: the counter moved, or it did not.
func (n *Node) score(p *peer) {
	if p.moved {
		if n.seated(p.id) {
			n.delays.note(p.still*n.cfg.HeartbeatInterval, n.now, n.cfg.HeartbeatInterval)
		}
		p.score, p.movedAt, p.still = min(p.score+1, scoreMax), n.now, 0
	} else {
		p.score = max(p.score-1, 0)
		p.still++
	}
	p.moved, p.due = false, false
	switch {
	case p.alive && p.score < scoreDead && n.now-p.movedAt >= n.patience():
		p.alive, p.died = false, false
		n.tell(Event{Kind: PeerSilent, Peer: p.id})
	case !p.alive && p.score > scoreAlive:
		p.alive = true
	}
}

// preferred is who should lead as far as this node can see: whoever holds our log's permission, as
// long as it lives and leads or tries to; otherwise whoever lives and leads; otherwise the living
// voter with the lowest id of those that see a majority.
func (n *Node) preferred() rdmaio.NodeID {
	if h := n.byID[n.holder]; h != nil && h.eligible() && (h.fresh.flags&flagLeading != 0 || h.fresh.counter == 0) {
		return n.holder
	}
	for _, p := range n.peers {
		if p.eligible() && p.fresh.flags&flagEstablished != 0 {
			return p.id
		}
	}
	for _, id := range n.order {
		if id == n.cfg.Local {
			return id
		}
		p := n.byID[id]
		knows := p.fresh.seats() == 0 || p.fresh.seats().Has(int(id)) // that it has a seat
		if p.eligible() && knows && (p.fresh.counter == 0 || p.fresh.flags&(flagVoter|flagEmpty|flagNoQuorum) == flagVoter) {
			return id
		}
	}
	return n.cfg.Local
}

// elect starts or ends this node's own attempt to lead. A leader stays until it loses a permission
// or its majority. Without a living majority an attempt cannot succeed: whoever sees none leaves it
// to others that may see more.
func (n *Node) elect() {
	n.countVoters()
	if n.role == Leader || !n.votes() || n.empty {
		return
	}
	switch first := n.preferred(); {
	case n.noQuorum:
		n.stepDown("no quorum reachable")
	case first == n.cfg.Local && n.role != Candidate:
		if n.now >= n.standAt && !n.awaitsSuccessor() {
			n.stand()
		}
	case first != n.cfg.Local && n.role == Candidate && !n.summoned():
		n.stepDown("another replica should lead")
	}
}

// countVoters finds out whether those that live with their memory, as far as this node can see, are
// a majority, and says when they are none any more, and when they are again. As long as one that
// lives has not been heard, the verdict stays.
func (n *Node) countVoters() {
	voters, learners, sure := n.living()
	if noQuorum := voters < n.majority; sure && noQuorum != n.noQuorum {
		n.noQuorum = noQuorum
		kind := MajorityFound
		if noQuorum {
			kind = MajorityLost
		}
		n.tell(Event{Kind: kind, Reason: n.census(voters, learners)})
	}
}

// living counts those that live, this node included: with their memory, and without. It is not sure
// while one of them has not been heard.
func (n *Node) living() (voters, learners int, sure bool) {
	if n.votes() {
		voters++
	} else if n.seated(n.cfg.Local) {
		learners++
	}
	sure = true
	for _, p := range n.peers {
		switch {
		case !p.alive || !n.seated(p.id) || n.otherSeats(p):
		case p.fresh.counter == 0:
			sure = false
		case p.fresh.flags&flagVoter != 0:
			voters++
		default:
			learners++
		}
	}
	return voters, learners, sure
}

func (n *Node) census(voters, learners int) string {
	s := fmt.Sprintf("%d of %d voters reachable, %d needed", voters, n.seats.Count(), n.majority)
	if learners > 0 && voters < n.majority {
		s += fmt.Sprintf("; %d reachable without their memory", learners)
	}
	return s
}
