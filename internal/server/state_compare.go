package server

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// stateCheck compares the hash of this replica's state with the others' at the same command, once a
// second. Replicas that applied the same log and differ have a fault in the program or in memory:
// the difference is an alarm in the log, the status and the metrics, and a replica that differs
// from a majority of the voters stops: it never leads, and nobody is answered from its state.
type stateCheck struct {
	cfg *config.Config
	log zerolog.Logger
	// own gives the last command applied here and the hash behind it.
	own func() (command uint64, hash string)
	// managed tells whether the reference data is state; it may be nil.
	managed func() bool
	// stop ends this replica.
	stop    func(error)
	time    *timeOfDay // nil: the clocks are not followed
	client  *replicaapi.Client
	members *members
	ticker  ticker.Ticker
	secret  proofSecret

	mu         sync.Mutex
	equalAt    uint64                // last command at which all that answered were equal
	known      [17]int               // by id; by replica: the newest behaviour that its program knows
	jumped     bool                  // the time is not that of this host's clock
	differ     []int                 // replicas whose state was another at the last comparison
	mismatches uint64                // comparisons with a difference
	answers    [17]bool              // by id: the replica answered the last comparison
	clocks     map[int]time.Duration // by replica: how far its time of day is ahead of ours
	ahead      map[int]int64         // by voter: and ahead of our monotonic clock, ns

	settings      map[string]string   // hashes of ours
	otherSettings map[int][]string    // by replica: in which it differs
	tables        map[int]book.Bounds // by replica: what its tables have room for, when it answered last
	plan          *hashedPlan         // the schedule in our file
	plans         [17]*hashedPlan     // by id: the schedule in its file, when it answered last
}

const (
	stateCheckEvery = time.Second
	// stateCheckPatience bounds the wait for a replica that has not applied the command yet;
	// stateCheckRetry is the pause between two questions.
	stateCheckPatience = 200 * time.Millisecond
	stateCheckRetry    = 5 * time.Millisecond
	// clockDoubt is how long an answer may take that the clocks are compared by.
	clockDoubt = 50 * time.Millisecond
)

func newStateCheck(r *Replica) *stateCheck {
	own := func() (uint64, string) {
		if s := r.status.Load(); s != nil {
			return s.Commands, s.StateHash
		}
		return 0, ""
	}
	s := &stateCheck{cfg: r.cfg, log: r.log, own: own, stop: r.fail, managed: r.managed, members: &r.members,
		settings: r.cfg.SharedSettings(), otherSettings: map[int][]string{},
		tables: map[int]book.Bounds{r.cfg.ID: r.host.limits.Bounds()},
		time:   r.time, clocks: map[int]time.Duration{}, ahead: map[int]int64{}}
	s.plan, s.plans[r.cfg.ID] = r.plan, r.plan
	s.client = replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
	return s
}

// nonVoterBehaviour is known to every program that accepts voter = false.
const nonVoterBehaviour = 12

// knownBy is the newest behaviour that a member is known to know. So a member without a vote that
// is away holds back only later rules than nonVoterBehaviour. So does any member after a change of
// members, which shuts out the programs before that. A host that joins needs these rules: its file
// has no sessions and accounts.
func (s *stateCheck) knownBy(m config.Member) int {
	changed := s.members != nil && s.members.version() > 0 && !planted("a lost member holds back the rules of a host that joins")
	if changed || !m.Votes() && s.known[m.ID] == 0 {
		return max(s.known[m.ID], nonVoterBehaviour)
	}
	return s.known[m.ID]
}

// knownByAll is the newest behaviour that the programs of all replicas know; 0: a voter has not
// answered yet, or is away.
func (s *stateCheck) knownByAll() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := int(book.KnownBehaviour())
	for _, m := range s.cfg.Others() {
		known = min(known, s.knownBy(m))
	}
	return known
}

// unknowing names the replicas that are not known to know the newest behaviour.
func (s *stateCheck) unknowing() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []string
	for _, m := range s.cfg.Others() {
		if s.knownBy(m) < int(book.KnownBehaviour()) {
			all = append(all, fmt.Sprint("replica ", m.ID))
		}
	}
	if len(all) == 0 {
		return "all replicas have just said which behaviour they know"
	}
	return strings.Join(all, ", ") + ": does not answer, or runs an older program"
}

// compare asks every other replica for its hash behind the last command applied here. One that does
// not answer is passed over.
func (s *stateCheck) compare() {
	command, hash := s.own()
	if command == 0 {
		return
	}
	hashes := map[int]string{s.cfg.ID: hash}
	until := time.Now().Add(stateCheckPatience)
	var asking sync.WaitGroup // at once: a member that stands still takes no time from the others
	for _, m := range s.cfg.Others() {
		asking.Go(func() {
			h, ok := s.ask(m.ID, s.cfg.Inner(m), command, until)
			if !ok {
				s.forgetProgram(m.ID)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.answers[m.ID] = ok; ok {
				hashes[m.ID] = h
			}
		})
	}
	asking.Wait()
	s.followClocks()
	if err := s.judge(command, hashes); err != nil {
		s.stop(err)
	}
}

// ask gives a replica's hash behind the command; a replica that has not applied it yet is asked
// again until the time is over.
func (s *stateCheck) ask(id int, address string, command uint64, until time.Time) (hash string, ok bool) {
	for {
		var theirs replicaapi.StateHash
		asked := time.Now()
		question := fmt.Sprintf("%s?index=%d&schedule=%s", replicaapi.HashPath, command, s.plan.hash)
		status, err := s.client.Get(address, question, time.Until(until)+stateCheckPatience, &theirs)
		if err == nil && theirs.Cluster == s.cfg.Cluster && theirs.Index == command {
			s.hasTables(id, theirs.Tables)
			s.hasPlan(id, &theirs)
			s.warnOfSecret(s.secret.offer(theirs.Secret))
			s.knows(id, theirs.Behaviour)
			s.compareClocks(id, theirs.Wall, asked, time.Now())
			s.compareSettings(id, theirs.Settings)
			return theirs.Hash, true
		}
		if status != fasthttp.StatusNotFound || !time.Now().Before(until) {
			return "", false
		}
		select {
		case <-time.After(stateCheckRetry):
		case <-s.ticker.Stopping():
			return "", false
		}
	}
}

func (s *stateCheck) knows(id, behaviour int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = max(behaviour, 1)
}

// forgetProgram is called for a replica that has died or does not answer: it may return with an
// older program, which could not follow newer rules.
func (s *stateCheck) forgetProgram(id int) {
	if s == nil || planted("a program is remembered over a restart") {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id] = 0
}

// compareClocks notes how far another replica's time of day is ahead of ours: its answer is from
// the middle between the question and the answer, give or take half of that time. One that took
// long says too little.
func (s *stateCheck) compareClocks(id int, wall int64, asked, answered time.Time) {
	if wall == 0 || answered.Sub(asked) > clockDoubt {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clocks[id] = replicaapi.ClockOffset(wall, asked, answered)
	if s.ahead != nil && s.cfg.Seats().Has(id) {
		s.ahead[id] = wall - (monotonic() - int64(time.Since(asked)/2))
	}
}

// followClocks takes the time of day from the clocks of a majority.
func (s *stateCheck) followClocks() {
	if s.time == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	own := clockAhead() + clockError(s.cfg)
	seats := s.cfg.Seats()
	maps.DeleteFunc(s.ahead, func(id int, _ int64) bool { return !seats.Has(id) })
	jumped := s.time.follow(own, seats.Has(s.cfg.ID), slices.Collect(maps.Values(s.ahead)), seats.Majority()) && s.time.agreed.Load()
	if jumped && !s.jumped {
		s.log.Error().Int("replica", s.cfg.ID).Dur("ahead", time.Duration(own-s.time.ahead.Load())).
			Msg("this host's clock differs from those of the other replicas; set it. Meanwhile this replica keeps the time without it")
	} else if !jumped && s.jumped {
		s.log.Info().Int("replica", s.cfg.ID).Msg("this host's clock agrees with those of the other replicas again")
	}
	s.jumped = jumped
}

// judge compares the hashes behind one command, by replica, this one's included. The error says
// that a majority agrees on another state than this replica's.
func (s *stateCheck) judge(command uint64, hashes map[int]string) (err error) {
	own := hashes[s.cfg.ID]
	var differ []int
	votes := map[string]int{}
	for _, m := range s.cfg.Current() {
		h, answered := hashes[m.ID]
		if !answered {
			continue
		}
		if m.Votes() {
			votes[h]++
		}
		if h != own {
			differ = append(differ, m.ID)
		}
	}
	s.mu.Lock()
	fresh := len(differ) > 0 && len(s.differ) == 0
	s.differ = differ
	if len(differ) > 0 {
		s.mismatches++
	} else if len(hashes) > 1 {
		s.equalAt = command
	}
	equalAt := s.equalAt
	s.mu.Unlock()
	if fresh {
		s.log.Error().Int("replica", s.cfg.ID).Ints("others", differ).Uint64("command", command).Str("hash",
			own).Interface("hashes", hashes).
			Uint64("equal_at", equalAt).Msg("replicas have different states after the same command; keep their directories and logs")
	}
	for h, n := range votes {
		if h != own && n >= s.cfg.Seats().Majority() {
			return fmt.Errorf("replica %d stops: its state differs from that of %d of the %d replicas after command %d (hash %s instead of %s); "+
				"the others continue. Keep its log, then start it again: it gets the state of another replica",
				s.cfg.ID, n, s.cfg.Seats().Count(), command, own, h)
		}
	}
	return nil
}

// status gives the last command at which all replicas that answered were equal, those that differ
// now, and how many comparisons found a difference.
func (s *stateCheck) status() (equalAt uint64, differ []int, mismatches uint64) {
	if s == nil {
		return 0, nil, 0 // nothing is compared
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.equalAt, s.differ, s.mismatches
}
