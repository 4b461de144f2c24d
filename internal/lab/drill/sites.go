package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// One run of site-loss, with the commands of docs/operate/second-site.md:
//
//  1. Clients trade at the first site, and the second one follows over a slow link.
//  2. The link is cut. The first site goes on for a moment, and in every second run it dies then.
//  3. The second site takes over, and new connections trade there.
//  4. The link returns. The first site joins, and lists what only it had (sites_judge.go).
//  5. A planned move brings the votes back, while the clients trade.

// SiteLossShort describes the drill.
const SiteLossShort = "the primary site is lost: a site failover to the DR site, and then a failback"

// SiteLossOptions are those of RunSiteLoss. Of Options it uses Cluster, Runs, Clients, Window,
// Rate, Seed, Patience and Progress.
type SiteLossOptions struct {
	Options
	// Delay is that of the link in each direction, and Loss the share of packets that it loses.
	Delay time.Duration
	Loss  float64
	// Orders is how many orders stay open from the first run on, beside those of the clients.
	Orders int
}

// The replicas of the two sites.
var firstSite, secondSite = []int{1, 2, 3}, []int{4, 5, 6}

// sites is the drill while it runs.
type sites struct {
	o       SiteLossOptions
	report  *SiteLossReport
	random  *rand.Rand
	network *network
	link    *siteLink
	cluster *cluster.Cluster
	scratch string // for what recover --lost writes

	loads    []*load
	endLoads func()
	judged   uint64 // the entry up to which the journal was read
	ids      usedIDs
	traded   map[uint64]bool // the match numbers in the journal
}

// RunSiteLoss does the drill. It needs InOwnNetwork. After an error the report has the runs before.
func RunSiteLoss(ctx context.Context, o SiteLossOptions, scratch string) (_ *SiteLossReport, err error) {
	s := &sites{o: o, random: rand.New(rand.NewPCG(o.Seed, 67)), scratch: scratch, ids: usedIDs{},
		traded: map[uint64]bool{}}
	s.report = &SiteLossReport{Schema: "exchange.site-loss/v1", Delay: int64(o.Delay), Loss: o.Loss, Runs: []SiteRun{}, Faults: []string{}}
	s.network, err = newNetwork(len(firstSite) + len(secondSite))
	if err != nil {
		return nil, err
	}
	defer s.network.close()
	s.link, err = s.network.link(firstSite, o.Delay, o.Loss)
	if err != nil {
		return nil, err
	}
	defer s.link.close()
	s.cluster, err = cluster.Start(s.clusterOptions())
	if err != nil {
		return nil, err
	}
	defer s.cluster.Stop()
	defer func() {
		err = WithHostLimit(s.cluster, err)
		s.report.conclude(err, ctx.Err() != nil)
	}()
	if _, err := s.awaitWhole(ctx, firstSite); err != nil {
		return nil, err
	}
	if err := s.fillBook(ctx); err != nil {
		return nil, err
	}
	s.trade(ctx, firstSite)
	defer func() { s.endLoads() }()
	for number := 1; number <= o.Runs; number++ {
		run := SiteRun{Killed: number%2 == 0}
		if err := s.run(ctx, &run); err != nil {
			return s.report, fmt.Errorf("run %d: %w", number, err)
		}
		s.report.Runs = append(s.report.Runs, run)
		if o.Progress != nil {
			o.Progress(number)
		}
	}
	return s.report, nil
}

func (s *sites) clusterOptions() cluster.Options {
	o := s.o.Cluster
	o.Replicas, o.Gateways, o.Provider, o.Serve = len(firstSite), len(secondSite), "tcp", ServeAll
	o.RestartAfter = 200 * time.Millisecond // as systemd would
	o.Market = func(c *config.Config) {
		cluster.SampleMarket(c)
		c.Limits.LogBytes = 32 << 20 // as the manual says for a standby
		// One participant enters the orders of Orders, and may fill only half of the market.
		c.Limits.Orders += 2 * s.o.Orders
		// Six replicas and the link share this host's processors.
		c.Spin, c.Timing.SuspectAfter = replica.SpinPark, "off"
	}
	o.Sites = slices.Concat(slices.Repeat([]string{"first"}, len(firstSite)), slices.Repeat([]string{"second"}, len(secondSite)))
	s.network.settings(&o)
	return o
}

func (s *sites) run(ctx context.Context, run *SiteRun) error {
	if err := s.watchLag(ctx, run); err != nil {
		return err
	}
	lost, err := s.loseSite(ctx, run)
	if err != nil {
		return err
	}
	if err := s.takeOver(ctx, run); err != nil {
		return err
	}
	if err := s.bringBack(ctx, run); err != nil {
		return err
	}
	if err := s.moveBack(ctx, run); err != nil {
		return err
	}
	return s.judge(ctx, run, lost)
}

// trade starts new clients at a site. They begin with the sequence number 1.
func (s *sites) trade(ctx context.Context, site []int) {
	running, end := context.WithCancel(ctx)
	work := new(sync.WaitGroup)
	s.loads, s.endLoads = nil, func() {
		end()
		work.Wait()
	}
	for i, session := range s.cluster.Describe().FIXSessions[:s.o.Clients] {
		l := newFIXLoad(session, s.fixAddresses(site, i), cluster.ActiveSymbols, s.o.Options, i)
		l.prefix += "-" + strconv.FormatUint(uint64(s.random.Uint32()), 36)
		s.loads = append(s.loads, l.load)
		l.start(running, work)
	}
}

func (s *sites) fixAddresses(site []int, client int) (all []string) {
	for i := range site {
		all = append(all, addressOf(s.cluster.Describe(), site[(client+i)%len(site)], cluster.Replica.FIXAddress))
	}
	return all
}

// look asks the replicas of one site.
func (s *sites) look(site []int) cluster.Survey {
	addresses := map[int]string{}
	for _, id := range site {
		addresses[id] = s.cluster.HTTP()[id]
	}
	return s.cluster.Client().Look(addresses, false)
}

// await waits until something is so, for Options.Patience at most.
func (s *sites) await(ctx context.Context, what string, ok func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	for !ok() {
		if wait.Sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("%s: %w", what, ctx.Err())
		}
	}
	return nil
}

// awaitWhole waits until the site has the votes, and all replicas follow its leader.
func (s *sites) awaitWhole(ctx context.Context, site []int) (leader *replicaapi.Status, err error) {
	err = s.await(ctx, fmt.Sprintf("not all replicas follow a leader among %v", site), func() bool {
		v := s.look(slices.Concat(firstSite, secondSite))
		for id, status := range v.Answers() {
			if status.Voter != slices.Contains(site, id) || status.Leader != v.Leader {
				return false
			}
		}
		leader = v.Status(v.Leader)
		return v.Following() == len(v.Replicas) && leader != nil && len(leader.Standby) == 1 && leader.Standby[0].Stored > 0
	})
	return leader, err
}

// leaderOf returns the status of the leader of a site, which shows the lag.
func (s *sites) leaderOf(ctx context.Context, site []int) (leader *replicaapi.Status, err error) {
	err = s.await(ctx, fmt.Sprintf("none of the replicas %v leads", site), func() bool {
		v := s.look(site)
		leader = v.Status(v.Leader)
		return leader != nil && len(leader.Standby) == 1
	})
	return leader, err
}

// watchLag is step 1.
func (s *sites) watchLag(ctx context.Context, run *SiteRun) error {
	var lags []int64
	for range 10 + s.random.IntN(10) {
		wait.Sleep(ctx, 100*time.Millisecond)
		leader, err := s.leaderOf(ctx, firstSite)
		if err != nil {
			return err
		}
		lags = append(lags, leader.Standby[0].Lag)
	}
	run.UsualLag = distribution(lags)
	return nil
}

// loseSite is step 2.
func (s *sites) loseSite(ctx context.Context, run *SiteRun) (lost lostSite, err error) {
	s.link.cut(true)
	lost.transfer = fmt.Sprint("lost-", len(s.report.Runs))
	if err := s.deposit(ctx, lost.transfer); err != nil {
		return lost, err
	}
	wait.Sleep(ctx, time.Duration(s.random.IntN(200))*time.Millisecond)
	s.endLoads()
	lost.matches = s.matches()
	lost.acknowledged, lost.asked = s.acknowledged(), cluster.Monotonic()
	lost.leader, err = s.leaderOf(ctx, firstSite)
	if err != nil {
		return lost, err
	}
	run.ShownEntries, run.ShownLag = lost.leader.Standby[0].LagEntries, lost.leader.Standby[0].Lag
	for _, id := range firstSite {
		if run.Killed && err == nil {
			_, err = s.cluster.Kill(id, true)
		}
	}
	return lost, err
}

// deposit books a deposit at the first site. It asks only the leader, because the other site would
// not answer.
func (s *sites) deposit(ctx context.Context, id string) error {
	leader, err := s.leaderOf(ctx, firstSite)
	if err != nil {
		return err
	}
	_, err = s.cluster.Client().Perform(map[int]string{leader.ID: s.cluster.HTTP()[leader.ID]}, admin.At("/v1/deposit"),
		url.Values{"operator": {"drill"}, "participant": {"OUTSIDE1"}, "currency": {"USD"}, "amount": {"1"},
			admin.TransferIDKey: {id}})
	return err
}

// acknowledged returns the acknowledgements of the present clients.
func (s *sites) acknowledged() (all []taken) {
	for _, l := range s.loads {
		l.protocol.Locked(func(int64) { all = append(all, l.taken.all()...) })
	}
	return all
}

// matches returns the match numbers of the present clients' fills.
func (s *sites) matches() (all []uint64) {
	for _, l := range s.loads {
		l.protocol.Locked(func(int64) {
			for _, f := range l.fills.all() {
				all = append(all, f.match)
			}
		})
	}
	return all
}

// takeOver is step 3.
func (s *sites) takeOver(ctx context.Context, run *SiteRun) error {
	at := secondSite[s.random.IntN(len(secondSite))]
	// An operator is slower than the replicas, which see the loss within a second.
	err := s.await(ctx, "the DR site does not see the loss", func() bool {
		v := s.look(secondSite)
		return !slices.ContainsFunc(v.Replicas, func(r cluster.ReplicaStatus) bool { return r.Status != nil && r.Status.Majority })
	})
	if err != nil {
		return err
	}
	began := cluster.Monotonic()
	if _, err := s.operate(ctx, at, "recover", "-c", s.cluster.Config(at), "--take-over", idsText(secondSite), "--yes"); err != nil {
		return err
	}
	run.ToLeader = cluster.Monotonic() - began
	if leader, err := s.leaderOf(ctx, secondSite); err != nil {
		return err
	} else if !leader.Halted {
		s.fault("the market is not halted after the site failover")
	} else if leader.Resting < s.o.Orders {
		s.fault("%d of the %d orders of --orders are open after the site failover", leader.Resting, s.o.Orders)
	}
	s.trade(ctx, secondSite)
	if _, err := s.operate(ctx, at, "admin", "resume", "-c", s.cluster.Config(at)); err != nil {
		return err
	}
	var first []taken
	if err := s.await(ctx, "no order is accepted", func() bool {
		first = s.acknowledged()
		return len(first) > 0
	}); err != nil {
		return err
	}
	run.ToFirstOrder = slices.MinFunc(first, func(a, b taken) int { return int(a.at - b.at) }).at - began
	return nil
}

// bringBack is the beginning of step 4.
func (s *sites) bringBack(ctx context.Context, run *SiteRun) (err error) {
	began := cluster.Monotonic()
	s.link.cut(false)
	for _, id := range firstSite {
		if run.Killed {
			err = errors.Join(err, s.cluster.Restart(id))
		}
	}
	if err == nil {
		_, err = s.awaitWhole(ctx, secondSite)
	}
	run.ToStandby = cluster.Monotonic() - began
	return err
}

// moveBack is step 5. The clients follow the votes, with their sequence numbers.
func (s *sites) moveBack(ctx context.Context, run *SiteRun) error {
	began, at := cluster.Monotonic(), firstSite[0]
	if _, err := s.operate(ctx, at, "admin", "member", "hand-over", idsText(firstSite), "-c", s.cluster.Config(at)); err != nil {
		return err
	}
	run.Move = cluster.Monotonic() - began
	if _, err := s.awaitWhole(ctx, firstSite); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	for i, l := range s.loads {
		l.send(false)
		if err := l.settle(ctx); err != nil {
			return fmt.Errorf("after the failback: %w", err)
		}
		l.logOut()
		copy(l.addresses, s.fixAddresses(firstSite, i))
		l.logOn()
	}
	return s.await(ctx, "a client cannot log on after the failback", func() bool {
		return !slices.ContainsFunc(s.loads, func(l *load) bool { return !l.protocol.Up() })
	})
}

// operate runs a command on the host of a replica, and returns its output, even if it fails.
func (s *sites) operate(ctx context.Context, at int, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	var out, said bytes.Buffer
	c := s.cluster.Command(ctx, args...)
	c.Stdout, c.Stderr = &out, &said
	err := s.network.within(at, c.Start)
	if err == nil {
		err = c.Wait()
	}
	if err != nil {
		err = fmt.Errorf("exchange %s: %w\n%s%s", strings.Join(args, " "), err, &out, &said)
	}
	return out.Bytes(), err
}

func (s *sites) fault(format string, a ...any) {
	if len(s.report.Faults) < mostSiteFaults {
		s.report.Faults = append(s.report.Faults, fmt.Sprintf("run %d: %s", len(s.report.Runs)+1, fmt.Sprintf(format, a...)))
	}
}

func idsText(ids []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}
