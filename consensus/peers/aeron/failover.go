package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// The leader fails after faultAfter of a run that lasts for faultRun.
const (
	faultAfter = 200 * time.Millisecond
	faultRun   = 400 * time.Millisecond
)

// measureFailover measures a contestant with the shortest of its timeouts that is stable.
func (c *comparison) measureFailover(ctx context.Context, e *contestant) {
	s := e.failover
	for i, timeout := range e.timeouts {
		s.timeout = timeout
		stable, err := c.tryTimeout(ctx, e, s)
		if err == nil || ctx.Err() != nil {
			return
		}
		if stable || i == len(e.timeouts)-1 {
			c.fail(ctx, e, s, err)
			return
		}
		c.progress("failover %-8v %v is not stable: %v", e, s, err)
	}
}

// tryTimeout starts a cluster, and times its failovers if it is stable.
func (c *comparison) tryTimeout(ctx context.Context, e *contestant, s setting) (stable bool, err error) {
	measured := results{}
	err = c.withCluster(ctx, e, s, func(k *cluster) error {
		if err := k.checkStable(); err != nil {
			return err
		}
		stable = true
		// The kills come last, because a restarted JVM has to compile its code again.
		for _, f := range []figure{afterStop, afterKill} {
			for range c.rounds {
				took, err := k.failLeader(f)
				if err != nil {
					return err
				}
				c.progress("failover %-8v %v  %s", e, s, measured.add(e, f, s, took.Seconds()*1e3))
			}
		}
		return nil
	})
	if err == nil {
		c.results.merge(measured)
	}
	return stable, err
}

// checkStable runs a light and a heavy load twice, and returns an error after a spurious failover.
func (c *cluster) checkStable() error {
	before, err := c.choose(c.setting)
	if err != nil {
		return err
	}
	for _, l := range slices.Repeat([]load{loads["latency"], loads["packed"]}, 2) {
		length := c.time
		if l.inFlight > 1 {
			length /= 5 // a restarted replica has to replay these orders
		}
		o, err := c.run(l, length)
		if err != nil {
			return err
		}
		after, err := c.awaitLeader()
		if err != nil {
			return err
		}
		for i := range after {
			if o.Failovers > 0 || after[i].Elections != before[i].Elections {
				return errors.New("there was a spurious failover")
			}
		}
	}
	return nil
}

// failLeader stops or kills the leader while its client has one order in flight. It returns the
// longest time that an order waited for its answer. Then it brings the old leader back.
func (c *cluster) failLeader(f figure) (time.Duration, error) {
	if _, err := c.choose(c.setting); err != nil {
		return 0, err
	}
	leader, signal := c.replicas[c.leader], syscall.SIGSTOP
	if f == afterKill {
		signal = syscall.SIGKILL
	}
	signalled := make(chan error, 1)
	time.AfterFunc(faultAfter, func() { signalled <- leader.cmd.Process.Signal(signal) })
	o, err := c.run(loads["latency"], faultRun)
	if err := errors.Join(err, <-signalled); err != nil {
		return 0, err
	}
	if o.Failovers == 0 {
		return 0, fmt.Errorf("the client did not notice that the leader was %v", signal)
	}
	if f == afterKill {
		leader.kill()
		err = c.startReplica(c.leader)
	} else {
		err = leader.cmd.Process.Signal(syscall.SIGCONT)
	}
	if err != nil {
		return 0, err
	}
	if _, err := c.awaitLeader(); err != nil {
		return 0, err
	}
	_, err = c.run(loads["latency"], faultRun) // the old leader warms up
	return o.Max, err
}
