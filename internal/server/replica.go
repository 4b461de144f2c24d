package server

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/consensus/replica/pages"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/gateway/admission"
	webgateway "exchange/internal/gateway/web"
	"exchange/internal/ledger"
	"exchange/internal/logon"
	"exchange/internal/membership"
	"exchange/internal/replicaapi"
	"exchange/internal/server/httpapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/metrics"
	"exchange/internal/server/peers"
	"exchange/internal/server/ports"
	"exchange/internal/server/publish"
	"exchange/internal/server/standby"
	"exchange/internal/state"
	"exchange/internal/store/archive"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
	"exchange/rdmaio"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

// Replica is one replica of the exchange: the state machine as an application of consensus/replica,
// and what is wired around it. Its methods Apply to Stage are called by that loop
// (replica.Application), which never waits for I/O; everything else reads what it publishes.
type Replica struct {
	cfg  *config.Config
	log  zerolog.Logger
	host host
	loop loop
	// streams are the loop's; nil in tests that call the replica themselves.
	streams *replica.Streams

	// Of the loop alone.
	market *book.Market
	// placeholder takes the place of the first market while a state is loaded into that, from disk
	// or from another replica.
	placeholder *book.Market
	memory      state.Memory
	outbox      state.Outbox
	// history is when the present history began; zero: it is the first. See records.ServedAs.
	history    time.Time
	tookOver   time.Time // the same for the last takeover
	standby    standby.Watch
	leader     *leader.Leader
	intake     takenRecords
	serving    serving
	lead       awaitedLead
	lastTime   int64 // of the last command that this replica has proposed; see timeOfLog
	taken      [1]book.Command
	executor   state.Executor
	then       func(*book.Command, []book.Event) // followed
	chores     choreTimes
	keepAwake  replica.KeepAwake
	orderTimes metrics.OrderTimes
	lastHour   metrics.LastHour
	phases     countedPhases

	// Shared.
	clock  *peers.Clock // nil: host.wall is given from outside
	plan   *peers.Plan  // the schedule in this replica's file
	entry  *gateway.Entry
	web    *webgateway.Gateway
	ledger *ledger.Reader
	status atomic.Pointer[replicaapi.Status]
	turned atomic.Int64 // when the loop last published its status, monotonic ns; 0: never
	// statusWanted: somebody waits for the next status.
	statusWanted atomic.Bool
	// movedBy is until when clients may be on their way to the next leader, monotonic ns.
	movedBy atomic.Int64
	hashes  *peers.Hashes
	feed    *publish.Feed
	http    *httpapi.Server
	peers   *peers.Monitor
	// archive has older reports and feed messages; nil: there is none.
	archive *archive.Archive
	ids     olderIDs
	records keptRecords

	ports     *ports.Ports
	operators operatorLogins

	gathered   int // bytes in large pages
	prefaulter prefaulter
	// how long the journal's syncs take; nil: there is no journal
	syncs   prometheus.Histogram
	ended   sync.Once
	reloads reloads
	members members
	file    ownFile
}

// loop is what the exchange runs on: a replica.Replica.
type loop interface {
	httpapi.Loop
	Run() error
	Stop()
	Fail(error)
	Wake()
	Node() *consensus.Node
	Incarnation() (number uint64, learner bool)
	Fencing() string
	Card() (device string, problems []string)
	Poisoned() (replica.Poison, bool)
	History() time.Time
	TookOver() time.Time
}

// choreTimes says when the loop last did what it does now and then, monotonic ns.
type choreTimes struct{ status, leadership int64 }

const (
	statusEvery     = int64(10 * time.Millisecond)
	leadershipEvery = int64(20 * time.Millisecond)
)

// Open makes a replica from its configuration: memory, sockets, consensus. Nothing runs before Run.
func Open(cfg *config.Config, log zerolog.Logger) (*Replica, error) {
	r := &Replica{cfg: cfg, log: logOf(cfg, log), hashes: peers.NewHashes(peers.HashesKept)}
	r.host = r.system()
	cfg.Gateway.Shown, cfg.Replication.Shown = new(logon.Certificate), new(logon.Certificate)
	if err := r.prepareMembers(); err != nil {
		return nil, err
	}
	on, err := cfg.Host()
	if err != nil {
		return nil, err
	}
	if err := refuseBackup(on.Journal); err != nil {
		return nil, err
	}
	if on.Journal != "" {
		on.JournalDisk, r.syncs = metrics.TimeSyncs(on.Disk())
	}
	on.Notice, on.Connection, on.StateTaken = r.notice, r.noticeConnection, r.stateTaken
	on.Ready, on.Ended, on.Joined, on.Waits, on.Found = r.openPorts, r.close, r.joined, r.logWaiting, cfg.Found
	on.Replayed, on.SnapshotFailed, on.Damaged, on.Volatile = r.replayed, r.snapshotFailed, r.damaged, r.volatile
	on.SetAside, on.Orders, on.InForce = r.setAside, ordersOf, r.inForce
	on.MembersChanged, on.Amends, on.EntryTime = r.membersChanged, true, state.EntryTime
	on.Over = func() bool { return r.market.Phase() == book.EndOfMessages } // the next start begins the next day
	r.assemble()
	r.makeSpares()
	book.Prefault(r.market)() // the first orders may come faster than the prefaulter looks
	r.openArchive(func() *feed.Store { return r.feed.Store() })
	r.openRecords(&on)
	r.outbox.AwaitReleases() // the loop says what is
	opened, err := replica.Open(on, r)
	if err != nil {
		return nil, err
	}
	r.loop, r.streams = opened, opened.Streams()
	cfg.Identify(opened.ClusterID)
	r.members.host.Store(&membership.Host{Program: cfg.Program(), Cluster: cfg.Cluster, Replica: opened,
		MayLeave: r.mayLeave})
	if r.cfg.KeepAwake {
		if why := r.keepAwake.Open(); why != nil {
			r.log.Info().Str("why", why.Error()).Msg("cannot keep the processors awake: single orders may take some 20 µs longer")
		}
	}
	return r, nil
}

// logOf returns a log whose lines name the replica.
func logOf(cfg *config.Config, log zerolog.Logger) zerolog.Logger {
	return log.With().Int("replica", cfg.ID).Logger()
}

// openPorts opens all sockets, before any memory is joined to the cluster: a port in use is told
// first.
func (r *Replica) openPorts() (err error) {
	admission.GrowTable()
	if err = r.entry.Listen(); err != nil {
		return err
	}
	r.outbox.WakeFeed = r.entry.WakeFeed
	r.outbox.Feed.PassOn(r.outbox.WakeFeed)
	r.feed, err = publish.Open(r.forFeed(), r.servedFeed())
	if err != nil {
		return err
	}
	r.outbox.FeedBegun = func() { r.feed.Begin(r.servedFeed()) }
	r.members.mu.Lock() // membersChanged uses peers
	r.peers = peers.New(r.forPeers())
	r.members.mu.Unlock()
	r.http, err = httpapi.Listen(r.forHTTP())
	if err != nil {
		return err
	}
	r.peers.OpenSecret()
	r.gathered = pages.Gather() // before others see memory whose owner stands still
	return nil
}

// assemble makes what needs no other process: the state machine and what lies before and behind it.
func (r *Replica) assemble() {
	r.ports, r.plan = ports.New(r.cfg, r.log), peers.PlanOf(r.cfg)
	r.executor, r.then = state.NewExecutor(), r.followed
	r.file.read(r.cfg)
	r.market = book.NewMarket(r.host.limits)
	messages := reports.New(r.cfg.Limits.ReportsPerSession)
	r.entry = gateway.New(orderEntry(r.cfg), r.forOrderEntry(messages))
	r.web = webgateway.New(r.forWebOrders(messages))
	r.outbox = state.NewOutbox(r.cfg, messages, outboxGateways{r: r, history: &r.history})
	r.entry.Directory().DescribedBy(r.market)
	r.operators.Operators, r.operators.file = gateway.NewOperators(r.cfg.Operators, monotonic), r.cfg.Operators
	r.openOlderIDs()
	r.leader = leader.New(r.forLeader())
}

// Run joins the cluster and serves until Stop, or until the replica cannot go on.
func (r *Replica) Run() error {
	r.entry.Serve()
	r.feed.Serve()
	r.http.Serve(r.loop)
	r.peers.Start()
	r.lastHour.Start(r.status.Load, &r.orderTimes)
	defer r.lastHour.Stop()
	go r.watchIDFiles()
	defer r.watchRecords()()
	defer r.makeStatements()()
	ended := make(chan struct{})
	defer close(ended)
	r.file.watched = true
	go r.watchFile(ended)
	go pages.KeepAhead(ended, r.clientsMove)
	r.prefaulter.start(ended)
	return r.loop.Run()
}

// joined is called when the cluster is joined, before the loop turns.
func (r *Replica) joined() {
	r.outbox.Beat = r.loop.Node().Beat
	number, learner := r.loop.Incarnation()
	if r.market == r.placeholder && !learner {
		r.market = book.NewMarket(r.host.limits) // what was loaded is not needed
		r.entry.Directory().DescribedBy(r.market)
	}
	r.log.Info().Uint64("incarnation", number).Bool("learner", learner).
		Str("provider", r.cfg.Provider).Str("fencing", r.loop.Fencing()).Int("large_pages_bytes",
		r.gathered).Msg("replica started")
	r.tookOver = r.loop.TookOver()
	r.continueHistory(r.loop.History())
	if r.archive != nil {
		r.archive.Start()
	}
	if !learner {
		if err := r.feed.Start(); err != nil {
			r.fail(err)
		}
	}
}

// logWaiting writes a line while the replica has not joined.
func (r *Replica) logWaiting(why string) { r.log.Warn().Msg(why) }

// noticeConnection writes a line about a connection to another replica.
func (r *Replica) noticeConnection(peer rdmaio.NodeID, what string) {
	r.log.Info().Int("peer", int(peer)).Msg(what)
}

// Stop makes Run return. It may be called by any goroutine, more than once.
func (r *Replica) Stop() { r.loop.Stop() }

// fail ends the replica with the error.
func (r *Replica) fail(err error) { r.loop.Fail(err) }

// read runs f in the loop, and waits until what followed from the entries that it saw may leave
// this replica; false: the replica has stopped.
func (r *Replica) read(f func()) bool {
	seen, out := uint64(0), true
	running := r.do(func() {
		f()
		out = r.outbox.HeldEntries() == 0
		if !out {
			seen = r.loop.Progress().Applied.Index
		}
	})
	for running && !out {
		time.Sleep(releaseLook)
		running = r.do(func() { out = r.outbox.FiledUpTo() >= seen })
	}
	return running
}

// releaseLook is how often it is looked whether entries have been released.
const releaseLook = 200 * time.Microsecond

// do runs f in the loop and waits for it; false: the replica has stopped.
func (r *Replica) do(f func()) bool { return r.loop.Do(f) }

func (r *Replica) close() {
	r.ended.Do(func() {
		r.entry.Close() // the loop has ended
		r.web.Refuse()
		if r.peers != nil {
			r.peers.Stop()
		}
		if r.feed != nil {
			r.feed.Close()
		}
		if r.http != nil {
			r.http.Close()
		}
		if r.archive != nil {
			r.archive.Close()
		}
		r.ids.store.Close()
		r.keepAwake.Close()
	})
}

// Apply gives a decided entry's commands to the state machine, and what follows to the outbox.
func (r *Replica) Apply(payload []byte) {
	if r.outbox.AwaitsReleases() {
		r.outbox.BeginEntry(r.loop.Progress().Applied.Index, len(payload))
	}
	r.orderTimes.Apply()
	r.outbox.Reports.BeginBatch()
	if err := r.executor.Execute(r.market, payload, r.then); err != nil {
		panic(fmt.Sprintf("a committed entry does not decode at byte %d of %d: %v", err.(*state.DecodeError).Offset,
			len(payload), err))
	}
	r.outbox.Reports.EndBatch()
	r.hashes.Publish()
	r.ids.follow(r.market)
}

// Skip counts a change of members as an entry without commands.
func (r *Replica) Skip() { r.Apply(nil) }

// Released lets out what followed from the entries up to the index.
func (r *Replica) Released(index uint64) { r.outbox.Release(index) }

// followed takes what followed from a decided command.
func (r *Replica) followed(c *book.Command, events []book.Event) {
	r.outbox.NoteCommand(r.market, c)
	if state.MarksHistory(c) {
		r.publishHistories()
	}
	if c.Kind == book.RaiseBehaviour {
		r.entry.Directory().DescribedBy(r.market)
	}
	r.followLogonChanges(c, events)
	r.entry.NoteTrades(events)
	r.web.Applied(r.market, c, events)
	r.outbox.Take(r.market.WithTradeLog(events))
	r.hashes.Store(r.market.Index(), r.market.StreamHash())
	r.leader.Applied(c, events)
	r.logEvents(c, events)
	r.followGateways(c, events)
	if r.host.applied != nil {
		r.host.applied(c, events)
	}
}

// Receive is that of replica.Prompt.
func (r *Replica) Receive(now int64) (waiting bool) {
	r.orderTimes.Turn(now)
	r.entry.Poll(now)
	return r.entry.Waiting() > 0
}

// Answer is that of replica.Prompt.
func (r *Replica) Answer(now int64) (soon bool) {
	r.outbox.Answer(func(sessions []uint16) { r.answer(sessions, now) })
	return r.entry.RingsBusy(now)
}

// Turn lets out what followed from the turn's commands, and does the chores whose time has come.
func (r *Replica) Turn(now int64) (worked bool) {
	if r.lead.due {
		r.beginToLead()
	}
	if !r.leader.Active() && !r.entry.Serving() {
		r.entry.Drop()
	}
	r.followReleases()
	r.outbox.Flush(func(sessions []uint16) { r.answer(sessions, now) })
	if !r.leader.Active() { // a leader does both when its turn begins, in Receive and Propose
		r.entry.Poll(now)
		r.sendRequests()
	}
	worked = r.entry.Received()
	if worked {
		r.keepAwake.Received(now)
	}
	r.hashes.Publish() // if a reader was in Apply's way
	if now-r.chores.leadership >= leadershipEvery || r.leader.Active() && !r.leader.Ready() {
		r.chores.leadership = now
		r.leader.Tend(now)
		r.tendGateway(now)
		r.checkRoom()
		r.prepareTable()
		r.takeTurnToSeal()
		r.prefaulter.follow(r.market)
	}
	r.leader.WatchClock(r.market, now, !r.outbox.FullOfEvents())
	if now-r.chores.status >= statusEvery || r.statusWanted.Load() {
		r.chores.status = now
		r.keepAwake.Tend(now)
		r.publishStatus(now)
	}
	return worked
}

// Rest tells whether the loop may sleep.
func (r *Replica) Rest() bool { return r.entry.Rest() && !r.ids.queue.Ready() && !r.ids.again.Ready() }

// monotonic is CLOCK_MONOTONIC in ns: what the loop is driven by, and comparable between processes
// of one host.
func monotonic() int64 { return replica.Now() }
