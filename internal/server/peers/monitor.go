package peers

import (
	"fmt"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// Replica is what a Monitor needs from its replica. Any goroutine may call the functions.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	// Status returns the last status that the loop has published; nil: none yet.
	Status func() *replicaapi.Status
	Hashes *Hashes
	Clock  *Clock // nil: the clocks are not followed
	// Plan is the schedule in this replica's file, and Tables what its tables have room for.
	Plan   *Plan
	Tables book.Bounds
	// MembersChanged reports whether the members are no longer those that founded the cluster.
	MembersChanged func() bool
	// HistoryAt returns when the history of a command began; zero: it is the first one. It may be
	// nil if there is only one.
	HistoryAt func(command uint64) time.Time
	// UseSecret takes the key of the proofs of passwords.
	UseSecret func(secret []byte)
	// Fail ends the replica.
	Fail func(error)
}

// Monitor asks the other replicas once a second for the hash of their state after the same command.
// Replicas that applied the same log and differ have a bug, or damaged memory. The difference is an
// alarm in the log, the status and the metrics. A replica that differs from a majority of the
// voters stops: it never leads, and nobody is answered from its state.
//
// Any goroutine may call the methods. A replica in virtual time has a nil Monitor; the methods that
// allow for that say so.
type Monitor struct {
	r      Replica
	cfg    *config.Config
	log    zerolog.Logger
	client *replicaapi.Client
	ticker ticker.Ticker
	secret proofSecret

	clockTicker   ticker.Ticker
	firstReadings firstReadings

	mu         sync.Mutex
	equalAt    uint64   // last command at which all that answered were equal
	known      [17]int  // by id: the newest rules version that its program knows
	differ     []int    // replicas whose state was another at the last comparison
	mismatches uint64   // comparisons with a difference
	answers    [17]bool // by id: the replica answered the last comparison

	timeSetAt    time.Time             // clocks that were asked for earlier do not count
	clocks       map[int]time.Duration // by replica: how far its clock is ahead of ours
	ahead, kept  map[int]int64         // by voter: see Readings
	clockProblem string                // as it was last logged

	settings      map[string]string   // hashes of ours
	otherSettings map[int][]string    // by replica: in which it differs
	tables        map[int]book.Bounds // by replica: what its tables have room for, when it answered last
	plans         [17]*Plan           // by id: the schedule in its file, when it answered last
}

const (
	// compareEvery is how often the other replicas are asked.
	compareEvery = time.Second
	// compareTimeout bounds the wait for a replica that has not applied the command yet;
	// compareRetry is the pause between two questions.
	compareTimeout = 200 * time.Millisecond
	compareRetry   = 5 * time.Millisecond
	// otherSiteTimeout is compareTimeout for a member that is some round trips behind.
	otherSiteTimeout = 700 * time.Millisecond
)

// New returns a Monitor that has asked nobody yet.
func New(r Replica) *Monitor {
	s := &Monitor{r: r, cfg: r.Config, log: r.Log, client: replicaapi.NewClient(replicaapi.MemberOptions(r.Config)),
		settings: r.Config.SharedSettings(), otherSettings: map[int][]string{},
		tables: map[int]book.Bounds{r.Config.ID: r.Tables}, clocks: map[int]time.Duration{},
		ahead: map[int]int64{}, kept: map[int]int64{}}
	s.plans[r.Config.ID] = r.Plan
	s.secret.path, s.secret.use = r.Config.Path("secret"), r.UseSecret
	return s
}

// Start begins to compare.
func (s *Monitor) Start() {
	s.ticker.Start(compareEvery, s.compare)
	if s.r.Clock != nil {
		s.followClocks()
		s.clockTicker.StartWhile(firstReadingsEvery, s.readFirstClocks)
	}
}

// Stop ends the comparisons. It is called once.
func (s *Monitor) Stop() {
	s.ticker.Stop()
	s.clockTicker.Stop()
}

// managed reports whether the rules in effect keep the reference data in the state.
func (s *Monitor) managed() bool {
	status := s.r.Status()
	return status != nil && status.Behaviour >= book.ReferenceBehaviour
}

// Answer returns what this replica tells another one about its state after a command. plan is the
// hash of the asking replica's schedule. false: the command is not applied yet, or too long ago.
func (s *Monitor) Answer(command uint64, plan string) (*replicaapi.StateHash, bool) {
	hash, ok := s.r.Hashes.At(command)
	if !ok {
		return nil, false
	}
	answer := &replicaapi.StateHash{Cluster: s.cfg.Cluster, Index: command, Hash: replicaapi.HashText(hash),
		Behaviour: int(book.KnownBehaviour()), Wall: HostTime(s.cfg).UnixNano(), Kept: s.keptTime(),
		Settings: s.shared(), Tables: s.r.Tables, Secret: s.secret.get(), History: new(s.historyAt(command))}
	if own := s.r.Plan; plan != "" && plan != own.Hash && !own.Silent {
		answer.Schedule = &own.Plan
	}
	return answer, true
}

// historyAt is the History of a replicaapi.StateHash.
func (s *Monitor) historyAt(command uint64) int64 {
	if s.r.HistoryAt != nil {
		if began := s.r.HistoryAt(command); !began.IsZero() {
			return began.UnixNano()
		}
	}
	return 0
}

// Learn takes all of another replica's answer but its hash. asked is when the question was sent.
func (s *Monitor) Learn(id int, answer *replicaapi.StateHash, asked time.Time) {
	s.hasTables(id, answer.Tables)
	s.hasPlan(id, answer)
	s.warnOfSecret(s.secret.offer(answer.Secret))
	s.knows(id, answer.Behaviour)
	s.noteClock(id, answer.Wall, answer.Kept, asked)
	s.compareSettings(id, answer.Settings)
}

// compare asks every other replica for its hash after the last command applied here. One that does
// not answer is passed over.
func (s *Monitor) compare() {
	own := s.r.Status()
	if own == nil || own.Commands == 0 {
		return
	}
	command, hashes := own.Commands, map[int]string{s.cfg.ID: own.StateHash}
	site := s.ownSite()
	var asking sync.WaitGroup // at once: a member that stands still takes no time from the others
	for _, m := range s.cfg.Others() {
		until := time.Now().Add(compareTimeout)
		if m.Site != site {
			until = time.Now().Add(otherSiteTimeout)
		}
		asking.Go(func() {
			h, ok := s.ask(m.ID, s.cfg.Inner(m), command, until)
			if !ok {
				s.ForgetProgram(m.ID)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.answers[m.ID] = ok
			if ok {
				hashes[m.ID] = h
			}
		})
	}
	asking.Wait()
	s.followClocks()
	if err := s.judge(command, hashes); err != nil {
		s.r.Fail(err)
	}
}

// ownSite is this replica's site by the list in effect, which its file may lack.
func (s *Monitor) ownSite() string {
	for _, m := range s.cfg.Current() {
		if m.ID == s.cfg.ID {
			return m.Site
		}
	}
	return ""
}

// ask returns a replica's hash after the command; a replica that has not applied it yet is asked
// again until the time is over.
func (s *Monitor) ask(id int, address string, command uint64, until time.Time) (hash string, ok bool) {
	for {
		var theirs replicaapi.StateHash
		asked := time.Now()
		question := fmt.Sprintf("%s?index=%d&schedule=%s", replicaapi.HashPath, command, s.r.Plan.Hash)
		status, err := s.client.Get(address, question, time.Until(until)+compareTimeout, &theirs)
		if err == nil && theirs.Cluster == s.cfg.Cluster && theirs.Index == command {
			if theirs.History != nil && *theirs.History != s.historyAt(command) {
				return "", false // after a takeover, the old site has other commands until it yields
			}
			s.Learn(id, &theirs, asked)
			return theirs.Hash, true
		}
		if status != fasthttp.StatusNotFound || !time.Now().Before(until) {
			return "", false
		}
		select {
		case <-time.After(compareRetry):
		case <-s.ticker.Stopping():
			return "", false
		}
	}
}

// judge compares the hashes after one command, by replica, this one's included. The error says
// that a majority agrees on another state than this replica's.
func (s *Monitor) judge(command uint64, hashes map[int]string) (err error) {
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
		s.log.Error().Ints("others", differ).Uint64("command", command).Str("hash",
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

// States returns the last command at which all replicas that answered were equal, those that differ
// now, and how many comparisons found a difference.
func (s *Monitor) States() (equalAt uint64, differ []int, mismatches uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.equalAt, s.differ, s.mismatches
}

// Forget drops what is known of a member that was removed, or has a new process. s may be nil.
func (s *Monitor) Forget(id int) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id], s.answers[id], s.plans[id] = 0, false, nil
	delete(s.tables, id)
	delete(s.clocks, id)
	delete(s.otherSettings, id)
	delete(s.ahead, id)
	delete(s.kept, id)
}

// Peer is what a Monitor knows of another member.
type Peer struct {
	ID             int
	Votes, Answers bool // Answers: it answered the last comparison
	// SettingsDiffer counts the settings in which it differs and must not.
	SettingsDiffer int
	// ClockAhead is how far its time of day is ahead of this replica's, if ClockKnown.
	ClockAhead time.Duration
	ClockKnown bool
}

// Peers lists the other members.
func (s *Monitor) Peers() (all []Peer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.cfg.Others() {
		ahead, known := s.clocks[m.ID]
		all = append(all, Peer{m.ID, m.Votes(), s.answers[m.ID], len(s.otherSettings[m.ID]), ahead, known})
	}
	return all
}
