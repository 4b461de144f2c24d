package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/consensus/replica/thread"
	"exchange/internal/names"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// Replica is one replica of an application: a loop over a consensus node and the application.
type Replica struct {
	cfg      Config
	app      Application
	paced    Paced  // nil: the application always has room
	prompt   Prompt // nil: each turn begins with consensus
	start    incarnation
	shown    atomic.Pointer[incarnation] // what other goroutines see of it
	provider rdmaio.Provider
	opened   time.Time
	known    knownMembers
	identity identity
	rivals   rivals
	// firstState is the sum of a Machine's state before its first entry; 0: it is not compared.
	firstState uint64
	reserved   net.Listener // holds the provider's port until the provider is opened

	// Of the loop alone.
	node      *consensus.Node
	lead      lead
	batch     []byte // the entry being proposed, kept while consensus is busy
	notices   []consensus.Event
	applied   consensus.Position // of the application's state
	appliedAt int64              // when that changed last
	haveState bool               // the state is that position's
	atNode    bool               // the node needs the position of the next installed state
	tail      entryTail
	gate      gate
	streams   Streams
	members   loopMembers
	// shownPolicy is the last one that Config.InForce got, at first the configured one.
	shownPolicy policy
	// the application's state is that of applied, whatever haveState says
	intact bool
	// where the log of this epoch began, if this replica voted from the beginning
	base      consensus.Position
	turns     thread.Turns
	times     TurnTimes // of the loop
	now       int64     // of the present turn
	published int64
	// choresWait: the turns since choresSince have ended with their answers (loop_prompt.go).
	choresWait  bool
	choresSince int64
	nextSoon    bool // what the last Prompt.Answer has said
	// numberedIn is the lead.since of the leadership that has proposed the cluster's number.
	numberedIn int64
	// crowdedUntil is until when clients are on their way to a new leader.
	crowdedUntil int64
	// electionUntil is until when other replicas may wait for this one in an election.
	electionUntil int64

	// Shared.
	park      thread.Parker
	slow      bool          // the application is held: see Hold
	overslept time.Duration // how much longer than asked for the loop slept, on average
	requests  chan request
	frozen    atomic.Bool // somebody reads the state: entries are not applied (loop_freeze.go)
	needed    atomic.Bool // of the state that is read: the loop waits for it
	// frozenLeads: this replica has led since it was frozen.
	frozenLeads atomic.Bool
	// copyAgain is when a leader may copy its state for another replica again, by Now.
	copyAgain atomic.Int64
	// firstEntryAt is when the state first had an entry, by Now; 0: it has none yet.
	firstEntryAt atomic.Int64
	fetching     atomic.Bool
	fetches      atomic.Uint64 // how often a state was asked for
	fetched      atomic.Int64  // bytes
	forwarded    forwarded
	status       atomic.Pointer[Status]
	running      atomic.Bool // the loop turns
	waits        atomic.Pointer[string]
	stopping     atomic.Bool
	leaving      atomic.Bool // the replica leaves its epoch (resume.go)
	restored     atomic.Bool // the journal is a backup
	stopped      chan struct{}
	failure      atomic.Pointer[error]
	ended        sync.Once
	embedded     bool // whoever calls Turn is the only goroutine there is
	fetch        func()

	releaseNames func()                      // nil: the directory is not locked
	foundsAgain  bool                        // see offerToFound
	askVotersNow chan struct{}               // wakes followVoters
	adopted      atomic.Pointer[epoch.Epoch] // see epoch_without_journal.go

	// With a journal.
	storage *storage
	loaded  *loaded                         // nil: the application has its state, or none
	life    atomic.Pointer[context.Context] // of the present loop
	endLife context.CancelFunc
}

const (
	// queuedRequests bounds the functions that wait to be run by the loop.
	queuedRequests        = 64
	defaultEntriesPerTurn = 256
	defaultFollowerNap    = 400 * time.Microsecond
)

// ErrStopping: the replica has stopped, or is about to.
var ErrStopping = errors.New("replica: stopping")

// Open locks the directory and opens the ports. The replica joins its cluster in Run.
func Open(cfg Config, app Application) (*Replica, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	r := newReplica(cfg, app)
	r.fetch, r.opened = func() { go r.fetchState() }, time.Now()
	if err := r.open(); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *Replica) open() (err error) {
	if err = r.canRun(); err != nil {
		return err
	}
	r.start, err = lockIncarnation(&r.cfg)
	if err == nil {
		r.offerToFound()
		r.showStart()
		r.releaseNames = names.Keep(names.File(r.cfg.Dir, r.cfg.ID))
		r.loadIdentity()
		err = r.loadMembers()
	}
	if err == nil {
		err = r.lockStorage()
	}
	if err == nil {
		err = r.reservePort()
	}
	if err == nil && r.cfg.Ready != nil {
		err = r.cfg.Ready()
	}
	return err
}

func (r *Replica) canRun() error {
	if r.cfg.Provider.Name == "" {
		r.cfg.Provider.Name, _ = BestProvider()
	}
	return CanRun(r.cfg.Provider.Name)
}

// begin joins the cluster: it finds out how, counts this start, opens the provider and registers
// the memory.
func (r *Replica) begin() (err error) {
	r.beginLife()
	if err := r.awaitSeats(); err != nil {
		return err
	}
	if r.storage != nil {
		err = r.resume()
	} else if err = r.findPlace(); err == nil {
		r.adoptEpoch()
	}
	if err != nil {
		return err
	}
	if r.cfg.simulated != nil {
		err = r.cfg.simulated.connect(r)
	} else if err = r.openProvider(); err == nil {
		err = r.join()
	}
	if err != nil {
		return err
	}
	r.cfg.removeEpochs()
	if r.cfg.Joined != nil {
		r.cfg.Joined()
	}
	return nil
}

// findPlace asks whether there is a cluster, and counts this start.
func (r *Replica) findPlace() (err error) {
	joins, seen := uint64(0), uint64(0)
	for asked := false; !asked || r.unlisted(r.Members()) != nil; asked = true { // answers may bring a newer list
		if err = r.awaitListed(); err != nil {
			return err
		}
		if r.start.used {
			r.exchangeLists(askTimeout)
			seen = r.seenBefore()
		} else if joins, err = r.findCluster(); err != nil {
			return err
		}
	}
	if r.start.used || joins != 0 {
		err = r.awaitNumber()
	}
	if err == nil {
		err = r.skipJournal()
	}
	if err != nil {
		return err
	}
	if r.foundsAgain && !r.start.used && joins == 0 {
		err = r.start.forget()
	}
	if err == nil {
		err = r.start.count(&r.cfg, joins, seen)
	}
	r.showStart()
	if err == nil && !r.start.learner {
		last := r.Members() // the members of the last cluster found the next one
		r.members.state = Membership{Version: last.Version, Members: last.Members}
		r.known.foundWith(r.members.state)
		r.changeNumber(r.identity.number.Load(), 0)
		err = r.leaveJournal()
	}
	return err
}

// showStart lets other goroutines see r.start, which belongs to the one that runs the replica.
func (r *Replica) showStart() {
	start := r.start
	r.shown.Store(&start)
}

func (r *Replica) beginLife() {
	life, end := context.WithCancel(context.Background())
	r.life.Store(&life)
	r.endLife = end
}

// Embed makes a replica for simulations: the caller has the provider and calls Turn. It has no
// goroutine, file or clock of its own. It calls fetch when it needs a state; the caller then calls
// TakeState.
func Embed(cfg Config, app Application, provider rdmaio.Provider, incarnation uint64, learner bool, fetch func()) (*Replica, error) {
	if err := cfg.completeDurability(); err != nil {
		return nil, err
	}
	// A simulation starts many replicas, and with a small log it wants rings that wrap too.
	cfg.ringBytes = cmp.Or(cfg.ringBytes, min(cfg.LogBytes/16, defaultRingBytes))
	r := newReplica(cfg, app)
	r.beginLife()
	r.start.number, r.start.learner, r.provider, r.fetch, r.embedded = incarnation, learner, provider, fetch, true
	r.showStart()
	if err := r.unlisted(r.Members()); err != nil && planted.Bug("a removed member begins again") {
		r.start.learner = false
		r.known.list.Store(&Membership{Members: cfg.Members})
	} else if err != nil {
		return nil, err
	}
	if err := r.join(); err != nil {
		return nil, err
	}
	return r, nil
}

func newReplica(cfg Config, app Application) *Replica {
	cfg.EntriesPerTurn = cmp.Or(cfg.EntriesPerTurn, defaultEntriesPerTurn)
	r := &Replica{cfg: cfg, app: app, requests: make(chan request, queuedRequests), stopped: make(chan struct{})}
	r.known.keep, r.known.turn = make(chan struct{}, 1), make(chan struct{}, 1)
	r.known.compare, r.identity.earlier = make(chan struct{}, 1), map[int]bool{}
	r.identity.makesNoCall = map[int]bool{}
	r.identity.answers, r.identity.claims = map[int]sighting{}, map[string]time.Time{}
	r.known.list.Store(cmp.Or(cfg.Stored, &Membership{Members: cfg.Members}))
	if _, isMachine := app.(*Service); isMachine {
		first, _ := r.ownFirstState() // an error shows again when a snapshot is needed
		r.firstState, _ = sumOf(first)
	}
	r.paced, _ = app.(Paced)
	r.prompt, _ = app.(Prompt)
	r.streams.r, r.askVotersNow = r, make(chan struct{}, 1)
	r.streams.app, _ = app.(Streamer)
	r.shownPolicy = policyNamed(cfg.Durability)
	return r
}

func (r *Replica) join() (err error) {
	r.haveState, r.atNode = !r.start.learner, r.start.learner
	list := r.Members()
	if !r.start.learner {
		list = r.takeMembers(r.members.state)
	}
	if _, is := list.Member(r.cfg.ID); !is {
		return r.unlisted(list) // the news of its removal has come just now
	}
	listed := r.cfg
	listed.Members = list.Members
	on := listed.consensus(r.start)
	on.Start, on.Version = r.base, list.Version
	if r.gate.journal == nil {
		on.DiskCopies = 0 // an embedded replica has none, whatever its Durability
	}
	if err := r.tellProvider(list); err != nil {
		return err
	}
	r.node, err = consensus.New(on, r.provider)
	if err != nil {
		return err
	}
	r.members.voting, r.members.connected = list, &list
	r.beginRelease(consensus.Position{Index: max(r.base.Index, r.gate.released)})
	r.setVoters(list)
	return nil
}

// StartError says why a replica could not join its cluster. Nothing has run.
type StartError struct{ error }

func (e StartError) Unwrap() error { return e.error }

// Run joins the cluster and serves until Stop, or until the replica cannot go on.
func (r *Replica) Run() error {
	defer close(r.stopped)
	defer r.close()
	r.watchMembers()
	go r.followVoters()
	if r.storage == nil {
		r.rivals.mu.Lock()
		r.rivals.asked = true // it has nothing to set aside, and starts no history
		r.rivals.mu.Unlock()
		go r.stopIfOutlived()
	}
	if err := r.compareFirstStates(); err != nil {
		return StartError{err}
	}
	for again := false; ; again = true {
		switch err := r.begin(); {
		case errors.Is(err, ErrStopping):
			return r.Err()
		case err != nil && again:
			r.Fail(err)
			return err
		case err != nil:
			return StartError{err}
		}
		r.running.Store(true)
		if !r.haveState {
			r.fetch()
		}
		func() {
			defer r.stopOnPanic()
			if r.cfg.simulated != nil {
				r.cfg.simulated.loop(r)
			} else {
				r.loop()
			}
		}()
		if r.stopping.Load() {
			break
		}
		if err := r.leave(); err != nil {
			r.Fail(err)
			break
		}
	}
	if r.Err() == nil && r.storage == nil && r.cfg.Over != nil && r.cfg.Over() {
		return r.start.forget()
	}
	return r.Err()
}

// Err is the reason why the replica ended or is about to; nil: it runs, or Stop ended it. Any
// goroutine may call it.
func (r *Replica) Err() error {
	if f := r.failure.Load(); f != nil {
		return *f
	}
	return nil
}

// stopOnPanic ends the replica when an invariant is violated: the others continue without it.
func (r *Replica) stopOnPanic() {
	if p := recover(); p != nil {
		r.Fail(fmt.Errorf("replica %d: invariant violated: %v\n%s", r.cfg.ID, p, debug.Stack()))
	}
}

// Fail ends the replica with the error. Any goroutine may call it.
func (r *Replica) Fail(err error) {
	r.failure.CompareAndSwap(nil, &err)
	r.Stop()
}

// Stop makes Run return. Any goroutine may call it, more than once.
func (r *Replica) Stop() {
	r.stopping.Store(true)
	r.park.Wake()
}

func (r *Replica) close() {
	r.ended.Do(func() {
		r.running.Store(false)
		if r.cfg.Ended != nil {
			r.cfg.Ended()
		}
		r.releasePort()
		if r.provider != nil {
			r.provider.Close()
		}
		if r.endLife != nil {
			r.endLife()
		}
		if r.known.end != nil {
			r.known.end()
			r.awaitRefusing(&r.known.running)
		}
		if r.storage != nil {
			if err := r.storage.close(); err != nil {
				r.Fail(fmt.Errorf("close the journal: %w", err))
			}
		}
		if r.releaseNames != nil {
			r.releaseNames()
		}
		r.start.release()
	})
}

// awaitRefusing waits for goroutines that may call Do, after the loop has ended.
func (r *Replica) awaitRefusing(goroutines *sync.WaitGroup) {
	idle := make(chan struct{})
	go func() {
		goroutines.Wait()
		close(idle)
	}()
	for {
		select {
		case q := <-r.requests:
			q.refuse()
		case <-idle:
			return
		}
	}
}

// Wake ends the loop's sleep: there is work for the application's Propose or Turn.
func (r *Replica) Wake() { r.park.Wake() }

// request is a call of Do that waits for the loop.
//
// Invariant: a request runs only while the provider is open. Its function may use the node, whose
// memory is unmapped after that.
type request struct {
	f   func()
	ran chan bool
}

func (q request) run() {
	q.f()
	q.ran <- true
}
func (q request) refuse() { q.ran <- false }

// Do runs f on the loop, between two turns, and waits for it; false: the replica is not running,
// and f was not called.
func (r *Replica) Do(f func()) bool {
	if r.embedded {
		f()
		return true
	}
	if !r.running.Load() {
		return false
	}
	q := request{f, make(chan bool, 1)}
	select {
	case r.requests <- q:
	case <-r.stopped:
		return false
	}
	r.park.Wake()
	select {
	case ran := <-q.ran:
		return ran
	case <-r.stopped:
		return false
	}
}

// Node is the replica's consensus node: for its status, and to hand over. Only functions that Do
// runs, and the application's methods, may use it.
func (r *Replica) Node() *consensus.Node { return r.node }

// HandOver offers the lead to the first of the members that can take it. It does nothing if none
// can, or if this replica does not lead. Only functions that Do runs, and the application's
// methods, may call it.
func (r *Replica) HandOver(to ...int) {
	for _, id := range to {
		if r.node.HandOver(rdmaio.NodeID(id)) == nil {
			return
		}
	}
}

// Incarnation is the number of this start of the replica, from 1; learner: it began without the
// memory of an earlier start. Any goroutine may call it.
func (r *Replica) Incarnation() (number uint64, learner bool) {
	if start := r.shown.Load(); start != nil {
		return start.number, start.learner
	}
	return 0, false
}

// Stopping tells whether the replica is stopping or has stopped. Any goroutine may call it.
func (r *Replica) Stopping() bool { return r.stopping.Load() }

// Progress is how far the loop is. Only functions that Do runs, and the application's methods, may
// call it.
type Progress struct {
	Applied   consensus.Position // of the application's state
	AppliedAt int64              // when that changed last, by Now; 0: never
	HaveState bool               // false: the replica waits for the state of another one
	// Since is when this replica became the leader, First when its first entry after that was
	// applied; 0: not yet, or it is not the leader.
	Since, First int64
}

// Progress says how far the loop is.
func (r *Replica) Progress() Progress {
	return Progress{Applied: r.applied, AppliedAt: r.appliedAt, HaveState: r.haveState, Since: r.lead.since, First: r.lead.first}
}

// Refetch makes this replica fetch the state of another one, because the application found that its
// own has something that was never decided. Nothing is applied until that state is installed. Only
// a function that Do runs, and the application's Turn, may call it, and not on a leader.
func (r *Replica) Refetch() {
	r.haveState, r.intact = false, false
	r.fetch()
}

// Fencing describes in a few words how the provider stops writers that have lost their permission.
func (r *Replica) Fencing() string {
	if f, ok := r.provider.(interface{ Fencing() string }); ok {
		return f.Fencing()
	}
	return map[string]string{"tcp": "grant checked by the receiver", "verbs": "queue pair access flags"}[r.cfg.Provider.Name]
}

// Stopped is closed when Run has returned.
func (r *Replica) Stopped() <-chan struct{} { return r.stopped }
