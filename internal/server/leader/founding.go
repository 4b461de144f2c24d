package leader

import "sync/atomic"

// The limits and the schedule of a new market depend on the other replicas' files. The regular
// comparison of states would tell the first leader about them only after the first orders. So that
// leader asks the other replicas at once.

// founding tracks that question of a new cluster's first leader.
type founding struct {
	due      bool
	answered *atomic.Bool // nil if the replicas are to be asked; true once they have answered or timed out
}

// awaitsOtherFiles reports whether a new market must stay closed, because the other replicas may
// still answer, or because their answers have lowered its limits.
func (l *Leader) awaitsOtherFiles() bool {
	f, m := &l.founding, l.r.Market()
	switch {
	case !f.due || l.r.Peers() == nil:
		return false
	case l.r.Peers().KnownByAll() != 0: // all replicas have answered already
	case f.answered == nil:
		f.answered = new(atomic.Bool)
		go l.r.Peers().AskAll(m.Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	f.due = false
	l.watchBounds()
	l.asked = m.Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}
