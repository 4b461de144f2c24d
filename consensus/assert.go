package consensus

import "fmt"

// halt stops the node because an invariant is violated, so that its further actions cannot be
// trusted. It revokes all access to its log, so that no leader counts it. Its heartbeat counter
// stops, so that the other replicas see it fail.
func (n *Node) halt(format string, args ...any) {
	if n.err != nil {
		return
	}
	n.err = fmt.Errorf("consensus: replica %d stopped: "+format+"; start it again, it will rejoin and catch up",
		append([]any{n.cfg.Local}, args...)...)
	n.stepDown("stopped")
	for _, p := range n.peers {
		_ = p.log.ModifyAccess(0)
	}
	n.voter = false
	n.empty = true
	n.reason = n.err.Error()
	n.publish()
	n.emit(Event{Kind: Stopped, Reason: n.reason})
}

// Err returns the reason why the node stopped, or nil. A stopped node does nothing. End the
// process, and start it again with Config.Learner, so that it catches up before it votes.
func (n *Node) Err() error { return n.err }

// checkInvariants runs in each Poll, and stops the node if an invariant is violated. It checks that
// the log positions are in order: applied, returned by Next (n.handed), committed (n.fuo), and the
// log's end. It also checks the rules for the proposal number in this log's header.
func (n *Node) checkInvariants() {
	end := n.fuo.Offset
	if n.role == Leader {
		end = n.lead.end.Offset
	}
	m := load(n.log.region, wordMinProposal)
	switch {
	case n.applied.Offset > n.handed.Offset || n.handed.Offset > n.fuo.Offset || n.fuo.Offset > end:
		n.halt("invariant violated: applied %d <= handed %d <= committed %d <= end %d",
			n.applied.Offset, n.handed.Offset, n.fuo.Offset, end)
	case m < n.promised:
		n.halt("the proposal number in this log's header fell from %d to %d", n.promised, m)
	case n.role == Leader && n.lead.unplaced && n.lead.end.Offset > n.fuo.Offset:
		n.halt("entries up to offset %d were proposed under number %d before a majority had it",
			n.lead.end.Offset, n.lead.proposal)
	case n.role == Leader && m != n.lead.proposal:
		n.halt("this replica leads with number %d, but its log's header has %d: another replica has written it",
			n.lead.proposal, m)
	}
}
