package drill

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/wait"
	"exchange/ouch/soupbin"
)

// Scenario is one way to disturb a cluster.
type Scenario struct {
	Name, Short string
	// disks: the replicas have disks that lose what was not synced, and do what the drill asks for.
	disks bool
	// whole: all replicas are struck, so any of them may lead next. steady: nobody has to lead
	// next, and it is measured when all replicas vote again. Neither: the leader is struck.
	whole, steady bool
	// inTurn: one replica after the other is struck, and the cluster has to be whole again after
	// each.
	inTurn bool
	// stepwise: the strike is made of the steps of steps.go, which judge the connections.
	stepwise bool
	// spare is how many more members than at the start there may be.
	spare int
	// crowd is how many further clients are connected at the same time.
	crowd int
	// network: each replica has a network of its own. durable: a weaker durability than one-disk
	// would lose orders by design.
	network, durable bool
	// onlyDisk: with another durability the cluster would rightly wait for an operator's order.
	onlyDisk bool
	// harmless: no replica fails, so where all serve no connection may close. leaderServes: the
	// scenario is about a cluster in which only the leader serves.
	harmless, leaderServes bool
	// timesOut: the scenario is about clients that leave a silent replica by their own timeout. See
	// clientSilence.
	timesOut bool
	// rest: there are REST clients too.
	rest bool
	// poison, unless empty, is in the client order ids that the replicas panic at.
	poison string
	// variants is how many different strikes the scenario has, one for each run; 0: all are alike.
	variants int
	// market configures the cluster; nil: cluster.SampleMarket.
	market func(*config.Config)
	// strike does it, and tells when, on the monotonic clock of this host, ns.
	strike func(s *scene, ctx context.Context, leader int) (at int64, err error)
	// mend ends the fault when every client has had answers from the next leader. It may be nil.
	mend func(s *scene, leader int) error
	// within is the report's field for the strike's times, if it has its own; see times.
	within func(r *Report) *Distribution
	// light is set if Options.Light applies.
	light bool
}

// times returns the report's field for the times that follow the strikes.
func (s *Scenario) times(r *Report) *Distribution {
	switch {
	case s.within != nil:
		return s.within(r)
	case s.steady:
		return &r.StrikeToWhole
	}
	return &r.StrikeToFirstDecision
}

// clientSilence is how long the drill's clients wait for a silent replica; 0: as long as by
// default. Where no client needs that timeout, it would only end connections at healthy replicas
// on a busy host, and fail the drill.
func (s *Scenario) clientSilence() time.Duration {
	if s.timesOut {
		return 0
	}
	return soupbin.DeadAfter // the longest that OUCH allows
}

// Durability is the policy of a drill without another choice. With a weaker one than disk a power
// cut may cost acknowledged orders.
func (s *Scenario) Durability() string {
	if s.disks {
		return replica.DurabilityDisk
	}
	return replica.DurabilityMemory
}

// Scenarios are all there are.
var Scenarios = slices.Concat(leaderScenarios, mistakenScenarios, processScenarios, diskScenarios, operatorScenarios, referenceScenarios,
	auctionScenarios, crowdScenarios, partitionScenarios, memberScenarios, poisonScenarios, upgradeScenarios)

// NeedsNetwork tells whether the drill has to run InOwnNetwork, with provider tcp.
func (s Scenario) NeedsNetwork() bool { return s.network }

// HasREST tells whether the drill has REST clients, if the cluster is its own.
func (s Scenario) HasREST() bool { return s.rest }

// SuitsTLS tells whether the drill's own cluster may have TLS. The scenarios for a running cluster
// can, because they add no clients or replicas of their own.
func (s Scenario) SuitsTLS() bool { return s.SuitsRunning() }

// leaderScenarios take the lead from the leader.
var leaderScenarios = []Scenario{
	{
		Name: "leader-kill", Short: "the leader's process is killed with SIGKILL, and is started again after the failover",
		rest:   true,
		light:  true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) { return s.cluster.Kill(leader, true) },
		mend:   func(s *scene, leader int) error { return s.cluster.Restart(leader) },
		within: func(r *Report) *Distribution { return &r.KillToFirstDecision },
	},
	{
		Name: "leader-stop", Short: "the leader is frozen with SIGSTOP, and closes no connection; after the failover " +
			"it wakes up, finds its writes refused, and steps down",
		timesOut: true,
		strike:   func(s *scene, _ context.Context, leader int) (int64, error) { return s.cluster.Pause(leader) },
		mend: func(s *scene, leader int) error {
			s.awaitSilence(leader)
			time.Sleep(s.upTo(sleepWithin))
			return s.cluster.Resume(leader)
		},
		within: func(r *Report) *Distribution { return &r.StopToFirstDecision },
	},
	{
		Name: handoverScenario, Short: "a switchover: the leader is asked to pass its role to another replica",
		harmless: true,
		strike:   (*scene).handOver,
		within:   func(r *Report) *Distribution { return &r.HandoverToFirstDecision },
	},
	{
		Name: "leader-slow", Short: "the leader is stopped and continued again and again, for up to 50 ms each time: spurious failovers",
		steady: true, harmless: true,
		strike: func(s *scene, ctx context.Context, leader int) (int64, error) { return s.slow(ctx, leader) },
	},
}

const handoverScenario = "handover"

// sleepWithin is how long a stopped leader sleeps on at most when another leads.
const sleepWithin = 200 * time.Millisecond

// awaitSilence waits until the stopped leader counts as silent. If it continued sooner, the others
// would take their alarm for a false one, and each run would make the next one slower.
func (s *scene) awaitSilence(stopped int) {
	others := maps.Clone(s.cluster.HTTP())
	delete(others, stopped)
	allowed := int64(0)
	survey := s.cluster.Client().Look(others, false)
	for _, status := range survey.Answers() {
		allowed = max(allowed, status.SilenceAllowed)
	}
	stoppedAt := s.phases.struck[len(s.phases.struck)-1]
	time.Sleep(time.Duration(stoppedAt + allowed*5/4 - cluster.Monotonic()))
}

// handOver asks until the leader does: one that has just been found not to be up to date is a
// matter of milliseconds. One that has lost the lead by itself in the meantime cannot.
func (s *scene) handOver(ctx context.Context, leader int) (int64, error) {
	for {
		done, err := s.cluster.Client().SwitchoverBy(s.o.Operator, s.adminPorts()[leader], 0)
		if err == nil {
			return done.At + s.clockOffsets[leader], nil
		}
		if now := s.cluster.Client().Look(s.cluster.HTTP(), false); now.Leader != 0 && now.Leader != leader {
			return 0, errMissed
		}
		s.report.GivenUp++
		if wait.Sleep(ctx, handoverPause) != nil {
			return 0, errors.Join(err, ctx.Err())
		}
	}
}
