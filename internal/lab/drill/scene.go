package drill

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
	"exchange/ouch/soupbin"
)

// Options of a drill.
type Options struct {
	Cluster cluster.Options
	Running *Running // in its place, if not nil
	Older   string   // the program that the scenario upgrade begins with
	// Serve is the gateway.serve of the drill's own cluster; empty: ServeAll, if the scenario
	// allows it. SuspectAfter is its timing.suspect_after.
	Serve, SuspectAfter string
	Runs                int
	For                 time.Duration // in place of Runs, if not 0: a run begins until this is over
	Clients             int           // FIX clients, at most cluster.SampleTraders
	OUCH                int           // OUCH clients, at most cluster.OUCHTraders
	REST                int           // REST clients, at most MostRESTClients; see Scenario.HasREST
	Window              int           // requests each keeps under way
	// Receivers follow the feed with the consumer library, on lines that lose packets and through
	// snapshots, and their books are compared with the engine's.
	Receivers bool
	Rate      int // requests per second of each at most; 0: as fast as the answers come
	Seed      uint64
	// Patience bounds the wait until the cluster is whole, at the start and after each kill.
	Patience time.Duration
	// Progress is called with the finished runs, or with the seconds if For is set; may be nil.
	Progress func(done int)
	// Objectives that the report is compared with.
	Objectives []Objective
	// Logs is a directory for the replicas' logs after a failure; empty: they are removed.
	Logs string
	// Memory bounds what the drill keeps of orders for its checks, bytes; 0: no bound.
	Memory uint64
	// Operator is the name under which the audit log has the drill's switchovers.
	Operator string
	// Light saves memory in the scenarios that allow it; see light.go.
	Light bool

	interrupted func() bool   // whether the user wants no further run; may be nil
	silence     time.Duration // Scenario.clientSilence
	secure      *tls.Config   // of the FIX and OUCH clients; nil: they have no TLS
}

// Values of Options.Serve.
const (
	ServeAll    = logon.ServeAll
	ServeLeader = logon.ServeLeader
)

// configure completes the options of the drill's own cluster.
func (o *Options) configure(scenario Scenario) {
	o.Serve = cmp.Or(o.Serve, ServeAll)
	if scenario.leaderServes {
		o.Serve = ServeLeader
	}
	o.Cluster.Serve = o.Serve
	o.silence, o.Cluster.OwnAddresses = scenario.clientSilence(), true
	if !scenario.rest {
		o.REST = 0
	}
	o.Light = o.Light && scenario.light
	light := o.Light
	o.Cluster.Light = light
	market, suspectAfter, restFirms := scenario.market, o.SuspectAfter, o.REST
	if market == nil {
		market = cluster.SampleMarket
	}
	o.Cluster.RestartAfter, o.Cluster.DrillDisks, o.Cluster.Spare = 0, scenario.disks, scenario.spare
	o.Cluster.Poison = scenario.poison
	o.Cluster.Market = func(c *config.Config) {
		market(c)
		if light {
			lighten(c)
		}
		c.Timing.SuspectAfter = suspectAfter
		for i := range restFirms {
			c.Participants = append(c.Participants, restFirm(i))
		}
	}
}

// done is which part of a drill is over after so many runs.
func (o *Options) done(runs int, began time.Time) float64 {
	if o.For > 0 && runs > 0 {
		return min(1, float64(time.Since(began))/float64(o.For))
	}
	return float64(runs) / float64(o.Runs)
}

// goesOn tells whether another run follows after so many runs.
func (o *Options) goesOn(runs int, began time.Time) bool {
	return o.done(runs, began) < 1 && (runs == 0 || o.interrupted == nil || !o.interrupted())
}

// steps is the highest number that Progress is called with.
func (o *Options) steps() int {
	if o.For > 0 {
		return int(math.Ceil(o.For.Seconds()))
	}
	return o.Runs
}

func (o *Options) progress(runs int, began time.Time) {
	if o.Progress != nil {
		o.Progress(int(math.Round(o.done(runs, began) * float64(o.steps()))))
	}
}

// Patience of a drill with what must come about.
const (
	settlePatience = 30 * time.Second
	// strikeAfterAtLeast and strikeWithin place the strike at random after the cluster is whole
	// again.
	strikeAfterAtLeast = 100 * time.Millisecond
	strikeWithin       = 300 * time.Millisecond
	// undisturbed is how long after a strike the drill asks no replica: that would delay clients.
	undisturbed = 25 * time.Millisecond
	// afterSurvey is how long before a strike it asks none: its connections take that long to end.
	afterSurvey = 3 * time.Millisecond
)

// replicas is what a drill can do with any cluster; see cluster.Cluster.
type replicas interface {
	Describe() cluster.File
	HTTP() map[int]string
	Client() *remote.Client
	Log(id int) string
	WaitServing(ctx context.Context) (cluster.Survey, error)
	Kill(id int, hold bool) (at int64, err error)
	Ended(id int, patience time.Duration) error
	Restart(id int) error
	Pause(id int) (at int64, err error)
	Resume(id int) error
}

// scene is one drill under way.
type scene struct {
	o         Options
	scenario  Scenario
	began     time.Time
	cluster   replicas
	own       *cluster.Cluster // the same; nil: the drill has not started it
	rng       *rand.Rand
	loads     []*load
	restLoads []*restLoad
	feed      *feedCheck
	network   *network // nil: the replicas have this process's
	storm     *storm
	reference *referenceRun // the last one
	auction   *auctionRun   // likewise
	// receivers are those that follow, joiners those that will, halfway through the runs.
	receivers, joiners []*receiver
	following          context.Context
	work               sync.WaitGroup
	report             Report
	strikes            []int64 // to the next leader's first decision, ns
	outages            []int64
	phases             phases
	repairs            int   // how often a journal was damaged
	struck, next       int   // the replica that was struck last, 0: not one alone; who led after it
	failed             []int // the replicas whose connections the last strike may close
	slowed             int   // the replica that was last stopped for moments; it must close no connection
	// The outages of the struck replica's clients, and those of the others.
	outagesAtStruck, outagesElsewhere []int64
	restOutages                       []int64
	// counterparties is nil unless the cluster is a running one.
	counterparties *counterparties
	// plannedWaits has the longest wait of each client that stayed connected in a planned step.
	plannedWaits []int64
	commandTook  map[string]time.Duration // the last command admin member of each kind without a kill
	replicasAt   map[string]int           // by the addresses for orders; see replicaAt
	clockOffsets map[int]int64            // see cluster.Attached.ClockOffsets; nil: all replicas are on this host
}

// Run loads a cluster of its own over FIX and takes the lead from its leader again and again.
//
//  1. Clients keep requests under way; receivers follow the feed from every replica.
//  2. At a random moment the leader is struck. The next one's first new decision is timed, and
//     every client's first report.
//  3. The old leader is brought back; then the next run.
//  4. At the end every open order is cancelled by the client that knows it, and everything known is
//     compared.
func Run(ctx context.Context, scenario Scenario, o Options) (*Report, error) {
	debug.FreeOSMemory() // the orders of the drill before
	if o.Running != nil {
		return runAt(ctx, o.Running, scenario, o)
	}
	o.configure(scenario)
	if o.Light {
		defer debug.SetGCPercent(debug.SetGCPercent(lightGCPercent))
	}
	if d := o.Cluster.Durability; scenario.onlyDisk && d != replica.DurabilityDisk {
		return nil, cluster.StartError{Err: fmt.Errorf("with durability %s the cluster cannot continue by itself after each mistake: choose disk", d)}
	}
	if d := o.Cluster.Durability; scenario.durable && (d == replica.DurabilityMemory || d == replica.DurabilityNone) {
		return nil, cluster.StartError{Err: fmt.Errorf("durability %s loses orders when a majority ends: choose one-disk or disk", d)}
	}
	if scenario.poison != "" && o.Cluster.Durability == replica.DurabilityNone {
		return nil, cluster.StartError{Err: errors.New("with durability none the market ends with the replicas: choose another one")}
	}
	if scenario.loses(o.Cluster.Durability) {
		return runLosses(ctx, scenario, o)
	}
	if o.Receivers {
		o.Cluster.LineReceivers = LineReceivers
	}
	if scenario.NeedsOlder() {
		return runUpgrades(ctx, scenario, o)
	}
	return newScene(scenario, o, 0).run(ctx)
}

// run starts the scene's cluster, and takes the steps of Run.
func (s *scene) run(ctx context.Context) (report *Report, err error) {
	o := s.o
	if s.scenario.network {
		if o.Receivers {
			return nil, cluster.StartError{Err: errors.New("--receivers are on this host, and the replicas are not: leave it out")}
		}
		s.network, err = newNetwork(o.Cluster.Replicas + o.Cluster.Gateways)
		if err != nil {
			return nil, err
		}
		defer s.network.close()
		o.Cluster.Provider = "tcp"
		s.network.settings(&o.Cluster)
		s.report.Provider = o.Cluster.Provider
	}
	c, err := cluster.Start(o.Cluster)
	if err != nil {
		return nil, err
	}
	s.cluster, s.own = c, c
	defer c.Stop()
	defer func() {
		err = s.withHostLimit(err)
		if ctx.Err() == nil && (err != nil || !report.Passed()) { // an interrupt is no failure
			err = errors.Join(err, s.keepLogs())
		}
	}()
	starting, cancel := context.WithTimeout(ctx, o.Patience)
	defer cancel()
	if _, err := c.WaitServing(starting); err != nil {
		return nil, err
	}
	running, end := context.WithCancel(ctx)
	defer func() {
		end()
		s.work.Wait()
	}()
	if err := s.populate(running); err != nil {
		return nil, err
	}
	if err := s.repeat(ctx); err != nil {
		end()
		return s.inquire(ctx, err)
	}
	s.follow(s.joiners) // if one run took the second half of the time
	// Without an end to everything under way there is nothing to compare.
	if err := s.settle(ctx); err != nil {
		end()
		return s.inquire(ctx, fmt.Errorf("after the last run: %w", err))
	}
	s.judge()
	return s.result(), nil
}

// repeat does the runs.
func (s *scene) repeat(ctx context.Context) error {
	for run, began := 0, time.Now(); s.o.goesOn(run, began); run++ {
		s.report.Runs = run + 1
		if s.o.done(run+1, began) > 0.5 {
			s.follow(s.joiners)
			s.joiners = nil
		}
		err := s.once(ctx)
		if err == nil {
			err = s.readRESTLists(ctx)
		}
		if err != nil {
			return fmt.Errorf("run %d: %w", run+1, err)
		}
		s.o.progress(run+1, began)
		if s.outOfMemory(began) || s.movedMoney() {
			break
		}
	}
	return nil
}

// result is the report by itself. It refers to none of the orders, which take gigabytes in a suite.
func (s *scene) result() *Report {
	r := s.report
	r.operations, r.placed, r.fills = nil, nil, nil
	r.Took, r.Outages = int64(time.Since(s.began)), s.outages
	*s.scenario.times(&r), r.ClientOutage = distribution(s.strikes), distribution(s.outages)
	r.StruckOutage, r.OthersOutage = distribution(s.outagesAtStruck), distribution(s.outagesElsewhere)
	r.StruckOutages, r.OthersOutages = s.outagesAtStruck, s.outagesElsewhere
	r.RESTOutage, r.RESTOutages = distribution(s.restOutages), s.restOutages
	r.PlannedWait = distribution(s.plannedWaits)
	r.Hold(s.o.Objectives)
	return &r
}

// outOfMemory tells whether runs are left that there is no room for, and says so in the report.
func (s *scene) outOfMemory(began time.Time) bool {
	if s.o.Memory == 0 || liveHeap() <= s.o.Memory || s.o.done(s.report.Runs, began) >= 1 {
		return false
	}
	s.report.EndedEarly = true
	s.report.Faults = append(s.report.Faults, fmt.Sprintf(
		"a limit of this host: %d MiB of memory for orders; choose a lower --rate", s.o.Memory>>20))
	return true
}

// liveHeap is how many bytes were in use at the last garbage collection.
func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// newScene makes a scene without a cluster.
func newScene(scenario Scenario, o Options, run uint64) *scene {
	return &scene{o: o, scenario: scenario, began: time.Now(), rng: rand.New(rand.NewPCG(o.Seed+run, 2)), report: newReport(scenario, o),
		commandTook: map[string]time.Duration{}}
}

// populate starts the clients and the feed's receivers.
func (s *scene) populate(ctx context.Context) error {
	file := s.places()
	s.o.secure = file.TLS
	s.followFeeds(ctx, cluster.Route{Port: cluster.Replica.ITCHAddress}, 0)
	for _, r := range file.Replicas {
		line, _, _ := strings.Cut(r.Mold, ",")
		if err := s.feed.line(ctx, line); err != nil {
			return err
		}
	}
	if s.o.Receivers {
		early, late := newReceivers(s.feed, file, s.o.Seed)
		s.following, s.joiners = ctx, late
		s.follow(early)
	}
	for i := range s.o.Clients {
		ports := s.wayIn(i, s.o.Clients, cluster.Replica.FIXAddress, cluster.Replica.FIXRingAddress)
		s.loads = append(s.loads, newFIXLoad(file.FIXSessions[i], ports, cluster.ActiveSymbols, s.o, i).load)
	}
	for i := range s.o.OUCH {
		ports := s.wayIn(i, s.o.OUCH, cluster.Replica.OUCHAddress, cluster.Replica.OUCHRingAddress)
		s.loads = append(s.loads, newOUCHLoad(file.OUCH[i], ports, cluster.ActiveSymbols, s.o, i).load)
	}
	s.slowLoadsFrom(cluster.Monotonic())
	for _, l := range s.loads {
		l.start(ctx, &s.work)
	}
	return s.startREST(ctx)
}

// places describes the cluster with all addresses that its members may get.
func (s *scene) places() cluster.File {
	if s.own != nil {
		return s.own.DescribePlaces()
	}
	return s.cluster.Describe()
}

// adminPorts returns the addresses for requests that need more rights than monitoring. Other
// requests stay at the ports http, because their TLS handshakes would delay a failover.
func (s *scene) adminPorts() map[int]string {
	if s.own != nil {
		return s.own.Admin()
	}
	return s.cluster.HTTP()
}

// followFeeds reads each replica's feed, from behind a number on.
func (s *scene) followFeeds(ctx context.Context, route cluster.Route, after uint64) {
	file := s.places()
	feeds := file.Addresses(route.Port)
	s.feed = &feedCheck{secure: route.TLS, after: after, reached: slices.Repeat([]uint64{after}, len(feeds)), sessions: map[string]struct{}{}}
	if s.scenario.Name == auctionScenario {
		s.feed.auctions = new(auctionFeed)
	}
	for i := range feeds {
		s.work.Go(func() { s.feed.follow(ctx, new(soupbin.MakeClient(soupbin.Session{}, after+1)), i, i, feeds) })
	}
}

// follow lets receivers begin.
func (s *scene) follow(more []*receiver) {
	for _, r := range more {
		s.work.Go(func() { r.run(s.following) })
	}
	s.receivers = append(s.receivers, more...)
}

// errMissed: the lead changed by itself before the strike came.
var errMissed = errors.New("the chosen replica was no longer the leader")

// flowing tells whether every client has had answers.
func (s *scene) flowing() bool {
	return !slices.ContainsFunc(s.loads, func(l *load) bool { return !l.flowing() }) &&
		!slices.ContainsFunc(s.restLoads, func(l *restLoad) bool { return !l.flowing() })
}

func (s *scene) wait(ctx context.Context, ok func() bool, complaint string) error {
	if !wait.Until(ctx, ok) {
		return fmt.Errorf("%s: %w", complaint, ctx.Err())
	}
	return nil
}

// awaitLeader waits for a leader whose status is ok.
func awaitLeader(ctx context.Context, c replicas, ok func(*replicaapi.Status) bool) (*replicaapi.Status, error) {
	v, err := c.Client().WaitFor(ctx, c.HTTP(), func(v cluster.Survey) bool { return v.Leader != 0 && ok(v.Status(v.Leader)) })
	return v.Status(v.Leader), err
}

func anyLeader(*replicaapi.Status) bool         { return true }
func idleLeader(leader *replicaapi.Status) bool { return leader.InboxWaiting == 0 }

// settle lets everything under way end, and cancels what is open.
func (s *scene) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settlePatience+s.o.Patience)
	defer cancel()
	for _, l := range s.loads {
		l.send(false)
	}
	for _, l := range s.restLoads {
		if err := l.stop(ctx); err != nil {
			return err
		}
	}
	if s.own != nil { // others' clusters get the cancels also while a replica is away
		if _, err := s.own.WaitServing(ctx); err != nil {
			return err
		}
	}
	s.phases.whole = append(s.phases.whole, cluster.Monotonic())
	for _, cancelled := range []bool{false, true} {
		for _, l := range s.loads {
			if cancelled {
				l.protocol.Locked(l.protocol.cancelAll)
			}
		}
		for _, l := range s.loads {
			if err := l.settle(ctx); err != nil {
				return err
			}
		}
		// With what rests now, and again when all is cancelled.
		if err := s.auditREST(ctx, cancelled); err != nil {
			return err
		}
		if err := s.compareBooks(ctx); err != nil {
			return err
		}
	}
	leader, err := awaitLeader(ctx, s.cluster, idleLeader)
	if err != nil {
		return err
	}
	return s.feed.complete(ctx, 0, leader.FeedNumber)
}
