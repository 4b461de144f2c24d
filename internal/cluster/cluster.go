package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/cli/shell"
	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/remote"
	"exchange/internal/wait"
)

// Cluster is a running cluster. Its methods may be called by any goroutine.
type Cluster struct {
	*localcluster.Supervisor
	options   Options
	client    *remote.Client
	dir       string
	lock      *os.File
	claim     *claim // what this cluster has made
	base      config.Config
	roster    atomic.Pointer[roster]
	places    []config.Member
	joins     sync.Map     // by id: the address that a replica is started with, in place of a file
	lastHosts sync.Map     // see environment
	operator  *Account     // of a demo
	ordersTLS *tls.Config  // see File.TLS
	reserved  net.Listener // see localcluster.Ports
	stop      sync.Once
	leader    atomic.Int64 // the last one that was seen
	mu        sync.Mutex   // of Configure
	programs  sync.Map     // of Install, by id
	nats      atomic.Value // string

	keySeed  string
	builders []string // see DemoMarket.Configure
	offer    atomic.Pointer[offer]
	opening  atomic.Bool // the clients of a demo wait for Open
	// continues: the replicas have started with the journals of an earlier demo.
	continues bool
	// replaced: Reset has begun, and the directory will be another Cluster's.
	replaced atomic.Bool
}

// heartbeatsUnreachable is how many heartbeats a connection may stay without an answer, where the
// heartbeat was chosen.
const heartbeatsUnreachable = 30

// stopPatience is how long a replica may take to end by itself.
const stopPatience = 3 * time.Second

// StartError says why a cluster, or what needs one, could not be started: nothing ran yet.
type StartError struct{ Err error }

func (e StartError) Error() string { return e.Err.Error() }
func (e StartError) Unwrap() error { return e.Err }

// Start writes the configuration and starts all replicas; it does not wait until they serve (see
// WaitServing). Its errors are a StartError.
func Start(o Options) (*Cluster, error) {
	c := newCluster(o)
	err := c.prepare()
	if err == nil && !c.continues {
		err = c.base.CheckFirstFile()
	}
	if err != nil {
		c.release()
		return nil, StartError{err}
	}
	return c.startReplicas()
}

func newCluster(o Options) *Cluster {
	c := &Cluster{options: o, client: remote.NewClient()}
	c.client.DialWith(o.Dial)
	c.Supervisor = localcluster.NewSupervisor(localcluster.Options{
		Launch: c.launch, Died: c.died, Restarted: c.restarted, RestartAfter: o.RestartAfter, StopTimeout: stopPatience,
	})
	if c.options.Notice == nil {
		c.options.Notice = func(string) {}
	}
	return c
}

func (c *Cluster) startReplicas() (*Cluster, error) {
	if err := cmp.Or(c.makeSubstituteMemory(), c.shareToken()); err != nil {
		c.Stop()
		return nil, StartError{err}
	}
	for id := 1; id <= c.options.members(); id++ {
		if err := c.Supervisor.Restart(id); err != nil {
			c.Stop()
			return nil, StartError{err}
		}
	}
	for _, m := range c.base.Members {
		// The caller bootstraps an installed cluster, as its operator would.
		if m.Votes() && !c.continues && !c.options.Installed {
			go c.bootstrap(m)
		}
	}
	go c.follow()
	return c, c.describe()
}

func (c *Cluster) file(id int, kind string) string { return filepath.Join(c.dir, fileName(id, kind)) }

// serve is the command that runs a replica.
func (c *Cluster) serve(id int, log string) localcluster.Command {
	args := []string{"serve", "-c", c.Config(id), "--leashed"}
	if address, joins := c.joins.Load(id); joins {
		args = []string{"serve", "--id", fmt.Sprint(id), "--join", address.(string), "--dir", c.file(id, hostKind), "--leashed"}
	}
	return localcluster.Command{
		Program: c.program(id), Args: append(args, c.demoArguments()...),
		Env: append(c.environment(id), c.substituteMemory()),
		Log: log, SameSession: c.options.SameSession,
	}
}

func (c *Cluster) launch(id int, _ *localcluster.Process) (*localcluster.Process, error) {
	command := c.serve(id, c.Log(id))
	if c.options.DrillDisks {
		command.Args = append(command.Args, "--drill-disk", c.file(id, "disk"))
	}
	if c.options.Poison != "" {
		command.Args = append(command.Args, "--drill-poison", c.options.Poison)
	}
	if c.options.ClocksAhead != 0 {
		command.Args = append(command.Args, "--drill-clock", filepath.Join(c.dir, clockName))
	}
	if within := c.options.Within; within != nil {
		command.Within = func(start func() error) error { return within(id, start) }
	}
	return command.Start(id)
}

// failoverTime is how long the processors are left to the replicas and their clients after a death.
const failoverTime = 15 * time.Millisecond

func (c *Cluster) died(p *localcluster.Process, again bool) {
	if c.replaced.Load() {
		return
	}
	time.Sleep(failoverTime)
	c.describe()
	note := fmt.Sprintf("replica %d (pid %d) died: %v", p.ID, p.PID(), p.State())
	if p.State().Success() { // SIGTERM or SIGINT: a leader hands over at the first, and nothing has failed
		note = fmt.Sprintf("replica %d (pid %d) was stopped", p.ID, p.PID())
	}
	if again {
		note += fmt.Sprintf("; started again in %v", c.options.RestartAfter)
	}
	c.options.Notice(note)
}

func (c *Cluster) restarted(id int, err error) {
	if err != nil {
		c.options.Notice(fmt.Sprintf("replica %d could not be started again: %v", id, err))
		return
	}
	c.describe()
	c.options.Notice(fmt.Sprintf("replica %d was started again, pid %d", id, c.Process(id).PID()))
}

const (
	followEvery = 100 * time.Millisecond
	// quorumPatience is how long there may be no quorum before it is said: a change of leader is
	// over by then.
	quorumPatience = time.Second
	// A survey costs all replicas processor time. So if they have logged nothing for calmAfter,
	// follow surveys a healthy cluster only once in calmSurveyEvery.
	calmAfter       = time.Second
	calmSurveyEvery = 2 * time.Second
)

// follow keeps cluster.json's leader true, and tells of what a person has to know of.
func (c *Cluster) follow() {
	// lacking is how long there has been no quorum after there was one.
	// told: 1, that there is no quorum; 2, that none comes back
	lacking, told := time.Duration(0), 0
	var logs logWatch
	for {
		s := c.client.Look(c.HTTP(), false)
		select {
		case <-c.Stopping(): // the replicas end on purpose
			return
		default:
		}
		c.adopt(&s)
		if leader := int64(s.Leader); leader != 0 && leader != c.leader.Load() {
			before := c.leader.Swap(leader)
			c.describe()
			if before != 0 && before != leader { // the first is no news
				m, _ := (&config.Config{Members: c.Members()}).Member(s.Leader)
				c.options.Notice(fmt.Sprintf("replica %d (pid %d) leads now, FIX at %s: %s", s.Leader, s.Status(s.Leader).PID, m.FIX, s.Status(s.Leader).Reason))
			}
		}
		why, lost := s.NoQuorum()
		news := 1
		if lost {
			news = 2
		}
		lacking += followEvery
		if why == "" || c.leader.Load() == 0 {
			lacking, told = 0, 0
		} else if lacking > quorumPatience && news > told {
			told = news
			c.options.Notice(why + ". " + c.remedy(s, lost))
		}
		healthy := s.Leader != 0 && why == ""
		for surveyed := time.Now(); ; {
			<-wait.Tick(followEvery)
			if !logs.isCalm(c) || !healthy || time.Since(surveyed) >= calmSurveyEvery {
				break
			}
		}
	}
}

// logWatch notices when the replicas write to their logs. They log each failure, and each change of
// the leader or the members.
type logWatch struct {
	bytes     int64
	changedAt time.Time
}

// isCalm reports whether the size of the logs has stayed the same for calmAfter.
func (w *logWatch) isCalm(c *Cluster) bool {
	var bytes int64
	for _, m := range c.places {
		if info, err := os.Stat(c.Log(m.ID)); err == nil {
			bytes += info.Size()
		}
	}
	if bytes != w.bytes {
		w.bytes, w.changedAt = bytes, time.Now()
	}
	return time.Since(w.changedAt) >= calmAfter
}

// remedy is what to do without a quorum.
func (c *Cluster) remedy(s Survey, lost bool) string {
	if lost {
		return "This cluster cannot continue: press Ctrl-C, and start it again"
	}
	var pids []string
	for _, r := range s.Replicas {
		if r.Waits != "" {
			return "Choose one with: exchange recover --dir " + shell.Word(c.dir)
		}
		if p := c.Process(r.ID); r.Status == nil && p != nil && p.Alive() {
			pids = append(pids, fmt.Sprint(p.PID()))
		}
	}
	if len(pids) == 0 {
		return "The cluster continues when they run"
	}
	return "To continue a stopped process, run: kill -CONT " + strings.Join(pids, " ")
}

// Describe is what cluster.json says now.
func (c *Cluster) Describe() File {
	now := c.base
	now.Members = c.Members()
	f := FileOf(&now)
	f.Leader, f.Demo, f.Operator = int(c.leader.Load()), c.options.Demo, c.operator
	f.TLS = c.ordersTLS
	c.offer.Load().applyTo(&f)
	if c.opening.Load() {
		f.Leader = 0
	}
	if c.options.Demo {
		f.Page, f.Certificate = "http://"+c.reserved.Addr().String()+"/", c.base.Gateway.TLSCertificate
	}
	f.NATS, _ = c.nats.Load().(string)
	for i := range f.Replicas {
		f.Replicas[i].setRings(c.base.Gateway.Rings)
		if p := c.Process(f.Replicas[i].ID); p != nil {
			f.Replicas[i].PID, f.Replicas[i].Alive = p.PID(), p.Alive()
		}
	}
	return f
}

// SetNATS adds the URL of a demo's NATS server to cluster.json.
func (c *Cluster) SetNATS(url string) error {
	c.nats.Store(url)
	return c.describe()
}

// describing keeps two writers from taking each other's place.
var describing sync.Mutex

func (c *Cluster) describe() error {
	describing.Lock()
	defer describing.Unlock()
	if c.replaced.Load() {
		return nil
	}
	return localcluster.Describe(c.dir, c.Describe())
}

// Base returns the configuration that the cluster began with. The caller must not change it.
func (c *Cluster) Base() *config.Config { return &c.base }

// Dir is the cluster's directory.
func (c *Cluster) Dir() string { return c.dir }

// WaitServing waits until a leader takes orders and all members have caught up. Then
// cluster.json names a leader.
func (c *Cluster) WaitServing(ctx context.Context) (Survey, error) {
	var misfit error
	s, err := c.client.WaitForChanging(ctx, c.HTTP, func(s Survey) bool {
		if !c.adopt(&s) && len(s.Replicas) == len(c.HTTP()) && s.Leader != 0 && c.allFollow(s) && s.AllServe() {
			return true
		}
		misfit = c.misfit()
		return misfit != nil
	})
	if misfit != nil {
		return Survey{}, misfit
	}
	if err != nil {
		for _, m := range c.Members() {
			err = fmt.Errorf("%w\n%s", err, c.LastWords(m.ID))
		}
		return s, err
	}
	c.leader.CompareAndSwap(0, int64(s.Leader)) // follow reports later ones
	_ = c.describe()                            // as in follow: the cluster serves without it
	return s, nil
}

// allFollow tells whether all members have caught up, but for those that others have to start.
func (c *Cluster) allFollow(s Survey) bool {
	s.Replicas = slices.DeleteFunc(slices.Clone(s.Replicas), func(r ReplicaStatus) bool { return c.Process(r.ID) == nil })
	return s.Following() == len(s.Replicas)
}

// misfit tells of a replica that could not run (a usage error, a port in use): waiting for it would
// be in vain.
func (c *Cluster) misfit() error {
	for id := range c.HTTP() {
		p := c.Process(id)
		if p == nil || p.Alive() {
			continue
		}
		if code := p.State().ExitCode(); code == 1 || code == 2 {
			return fmt.Errorf("replica %d did not start: %s", id, c.LastWords(id))
		}
	}
	return nil
}

// lastWords is what a replica said when it ended, or the last lines of its log.
func lastWords(path string) string {
	text, _ := os.ReadFile(path)
	if _, said, found := strings.Cut("\n"+string(text[max(len(text)-wordsKept, 0):]), "\nexchange: "); found {
		return strings.TrimSpace(said)
	}
	return string(text[max(len(text)-wordsKept, 0):])
}

// wordsKept bounds what is shown of a log.
const wordsKept = 2000

// Gateways lists the ids of the members without a vote.
func (c *Cluster) Gateways() (ids []int) {
	for _, m := range c.Members() {
		if !m.Votes() {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Stop ends all replicas and takes away every file and directory that the cluster made, unless it
// Lasts.
func (c *Cluster) Stop() {
	c.stop.Do(func() {
		c.Supervisor.Stop()
		describing.Lock()
		defer describing.Unlock()
		c.release()
	})
}

// release puts away what the cluster made.
func (c *Cluster) release() {
	if c.reserved != nil {
		c.reserved.Close()
	}
	if c.lock == nil {
		return
	}
	if c.hasMarket(c.claim) {
		c.removeOwn(FileName)
		c.removeOwn(openingName)
		_ = removeSubstituteMemory(c.dir) // the next start tries again
		c.lock.Close()
		return
	}
	if kept := c.claim.remove(c.dir, c.options.KeepLogs); len(kept) > 0 {
		c.options.Notice(fmt.Sprintf("%s: modified since they were created; left in %s", sample(kept), c.dir))
	}
	// With logs that are kept in a directory of the user's choice, the next cluster there has to
	// know that it may replace them.
	if !c.options.KeepLogs || c.options.Dir == "" {
		os.Remove(c.lock.Name())
	}
	c.lock.Close()
	c.claim.removeDirectories()
}
