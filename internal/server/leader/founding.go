package leader

import (
	"sync/atomic"

	"exchange/book"
)

// A new cluster begins with older rules (foundingRules), under which a reset loses undelivered
// reports. So its first leader asks the other replicas which rules they know before it takes an
// order, and does not leave that to the next comparison of states.

// founding is how far the leader of a new cluster has come with that.
type founding struct {
	due      bool
	answered *atomic.Bool // nil: nobody has been asked yet
}

// awaitsFirstRules reports whether the gateways of a new cluster must stay closed for now.
func (l *Leader) awaitsFirstRules(now int64) bool {
	f := &l.founding
	switch {
	case !f.due || l.r.Peers() == nil:
		return false
	case l.r.Peers().KnownByAll() == int(book.KnownBehaviour()): // all have answered
	case f.answered == nil:
		f.answered = new(atomic.Bool)
		go l.r.Peers().AskAll(l.r.Market().Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	f.due = false
	l.r.Peers().AssumeNewest()
	l.watchRules(now)
	return len(l.queue) > 0
}
