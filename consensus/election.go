package consensus

import (
	"fmt"

	"exchange/rdmaio"
)

// The election uses the pull-score scheme of the Mu paper. It sends no votes:
//
//  1. In each heartbeat interval, a node READs the record (the published status) of every peer.
//  2. A peer's score rises if its heartbeat counter has changed, and falls otherwise. The score
//     determines whether the peer counts as alive.
//  3. From the records, each node computes which replica should lead (Node.preferred). If that is
//     the node itself, it becomes a candidate (catchup.go).

// heartbeat READs every peer's published status once in each interval. A peer's liveness score
// falls if its heartbeat counter has not changed, or if it cannot be read.
func (n *Node) heartbeat() {
	if n.now < n.heartbeatAt || n.now < n.nextHeartbeat() {
		return
	}
	if n.heartbeatAt > 0 {
		n.delays.note(n.now-max(n.heartbeatAt, n.rest.until), n.now, n.cfg.HeartbeatInterval)
	}
	n.heartbeatAt = n.now + n.cfg.HeartbeatInterval
	n.watchLink()
	n.repeatDisks()
	for _, p := range n.peers {
		// The peer's liveness score is updated when the READ completes. A READ that is still in
		// flight does not lower the score, so a slow network does not look like a failure.
		p.due = true
		if !p.reading && !n.readRecord(p) {
			n.score(p) // the READ could not even be posted
		}
	}
}

// handleRecord decodes a peer's published status (its record) after a successful READ, and reacts
// to what it shows.
func (n *Node) handleRecord(p *peer) {
	old, oldFlags := p.published.counter, p.published.flags
	p.seenAt = p.readAt
	if trip := max(n.now-p.readAt, 1); p.roundTrip == 0 || trip < p.roundTrip {
		p.roundTrip = trip
	}
	p.published = record{
		counter:     load(p.record, wordCounter),
		incarnation: load(p.record, wordIncarnation),
		flags:       load(p.record, wordFlags),
		head:        load(p.record, wordHead),
		fuo:         load(p.record, wordFUO),
		holder:      load(p.record, wordHolder),
		layout:      load(p.record, wordLayout),
		chain:       load(p.record, wordFUOChain),
	}
	if n.otherSeats(p) {
		n.refuseSeats(p)
		p.published.flags &^= flagVoter | flagLeading | flagEstablished
	}
	p.seen = max(p.seen, p.published.incarnation)
	p.moved = p.moved || p.published.counter != old
	if p.published.counter != old {
		n.signOfLife(p, p.readAt)
	}
	if old == 0 {
		p.still = 0 // the peer was still starting, so its unchanged counter does not show that its host is slow
	}
	if p.id == n.holder && p.readAt <= n.grantedAt {
		// The peer asked for write permission, so it is a candidate, although this older status
		// may not say so.
		p.published.flags |= flagLeading
	}
	if p.yieldedAt > 0 && p.readAt <= p.yieldedAt {
		p.published.flags &^= flagLeading | flagEstablished
	}
	if p.id == n.holder && p.readAt > n.grantedAt && p.published.flags&flagEstablished != 0 && n.cause != causeNone {
		n.countLeaderChange()
	}
	if p.id == n.holder && p.published.flags&^oldFlags&flagHandedOver != 0 {
		n.awaited = awaited{from: p.id, until: n.now + n.handOverTime()}
	}
	n.watchHolder(p)
	if p.id == n.holder && p.published.flags&flagEstablished == 0 {
		// A candidate may not have written its commit offset to this log, so use the one that it
		// publishes.
		n.verifyPeerCommit(p)
	}
}

// score updates the peer's liveness score for one heartbeat interval, and determines whether the
// peer counts as alive.
func (n *Node) score(p *peer) {
	if p.moved {
		if n.seated(p.id) {
			n.delays.note(p.still*n.cfg.HeartbeatInterval, n.now, n.cfg.HeartbeatInterval)
		}
		p.score = min(p.score+1, scoreMax)
		p.movedAt, p.still = n.now, 0
	} else {
		p.score = max(p.score-1, 0)
		p.still++
	}
	p.moved, p.due = false, false
	switch {
	case p.alive && p.score < scoreDead && n.now-p.movedAt >= n.extendedTimeout():
		p.alive, p.died = false, false
		n.emit(Event{Kind: PeerSilent, Peer: p.id})
	case !p.alive && p.score > scoreAlive:
		p.alive = true
	}
}

// preferred returns the replica that should lead, as far as this node can see. It takes the first
// of these that is alive and not stalled:
//
//  1. The peer with write permission for this log, if it is the leader or a candidate.
//  2. Any peer that publishes that it is the leader.
//  3. The voter with the lowest id that may vote, has loaded the replicated state, and can reach a
//     majority.
//
// In rules 1 and 3, a peer whose status has not been read yet is assumed to qualify. This node
// always qualifies under rule 3, because elect checks those conditions for it. If no replica
// qualifies, the result is this node.
func (n *Node) preferred() rdmaio.NodeID {
	if h := n.byID[n.holder]; h != nil && h.eligible() && (h.published.flags&flagLeading != 0 || h.published.counter == 0) {
		return n.holder
	}
	for _, p := range n.peers {
		if p.eligible() && p.published.flags&flagEstablished != 0 {
			return p.id
		}
	}
	for _, id := range n.order {
		if id == n.cfg.Local {
			return id
		}
		p := n.byID[id]
		// Skip a peer that does not know yet that it is a voter.
		knows := p.published.seats() == 0 || p.published.seats().Has(int(id))
		if p.eligible() && knows && (p.published.counter == 0 || p.published.flags&(flagVoter|flagEmpty|flagNoQuorum) == flagVoter) {
			return id
		}
	}
	return n.cfg.Local
}

// elect starts or ends this node's attempt to lead. It does neither on a leader, or on a node that
// may not vote or has not loaded the replicated state. A node that cannot reach a majority does not
// try to lead, because another replica may be able to reach one.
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

// countVoters updates n.noQuorum, and emits an event when the quorum is lost or regained. The value
// stays unchanged while a live voter's status has not been read yet.
func (n *Node) countVoters() {
	voters, learners, sure := n.living()
	if noQuorum := voters < n.majority; sure && noQuorum != n.noQuorum {
		n.noQuorum = noQuorum
		kind := MajorityFound
		if noQuorum {
			kind = MajorityLost
		}
		n.emit(Event{Kind: kind, Reason: n.census(voters, learners)})
	}
}

// living counts the live voters, including this node, in two groups. The result voters counts those
// that may vote now, and learners those that are still catching up. It skips peers that disagree
// about who the voters are. The result sure is false while the status of a live voter has not been
// read yet.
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
		case p.published.counter == 0:
			sure = false
		case p.published.flags&flagVoter != 0:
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
