package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"exchange/internal/cli"
	"exchange/internal/cli/spelling"
)

// Suite is one or more scenarios with the same options and one report.
type Suite struct {
	Options
	Scenarios []Scenario
	// Durability is that of all scenarios; empty: each one's own.
	Durability string
	// AllVariants gives a scenario more than Runs if it needs them to do everything that it has.
	AllVariants bool
}

// Named finds scenarios, each once.
func Named(names []string) (chosen []Scenario, err error) {
	known := ScenarioNames()
	for i, name := range names {
		switch {
		case name == "bad-clients":
			return nil, errors.New("bad-clients has a report of its own: start it with `exchange drill bad-clients`")
		case slices.Contains(names[:i], name):
			return nil, fmt.Errorf("scenario %s is named twice; --runs says how often each is done", name)
		case !slices.Contains(known, name):
			return nil, fmt.Errorf("there is no scenario %q%s; `exchange drill list` has all", name, spelling.Hint(name, known))
		}
		chosen = append(chosen, Scenarios[slices.Index(known, name)])
	}
	return chosen, nil
}

// ScenarioNames lists them.
func ScenarioNames() (all []string) {
	for _, s := range Scenarios {
		all = append(all, s.Name)
	}
	return all
}

// Fits says why a scenario cannot be done with these options on this host; nil: it can.
func (o *Options) Fits(s Scenario) error {
	switch p := o.Cluster.Provider; {
	case o.Running != nil:
		return o.Running.fits(s)
	case o.Cluster.TLS && !s.SuitsTLS():
		return fmt.Errorf("it cannot use TLS; with --tls choose %s or %s", strings.Join(withSignals, ", "), handoverScenario)
	case s.NeedsOlder() && o.Older == "":
		return errors.New("it needs the program to begin with; name it with --from")
	case s.stepwise && o.Cluster.Gateways > 0:
		return errors.New("its clients are at the voters; leave out --gateways")
	case s.spare > 0 && o.Receivers:
		return errors.New("--receivers stay with the first members; leave it out")
	case s.leaderServes && (o.Serve == ServeAll || o.Cluster.Gateways > 0):
		return errors.New("it is about a cluster in which only the leader serves; leave out --serve and --gateways")
	case o.Cluster.Gateways > 0 && (s.whole || s.onlyDisk):
		return errors.New("it ends a majority of the voters, which non-voters cannot hide; leave out --gateways")
	case !s.network:
		return s.checkOpenFiles(openFilesLimit())
	case p != "" && p != "tcp":
		return fmt.Errorf("its replicas are on networks of their own, which --provider %s cannot cross; choose tcp", p)
	}
	return CanSeparate()
}

func (u *Suite) options(s Scenario) Options {
	o := u.Options
	o.Cluster.Durability = cmp.Or(u.Durability, s.Durability())
	if u.AllVariants {
		o.Runs = max(o.Runs, s.variants)
	}
	return o
}

// Steps is the highest number that Progress is called with.
func (u *Suite) Steps() (all int) {
	for _, s := range u.Scenarios {
		all += new(u.options(s)).steps()
	}
	return all
}

// Unsafe is the error of a drill that saw a safety violation.
type Unsafe struct{ error }

// Run does the scenarios in order, also after a failure, and adds their reports to the results.
// between is called with each report but the last. wrong has an error for each drill that did not
// pass. If the context ends, the results have the finished runs: those may have taken an
// hour. They stay empty if there is nothing to report.
func (u *Suite) Run(ctx context.Context, results *Results, between func(*Report)) (wrong []error) {
	stepsBefore := 0
	for i, s := range u.Scenarios {
		o := u.options(s)
		hostUse := WatchHost()
		report, err := u.runOne(ctx, s, o, stepsBefore)
		if left, is := errors.AsType[leftBehind](err); is && ctx.Err() != nil {
			results.Add(Failed(s, o, left))
			return []error{left}
		}
		if ctx.Err() != nil && err != nil {
			if i == 0 {
				return []error{cli.ErrStopped}
			}
			err = fmt.Errorf("%w: interrupted after %d of %d scenarios", cli.ErrStopped, i, len(u.Scenarios))
		}
		if err != nil {
			report, err = Failed(s, o, err), fmt.Errorf("drill %s: %w", s.Name, err)
		} else if ctx.Err() != nil {
			err = errors.Join(report.failure(), cli.ErrStopped)
			report.EndedEarly, report.Verdict = true, "fail"
			report.Faults = append(report.Faults, fmt.Sprintf("interrupted; the report has the first %d runs", report.Runs))
		} else {
			err = report.failure()
		}
		if o.Running == nil {
			report.Host = hostUse()
		}
		results.Add(report)
		if err != nil {
			wrong = append(wrong, err)
		}
		if errors.Is(err, cli.ErrStopped) || report.movedMoney() || errors.As(err, new(leftBehind)) {
			return wrong
		}
		stepsBefore += o.steps()
		if i < len(u.Scenarios)-1 {
			between(report)
		}
	}
	for _, o := range u.Objectives {
		isIt := func(held Objective) bool { return held.Name == o.Name }
		measured := func(r *Report) bool { return r.Unfinished() || slices.ContainsFunc(r.Objectives, isIt) }
		if !slices.ContainsFunc(results.Drills, measured) {
			return append(wrong, fmt.Errorf("objective %s: none of these scenarios has that time", o.Name))
		}
	}
	return wrong
}

// runOne does a scenario. If the context ends after the first run, the run under way is finished,
// and all runs are checked.
func (u *Suite) runOne(ctx context.Context, s Scenario, o Options, stepsBefore int) (*Report, error) {
	work, hasResult, cancel := cli.Finishing(ctx)
	defer cancel()
	o.interrupted = func() bool { return ctx.Err() != nil }
	o.Progress = func(done int) {
		hasResult()
		u.Progress(stepsBefore + done)
	}
	return Run(work, s, o)
}

// failure says why a drill did not pass; nil: it did.
func (r *Report) failure() error {
	if !r.Safe() {
		return Unsafe{fmt.Errorf("drill %s: safety violation (seed %d); see the report", r.Scenario, r.Seed)}
	}
	if r.Outcome() == unfinished {
		return fmt.Errorf("drill %s is unfinished: %s", r.Scenario, strings.Join(r.Faults, "; "))
	}
	var all []error
	for _, o := range r.Broken() {
		all = append(all, fmt.Errorf("drill %s: objective %s", r.Scenario, o))
	}
	if all == nil && !r.Passed() {
		return fmt.Errorf("drill %s failed (seed %d): %s", r.Scenario, r.Seed, strings.Join(r.violations(), "; "))
	}
	return errors.Join(all...)
}
