package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/localcluster"
)

// Options of a cluster on this host.
type Options struct {
	Application  string
	Program      string // the replicate program; empty: this one
	Dir          string // empty: a temporary directory
	BasePort     int    // 0: where there is room
	Replicas     int
	Provider     string
	Durability   string // empty or none: no journal
	Heartbeat    time.Duration
	HungAfter    time.Duration // server_timeout; 0: its default
	RestartAfter time.Duration // when a replica that died is started again; 0: never
	KeepLogs     bool
	MaxClients   int
	Secret       string
	Sentinels    bool // each member gets the address sentinel
	Redis        Redis
	Memcached    Cache
	Notice       func(line string)
}

// Cluster is a cluster of processes on this host.
type Cluster struct {
	*localcluster.Supervisor
	Members   []Member
	options   Options
	dir       string
	made      bool         // the directory is this cluster's own
	reserved  net.Listener // see localcluster.Ports
	described File         // what cluster.json has
	begun     atomic.Bool  // set once the cluster has had a leader
}

const (
	fileName  = localcluster.FileName
	stateDir  = "state"
	dirPrefix = "replicate-"
	// stopTimeout is how long a replica may take to end in order.
	stopTimeout = 5 * time.Second
)

var ports = localcluster.Ports{From: 6400, To: 9000, Highest: 65435}

// Names of each replica's files in the directory of a cluster.
func configName(id int) string  { return fmt.Sprintf("replica-%d.toml", id) }
func logName(id int) string     { return fmt.Sprintf("replica-%d.log", id) }
func journalName(id int) string { return fmt.Sprintf("journal-%d", id) }

// Start starts the processes of a cluster. The first WaitReady bootstraps it.
func Start(o Options) (*Cluster, error) {
	if o.Notice == nil {
		o.Notice = func(string) {}
	}
	c := &Cluster{options: o}
	c.Supervisor = localcluster.NewSupervisor(localcluster.Options{
		Launch: c.launch, Died: c.died, Restarted: c.restarted, RestartAfter: o.RestartAfter, StopTimeout: stopTimeout,
	})
	if err := c.start(); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) start() (err error) {
	if err := c.makeDir(); err != nil {
		return err
	}
	if err := c.choosePorts(); err != nil {
		return err
	}
	for _, m := range c.Members {
		if err := c.writeConfig(m.ID); err != nil {
			return err
		}
	}
	if err := c.Describe(Survey{}); err != nil {
		return err
	}
	for _, m := range c.Members {
		if err := c.Restart(m.ID); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) makeDir() (err error) {
	c.dir = c.options.Dir
	if c.dir == "" {
		c.made = true
		c.dir, err = os.MkdirTemp("", dirPrefix+c.options.Application+"-")
		return err
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return fmt.Errorf("%w; choose another directory with --dir", err)
	}
	all, err := os.ReadDir(c.dir)
	if err == nil && len(all) > 0 {
		err = fmt.Errorf("directory %s is not empty; choose another with --dir", c.dir)
	}
	c.made = err == nil
	return err
}

// Ask is Config.Ask for this cluster.
func (c *Cluster) Ask(digest bool) Survey {
	cfg, err := DemoConfig(c.dir)
	if err != nil { // the cluster was stopped: the members say so
		cfg = &Config{Members: c.Members}
	}
	return cfg.Ask(digest)
}

// DemoConfig reads the configuration of a cluster on this host, by the cluster's directory.
func DemoConfig(dir string) (*Config, error) { return ReadConfig(filepath.Join(dir, configName(1))) }

func (c *Cluster) writeConfig(id int) error {
	cfg := Config{
		Cluster: c.options.Application, ID: id, Dir: filepath.Join(c.dir, stateDir), Provider: c.options.Provider, Members: c.Members,
		MaxClients: c.options.MaxClients, Redis: c.options.Redis, Memcached: c.options.Memcached,
		Durability: cmp.Or(c.options.Durability, replica.DurabilityNone), Secret: c.options.Secret,
	}
	if c.options.Heartbeat > 0 {
		cfg.Heartbeat = c.options.Heartbeat.String()
	}
	if c.options.HungAfter > 0 {
		cfg.ServerTimeout = c.options.HungAfter.String()
	}
	if cfg.Durability != replica.DurabilityNone {
		cfg.Journal = filepath.Join(c.dir, journalName(id))
	}
	if err := cfg.Check(); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(c.dir, configName(id)), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(cfg.Write(f), f.Close())
}

// MembersAt gives the addresses of so many replicas at ports behind the base.
func MembersAt(hosts []string, base int) (all []Member) {
	for i, host := range hosts {
		at := func(port int) string { return net.JoinHostPort(host, fmt.Sprint(base+port+i+1)) }
		all = append(all, Member{ID: i + 1, Clients: at(0), State: at(10), Replication: at(20)})
	}
	return all
}

func (c *Cluster) choosePorts() (err error) {
	hosts := slices.Repeat([]string{"127.0.0.1"}, c.options.Replicas)
	c.reserved, err = ports.Reserve(c.options.BasePort, func(base int) (addresses []string) {
		c.Members = MembersAt(hosts, base)
		for i, m := range c.Members {
			addresses = append(addresses, m.Clients, m.State, m.Replication)
			if c.options.Sentinels {
				c.Members[i].Sentinel = net.JoinHostPort(hosts[i], fmt.Sprint(base+30+m.ID))
				addresses = append(addresses, c.Members[i].Sentinel)
			}
		}
		return addresses
	})
	return err
}

// Dir is the directory of the cluster.
func (c *Cluster) Dir() string { return c.dir }

func (c *Cluster) logFile(id int) string {
	return filepath.Join(c.dir, logName(id))
}

// LastLine is the last line that the replica logged.
func (c *Cluster) LastLine(id int) string {
	text, _ := os.ReadFile(c.logFile(id))
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}

// launch runs `replicate APP serve` for a replica. Its log is beside its configuration.
func (c *Cluster) launch(id int, previous *localcluster.Process) (*localcluster.Process, error) {
	if previous != nil {
		previous.AwaitPorts()
	}
	args := []string{c.options.Application, "serve", "-c", filepath.Join(c.dir, configName(id)), "--leashed"}
	return localcluster.Command{Program: c.options.Program, Args: args, Log: c.logFile(id)}.Start(id)
}

func (c *Cluster) died(p *localcluster.Process, again bool) {
	if again {
		c.options.Notice(fmt.Sprintf("replica %d has ended (%v); it is started again in %v", p.ID, p.State(), c.options.RestartAfter))
	}
}

func (c *Cluster) restarted(_ int, err error) {
	if err != nil {
		c.options.Notice(err.Error())
	}
}

// Kill ends a replica at once, and with it its server. It stays down until Restart.
func (c *Cluster) Kill(id int) {
	_, _ = c.Supervisor.Kill(id, true) // it may have ended already
	<-c.Process(id).Exited()
}

// PID is the process of a replica.
func (c *Cluster) PID(id int) int { return c.Process(id).PID() }

// Stop ends all processes and removes the files of the cluster.
func (c *Cluster) Stop() {
	c.Supervisor.Stop()
	if c.reserved != nil {
		c.reserved.Close()
	}
	if !c.made {
		return
	}
	if c.options.KeepLogs {
		_ = os.Remove(filepath.Join(c.dir, fileName))
		return
	}
	if c.options.Dir == "" {
		_ = os.RemoveAll(c.dir)
		return
	}
	// Others may have put files there meanwhile.
	own := []string{fileName, stateDir}
	for _, m := range c.Members {
		own = append(own, configName(m.ID), logName(m.ID), journalName(m.ID))
	}
	for _, name := range own {
		_ = os.RemoveAll(filepath.Join(c.dir, name))
	}
}

// WaitReady waits until a replica serves clients, and all have the state and know a leader. A
// follower learns of the leader a moment after the leader has begun to serve.
func (c *Cluster) WaitReady(ctx context.Context) (Survey, error) {
	for {
		s := c.Ask(false)
		if s.Leader != 0 {
			c.begun.Store(true)
		}
		if s.Ready() && !slices.ContainsFunc(s.Replicas, Report.lacksLeader) {
			return s, nil
		}
		if !c.begun.Load() {
			if cfg, err := DemoConfig(c.dir); err == nil {
				_ = cfg.requestFounding(ctx) // The replica may not listen yet.
			}
		}
		for _, m := range c.Members {
			if !c.Process(m.ID).Alive() && c.options.RestartAfter == 0 && !c.Held(m.ID) {
				return s, fmt.Errorf("replica %d has ended: %s", m.ID, c.LastLine(m.ID))
			}
		}
		select {
		case <-ctx.Done():
			return s, fmt.Errorf("the cluster is not ready: %s", s.Why())
		case <-time.After(10 * time.Millisecond):
		}
	}
}
