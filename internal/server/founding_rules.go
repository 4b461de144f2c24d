package server

import (
	"sync/atomic"
	"time"
)

// A new cluster begins with older rules (foundingBehaviour), under which a reset loses undelivered
// reports. So its first leader asks the other replicas which rules they know before it takes an
// order, and does not leave that to the next comparison of states.

// foundingPatience bounds the wait for their answers. A replica that is away does not keep the
// market closed: the rules are then raised when it comes.
const foundingPatience = time.Second

// founding is how far the leader of a new cluster has come with that.
type founding struct {
	due      bool
	answered *atomic.Bool // nil: nobody has been asked yet
}

// awaitsFirstRules tells whether the gateways of a new cluster must stay closed for now.
func (l *leadership) awaitsFirstRules(r *Replica, now int64) bool {
	f := &l.founding
	switch {
	case !f.due || r.twins == nil:
		return false
	case r.twins.knownByAll() > 0: // all have answered
	case f.answered == nil:
		f.answered = new(atomic.Bool)
		go r.twins.askAll(r.market.Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	f.due = false
	l.watchRules(r, now)
	return len(l.queue) > 0
}

// askAll asks the other voters once, behind a command.
func (s *stateCheck) askAll(command uint64, done *atomic.Bool) {
	defer done.Store(true)
	until := time.Now().Add(foundingPatience)
	for _, m := range s.cfg.OtherVoters() {
		if _, ok := s.ask(m.ID, s.cfg.Inner(m), command, until); !ok {
			return
		}
	}
}
