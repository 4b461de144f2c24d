package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// trial is a load with a setting.
type trial struct {
	setting setting
	load    string // a key of loads
}

// measureSpeed finds each contestant's best settings in a sweep. It then measures these settings in
// rounds, in which the contestants take turns. The sweep's own figures do not count, because the
// best of many short measurements is partly luck.
func (c *comparison) measureSpeed(ctx context.Context, chosen []*contestant) {
	winners := map[*contestant][]trial{}
	for _, e := range chosen {
		winners[e] = c.sweep(ctx, e)
	}
	for round := 1; round <= c.rounds; round++ {
		for _, e := range chosen {
			c.runTrials(ctx, fmt.Sprint("round ", round), e, winners[e], c.time, c.results)
		}
	}
}

func (o options) settingsOf(e *contestant) []setting {
	return slices.DeleteFunc(e.settings(), func(s setting) bool {
		return o.syncs && s.server == e.withoutSyncs || !o.settings.MatchString(s.String())
	})
}

// sweep returns the trials that are the best for at least one figure.
func (c *comparison) sweep(ctx context.Context, e *contestant) []trial {
	var trials []trial
	settings := c.settingsOf(e)
	for _, load := range c.measures {
		for _, s := range settings {
			if load != "failover" && slices.Contains(e.measures, load) {
				trials = append(trials, trial{s, load})
			}
		}
	}
	if len(settings) == 1 {
		return trials
	}
	swept := results{}
	c.runTrials(ctx, "sweep", e, trials, c.time/4, swept)
	return slices.DeleteFunc(trials, func(t trial) bool {
		return !slices.ContainsFunc(figures, func(f figure) bool {
			best, values := swept.best(e, f)
			return values != nil && f.load == t.load && best == t.setting
		})
	})
}

// runTrials runs each trial once. Trials with the same setting of the servers share a new cluster.
func (c *comparison) runTrials(ctx context.Context, phase string, e *contestant, trials []trial, d time.Duration,
	into results) {
	for _, server := range e.servers {
		own := slices.DeleteFunc(slices.Clone(trials), func(t trial) bool { return t.setting.server != server })
		if len(own) == 0 || ctx.Err() != nil {
			continue
		}
		measured := results{}
		err := c.withCluster(ctx, e, own[0].setting, func(k *cluster) error {
			for _, t := range own {
				text, err := k.runTrial(t, d, measured)
				if err != nil {
					return err
				}
				c.progress("%-8s %-8v %-32v %s", phase, e, t.setting, text)
			}
			return nil
		})
		if err != nil {
			c.fail(ctx, e, own[0].setting, err)
			continue
		}
		into.merge(measured)
	}
}

// runTrial adds the figures of a trial to the results, and returns them as text.
func (c *cluster) runTrial(t trial, d time.Duration, into results) (string, error) {
	if _, err := c.choose(t.setting); err != nil {
		return "", err
	}
	if _, err := c.run(loads[t.load], d/10); err != nil { // lets the scheduler adapt to the setting
		return "", err
	}
	var o outcome
	used, err := c.processorTimeOf(func() (err error) {
		o, err = c.run(loads[t.load], d)
		return err
	})
	if err != nil {
		return "", err
	}
	add := func(f figure, value float64) string { return into.add(c.contestant, f, t.setting, value) }
	var text string
	if t.load == "latency" {
		text = add(p50, o.P50.Seconds()*1e6) + "; " + add(p99, o.P99.Seconds()*1e6)
	} else {
		orders := float64(o.Orders)
		text = add(throughput(t.load), orders/o.Took.Seconds()) + "; " +
			add(processorTime(t.load), used.Seconds()*1e6/orders)
	}
	if o.Failovers > 0 {
		text += fmt.Sprintf("; spurious failovers: %d", o.Failovers)
	}
	return text, nil
}
