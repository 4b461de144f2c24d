package consensus

import "exchange/rdmaio"

// These methods serve an application whose followers pass requests to the leader. None of them
// allocates.

// Writer returns the member that may write this node's log, or 0 if there is none. That member is a
// leader or a candidate, and may be this node itself.
func (n *Node) Writer() rdmaio.NodeID {
	if n.role == Leader || n.role == Candidate {
		return n.cfg.Local
	}
	return n.holder
}

// Led reports whether this node has a leader: either it leads, or the member that may write its log
// (Writer) is alive and leads. The second result reports whether that member has published a higher
// commit offset than this node has.
func (n *Node) Led() (led, behind bool) {
	h := n.byID[n.Writer()]
	if h == nil {
		return n.role == Leader, false
	}
	return h.alive && h.published.flags&flagEstablished != 0, h.published.fuo > n.fuo.Offset
}

// Alive reports whether another member counts as alive. died reports whether the transport has
// reported the member's death.
func (n *Node) Alive(id rdmaio.NodeID) (alive, died bool) {
	p := n.byID[id]
	if p == nil {
		return false, false
	}
	return p.alive, !p.alive && p.died
}

// Silence returns for how long another member has shown no progress, in nanoseconds.
func (n *Node) Silence(id rdmaio.NodeID) int64 {
	if p := n.byID[id]; p != nil {
		return n.silence(p)
	}
	return 0
}

// PushCommit makes a leader write its commit offset to one follower, without waiting for
// Config.CommitPush. It returns false if this node is not the leader, if it is not replicating to
// that follower, if it has not yet sent the follower all committed entries, or if the WRITE cannot
// be posted.
func (n *Node) PushCommit(id rdmaio.NodeID) bool {
	p := n.byID[id]
	if n.role != Leader || p == nil || p.state != confirmed || p.sent < n.fuo.Offset {
		return false
	}
	if p.pushed < n.fuo.Offset && !n.writeCommit(p) {
		return false
	}
	n.pollCompletions() // a transport may hold requests back until it is polled
	return true
}
