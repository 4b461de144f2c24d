package main

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

const (
	replicas = 3
	ports    = 340 // how many ports a cluster may use
	// clusterTimeout limits the wait for a leader, and for the last trades.
	clusterTimeout = 20 * time.Second
)

// cluster is three replicas of a contestant, and their client.
type cluster struct {
	*comparison
	ctx        context.Context
	contestant *contestant
	setting    setting
	files      string // a directory on the disk
	memory     string // a directory in shared memory

	replicas map[int]*process
	client   *process
	warm     bool // the warm-up has ended
	leader   int  // as of the last call of awaitLeader
	trades   int  // how many trades the answered orders must have made
}

// withCluster starts a new cluster, warms it up, and calls measure. It then checks the trades, and
// removes the cluster.
func (c *comparison) withCluster(ctx context.Context, e *contestant, s setting, measure func(*cluster) error) error {
	k := &cluster{comparison: c, ctx: ctx, contestant: e, setting: s, replicas: map[int]*process{}}
	defer k.remove()
	if err := k.start(); err != nil {
		return err
	}
	if err := e.system.warmUp(k); err != nil {
		return err
	}
	k.warm = true
	if err := measure(k); err != nil {
		return err
	}
	return k.checkTrades()
}

// fail reports a cluster's failure. The comparison continues, and its exit status is 1.
func (c *comparison) fail(ctx context.Context, e *contestant, s setting, err error) {
	if ctx.Err() == nil {
		c.failed++
		c.progress("FAILED: %v, %v: %v", e, s, err)
	}
}

func (c *cluster) start() (err error) {
	c.files, err = os.MkdirTemp(c.dir, "cluster-")
	if err != nil {
		return err
	}
	c.memory, err = os.MkdirTemp("/dev/shm", "aeron-comparison-")
	if err != nil {
		return err
	}
	for id := 1; id <= replicas; id++ {
		if err := c.startReplica(id); err != nil {
			return err
		}
	}
	if _, err := c.awaitLeader(); err != nil {
		return err
	}
	c.client, err = startProcess(c.ctx, "the client", c.contestant.system.client(c))
	if err != nil {
		return err
	}
	return c.client.tell("leader %d", c.leader)
}

func (c *cluster) startReplica(id int) error {
	command, err := c.contestant.system.replica(c, id)
	if err != nil {
		return err
	}
	p, err := startProcess(c.ctx, fmt.Sprint("replica ", id), command)
	if err == nil {
		c.replicas[id] = p
	}
	return err
}

func (c *cluster) dirOf(id int) string { return filepath.Join(c.files, strconv.Itoa(id)) }

func (c *cluster) remove() {
	if c.client != nil {
		c.client.kill()
	}
	for _, p := range c.replicas {
		p.kill()
	}
	removeJournalMemory(c.files)
	os.RemoveAll(c.files)
	os.RemoveAll(c.memory)
	if c.ctx.Err() == nil {
		unix.Sync() // the next cluster must not wait for this cluster's writes
	}
}

// removeJournalMemory removes the shared memory that killed replicas have left, which is named
// after their journals' directories. journal.Sweep would miss a replica killed at its start.
func removeJournalMemory(root string) {
	_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
		var dir unix.Stat_t
		if unix.Stat(path, &dir) == nil && dir.Mode&unix.S_IFMT == unix.S_IFDIR {
			os.Remove(fmt.Sprintf("/dev/shm/exchange-journal-%x-%x", dir.Dev, dir.Ino))
		}
		return nil
	})
}

func (c *cluster) sleep(d time.Duration) error {
	select {
	case <-c.ctx.Done():
	case <-time.After(d):
	}
	return c.ctx.Err()
}

// await returns the replicas' statuses as soon as they meet a condition.
func (c *cluster) await(what string, met func([replicas]status) bool) (all [replicas]status, err error) {
	for began := time.Now(); time.Since(began) < clusterTimeout; {
		for i := range all {
			all[i], err = c.contestant.system.status(c, i+1)
			if err != nil {
				return all, err
			}
		}
		if met(all) {
			return all, nil
		}
		if err := c.sleep(50 * time.Millisecond); err != nil {
			return all, err
		}
	}
	return all, fmt.Errorf("waited %v for %s; the replicas have %+v", clusterTimeout, what, all)
}

// awaitLeader waits until all replicas are ready and have the same trades, and one of them leads.
func (c *cluster) awaitLeader() ([replicas]status, error) {
	return c.await("a leader with two followers", func(all [replicas]status) bool {
		leaders := 0
		for i, s := range all {
			if !s.Ready || s.Trades != all[0].Trades {
				return false
			}
			if s.Leads {
				c.leader = i + 1
				leaders++
			}
		}
		return leaders == 1
	})
}

func (c *cluster) checkTrades() error {
	_, err := c.await(fmt.Sprint(c.trades, " trades on each replica"), func(all [replicas]status) bool {
		return all[0].Trades == c.trades && all[1].Trades == c.trades && all[2].Trades == c.trades
	})
	return err
}

// choose applies the parts of a setting that can change while the cluster runs, and connects the
// client to the leader.
func (c *cluster) choose(s setting) ([replicas]status, error) {
	all, err := c.awaitLeader()
	if err != nil {
		return all, err
	}
	if err := c.client.tell("leader %d", c.leader); err != nil {
		return all, err
	}
	if err := c.setIdle(s.idle); err != nil {
		return all, err
	}
	return all, c.pin(s.pinned)
}

func (c *cluster) setIdle(how string) error {
	if err := c.contestant.system.idle(c, how); err != nil {
		return err
	}
	return c.client.tell("idle %s", how)
}

// pin gives the leader one core and all other processes the rest, or lets all use every core.
func (c *cluster) pin(pinned bool) error {
	var rest unix.CPUSet
	if err := unix.SchedGetaffinity(0, &rest); err != nil {
		return err
	}
	own := rest
	if pinned && rest.Count() > 1 {
		core := 0
		for !rest.IsSet(core) {
			core++
		}
		rest.Clear(core)
		own.Zero()
		own.Set(core)
	}
	for id, p := range c.replicas {
		cores := &rest
		if id == c.leader {
			cores = &own
		}
		if err := p.runOn(cores); err != nil {
			return err
		}
	}
	return c.client.runOn(&rest)
}

// outcome is the client's answer to the command run (java/Client.java).
type outcome struct {
	Orders, Failovers, Trades int
	Took, P50, P99, Max       time.Duration
}

// run sends orders for a time, and waits for their answers.
func (c *cluster) run(l load, d time.Duration) (o outcome, err error) {
	err = c.client.ask(&o, "run %d %t %d", l.inFlight, l.packed, d.Milliseconds())
	c.trades = o.Trades
	return o, err
}

// exercise runs the contestant's loads, for a time each.
func (c *cluster) exercise(idle string, d time.Duration) error {
	if err := c.setIdle(idle); err != nil {
		return err
	}
	for _, name := range c.contestant.measures {
		if l, is := loads[name]; is {
			if _, err := c.run(l, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// processorTimeOf returns the processor time that the replicas use while f runs.
func (c *cluster) processorTimeOf(f func() error) (time.Duration, error) {
	before, err := c.processorTime()
	if err != nil {
		return 0, err
	}
	if err := f(); err != nil {
		return 0, err
	}
	after, err := c.processorTime()
	return after - before, err
}

func (c *cluster) processorTime() (sum time.Duration, err error) {
	for _, p := range c.replicas {
		used, err := p.processorTime()
		if err != nil {
			return 0, cmp.Or(p.failure(), err)
		}
		sum += used
	}
	return sum, nil
}
