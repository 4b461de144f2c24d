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

// nonVoterRules is a cluster version that every release with support for non-voters knows.
const nonVoterRules = 12

// knownBy returns the newest cluster version that a member certainly supports. The caller must hold
// s.mu.
//
// Two kinds of member are known to support nonVoterRules even if they do not answer. The first is a
// non-voter. The second is any member once the list of members has changed, because older releases
// cannot follow such a change. So these members do not keep the cluster version below nonVoterRules
// while they are down. A host that joins needs that version: its configuration file has no sessions
// and accounts, so they must come from the replicated state.
func (s *Monitor) knownBy(m config.Member) int {
	changed := s.r.MembersChanged() && !planted.Bug("a lost member holds back the rules of a host that joins")
	if changed || !m.Votes() && s.known[m.ID] == 0 {
		return max(s.known[m.ID], nonVoterRules)
	}
	return s.known[m.ID]
}

// KnownByAll returns the newest cluster version that all replicas certainly support. It returns 0
// if nothing is known about a member's version, for example because a voter has not answered yet.
func (s *Monitor) KnownByAll() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := int(book.KnownBehaviour())
	for _, m := range s.cfg.Others() {
		known = min(known, s.knownBy(m))
	}
	return known
}

// Outdated returns a message that names the replicas which may not support the newest cluster
// version.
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

func (s *Monitor) noteVersion(id, version int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = max(version, 1)
}

// ForgetProgram forgets which cluster version a replica supports. It is called when that replica
// has died or does not answer, because it may return with an older program. s may be nil.
func (s *Monitor) ForgetProgram(id int) {
	if s == nil || planted.Bug("a program is remembered over a restart") {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = 0
}

// foundingTimeout is how long AskAll repeats its requests. The timeout prevents a replica that is
// down from keeping a new market closed. In that case the cluster version is raised later, when
// that replica starts.
const foundingTimeout = time.Second

// AskAll requests the state hash after a command from all other members, in order to learn their
// cluster versions from the answers. It sets the given flag when all requests have ended.
func (s *Monitor) AskAll(command uint64, done *atomic.Bool) {
	defer done.Store(true)
	until := time.Now().Add(foundingTimeout)
	var asking sync.WaitGroup
	for _, m := range s.cfg.Others() {
		asking.Go(func() { s.ask(m.ID, s.cfg.Inner(m), command, until) })
	}
	asking.Wait()
}

// AssumeNewest assumes that the non-voters which have not answered run the same program as this
// replica. It is for a new cluster, in which they have no data and no clients yet, and so need not
// hold back the cluster version.
func (s *Monitor) AssumeNewest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.cfg.Others() {
		if !m.Votes() && s.known[m.ID] == 0 {
			s.known[m.ID] = int(book.KnownBehaviour())
		}
	}
}
