package epoch

import (
	"slices"

	"exchange/consensus"
)

// This file has the type Member, its interface to the replica around it (the host), and its role as
// a Paxos acceptor:
//
//  1. Step handles a message. It first compares the sender's takeover, voters, history and
//     directory number with what this member knows. It ignores a sender that it cannot work with.
//  2. The member answers a Prepare with a Promise, but only after it has stopped running consensus.
//  3. An Accept proposes a base, which is the journal position from which the next epoch continues.
//     The member asks the host for the entries up to the base (Member.Wants). When the host has
//     them (Member.Has), the member answers Accepted.
//  4. When the epoch has begun, Member.Start tells the host how to start in it.
//
// coordinator.go has the proposer's side.

// Intervals and timeouts, in ticks.
const (
	// askEvery is how often a member asks the others for their Info, unless it sees a leader and a
	// majority. It is also how often a coordinator repeats its Prepare or Accept.
	askEvery = 2
	// calm is how often a member asks the others for their Info while it sees a leader and a
	// majority.
	calm = 25
	// fresh is for how long another member's answer normally counts as recent. Member.Peer and
	// meetCluster allow for older answers.
	fresh = 25
	// searchTimeout is how long a member looks for a cluster with a leader and a majority before it
	// prepares a new epoch. The wait is shorter if all other voters answer and none runs consensus,
	// or if an operator has asked to continue.
	searchTimeout = 25
	// beginning is how long a replica that has just started consensus waits for a leader before it
	// may leave the epoch. The variable election and Member.awaitsVoters can extend that time.
	beginning = 100
	// grace is how long a coordinator that has enough promises waits for the remaining ones,
	// counted from the start of its ballot. It also staggers the members, so that they do not all
	// begin ballots at once: each waits that much longer than the one before it in Config.Members.
	grace = 10
	// attempt is how long a ballot may take before another ballot is tried. The time is extended
	// for slow disks, and doubles after repeated failures (ballotLasts).
	attempt = 50
	// mostDoublings limits how often a timeout is doubled while ballots or epochs fail.
	mostDoublings = 4
	// noteEvery is how often a member stores how far the other members' journals go. That reveals a
	// member whose directory was replaced by an old copy. A copy that was made within this interval
	// may go undetected.
	noteEvery = 2000
	// requestTimeout is how long an operator's request (Continue or TakeOver) waits for a majority.
	requestTimeout = 6000
)

// election is how many more ticks a member waits for a leader while a majority still runs consensus
// in its epoch. On a loaded host, or after a short partition, those members may just be slow to
// elect a leader. An operator's request ends the wait. Only tests change the value.
var election = 225

// Config is the configuration of a Member.
type Config struct {
	ID      int
	Members []int
	// NonVoters are the Members that take no part in the agreement (seats.go).
	NonVoters []int
	// Found lets a majority of the members begin a new cluster although the others do not answer.
	Found bool
	// Tool is the program whose commands Member.Why names. If it is empty, Why names no command.
	Tool string
	// Ran is set if this member has run before, but its journal is gone. If all journals are gone,
	// no new cluster begins automatically, because the disks may just not be mounted. Found
	// overrides that.
	Ran bool
	// Directory is the lowest number that a new directory gets when it first takes part. The other
	// members use that number to detect that this member has lost its data. It should be higher
	// than the number of any lost directory. Otherwise they may mistake the new directory for the
	// lost one. 0 means 1.
	Directory uint64
	// Stale is set if the replica knows that the journal lacks entries which this member once
	// stored.
	Stale bool
	// Policy is the configured durability policy. It applies to entries in which no policy is
	// recorded.
	Policy Policy
}

// Member is one member's part in the agreement on the next epoch. One goroutine at a time calls its
// methods.
type Member struct {
	cfg     Config          // until the members change, cfg.Members has only the voters
	seats   consensus.Seats // the voters in the configuration
	list    List            // the voters at the end of the journal
	newest  List            // see SetNewestList
	changed bool            // set once the members have changed: see SetPeers
	record  Record
	last    consensus.Position // the end of the journal
	lost    bool               // set if no state can be restored from the journal
	save    bool               // set if the field record has changed and must be stored
	out     []Message

	now               uint64 // the time that the replica last passed to Member.Now
	astray            bool   // see Member.Astray
	founds            uint64 // the id for a cluster that this member founds: see MayFound
	foundingForbidden bool   // set if the replica forbids founding a cluster: see MayFound
	runs, lives       bool
	leave             bool // set if the running replica should stop consensus: see Member.Leave
	overtaken         bool // set while the replica still runs in an epoch that a takeover has ended
	start             *Start
	released          uint64 // the last index that met the durability policy in the epoch record.Begun

	learns  bool // see Info.Learns
	tick    int
	noted   int // the tick of the last call of Member.Note
	standAt int // the earliest tick at which this member may begin a ballot, or leave an epoch that has no leader
	ballots int // how many ballots this member has promised since an epoch last began, or it last started
	peers   map[int]peer
	// nonVoters has the last Info of each non-voter that is in this member's epoch. It is separate
	// from the field peers, because non-voters take no part in the agreement on epochs. After a
	// change of members, however, their Info is kept in peers.
	nonVoters map[int]peer
	// strangers has the last Info of each sender that belongs to another cluster.
	strangers map[int]peer
	// successors has the last Info of each replica that answered at the address of one of this
	// cluster's members, but belongs to another cluster. Such answers can show that the other
	// members have begun a new cluster without this one.
	successors map[int]peer
	// apart has the members that this member cannot work with, each with the tick of its last
	// message.
	apart map[int]int
	// otherSeats has an element for each member whose configured voters differ from this member's.
	// The value is that member's set of voters.
	otherSeats map[int]consensus.Seats
	// highest is the highest directory number that any other member has stored for this member.
	highest uint64
	// wants holds an Accept that cannot be answered until the replica has fetched the journal's
	// entries up to the proposed position.
	wants *Message

	// The following fields determine the timeouts (timeouts.go).
	saveTicks        int // see Member.SaveTook
	startedAt        int // the tick of the last call of Member.Runs
	startedAsVoter   bool
	leaderlessStarts int // how many epochs this member has begun as a voter since it last saw a leader

	// The following fields are the coordinator's state.
	ballot   Ballot           // 0 if this member is not a coordinator
	request  *operatorRequest // the operator's request; nil if there is none
	began    int              // the tick at which the ballot's present phase began
	promises map[int]Message
	chosen   *Epoch // the proposed next epoch; nil until its starting position is chosen
	accepted map[int]bool
	// acceptors has two sets of voters, and a majority of each must accept the proposed epoch. Both
	// normally have the voters at the end of the longest journal among the members that promised.
	// If an operator forces the cluster to continue from this member's journal, the second has that
	// journal's voters. In a takeover, both have the new voters.
	acceptors [2]consensus.Seats
}

// peer is the last Info that another member has sent.
type peer struct {
	Info
	at int // the tick at which it arrived
}

// Start says in which epoch and in which role the replica starts.
type Start struct {
	Epoch Epoch
	// Voter is set if the replica starts the epoch as a voter, with a log that begins at
	// Epoch.Base. Otherwise the replica joins a running cluster as a learner.
	Voter bool
}

// New returns a Member. record is what the member stored earlier, and last is the end of its
// journal.
func New(cfg Config, record Record, last consensus.Position) *Member {
	m := &Member{cfg: cfg, record: record, last: last, standAt: searchTimeout, peers: map[int]peer{}, apart: map[int]int{}}
	m.strangers, m.successors = map[int]peer{}, map[int]peer{}
	m.takeSeats()
	r := &m.record
	r.makeMaps()
	switch unused := r.Log == 0 && r.Accepted == 0; {
	case unused && r.Begun.Number > 0 && (cfg.Found || last.Index > 0 && r.Entered == 0 && !r.Fetched):
		// The directory has no entries that are part of the old cluster's history, and the operator
		// is beginning a new cluster.
		m.forget()
	case unused && r.Entered == 0 && r.Fresh:
		r.Directory = 0
	case cfg.Stale && m.counts():
		m.replaced()
	}
	return m
}

// counts reports whether the member's journal is part of the cluster's history.
func (m *Member) counts() bool {
	r := &m.record
	return !m.lost && (r.Log > 0 && !r.Stale || r.Accepted > 0)
}

// Peer returns what another member last reported about itself, and whether that report is recent.
func (m *Member) Peer(id int) (i Info, answers bool) {
	p, known := m.peers[id]
	if !known {
		p, known = m.nonVoters[id]
	}
	return p.Info, known && m.tick-p.at <= max(fresh, 4*m.pause())
}

// Save returns the member's persistent state, and whether it has changed since the last call. The
// caller must store and sync a changed Record before it does anything else.
func (m *Member) Save() (Record, bool) {
	if !m.save {
		return m.record, false
	}
	m.save = false
	return m.Record(), true
}

// Record returns a copy of the member's persistent state, including changes that are not stored
// yet.
func (m *Member) Record() Record {
	r := m.record
	r.makeMaps()
	return r
}

// Messages returns the messages to send, and empties the queue.
func (m *Member) Messages() []Message {
	out := m.out
	m.out = nil
	if len(out) > 0 {
		// The messages can share one Info, because no receiver changes its maps.
		info := m.Info()
		for i := range out {
			out[i].Info = info
		}
	}
	return out
}

// Start returns how the replica must start, or nil if that is not known yet. When the replica has
// started, it must call Member.Runs.
func (m *Member) Start() *Start { return m.start }

// Runs tells the member that consensus is running in the epoch that Start named.
func (m *Member) Runs() {
	m.runs, m.lives, m.leave = true, false, false
	m.startedAt, m.startedAsVoter = m.tick, m.start != nil && m.start.Voter
	if m.startedAsVoter {
		m.leaderlessStarts++
	}
	m.start = nil
	m.ballots = 0
	m.standAt = m.tick + beginning
}

// Serves reports whether a replica that joins an epoch may fetch entries or a state from this
// member. It may only if this member's data belongs to that epoch. The argument memory identifies
// the epoch (see Epoch.Memory). The caller sets hasState if its own replica has loaded the state of
// its current epoch, and its journal leads to that state.
func (m *Member) Serves(memory uint64, hasState bool) bool {
	r := &m.record
	return r.Begun.Memory() == memory && r.Ends == nil && (r.Log == r.Begun.Number || m.runs && !m.leave && hasState)
}

// Lives tells the member whether the running replica sees a leader and a majority.
func (m *Member) Lives(lives bool) {
	lives = lives && !m.overtaken
	if m.lives && !lives {
		m.Note() // store the other members' progress, because an outage may follow
	}
	m.lives = lives
	if lives {
		m.standAt = m.tick + searchTimeout
		m.leaderlessStarts = 0
	}
}

// Released tells the member up to which index entries have met the durability policy, and so may
// have been acknowledged to clients.
func (m *Member) Released(index uint64) {
	if m.runs && !m.leave {
		m.released = index
	}
}

// Now tells the member the current time, in ns since the Unix epoch.
func (m *Member) Now(time uint64) { m.now = time }

// Astray reports whether the other members have begun a new cluster, or have continued this cluster
// with a history that conflicts with this member's. This member then cannot take part with its
// journal.
func (m *Member) Astray() bool { return m.astray }

// alone reports whether the running replica has been without a leader and a majority for so long
// that it should leave its epoch. Leaving disconnects all clients. So if a majority still runs
// consensus in the epoch, those members get extra time for an election, unless an operator's
// request is waiting.
func (m *Member) alone() bool {
	if !m.runs || m.lives || m.tick < m.standAt {
		return false
	}
	return m.request != nil || !m.awaitsVoters() && (m.tick >= m.standAt+election || !m.majorityRuns())
}

// Learns tells the member whether the running replica still waits to be admitted as a voter.
func (m *Member) Learns(learns bool) { m.learns = learns }

// majorityRuns reports whether a majority of the voters runs in this member's epoch, and could
// elect a leader.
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

// Leave reports whether the running replica should stop consensus. The usual reasons are that it
// sees no majority while the members can agree on the next epoch, or that its epoch has already
// ended.
func (m *Member) Leave() bool { return m.runs && m.leave }

// Left tells the member that consensus has stopped. last is the final end of the journal in that
// epoch.
func (m *Member) Left(last consensus.Position) {
	m.runs, m.lives, m.leave, m.overtaken = false, false, false, false
	m.last = last
	m.standAt = m.tick + searchTimeout
	if m.request != nil {
		m.standAt = m.tick
	}
}

// Joined tells the member that a learner's journal has caught up. The journal contains the position
// at which the current epoch began, and the following entries are being synced to it. From then on,
// the journal is part of the cluster's history.
func (m *Member) Joined() {
	if r := &m.record; !m.leave && (r.Log != r.Begun.Number || r.Broken || r.Stale) {
		r.Log = r.Begun.Number
		r.Broken, r.Stale = false, false
		m.save = true
		r.Policy, r.Logged = m.cfg.Policy, false
	}
}

// Lacks tells the member that the replica applies entries which the journal does not have. That
// happens after the replica has received another replica's state, until the journal restarts at
// that state. The old journal is still part of the cluster's history, but is treated as one whose
// end is missing.
func (m *Member) Lacks() {
	if !m.record.Broken {
		m.record.Broken = true
		m.save = true
	}
}

// Lost tells the member that no state can be restored from the journal. The member then treats the
// journal as empty. Lost stores nothing on disk, so an operator can still put a missing file back,
// until the member takes another replica's state.
func (m *Member) Lost() { m.lost = true }

// Wants returns an epoch's starting position (its base) that the journal must reach before the
// member can continue. If the epoch has begun (Record.Ends is set), the caller makes the journal
// end at the base, and calls Member.Stored. Otherwise the caller only adds the missing entries, and
// calls Member.Has. It must not drop entries for an epoch that may never begin.
func (m *Member) Wants() (base consensus.Position, wants bool) {
	switch {
	case m.record.Ends != nil:
		return *m.record.Ends, true
	case m.wants != nil:
		return m.wants.Base, true
	}
	return base, false
}

// Replaces tells the member that its journal is about to be replaced with another member's, because
// it does not lead to the position that Member.Wants returned. The new journal may lack
// acknowledged entries, for example if an operator chose that position. In such a case, Replaces
// marks the journal as stale, so that it is not part of the cluster's history until the member has
// accepted the position.
func (m *Member) Replaces() {
	if r := &m.record; m.wants != nil && (m.wants.History != r.Begun.History || r.Accepted != 0) {
		r.Stale = true
		m.save = true
	}
}

// Stored tells the member where the journal ends. Everything up to there must be synced.
func (m *Member) Stored(last consensus.Position) {
	m.last = last
	if r := &m.record; r.Ends != nil && *r.Ends == last {
		r.Ends = nil
		m.save = true
	}
	m.Has(last)
}

// Has tells the member that the synced journal leads to the state at the given position. The
// journal may have further entries after that position.
func (m *Member) Has(at consensus.Position) {
	if w := m.wants; w != nil && w.Base == at {
		m.wants, m.lost = nil, false
		m.accept(*w, true)
	}
}

// Step handles a message from another member.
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
			m.send(Message{Kind: Tell, To: in.From}) // lets the sender detect the conflict too
		}
		return
	}
	m.peers[in.From] = peer{in.Info, m.tick}
	if m.request != nil {
		delete(m.request.earlier, in.From)
	}
	if in.Info.Log > m.record.Logs[in.From] {
		m.Note()
	}
	m.checkRequest()
	switch in.Kind {
	case Ask:
		m.send(Message{Kind: Tell, To: in.From})
	case Prepare:
		if !m.admits(in) {
			m.send(Message{Kind: Tell, To: in.From})
			return
		}
		m.promise(in)
		m.send(m.promised(in))
	case Promise:
		if m.ballot != 0 && in.Ballot == m.ballot && in.Epoch == m.record.Begun.Number+1 {
			m.promises[in.From] = in
		}
	case Accept:
		if !m.admits(in) {
			m.send(Message{Kind: Tell, To: in.From})
			return
		}
		m.promise(in)
		m.accept(in, false)
	case Accepted:
		if m.chosen != nil && in.Ballot == m.ballot && in.Epoch == m.record.Begun.Number+1 {
			m.accepted[in.From] = true
		}
	}
}

// admits reports whether the member can take part in the ballot of a Prepare or Accept. A member
// that runs consensus cannot, but it may decide here to leave its epoch.
func (m *Member) admits(in Message) bool {
	r := &m.record
	if !m.takesPart() || m.barred() || m.requestWaits() || in.Epoch != r.Begun.Number+1 || in.Ballot < r.Promised {
		return false
	}
	if m.runs {
		m.leave = m.leave || m.alone()
		return false
	}
	return m.start == nil && !m.begins() && r.Ends == nil &&
		(m.counts() || r.Begun.Number == 0 && !m.allGone() || in.Forced)
}

// allGone reports whether the cluster's journals seem to be lost: this member has run before and
// has an empty directory, and no other member that answers has any entries. It returns false if
// Config.Found is set.
func (m *Member) allGone() bool {
	if !m.cfg.Ran || m.cfg.Found || m.record.Begun.Number > 0 || m.last.Index > 0 {
		return false
	}
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Last.Index > 0 {
			return false // this directory is empty, but that member has entries, such as from a backup
		}
	}
	return true
}

// promise makes the member refuse all ballots below that of a Prepare or Accept, and gives that
// ballot's coordinator time. A coordinator repeats its messages. A repetition changes nothing, so
// it needs no write: the host has stored the first promise before it called Step again.
func (m *Member) promise(in Message) {
	r := &m.record
	m.claim()
	if r.Promised != in.Ballot {
		m.ballots++
	}
	if r.Promised != in.Ballot || r.Fresh {
		r.Promised, r.Fresh = in.Ballot, false
		m.save = true
	}
	if m.ballot != in.Ballot {
		m.ballot, m.chosen = 0, nil // another member is the coordinator
		m.standAt = m.tick + m.ballotLasts() + m.rank()*grace
	}
}

func (m *Member) promised(in Message) Message {
	return Message{
		Kind: Promise, To: in.From, Epoch: in.Epoch, Ballot: in.Ballot,
		Took: m.record.Accepted, Value: m.record.Value, Origin: m.record.Origin,
	}
}

// accept accepts the proposed position, in.Base, if the journal leads to it. Otherwise it keeps the
// message, and Member.Wants asks the replica to fetch the missing entries. The argument has is true
// if the replica has confirmed that the journal leads there.
func (m *Member) accept(in Message, has bool) {
	r := &m.record
	if in.Epoch != r.Begun.Number+1 || in.Ballot < r.Promised {
		return
	}
	m.standAt = m.tick + m.ballotLasts() + m.rank()*grace
	if !has && r.Accepted != in.Ballot && (m.last != in.Base || m.lost) {
		m.wants = &in
		if r.Begun.Number > 0 && !r.Fetched {
			r.Fetched = true
			m.save = true
		}
		return
	}
	m.wants = nil
	if r.Accepted != in.Ballot {
		r.Accepted, r.Value, r.Origin = in.Ballot, in.Base, in.Origin
		r.Stale = false
		m.save = true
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

// rank returns this member's position among the members. Members wait longer according to their
// rank, so that they do not all become coordinators at once.
func (m *Member) rank() int { return slices.Index(m.cfg.Members, m.cfg.ID) }
