package server

import (
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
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
	case r.twins.knownByAll() == int(book.KnownBehaviour()): // all have answered
	case f.answered == nil:
		f.answered = new(atomic.Bool)
		go r.twins.askAll(r.market.Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	f.due = false
	r.twins.assumeNewest()
	l.watchRules(r, now)
	return len(l.queue) > 0
}

// askAll asks the other members once, behind a command.
func (s *stateCheck) askAll(command uint64, done *atomic.Bool) {
	defer done.Store(true)
	until := time.Now().Add(foundingPatience)
	var asking sync.WaitGroup
	for _, m := range s.cfg.Others() {
		asking.Go(func() { s.ask(m.ID, s.cfg.Inner(m), command, until) })
	}
	asking.Wait()
}

// assumeNewest takes the members without a vote that have not answered to run this program. In a
// new cluster they have no data and no clients yet, so they need not hold back the rules.
func (s *stateCheck) assumeNewest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.cfg.Others() {
		if !m.Votes() && s.known[m.ID] == 0 {
			s.known[m.ID] = int(book.KnownBehaviour())
		}
	}
}
