package consensus

import (
	"fmt"
	"math"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// Role of a node.
type Role uint8

const (
	Follower Role = iota
	Learner
	Candidate
	Leader
)

func (r Role) String() string { return [...]string{"follower", "learner", "candidate", "leader"}[r] }

// Node is one member. All its methods are called by one goroutine.
type Node struct {
	cfg      Config
	provider rdmaio.Provider
	cq       rdmaio.CompletionQueue
	seats    Seats
	majority int    // of the seats
	voters   Voters // the change that the seats are from
	change   Entry  // a decided change that is not in force yet; without a payload: none
	changed  bool   // a change was seen, decided or not: earlier programs are refused

	background []byte
	log        circle
	catchup    []byte  // as large as the circle
	peers      []*peer // all members but this one, by id
	byID       [rdmaio.MaxNodes + 1]*peer
	met        [rdmaio.MaxNodes + 1]*peer // also those that are no members any more
	order      []rdmaio.NodeID            // the members with a seat, by id

	now      int64
	role     Role
	voter    bool // it is admitted: with a seat, it votes
	empty    bool // a learner without state
	holder   rdmaio.NodeID
	reason   string
	noQuorum bool  // no majority lives with its memory, as far as can be seen
	err      error // what must hold did not: the node has stopped

	// Invariant: applied <= handed <= fuo <= scan (follower) or end (leader), by offset.
	applied Position // the application has taken everything before it
	handed  Position // given out by Next, not yet taken
	fuo     Position // first undecided offset: everything before it is decided and lies in our log
	scan    Position // follower: complete entries end here
	floor   uint64   // lowest offset that our log ever held
	ledTo   uint64   // see Written; a new attempt to lead forgets lead.end
	commit  uint64   // everything before it is decided, and lies in our log
	ahead   Position // so far our log was compared with what is said to be decided (confirm)

	minProposal uint64 // highest number seen anywhere
	promised    uint64 // the one in our log's header, as last seen
	request     uint64 // number of our last request for permission
	served      [rdmaio.MaxNodes + 1]uint64
	// last request to which we have sent an answer: it may have arrived whatever its completion
	// says
	replied [rdmaio.MaxNodes + 1]uint64
	// request whose answer may be lost and is not repeated: to be said; 0: none
	void        [rdmaio.MaxNodes + 1]uint64
	challenged  [rdmaio.MaxNodes + 1]uint64 // last request for our log that came while we led
	grantedAt   int64                       // when our log's holder was let in
	heartbeatAt int64
	standAt     int64 // not before that, after an attempt or a leadership that ended

	stored      uint64 // index up to which our disk has the log
	durable     uint64 // and that up to which enough disks have it
	copiesUntil uint64 // see SetDiskCopies
	released    uint64 // see SetReleased

	summons uint64 // as last seen in our memory
	told    uint64 // the same of the word that a state is needed,
	toldAt  int64  // and when that was first seen

	cause      cause // what ended the last leadership, until another leads
	changes    [causes]uint64
	handedOver bool // this one led last, and handed over
	awaited    awaited
	delays     delays
	watch      suspicion
	link       linkWatch

	lead  leadership
	round uint64 // the last one of Reconfirm
	wrID  uint64
	stats Counters

	events      []Event
	completions [64]rdmaio.Completion
	async       [16]rdmaio.AsyncEvent
	wr          rdmaio.WorkRequest
	inline      [64][16]byte // sources of small writes, used in turn
	inlineAt    int
}

// peer is what a node knows of another member.
type peer struct {
	id         rdmaio.NodeID
	background rdmaio.QueuePair
	log        rdmaio.QueuePair
	bgOps      opQueue
	logOps     opQueue

	record   []byte // last READ of its background record
	fresh    record // what that said
	header   []byte // READ of its log header
	tail     []byte // READ of its tail,
	tailRead int    // of which so much has been asked for
	reading  bool   // a READ of the record is out
	readAt   int64  // when that was posted
	seenAt   int64  // when the last READ that came back was posted
	seen     uint64 // the latest incarnation that one showed
	score    int
	moved    bool  // the counter was seen to change since the last score
	due      bool  // an interval has no score yet
	movedAt  int64 // when the counter was last seen to have changed
	still    int64 // scores since then
	alive    bool
	died     bool // the system said so
	refused  bool // its layout was
	parts    int  // of knowing, still to come
	waiting  int  // READs of an attempt to lead that are still to come

	suspected bool // this node suspects it as the leader, and has seen no sign of life since
	stalled   bool // a majority did: it is passed over
	stalledAt int64

	asked uint64 // number of our request that its array holds; 0: none
	state followerState
	// Rounds of Reconfirm: the last one written to it, and the last one that it has taken.
	roundSent, roundAcked uint64
	// Offsets of its log: written by us, and known to be placed there.
	sent, acked uint64
	counts      bool // it is admitted: with a seat, its completions count
	voter       bool // it had its memory when it let a leader in
	pushed      uint64
	under       uint64 // number that was new when it waited to be written to; 0: none
	given       uint64 // the proposal number that it was written last,
	number      uint64 // and the one known to be placed in its header
	pinnedSince int64
	// not before that: a peer that was told to take a state has to be seen doing it
	tellAgain    int64
	admitting    bool
	roundTrip    int64 // the shortest READ of this incarnation's record; 0: none yet
	lap          lap
	telling      bool   // a word about disks is on its way to it
	toldStored   uint64 // what it was told of our disk,
	toldDurable  uint64 // and of enough disks
	toldReleased uint64
	yieldedAt    int64 // when it summoned us: what was READ of it before that is out of date
}

// record is a peer's published state.
type record struct{ counter, incarnation, flags, head, fuo, holder, layout, chain uint64 }

// New registers the memory and connects to all members. The node does nothing before Poll.
func New(cfg Config, provider rdmaio.Provider) (*Node, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	n := &Node{cfg: cfg, provider: provider, seats: cfg.seats(), empty: cfg.Learner, reason: "started"}
	n.voters, n.changed = Voters{Seats: n.seats, Version: cfg.Version}, cfg.Version > 0
	n.voter = n.seated(cfg.Local) && (!cfg.Learner || planted.Bug("restarted replica votes"))
	n.copiesUntil = math.MaxUint64
	if cfg.Learner {
		n.role, n.reason = Learner, "restarted without its memory"
	}
	background, err := provider.Register(backgroundPD, backgroundSize)
	if err != nil {
		return nil, fmt.Errorf("consensus: background region: %w", err)
	}
	log, err := provider.Register(logPD, logStartBytes+cfg.LogBytes)
	if err != nil {
		return nil, fmt.Errorf("consensus: log region: %w", err)
	}
	n.background, n.log = background.Bytes(), newCircle(log.Bytes())
	if cfg.Start != (Position{}) {
		n.beginAt(cfg.Start)
	}
	n.catchup, err = provider.AllocLocal(cfg.LogBytes)
	if err != nil {
		return nil, fmt.Errorf("consensus: %w", err)
	}
	n.cq, err = provider.CreateCQ(2 * opsPerPair * rdmaio.MaxNodes)
	if err != nil {
		return nil, fmt.Errorf("consensus: %w", err)
	}
	if err := n.SetPeers(cfg.Members); err != nil {
		return nil, err
	}
	n.publish()
	return n, nil
}

func (n *Node) meet(id rdmaio.NodeID) (p *peer, err error) {
	p = &peer{id: id}
	p.background, err = n.provider.Connect(id, backgroundPD, n.cq)
	if err != nil {
		return nil, err
	}
	p.log, err = n.provider.Connect(id, logPD, n.cq)
	if err != nil {
		return nil, err
	}
	local, err := n.provider.AllocLocal(64 + 64 + n.cfg.WindowBytes)
	if err != nil {
		return nil, err
	}
	p.record, p.header, p.tail = local[:recordBytes], local[64:64+logHeaderBytes], local[128:]
	return p, nil
}

// Poll makes all progress there is, without waiting. now is monotonic, in ns.
//
//  1. What the fabric says: deaths, completions. Whether the leader has stalled.
//  2. Serve requests for permission, before anything that relies on holding one.
//  3. Follow or lead.
//  4. Show our own progress, also that of our disk; read the others'.
//  5. See who should lead.
//
// A node that finds that something does not hold which always must, stops: see Err. It then does
// nothing any more.
func (n *Node) Poll(now int64) {
	if n.err != nil {
		return
	}
	n.now = max(n.now, now)
	n.hear()
	n.complete()
	n.tendPairs()
	n.watchLeader()
	n.servePermissions()
	switch n.role {
	case Leader:
		n.replicate()
	case Candidate:
		n.attempt()
	default:
		n.needsState()
		n.follow()
	}
	n.inspect()
	if n.err != nil {
		return
	}
	n.publish()
	n.heartbeat()
	n.tellDisks()
	n.answerSummons()
	n.elect()
}

// publish shows the others what they READ of us.
func (n *Node) publish() {
	flags := uint64(n.seats)<<seatsShift | uint64(uint32(n.voters.Version))<<versionShift | flagChangeable | n.suspectFlags()
	if n.voter {
		flags |= flagVoter
	}
	if n.role == Leader || n.role == Candidate {
		flags |= flagLeading
	}
	if n.role == Leader {
		flags |= flagEstablished
	}
	if n.empty {
		flags |= flagEmpty
	}
	if n.noQuorum {
		flags |= flagNoQuorum
	}
	if n.handedOver {
		flags |= flagHandedOver
	}
	b := n.background
	update(b, wordIncarnation, n.cfg.Incarnation)
	update(b, wordLayout, n.cfg.layout())
	update(b, wordFlags, flags)
	update(b, wordHead, n.applied.Offset)
	n.publishDecided()
	update(b, wordHolder, uint64(n.holder))
	store(b, wordCounter, load(b, wordCounter)+1)
}

// publishDecided shows what is decided here. Who READs both words while they change finds a chain
// that is not that of any log at the offset.
func (n *Node) publishDecided() {
	update(n.background, wordFUO, n.fuo.Offset)
	update(n.background, wordFUOChain, uint64(n.fuo.Chain))
}

// Beat shows the others that this node lives, between two Polls: for an application that takes long
// over one entry, and goes on with it.
func (n *Node) Beat() {
	if n.err == nil {
		store(n.background, wordCounter, load(n.background, wordCounter)+1)
	}
}

// Next gives the next decided entry, if there is one; the entry before it counts as taken. The
// payload lies in the log and stays until the next call.
func (n *Node) Next() (Entry, bool) {
	n.applied = n.handed
	for n.err == nil && n.handed.Offset < n.fuo.Offset {
		after, payload, skip, ok := n.log.past(n.handed)
		if !ok {
			n.halt("committed entry %d at offset %d is not in the log", n.handed.Index+1, n.handed.Offset)
			return Entry{}, false
		}
		n.handed = after
		if skip {
			n.applied = after
			continue
		}
		return Entry{Index: after.Index, Payload: payload, after: after}, true
	}
	return Entry{}, false
}

// Entry is one decided entry.
type Entry struct {
	// Index counts entries from 1.
	Index   uint64
	Payload []byte
	after   Position
}

// After is the position behind the entry: where a snapshot taken after it stands.
func (e Entry) After() Position { return e.after }

// stepDown gives up leading, or trying to.
func (n *Node) stepDown(reason string) {
	if n.role != Leader && n.role != Candidate {
		return
	}
	was := n.role
	n.role = Follower
	n.standAt = n.now + n.cfg.HeartbeatInterval // whoever ended it goes first
	n.lead.attempt++
	n.reason = reason
	for _, p := range n.peers {
		p.forget()
		p.recall()
	}
	n.withdraw()
	// What we wrote and did not see decided is a tail like any other's.
	n.scan = n.fuo
	if was == Leader {
		n.stats.StepDowns++
	}
	n.tell(Event{Kind: RoleChanged, Role: n.role, Reason: reason})
}
