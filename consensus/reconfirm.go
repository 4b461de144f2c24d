package consensus

import "exchange/rdmaio"

// A leader may have been replaced without knowing it. To find out without an entry in the log, it
// WRITEs its commit offset to its followers' logs again. Such a WRITE needs the same permission as
// that of an entry. So if a majority takes it, no other leader had decided anything beyond this
// leader's log when the WRITE was posted.

// Reconfirm begins a round of that check, and returns its number for Reconfirmed.
func (n *Node) Reconfirm() (round uint64) {
	n.round++
	return n.round
}

// Reconfirmed tells whether a majority has followed this leader since the round began. If the
// leader is also CaughtUp, Decided then covers all that any leader had decided before the round.
// Call it after each Poll until it is true or the node no longer leads: it posts the WRITEs. Rounds
// that wait at the same time share them.
func (n *Node) Reconfirmed(round uint64) bool {
	if n.role != Leader {
		return false
	}
	for _, p := range n.peers {
		if p.state == confirmed && p.roundAcked < round && p.roundSent <= p.roundAcked && p.sent >= n.fuo.Offset &&
			n.postLog(p, op{kind: opReconfirm, arg: n.round}, rdmaio.Write, wordCommit, n.small(n.fuo.Offset, uint64(n.fuo.Chain))) {
			p.roundSent, p.pushed = n.round, n.fuo.Offset
		}
	}
	n.complete()
	return n.role == Leader && n.quorum(func(p *peer) bool { return p.roundAcked >= round })
}
