package sim

import "exchange/rdmaio"

// This file has the faults that affect only one pair, while the link between the two processes
// keeps working.

// Break puts the owner's end of a ready pair into StateError, even if no request is in flight. A
// real transport does this when its pings get no answer. Outstanding requests complete as after any
// other failure, and WRITEs may still reach the peer's memory. Break reports whether the pair was
// ready.
func (n *Network) Break(owner, peer rdmaio.NodeID, pd rdmaio.PD) bool {
	q := n.ready(owner, peer, pd)
	if q == nil {
		return false
	}
	q.fail(rdmaio.RetryExceeded)
	return true
}

// LoseCompletions lets the owner's requests reach the peer, but drops their answers. The pair then
// fails after Config.RetryTime. LoseCompletions does nothing and returns false if the pair is not
// ready, if no request is in flight, or if the peer has already refused a request.
func (n *Network) LoseCompletions(owner, peer rdmaio.NodeID, pd rdmaio.PD) bool {
	q := n.ready(owner, peer, pd)
	if q == nil || q.answered == q.tail || q.refused {
		return false
	}
	q.gen++ // cancels the pair's scheduled steps, including the answers
	q.answering, q.placing, q.retryArmed = true, false, false
	if q.placed != q.tail {
		n.schedulePlacing(q, q.at(q.placed).due)
	}
	n.armRetry(q, max(q.at(q.answered).deadline, q.lastAnswered+n.cfg.RetryTime))
	return true
}

// ready returns the owner's end of a pair, or nil if that end is not ready.
func (n *Network) ready(owner, peer rdmaio.NodeID, pd rdmaio.PD) *QueuePair {
	p := n.procs[owner]
	if p == nil || p.dead {
		return nil
	}
	if q := p.pairs[peer][pd]; q != nil && q.state == rdmaio.StateReady {
		return q
	}
	return nil
}
