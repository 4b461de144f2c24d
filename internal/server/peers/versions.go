package peers

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/planted"
)

// nonVoterRules is known to every program that accepts voter = false.
const nonVoterRules = 12

// knownBy returns the newest rules version that a member is known to know. So a member without a
// vote that is away holds back only later rules than nonVoterRules. So does any member after a
// change of members, which shuts out the programs before that. A host that joins needs these rules:
// its file has no sessions and accounts.
func (s *Monitor) knownBy(m config.Member) int {
	changed := s.r.MembersChanged() && !planted.Bug("a lost member holds back the rules of a host that joins")
	if changed || !m.Votes() && s.known[m.ID] == 0 {
		return max(s.known[m.ID], nonVoterRules)
	}
	return s.known[m.ID]
}

// KnownByAll returns the newest rules version that the programs of all replicas know; 0: a voter
// has not answered yet, or is away.
func (s *Monitor) KnownByAll() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := int(book.KnownBehaviour())
	for _, m := range s.cfg.Others() {
		known = min(known, s.knownBy(m))
	}
	return known
}

// Outdated names the replicas that are not known to know the newest rules version.
func (s *Monitor) Outdated() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []string
	for _, m := range s.cfg.Others() {
		if s.knownBy(m) < int(book.KnownBehaviour()) {
			all = append(all, fmt.Sprint("replica ", m.ID))
		}
	}
	if len(all) == 0 {
		return "all replicas have just reported their cluster version"
	}
	return strings.Join(all, ", ") + ": does not answer, or runs an older program"
}

func (s *Monitor) knows(id, version int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = max(version, 1)
}

// ForgetProgram is called for a replica that has died or does not answer: it may return with an
// older program, which could not follow newer rules. s may be nil.
func (s *Monitor) ForgetProgram(id int) {
	if s == nil || planted.Bug("a program is remembered over a restart") {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = 0
}

// foundingTimeout bounds AskAll. A replica that is away does not keep a new
// market closed: the rules are then raised when it comes.
const foundingTimeout = time.Second

// AskAll asks the other members once, about a command. Then it sets done.
func (s *Monitor) AskAll(command uint64, done *atomic.Bool) {
	defer done.Store(true)
	until := time.Now().Add(foundingTimeout)
	var asking sync.WaitGroup
	for _, m := range s.cfg.Others() {
		asking.Go(func() { s.ask(m.ID, s.cfg.Inner(m), command, until) })
	}
	asking.Wait()
}

// AssumeNewest takes the members without a vote that have not answered to run this program. In a
// new cluster they have no data and no clients yet, so they need not hold back the rules.
func (s *Monitor) AssumeNewest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.cfg.Others() {
		if !m.Votes() && s.known[m.ID] == 0 {
			s.known[m.ID] = int(book.KnownBehaviour())
		}
	}
}
