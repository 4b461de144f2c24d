package consensus

import (
	"fmt"
	"slices"
	"time"
)

// A firewall may let a replica READ a peer that cannot WRITE back to it. That replica sees a
// majority, and others see it alive, but it gets no answers. Two rules keep it from blocking a
// majority whose members reach each other:
//
//  1. A candidate that is not elected for a long time publishes that it cannot lead.
//  2. A follower becomes a candidate if its leader makes no entry durable for a long time, and
//     there is a sign that the leader's connections are the cause.
//
// Both rules only change who tries to lead. Safety rests on the write permissions, and so holds
// whenever any voter becomes a candidate or gives up.

const (
	// unelectedAfter is the time of rule 1, on top of the failure timeout and some round trips.
	unelectedAfter = int64(time.Second)
	// notDurableAfter is the time of rule 2. A busy disk can take a second or two for one sync.
	notDurableAfter = int64(5 * time.Second)
)

// oneWayWatch is a node's state for the rules in this file.
type oneWayWatch struct {
	// unelected is set by rule 1. It lasts until the node leads, or grants write permission.
	unelected bool
	stoodAt   int64 // when the node became a candidate; 0 if it is none
	durable   uint64
	durableAt int64  // when the durable index last rose, or no stored entry waited for it
	committed uint64 // the end of the committed entries in this log at durableAt
}

// watchCandidacy applies rule 1.
func (n *Node) watchCandidacy() {
	w := &n.oneWay
	switch {
	case n.role != Candidate || n.lead.phase != phaseAsk:
		w.stoodAt = 0
		w.unelected = w.unelected && n.role == Follower && n.holder == n.cfg.Local
	case w.stoodAt == 0:
		w.stoodAt = n.now
	case n.now-w.stoodAt > unelectedAfter+n.handOverTime():
		w.unelected = true
	}
}

// replaceUnheardLeader applies rule 2. The sign is that this node cannot reach the leader to report
// its disk's progress, or that a live voter does not follow that leader. A voter that has lost its
// leader may still name it, but then lacks entries that were committed long ago.
func (n *Node) replaceUnheardLeader() {
	w, h := &n.oneWay, n.byID[n.holder]
	if h == nil || n.noQuorum || n.cfg.DiskCopies < 2 || n.stored <= n.durable || w.durable != n.durable {
		w.durable, w.durableAt, w.committed = n.durable, n.now, n.fuo.Offset
		return
	}
	if n.now-max(w.durableAt, n.grantedAt) < notDurableAfter {
		return
	}
	due := w.committed
	w.durableAt, w.committed = n.now, n.fuo.Offset
	leftOut := func(p *peer) bool {
		follows := p.published.holder == uint64(h.id) && p.published.fuo >= due
		return p.alive && n.seated(p.id) && p.published.flags&flagEmpty == 0 && !follows
	}
	if !h.alive || slices.ContainsFunc(n.peers, leftOut) {
		n.standFor(causeSilent, fmt.Sprintf("replica %d makes no entry durable, and is not connected to all voters", h.id))
		n.lead.summonedUntil = n.now + n.handOverTime()
	}
}
