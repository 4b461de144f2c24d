package peers

import (
	"fmt"
	"sync"
	"sync/atomic"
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
	// Status returns the last status that the loop has published, or nil if there is none yet.
	Status func() *replicaapi.Status
	Hashes *Hashes
	Clock  *Clock // nil if the replica does not follow the other clocks
	// Plan is the trading schedule in this replica's configuration file. Tables says how many
	// orders and client order ids this replica's tables can hold.
	Plan   *Plan
	Tables book.Bounds
	// HistoryAt returns the start time of the history to which a command belongs. A new history
	// begins with each restore, forced recovery or takeover. HistoryAt returns the zero time for
	// the cluster's first history, and may be nil if there is only one history.
	HistoryAt func(command uint64) time.Time
	// EpochID identifies the epoch that the replica runs in, and returns 0 between two epochs. It
	// may be nil if there is only one epoch.
	EpochID func() uint64
	// LacksRoom reports whether this replica's disk is short of space. It may be nil.
	LacksRoom func() bool
	// MakesStatements reports whether this replica is still making its statements. It may be nil.
	MakesStatements func() bool
	// UseSecret gives the gateway the key for its proofs that a password was checked (see
	// proofSecret).
	UseSecret func(secret []byte)
	// Fail stops the replica with an error.
	Fail func(error)
}

// Monitor asks the other replicas once a second for their state hash after the last command that
// this replica has applied. Their answers also carry their clocks, cluster versions and settings.
// If replicas have applied the same log and their states differ, the cause is a bug or damaged
// memory. The server log, the status and the metrics then raise an alarm. A replica that differs
// from a majority of the voters stops, so that it never leads or answers clients from its wrong
// state.
//
// Any goroutine may call the methods. A simulated replica has a nil Monitor, and the methods that
// allow a nil receiver say so.
type Monitor struct {
	Bridges       Bridges
	bridgesTicker ticker.Ticker

	r      Replica
	cfg    *config.Config
	log    zerolog.Logger
	client *replicaapi.Client
	ticker ticker.Ticker
	secret proofSecret

	clockTicker   ticker.Ticker
	firstReadings firstReadings
	disksFull     atomic.Bool

	mu         sync.Mutex
	equalAt    uint64   // the last command at which all replicas that answered were equal
	known      [17]int  // by replica id: the newest cluster version that it is taken to support, or 0
	differ     []int    // the replicas whose state differed at the last comparison
	mismatches uint64   // the number of comparisons that found a difference
	answers    [17]bool // by replica id: whether it answered the last comparison

	// timeSetAt is when an operator last set the market's time (TimeWasSet). Clock readings that
	// were requested earlier may be out of date, so they are not stored in s.ahead and s.kept.
	timeSetAt time.Time
	clocks    map[int]time.Duration // by replica id: how far its clock is ahead of ours
	// ahead and kept have two clock offsets for each voter, by id. ahead is for the clock of the
	// voter's host, and kept is for the time that the voter's Clock keeps (see Readings).
	ahead, kept  map[int]int64
	clockProblem string // the problem that logClocks found last, or "" if it found none

	settings      map[string]string   // the hashes of this replica's settings, by name
	otherSettings map[int][]string    // by replica id: the settings in which it differs
	tables        map[int]book.Bounds // by replica id: its table sizes in its last answer
	disks         [17]voterDisk       // by replica id: whether it lacked room in its last answer
	plans         [17]*Plan           // by replica id: the schedule in its configuration file, or nil if unknown
	noStatements  [17]bool            // by replica id: whether it makes its statements, or does not answer
}

const (
	// compareEvery is how often the states are compared.
	compareEvery = time.Second
	// compareTimeout is for how long a comparison repeats its request to a replica that has not
	// applied the command yet. The last request may take as long again. compareRetry is the pause
	// between two requests.
	compareTimeout = 200 * time.Millisecond
	compareRetry   = 5 * time.Millisecond
	// otherSiteTimeout is for how long the request is repeated to a member at another site, which
	// applies commands a few round trips later.
	otherSiteTimeout = 700 * time.Millisecond
)

// New returns a Monitor. It sends no regular requests until Start is called.
func New(r Replica) *Monitor {
	s := &Monitor{r: r, cfg: r.Config, log: r.Log, client: replicaapi.NewClient(replicaapi.MemberOptions(r.Config)),
		tables: map[int]book.Bounds{r.Config.ID: r.Tables}, clocks: map[int]time.Duration{},
		ahead: map[int]int64{}, kept: map[int]int64{}, otherSettings: map[int][]string{}}
	s.Reloaded(r.Config.SharedSettings())
	s.plans[r.Config.ID] = r.Plan
	s.secret.path, s.secret.use = r.Config.Path("secret"), r.UseSecret
	s.Bridges.path, s.Bridges.now = r.Config.Path("bridges"), s.marketTime
	return s
}

// Start starts the goroutines that compare states, read clocks, and save the bridges' reports.
func (s *Monitor) Start() {
	s.keepBridges()
	s.ticker.Start(compareEvery, s.compare)
	if s.r.Clock != nil {
		s.followClocks()
		s.clockTicker.StartWhile(firstReadingsEvery, s.readFirstClocks)
	}
}

// Stop ends the goroutines that Start has started. It must be called only once.
func (s *Monitor) Stop() {
	s.ticker.Stop()
	s.clockTicker.Stop()
	s.bridgesTicker.Stop()
}

// Answer returns this replica's answer to another replica's request for the state hash after a
// command. The parameter plan is the hash of the requester's schedule. The answer includes this
// replica's schedule only if the two schedules differ. Answer returns false if the command has not
// been applied yet, or if its hash is no longer kept.
func (s *Monitor) Answer(command uint64, plan string) (*replicaapi.StateHash, bool) {
	hash, ok := s.r.Hashes.At(command)
	if !ok {
		return nil, false
	}
	answer := &replicaapi.StateHash{Cluster: s.cfg.Cluster, Index: command, Hash: replicaapi.HashText(hash),
		ClusterVersion: book.NewestVersion, Wall: HostTime(s.cfg).UnixNano(), Kept: s.keptTime(),
		Settings: s.shared(), Tables: s.r.Tables, Secret: s.secret.get(), History: s.historyAt(command),
		EpochID: s.epochID(), Bridges: s.Bridges.all(), LacksRoom: s.lacksRoom(), MakesStatements: s.makesStatements()}
	if own := s.r.Plan; plan != "" && plan != own.Hash && !own.Silent {
		answer.Schedule = &own.Plan
	}
	return answer, true
}

func (s *Monitor) epochID() uint64 {
	if s.r.EpochID == nil {
		return 1
	}
	return s.r.EpochID()
}

// sharesEpoch reports whether the sender of an answer runs in this replica's epoch. Only then must
// their states be equal: a new epoch may continue without entries that were applied but never
// acknowledged.
func (s *Monitor) sharesEpoch(theirs *replicaapi.StateHash) bool {
	return theirs.EpochID != 0 && theirs.EpochID == s.epochID()
}

// historyAt returns the time of the last restore, forced recovery or takeover before a command, in
// ns since the Unix epoch. It returns 0 if there was none.
func (s *Monitor) historyAt(command uint64) int64 {
	if s.r.HistoryAt != nil {
		if began := s.r.HistoryAt(command); !began.IsZero() {
			return began.UnixNano()
		}
	}
	return 0
}

// Learn stores what another replica's answer says about its table sizes, disk, schedule, secret,
// cluster version, clocks, settings and bridges. The last argument is when the request was sent.
func (s *Monitor) Learn(id int, answer *replicaapi.StateHash, asked time.Time) {
	s.Bridges.merge(answer.Bridges...)
	s.noteTables(id, answer.Tables)
	s.noteDisk(id, answer.LacksRoom, asked)
	s.noteStatements(id, !answer.MakesStatements)
	s.notePlan(id, answer)
	s.warnOfSecret(s.secret.offer(answer.Secret))
	s.noteVersion(id, answer.ClusterVersion)
	s.noteClock(id, answer.Wall, answer.Kept, asked)
	s.compareSettings(id, answer.Settings)
}

// compare asks every other replica for its state hash after the last command that this replica has
// applied, and compares the hashes. A replica that does not answer is skipped.
func (s *Monitor) compare() {
	// The hash in the status may be 100 ms old. Under load, the others no longer keep that one.
	command, own := s.r.Hashes.last()
	if command == 0 || s.r.Status() == nil {
		return
	}
	hashes := map[int]string{s.cfg.ID: replicaapi.HashText(own)}
	site := s.ownSite()
	var asking sync.WaitGroup // ask concurrently, so that a stalled member delays no other request
	for _, m := range s.cfg.Others() {
		until := time.Now().Add(compareTimeout)
		if m.Site != site {
			until = time.Now().Add(otherSiteTimeout)
		}
		asking.Go(func() {
			h, ok := s.ask(m.ID, s.cfg.Inner(m), command, until)
			if !ok {
				s.ForgetProgram(m.ID)
				s.noteStatements(m.ID, false)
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
	s.judgeDisks(time.Now())
	if err := s.judge(command, hashes); err != nil {
		s.r.Fail(err)
	}
}

// ownSite returns this replica's site from the list of members in effect. The configuration file
// may not have the site.
func (s *Monitor) ownSite() string {
	for _, m := range s.cfg.Current() {
		if m.ID == s.cfg.ID {
			return m.Site
		}
	}
	return ""
}

// ask returns another replica's state hash after the command, and passes the answer to Learn. If
// that replica has not applied the command yet, ask repeats the request until the given deadline.
// It returns false if no answer comes, or if the answer is from another cluster. It also returns
// false if the command belongs to another history at that replica (see Replica.HistoryAt), or if
// that replica is in another epoch.
func (s *Monitor) ask(id int, address string, command uint64, until time.Time) (hash string, ok bool) {
	for {
		var theirs replicaapi.StateHash
		asked := time.Now()
		question := fmt.Sprintf("%s?index=%d&schedule=%s", replicaapi.HashPath, command, s.r.Plan.Hash)
		status, err := s.client.Get(address, question, time.Until(until)+compareTimeout, &theirs)
		if err == nil && theirs.Cluster == s.cfg.Cluster && theirs.Index == command {
			if theirs.History != s.historyAt(command) {
				return "", false // not comparable: a restore or a takeover has given the replicas different commands
			}
			s.Learn(id, &theirs, asked)
			return theirs.Hash, s.sharesEpoch(&theirs)
		}
		if status == 0 {
			s.forgetDifferences(id)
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

// forgetDifferences drops how the settings and the clock of a replica that does not answer have
// differed. An operator may have stopped it to correct them.
func (s *Monitor) forgetDifferences(id int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.clocks, id)
	delete(s.otherSettings, id)
}

// judge compares the state hashes after one command, and records the result. hashes maps replica
// ids to hashes, and includes this replica. judge returns an error if a majority of the voters
// agrees on a state that differs from this replica's.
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
			Uint64("equal_at", equalAt).
			Msg("replicas have different states after the same command; keep their directories and logs")
	}
	for h, n := range votes {
		if h != own && n >= s.cfg.Seats().Majority() {
			return fmt.Errorf("replica %d stops: its state differs from that of %d of the %d replicas "+
				"after command %d (hash %s instead of %s); the others continue. "+
				"Keep its log, then start it again: it gets the state of another replica",
				s.cfg.ID, n, s.cfg.Seats().Count(), command, own, h)
		}
	}
	return nil
}

// States returns the results of the comparisons: the last command at which all replicas that
// answered were equal, the replicas that differ now, and the number of comparisons that found a
// difference.
func (s *Monitor) States() (equalAt uint64, differ []int, mismatches uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.equalAt, s.differ, s.mismatches
}

// Forget drops what is known about a member that was added, moved or removed. s may be nil.
func (s *Monitor) Forget(id int) {
	if s == nil {
		return
	}
	s.forgetDifferences(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[id], s.answers[id], s.plans[id] = 0, false, nil
	s.disks[id] = voterDisk{}
	delete(s.tables, id)
	delete(s.ahead, id)
	delete(s.kept, id)
}

// Peer is what a Monitor knows of another member.
type Peer struct {
	ID             int
	Votes, Answers bool // Answers is true if it answered the last comparison
	// SettingsDiffer is the number of settings that must be equal at all replicas, but differ at
	// this member.
	SettingsDiffer int
	// ClockAhead is how far the member's time of day is ahead of this replica's. It is valid only
	// if ClockKnown is true.
	ClockAhead time.Duration
	ClockKnown bool
}

// Peers returns what is known about each other member.
func (s *Monitor) Peers() (all []Peer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.cfg.Others() {
		ahead, known := s.clocks[m.ID]
		all = append(all, Peer{m.ID, m.Votes(), s.answers[m.ID], len(s.otherSettings[m.ID]), ahead, known})
	}
	return all
}
