package consensus

import "exchange/rdmaio"

// A leader may have been replaced without knowing it. To find that out without an entry in the log,
// it WRITEs its commit offset to its followers' logs again. Such a WRITE needs the same permission
// as the WRITE of an entry. So if a majority accepts it, no other leader had committed anything
// beyond this leader's log when the WRITE was posted.

// Reconfirm begins a check that this node is still the leader. Pass the returned round to
// Reconfirmed.
func (n *Node) Reconfirm() (round uint64) {
	n.round++
	return n.round
}

// Reconfirmed reports whether a majority has accepted a WRITE of this leader since Reconfirm
// returned the given round. If the method CaughtUp also returns true, the method Decided then
// covers everything that any leader had committed before that call of Reconfirm.
//
// Reconfirmed posts the WRITEs itself, so call it after each Poll until it returns true or the node
// no longer leads. Rounds that wait at the same time share their WRITEs.
func (n *Node) Reconfirmed(round uint64) bool {
	if n.role != Leader {
		return false
	}
	for _, p := range n.peers {
		if p.state == confirmed && p.roundAcked < round && p.roundSent <= p.roundAcked && p.sent >= n.fuo.Offset &&
			n.postLog(p, op{kind: opReconfirm, arg: n.round}, rdmaio.Write, wordCommit,
				n.inlineWords(n.fuo.Offset, uint64(n.fuo.Chain))) {
			p.roundSent, p.pushed = n.round, n.fuo.Offset
		}
	}
	n.pollCompletions()
	return n.role == Leader && n.quorum(func(p *peer) bool { return p.roundAcked >= round })
}
