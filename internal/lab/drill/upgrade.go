package drill

import (
	"context"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// An upgrade cannot be taken back, so each run has a cluster of its own, which begins with the
// older program. While the clients trade:
//
//  1. One replica after another is stopped, and started with this program and its old file. Then
//     the leader is killed, and the upgraded replica leads. So each mix of programs trades under
//     both kinds of leader.
//  2. The rules must stay the older program's until the last replica is upgraded, and then rise.
//     From then on the older program must refuse to run.
//  3. The older program's files have only the keys of its default configuration. If the drill sets
//     timing.suspect_after, one replica after another is restarted with it.
//  4. Each replica leads once. Where all replicas serve, that must close no connection.

const upgradeScenario = "upgrade"

var upgradeScenarios = []Scenario{{
	Name:   upgradeScenario,
	Short:  "the program of --from is replaced by this one, replica by replica, and leaders are killed meanwhile",
	steady: true, inTurn: true, stepwise: true, strike: (*scene).upgrade,
}}

// NeedsOlder tells whether the drill begins with Options.Older.
func (s Scenario) NeedsOlder() bool { return s.Name == upgradeScenario }

// runUpgrades does the runs, and adds their reports up. It ends after a run that has failed.
func runUpgrades(ctx context.Context, scenario Scenario, o Options) (*Report, error) {
	total, began := newScene(scenario, o, 0), time.Now()
	total.report.Runs = 0
	one := o
	one.Cluster.Older, one.Runs, one.For, one.Progress, one.Objectives = o.Older, 1, 0, nil, nil
	for r := &total.report; r.Passed() && o.goesOn(r.Runs, began); o.progress(r.Runs, began) {
		s := newScene(scenario, one, uint64(r.Runs))
		report, err := s.run(ctx)
		if err != nil {
			return nil, fmt.Errorf("upgrade %d: %w", r.Runs+1, err)
		}
		r.add(report)
		total.strikes, total.outages = append(total.strikes, s.strikes...), append(total.outages, s.outages...)
		total.outagesAtStruck = append(total.outagesAtStruck, s.outagesAtStruck...)
		total.outagesElsewhere = append(total.outagesElsewhere, s.outagesElsewhere...)
		total.plannedWaits = append(total.plannedWaits, s.plannedWaits...)
	}
	return total.result(), nil
}

func (s *scene) upgrade(ctx context.Context, leader int) (int64, error) {
	o, at := operator{s, ctx}, cluster.Monotonic()
	older, err := o.settledRules()
	if err != nil {
		return 0, err
	}
	order := append(o.except(leader), leader)
	newest := book.NewestVersion
	var steps []func() error
	for _, id := range order {
		steps = append(steps,
			o.allShow("the older program's cluster version", func(s *replicaapi.Status) bool { return s.ClusterVersion == older.ClusterVersion }),
			o.planned(o.affects(id), o.stop(id), o.install(id, ""), o.start(id)),
			o.disturbed(o.killLeader), o.planned(o.makeLeader(id)))
	}
	steps = append(steps, o.allShow("the newest cluster version", func(s *replicaapi.Status) bool { return s.ClusterVersion == newest }))
	if id := order[0]; older.ClusterVersion < newest {
		steps = append(steps, o.planned(o.affects(id), o.stop(id), o.install(id, s.o.Older), o.start(id),
			o.refusesOlder(id), o.install(id, ""), o.start(id)))
	}
	if s.o.SuspectAfter != "" {
		configure := func(id int) error { return o.own.Configure(id, func(*config.Config) {}) }
		for _, id := range order {
			steps = append(steps, o.planned(o.affects(id), forEach(configure, id), o.stop(id), o.start(id)),
				o.planned(o.makeLeader(id)))
		}
	}
	if err := inOrder(steps...); err != nil {
		return 0, err
	}
	return at, forEach(func(id int) error { return o.planned(o.makeLeader(id))() }, order...)()
}

// rulesSettle is longer than a leader takes to raise the rules when all replicas know them.
const rulesSettle = 1500 * time.Millisecond

// settledRules returns the leader's status when the rules in force have stopped rising.
func (o operator) settledRules() (*replicaapi.Status, error) {
	for before := 0; ; wait.Sleep(o.ctx, rulesSettle) {
		leader, err := awaitLeader(o.ctx, o.cluster, anyLeader)
		if err != nil || leader.ClusterVersion == before {
			return leader, err
		}
		before = leader.ClusterVersion
	}
}

// install is a step that chooses the program of a replica's next start; empty: this one.
func (o operator) install(id int, program string) func() error {
	return func() error {
		o.own.Install(id, program)
		return nil
	}
}

// refusesOlder is a step that checks that a replica ends because its program is too old.
func (o operator) refusesOlder(id int) func() error {
	return func() error {
		status, err := o.own.ExitStatus(o.ctx, id)
		if status != 2 || o.own.Said("run the newer program") == 0 {
			return fmt.Errorf("the older program has to refuse the new cluster version with status 2, but replica "+
				"%d has status %d (%v): %s",
				id, status, err, o.own.LastWords(id))
		}
		return nil
	}
}
