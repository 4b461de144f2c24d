package consensus

import "exchange/rdmaio"

// What an application needs whose followers pass requests to the leader. Nothing here allocates.

// Writer is the member that may write this node's log: the leader, or a candidate. It is this node
// if that leads or stands; 0: none.
func (n *Node) Writer() rdmaio.NodeID {
	if n.role == Leader || n.role == Candidate {
		return n.cfg.Local
	}
	return n.holder
}

// Led tells whether this node leads, or its Writer is alive and leads. behind: when that leader was
// last read, it had decided more than this node knows of.
func (n *Node) Led() (led, behind bool) {
	h := n.byID[n.Writer()]
	if h == nil {
		return n.role == Leader, false
	}
	return h.alive && h.fresh.flags&flagEstablished != 0, h.fresh.fuo > n.fuo.Offset
}

// Alive tells whether another member shows signs of life. died: the fabric has reported its death.
func (n *Node) Alive(id rdmaio.NodeID) (alive, died bool) {
	p := n.byID[id]
	if p == nil {
		return false, false
	}
	return p.alive, !p.alive && p.died
}

// PushCommit makes a leader write to one follower how far the log is decided, without waiting for
// Config.CommitPush. false: nothing was written, because the follower is not confirmed or its queue
// is full.
func (n *Node) PushCommit(id rdmaio.NodeID) bool {
	p := n.byID[id]
	if n.role != Leader || p == nil || p.state != confirmed || p.sent < n.fuo.Offset {
		return false
	}
	if p.pushed < n.fuo.Offset && !n.writeCommit(p) {
		return false
	}
	n.complete() // a provider may keep requests until it is polled
	return true
}
