package consensus

import (
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// Propose writes the payload behind everything proposed before. It is decided when Next gives it
// out. The payload is copied.
func (n *Node) Propose(payload []byte) (Position, error) { return n.propose(payload, false) }

func (n *Node) propose(payload []byte, change bool) (Position, error) {
	if n.role != Leader {
		if n.err != nil {
			return Position{}, n.err
		}
		return Position{}, ErrNotLeader
	}
	if len(payload) == 0 || len(payload) > n.cfg.MaxPayload {
		return Position{}, ErrTooLarge
	}
	l := &n.lead
	needs := n.log.needs(l.end.Offset, len(payload))
	to := l.end.Offset + needs
	if planted.Bug("skip record left out of the room check") {
		to = l.end.Offset + entrySize(len(payload))
	}
	if l.draining || l.successor != nil || l.end.Offset+needs-n.fuo.Offset > uint64(n.cfg.WindowBytes) || to > l.lowest+uint64(n.cfg.LogBytes) {
		return Position{}, ErrBusy
	}
	if l.changing || n.change.Payload != nil {
		return Position{}, ErrBusy
	}
	l.changing, n.changed = change, n.changed || change
	l.end = n.log.append(l.end, l.proposal, n.fuo.Offset, payload, change)
	l.proposed = n.now
	for _, p := range n.peers {
		if p.state == confirmed {
			n.send(p)
		}
	}
	n.complete()
	n.decide()
	return l.end, n.err
}

// send writes the follower what it has not been sent, in as few pieces as the circle allows.
func (n *Node) send(p *peer) {
	for p.sent < n.lead.end.Offset {
		piece := min(n.lead.end.Offset-p.sent, n.log.untilEnd(p.sent))
		o := op{kind: opEntries, arg: p.sent + piece}
		if !n.postLog(p, o, rdmaio.Write, logStartBytes+p.sent&n.log.mask, n.log.at(p.sent)[:piece]) {
			return
		}
		p.sent += piece
	}
}

// replicate is a leader's part of a Poll.
func (n *Node) replicate() {
	n.takeIn()
	for _, p := range n.peers {
		if p.state == confirmed {
			n.send(p)
		}
	}
	n.complete()
	n.decide()
	if n.role != Leader {
		return
	}
	n.shed()
	n.recycle()
	n.tellReleased()
	n.pushCommit()
	n.handOver()
}

// decide moves the first undecided offset to what a majority of voters has in its memory, ours
// included.
func (n *Node) decide() {
	if n.role != Leader {
		return
	}
	// If a majority has everything that was proposed, there is nothing to sort.
	if n.quorum(func(p *peer) bool { return p.acked == n.lead.end.Offset }) && n.lead.end.Offset > n.fuo.Offset {
		n.decideTo(n.lead.end.Offset)
		return
	}
	var acked [rdmaio.MaxNodes]uint64
	k := 1
	acked[0] = n.lead.end.Offset
	for _, p := range n.peers {
		if !n.counted(p) {
			continue
		}
		// Kept in falling order: there are few of them.
		at := k
		for ; at > 0 && acked[at-1] < p.acked; at-- {
			acked[at] = acked[at-1]
		}
		acked[at] = p.acked
		k++
	}
	if k < n.majority {
		n.stepDown("quorum lost")
		return
	}
	d := acked[n.majority-1]
	if planted.Bug("acknowledge before majority") {
		d = acked[0]
	}
	if d > n.fuo.Offset {
		n.decideTo(d)
	}
}

// quorum tells whether this leader and the counting followers that fit are a majority.
func (n *Node) quorum(fits func(*peer) bool) bool {
	k := 1
	for _, p := range n.peers {
		if n.counted(p) && fits(p) {
			k++
		}
	}
	return k >= n.majority
}

// pushCommit tells followers of the last decision when nothing follows that would.
func (n *Node) pushCommit() {
	if n.fuo.Offset != n.lead.end.Offset || n.now-n.lead.proposed < n.cfg.CommitPush {
		return
	}
	for _, p := range n.peers {
		if p.state == confirmed && p.pushed < n.fuo.Offset && p.sent == n.lead.end.Offset {
			n.writeCommit(p)
		}
	}
}

// writeCommit tells a follower how far everything is decided, and the chain up to there: it
// believes that as soon as its own log has the same.
func (n *Node) writeCommit(p *peer) bool {
	if !n.postLog(p, op{kind: opSmall}, rdmaio.Write, wordCommit, n.small(n.fuo.Offset, uint64(n.fuo.Chain))) {
		return false
	}
	p.pushed = n.fuo.Offset
	return true
}

// drop stops writing to a follower. With it may go the majority.
func (n *Node) drop(p *peer, why string) {
	was := p.state
	if was == unknown {
		return
	}
	p.forget()
	p.asked = 0 // permission is asked for again before anything is written to it
	p.recall()
	if was != lacksState {
		n.stats.Dropped++
		n.tell(Event{Kind: FollowerDropped, Peer: p.id, Reason: why})
	}
	if n.role == Candidate {
		n.goOnWithout(p, why)
		return
	}
	n.decide()
}

// recall drops the writes on their way to a peer's log, which nobody waits for any more. The peer's
// next grant does not admit them in any case.
func (p *peer) recall() {
	if !p.logOps.empty() {
		_ = p.log.Reset()
	}
}

// forget makes the peer unknown to this leader.
func (p *peer) forget() {
	p.state, p.voter, p.counts, p.admitting, p.parts, p.waiting = unknown, false, false, false, 0, 0
	p.sent, p.acked, p.pushed, p.pinnedSince, p.under, p.given, p.number = 0, 0, 0, 0, 0, 0, 0
	p.roundSent, p.roundAcked, p.lap = 0, 0, lap{}
}
