package replica

// Over TCP, a follower saves wake-ups in the exchange of the disks' indexes (consensus has the
// protocol, in disks_replies.go):
//
//  1. After a sync, the journal's writer sends the stored index to the leader itself. The loop has
//     nothing to do then, and sleeps on.
//  2. If nobody waits for this follower's output, the durable index comes with the next entry.

// chooseReplies determines which of these savings are possible now. The loop calls it after each
// iteration.
func (r *Replica) chooseReplies() {
	g := &r.gate
	follows := g.policy == policyDisk && r.haveState && !g.relies && !r.lead.active
	r.node.SetUnhurried(follows && r.mayLag.Load() && !r.clientsWait())
	node := r.node
	if !follows || g.full { // a loop that waits for room in the journal must be woken
		node = nil
	}
	if r.reporter.Load() != node {
		r.reporter.Store(node)
	}
}

// synced is called by the journal's writer after each sync, and when the journal has failed.
func (s *storage) synced() {
	node := s.r.reporter.Load()
	if node == nil || s.journal.Err() != nil || !node.ReportStored(s.counted()) {
		s.r.Wake()
	}
}

// askMayLag keeps the answer of ExtendedApplication.MayLag for the loop, which must not wait for
// the application's locks.
func (r *Replica) askMayLag() {
	r.mayLag.Store(r.reporter.Load() != nil && r.extended != nil && r.extended.MayLag())
}
