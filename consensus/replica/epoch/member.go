package epoch

import (
	"slices"

	"exchange/consensus"
	"exchange/internal/planted"
)

// Times, in ticks.
const (
	askEvery = 2
	// calm is askEvery of a member that runs and has a majority.
	calm = 25
	// fresh is how long an answer of another member counts.
	fresh = 25
	// patience is how long a member looks for a living cluster before it prepares a new epoch.
	patience = 25
	// beginning is how long an epoch may take to get its first leader.
	beginning = 100
	// grace is how long a coordinator waits for further promises when it has enough.
	grace = 10
	// attempt is how long one ballot may take before another one is tried. While members fetch
	// entries, it is extended.
	attempt = 50
	// mostDoublings bounds how often attempt is doubled while ballots fail.
	mostDoublings = 4
	// noteEvery is how often a member stores what the others have. So old must a copy of a
	// directory be to be found.
	noteEvery = 2000
	// orderLasts is how long an operator's order waits for a majority.
	orderLasts = 6000
)

// election is for how many more ticks a member looks for a leader while a majority still runs in
// its epoch: on a loaded host, or after a short partition, these members may only be slow to elect
// one. Only tests change it.
var election = 225

// Config is the configuration of a Member.
type Config struct {
	ID      int
	Members []int
	// NonVoters are the Members that take no part in the agreement (seats.go).
	NonVoters []int
	// Found: the members begin a new cluster although not all of them answer.
	Found bool
	// Ran: this member ran before, and its journal is gone. If the journals of all are, no new
	// cluster begins by itself: their disks may only not be mounted. Found allows it.
	Ran bool
	// Directory is the number that a new directory gets when it first takes part. It should be
	// above that of one that was lost: otherwise the others may take this one for that. 0: 1.
	Directory uint64
	// Stale: the host knows that the journal lacks entries which this member has stored.
	Stale bool
	// Policy is the configured one, which counts for entries that name none.
	Policy Policy
}

// Member is one member's part in the agreement. One goroutine at a time calls its methods.
type Member struct {
	cfg     Config          // until the members change, its Members are the voters only
	seats   consensus.Seats // by the configuration
	list    List            // at the end of the journal
	newest  List            // see SetNewestList
	changed bool            // see SetPeers
	record  Record
	last    consensus.Position // end of the journal
	lost    bool               // the journal leads to no state
	save    bool               // the record has changed
	out     []Message

	now         uint64 // see Now
	astray      bool   // the others have begun another cluster
	founds      uint64 // see MayFound
	held        bool   // the same
	runs, lives bool
	leave       bool // another member prepares the next epoch, and this one sees no majority
	overtaken   bool // it still runs in an epoch that a takeover has ended
	start       *Start
	released    uint64 // in the epoch Begun

	learns     bool // see Info.Learns
	tick       int
	noted      int // the tick in which Record.Stored was written
	standAt    int // not before that tick, an attempt as coordinator
	ballots    int // promised since the last epoch began
	peers      map[int]peer
	guests     map[int]peer            // the same of members without a vote, which no decision looks at
	strangers  map[int]peer            // the same of members of other clusters
	successors map[int]peer            // those of them that answer at the members' addresses
	apart      map[int]int             // members that this one cannot work with, and the tick of their last message
	otherSeats map[int]consensus.Seats // of those that are apart because of their voters
	highest    uint64                  // the highest number of a directory of this member that another one knows
	wants      *Message                // an Accept whose base is not the end of the journal

	// Of the coordinator.
	ballot   Ballot // 0: this member is none
	order    *order // nil: there is none
	began    int    // tick
	promises map[int]Message
	chosen   *Epoch // proposed as the next one
	accepted map[int]bool
	// A majority of both has to accept: the voters of the promises, and those at the base.
	acceptors [2]consensus.Seats
}

// peer is what is known of another member.
type peer struct {
	Info
	at int // tick
}

// Start says how the replica starts.
type Start struct {
	Epoch Epoch
	// Voter: the replica votes, and its log begins at the epoch's base. Otherwise it is a learner
	// in a living cluster.
	Voter bool
}

// New returns a Member with what it stored before, and the end of its journal.
func New(cfg Config, record Record, last consensus.Position) *Member {
	m := &Member{cfg: cfg, record: record, last: last, standAt: patience, peers: map[int]peer{}, apart: map[int]int{}}
	m.strangers, m.successors = map[int]peer{}, map[int]peer{}
	m.takeSeats()
	r := &m.record
	r.makeMaps()
	fetched := r.Fetched && !planted.Bug("a fetched journal is taken for a backup")
	switch unused := r.Log == 0 && r.Accepted == 0; {
	case unused && r.Begun.Number > 0 && (cfg.Found || last.Index > 0 && r.Entered == 0 && !fetched):
		m.forget() // it has nothing of this cluster that counts, and the operator begins another one
	case unused && r.Entered == 0 && r.Fresh:
		r.Directory = 0
	case cfg.Stale && m.counts():
		m.replaced()
	}
	if planted.Bug("an empty directory has a number") {
		m.claim()
	}
	return m
}

// counts tells whether the member's journal is part of the cluster's history.
func (m *Member) counts() bool {
	r := &m.record
	return !m.lost && (r.Log > 0 && !r.Stale || r.Accepted > 0)
}

// Peer returns what another member told last; answers: not long ago.
func (m *Member) Peer(id int) (i Info, answers bool) {
	p, known := m.peers[id]
	if !known {
		p, known = m.guests[id]
	}
	return p.Info, known && m.tick-p.at <= max(fresh, 4*m.pause())
}

// Save returns the record if it has changed. The host stores and syncs it before it does anything
// else.
func (m *Member) Save() (Record, bool) {
	if !m.save {
		return m.record, false
	}
	m.save = false
	return m.Record(), true
}

// Record returns what the member has stored, or has to store.
func (m *Member) Record() Record {
	r := m.record
	r.makeMaps()
	return r
}

// Messages returns what is to be sent.
func (m *Member) Messages() []Message {
	out := m.out
	m.out = nil
	if len(out) > 0 {
		info := m.Info() // no receiver changes its maps
		for i := range out {
			out[i].Info = info
		}
	}
	return out
}

// Start says how to start, if that is known. The host then calls Runs.
func (m *Member) Start() *Start { return m.start }

// Runs says that consensus runs in the epoch that Start named.
func (m *Member) Runs() {
	m.runs, m.lives, m.leave, m.start = true, false, false, nil
	m.standAt = m.tick + beginning
}

// Serves tells whether what the member has belongs to the epoch with this Memory, so that a replica
// that joins the epoch may take entries or a state from it. hasState: the replica has the state of
// the epoch that it runs in, and its journal leads there.
func (m *Member) Serves(memory uint64, hasState bool) bool {
	r := &m.record
	return r.Begun.Memory() == memory && r.Ends == nil && (r.Log == r.Begun.Number || m.runs && !m.leave && hasState)
}

// Lives says whether the running replica sees a leader and a majority.
func (m *Member) Lives(lives bool) {
	lives = lives && !m.overtaken
	if m.lives && !lives {
		m.Note() // an outage may follow
	}
	m.lives = lives
	if lives {
		m.standAt = m.tick + patience
	}
}

// Released says up to which entry the running replica has released.
func (m *Member) Released(index uint64) {
	if m.runs && !m.leave {
		m.released = index
	}
}

// Now says what time it is, in ns since the Unix epoch.
func (m *Member) Now(time uint64) { m.now = time }

// Astray tells whether the others have begun a new cluster, or have continued this one in another
// way than this member has. It cannot take part with its journal.
func (m *Member) Astray() bool { return m.astray }

// alone tells whether the running replica has seen no majority for some time. To leave an epoch
// disconnects all clients, so the members that still run in it get time for an election.
func (m *Member) alone() bool {
	if !m.runs || m.lives || m.tick < m.standAt {
		return false
	}
	return m.tick >= m.standAt+election || m.order != nil || !m.majorityRuns()
}

// Learns says whether the running replica still waits to be admitted.
func (m *Member) Learns(learns bool) { m.learns = learns }

// majorityRuns tells whether a majority runs in this member's epoch, and could elect a leader.
func (m *Member) majorityRuns() bool {
	var running consensus.Seats
	if !m.learns {
		running = running.With(m.cfg.ID)
	}
	for id, p := range m.peers {
		if m.tick-p.at <= fresh && p.Runs && !p.Learns && p.Begun == m.record.Begun {
			running = running.With(id)
		}
	}
	return majorityOf(m.presentVoters(), running)
}

// Leave tells whether the running replica should stop consensus: it sees no majority, and the
// members can agree on the next epoch, or have done so.
func (m *Member) Leave() bool { return m.runs && m.leave }

// Left says that consensus has stopped, and where the complete journal ends.
func (m *Member) Left(last consensus.Position) {
	m.runs, m.lives, m.leave, m.overtaken, m.last = false, false, false, false, last
	m.standAt = m.tick + patience
	if m.order != nil {
		m.standAt = m.tick
	}
}

// Joined says that the journal of a learner has the base of the present epoch, and the entries that
// follow are synced to it.
func (m *Member) Joined() {
	if r := &m.record; !m.leave && (r.Log != r.Begun.Number || r.Broken || r.Stale) {
		r.Log, r.Broken, r.Stale, m.save = r.Begun.Number, false, false, true
		r.Policy, r.Logged = m.cfg.Policy, false
	}
}

// Lacks says that entries are applied that the journal does not have yet, because it will begin
// anew behind a received state. The journal that is there keeps counting, but its end is missing.
func (m *Member) Lacks() {
	if !m.record.Broken {
		m.record.Broken, m.save = true, true
	}
}

// Lost says that the journal leads to no state: it counts as an empty one. That is stored only when
// the member takes another state, so an operator may still put a missing file back.
func (m *Member) Lost() { m.lost = true }

// Wants returns a base that the journal has to lead to before the member can go on. If the epoch
// has begun (Record.Ends), the host makes the journal end there and calls Stored. Otherwise the
// host adds what is missing and calls Has: no entry is dropped for an epoch that may never begin.
func (m *Member) Wants() (base consensus.Position, wants bool) {
	switch {
	case m.record.Ends != nil:
		return *m.record.Ends, true
	case m.wants != nil:
		return m.wants.Base, true
	}
	return base, false
}

// Replaces says that the host is about to replace the journal by another member's, because the
// journal does not lead to the base. If the base may lack acknowledged entries, the journal does
// not count until the member has accepted that base.
func (m *Member) Replaces() {
	if r := &m.record; m.wants != nil && (m.wants.History != r.Begun.History || r.Accepted != 0) {
		r.Stale, m.save = true, true
	}
}

// Stored says where the journal ends now; everything up to there is synced.
func (m *Member) Stored(last consensus.Position) {
	m.last = last
	if r := &m.record; r.Ends != nil && *r.Ends == last {
		r.Ends, m.save = nil, true
	}
	m.Has(last)
}

// Has says that the synced journal leads to the state at a position. More entries may follow.
func (m *Member) Has(at consensus.Position) {
	if w := m.wants; w != nil && w.Base == at {
		m.wants, m.lost = nil, false
		m.accept(*w, true)
	}
}

// Step takes a message of another member.
func (m *Member) Step(in Message) {
	if !m.meetTakeOver(&in) {
		return
	}
	if slices.Contains(m.cfg.NonVoters, in.From) {
		m.answerNonVoter(in)
		return
	}
	if in.From == m.cfg.ID || !slices.Contains(m.cfg.Members, in.From) || !m.understands(&in.Info) {
		return
	}
	together := m.sameSeats(in.From, &in.Info) && m.compareHistories(&in)
	delete(m.apart, in.From)
	if !together {
		m.apart[in.From] = m.tick
	}
	if !together || !m.compareDirectories(in.From, &in.Info) {
		if in.Kind != Tell {
			m.send(Message{Kind: Tell, To: in.From}) // so that it gets to know
		}
		return
	}
	m.peers[in.From] = peer{in.Info, m.tick}
	if m.order != nil {
		delete(m.order.earlier, in.From)
	}
	if in.Info.Log > m.record.Logs[in.From] {
		m.Note()
	}
	m.checkOrder()
	switch in.Kind {
	case Ask:
		m.send(Message{Kind: Tell, To: in.From})
	case Prepare:
		if !m.admits(in) {
			m.send(Message{Kind: Tell, To: in.From})
			return
		}
		m.promise(in)
	case Promise:
		if m.ballot != 0 && in.Ballot == m.ballot && in.Epoch == m.record.Begun.Number+1 {
			m.promises[in.From] = in
		}
	case Accept:
		if !m.admits(in) {
			m.send(Message{Kind: Tell, To: in.From})
			return
		}
		m.claim()
		m.record.Promised, m.record.Fresh, m.save = in.Ballot, false, true
		m.accept(in, false)
	case Accepted:
		if m.chosen != nil && in.Ballot == m.ballot && in.Epoch == m.record.Begun.Number+1 {
			m.accepted[in.From] = true
		}
	}
}

// admits tells whether the member can take part in the attempt.
func (m *Member) admits(in Message) bool {
	r := &m.record
	if !m.takesPart() || m.barred() || m.orderWaits() || in.Epoch != r.Begun.Number+1 || in.Ballot < r.Promised {
		return false
	}
	if m.runs {
		m.leave = m.leave || m.alone()
		return planted.Bug("old epoch not left")
	}
	return m.start == nil && !m.begins() && r.Ends == nil && (m.counts() || r.Begun.Number == 0 && !m.allGone() || in.Forced)
}

// allGone tells whether this member's journal is gone, and no other one that answers has anything.
func (m *Member) allGone() bool {
	if !m.cfg.Ran || m.cfg.Found || m.record.Begun.Number > 0 || m.last.Index > 0 {
		return false
	}
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Last.Index > 0 {
			return false // a restored backup
		}
	}
	return true
}

func (m *Member) promise(in Message) {
	r := &m.record
	m.claim()
	if r.Promised != in.Ballot {
		r.Promised, r.Fresh, m.save = in.Ballot, false, !planted.Bug("promise not synced")
		m.ballots++
	}
	if m.ballot != in.Ballot {
		m.ballot, m.chosen = 0, nil // another one coordinates
		m.standAt = m.tick + m.ballotLasts() + m.rank()*grace
	}
	m.send(m.promised(in))
}

// ballotLasts is how many ticks a ballot gets. It grows while ballots fail: on slow disks, each one
// would otherwise be replaced before its promises are stored. One for each member is usual.
func (m *Member) ballotLasts() int {
	return attempt << min(max(m.ballots-len(m.cfg.Members), 0), mostDoublings)
}

func (m *Member) promised(in Message) Message {
	return Message{Kind: Promise, To: in.From, Epoch: in.Epoch, Ballot: in.Ballot, Took: m.record.Accepted, Value: m.record.Value, Origin: m.record.Origin}
}

// accept accepts a base once the journal leads there; has: the host says that it does.
func (m *Member) accept(in Message, has bool) {
	r := &m.record
	if in.Epoch != r.Begun.Number+1 || in.Ballot < r.Promised {
		return
	}
	m.standAt = m.tick + m.ballotLasts() + m.rank()*grace
	if !has && r.Accepted != in.Ballot && (m.last != in.Base || m.lost) {
		m.wants = &in
		if r.Begun.Number > 0 && !r.Fetched {
			r.Fetched, m.save = true, true
		}
		return
	}
	m.wants = nil
	if r.Accepted != in.Ballot {
		r.Accepted, r.Value, r.Origin, r.Stale, m.save = in.Ballot, in.Base, in.Origin, false, true
	}
	if in.From == m.cfg.ID {
		m.accepted[in.From] = true
		return
	}
	m.send(Message{Kind: Accepted, To: in.From, Epoch: in.Epoch, Ballot: in.Ballot, Base: in.Base})
}

func (m *Member) send(out Message) {
	out.From = m.cfg.ID
	m.out = append(m.out, out)
}

func (m *Member) sendAll(out Message) {
	for _, id := range m.cfg.Members {
		if id != m.cfg.ID {
			out.To = id
			m.send(out)
		}
	}
}

// rank orders the members, so that they do not stand at the same time.
func (m *Member) rank() int { return slices.Index(m.cfg.Members, m.cfg.ID) }
