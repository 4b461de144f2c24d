package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"exchange/consensus/journal"
	"exchange/consensus/journal/simdisk"
	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// A site is hosts that run replicas: Open and Run with all their goroutines, in a bubble of package
// synctest. Only the disks, the networks and the clock are simulated. One goroutine moves the clock
// and calls Turn for all replicas.

// site is the hosts of one cluster.
type site struct {
	dir     string // of the operating system, with a Config.Dir for each host
	seed    uint64
	hosts   []*host
	members []Member
	change  func(*Config)
	step    time.Duration // of the clock
	began   time.Time
	// connects are run by the goroutine that moves the clock: only that one may use a fabric.
	connects chan func()

	mu      sync.Mutex // what follows
	fabrics map[uint64]*sim.Network
	log     []string
	folders map[string]bool // that any replica has begun to set aside

	// released, if not nil, is called for each sequence number that a replica releases, and observe
	// after each step of the clock.
	released func(p *process, number int, order string)
	observe  func()
}

// host is a machine with a journal's disk.
type host struct {
	id     int
	disk   *simdisk.Disk // that journal.dir is on at present
	dir    string        // Config.Dir
	policy string
	limit  int // orders that its state may hold; 0: any number
	found  bool

	process atomic.Pointer[process] // nil: none runs
	ended   error                   // why the last one ended by itself
	cutOff  atomic.Bool             // from the network
}

// process is one start of a replica.
type process struct {
	host    *host
	disk    *simdisk.Disk
	replica *Replica
	ledger  *ledger
	done    chan error
	dead    atomic.Bool
	session atomic.Uint64 // the history that it serves
	// fuse is after how many operations on the disk the power fails; below 1: never.
	fuse atomic.Int64

	// Under site.mu.
	turns  chan struct{} // closed to end the loop; nil: the loop does not run
	fabric *sim.Network
	worked time.Time // when its journal last had work

	// asked has the last question about epochs that each member answered over HTTP. Each element
	// belongs to the goroutine that sends to that member.
	asked [rdmaio.MaxNodes + 1]question
}

const journalDir = "journal"

func newSite(dir string, seed uint64, members int, policy string) *site {
	time.Sleep(time.Until(clockStart.Round(0).Add(time.Hour))) // Now must not be negative
	s := &site{dir: dir, seed: seed, step: 10 * time.Millisecond, began: time.Now(), fabrics: map[uint64]*sim.Network{}, folders: map[string]bool{}}
	s.connects = make(chan func(), members)
	for id := 1; id <= members; id++ {
		s.members = append(s.members, Member{ID: id, State: fmt.Sprint("host", id)})
		s.hosts = append(s.hosts, &host{id: id, disk: simdisk.New(seed + uint64(id)<<32), dir: filepath.Join(dir, fmt.Sprint(id)), policy: policy})
	}
	return s
}

func (s *site) note(format string, a ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteLocked(format, a...)
}

func (s *site) noteLocked(format string, a ...any) {
	s.log = append(s.log, fmt.Sprintf("%7.3f ", time.Since(s.began).Seconds())+fmt.Sprintf(format, a...))
}

// config is that of a process, or of the operator's commands if p is nil.
func (s *site) config(p *process) Config {
	cfg := Config{Cluster: "site", Members: s.members, simulated: &simulated{transport: link{s, p}}}
	if p == nil {
		return cfg
	}
	h := p.host
	cfg.ID, cfg.Dir, cfg.Journal, cfg.Durability, cfg.Found = h.id, h.dir, journalDir, h.policy, h.found
	cfg.JournalDisk, cfg.Provider.Name = processDisk{p.disk, p}, "tcp"
	cfg.LogBytes, cfg.HeartbeatInterval = 1<<14, s.step
	cfg.SetAside = func(a journal.Aside) {
		s.note("replica %d sets entries %d to %d aside: %s", h.id, a.First, a.Last, a.Why)
	}
	cfg.Damaged = func(why error, from int) { s.note("replica %d: repaired from %d: %v", h.id, from, why) }
	cfg.Joined = func() {
		r := p.replica
		p.session.Store(r.storage.record().Begun.History)
		s.note("replica %d is in epoch %+v, learner %v", h.id, r.storage.record().Begun, r.start.learner)
	}
	cfg.simulated.journal.Manual = true
	cfg.simulated.deliver = link{s, p}.deliver
	cfg.simulated.connect = func(r *Replica) error {
		done := make(chan error)
		s.connects <- func() { done <- s.connect(p, r) }
		return <-done
	}
	cfg.simulated.loop = func(*Replica) {
		turns := make(chan struct{})
		s.mu.Lock()
		p.turns = turns
		s.mu.Unlock()
		<-turns
	}
	s.change(&cfg)
	return cfg
}

// start starts the host's replica, unless it runs.
func (s *site) start(h *host) {
	if h.process.Load() != nil {
		return
	}
	p := &process{host: h, disk: h.disk, done: make(chan error, 1)}
	p.ledger = &ledger{site: s, process: p, limit: h.limit}
	if p.replica, h.ended = Open(s.config(p), p.ledger); h.ended != nil {
		h.ended = StartError{h.ended}
		s.note("replica %d does not start: %v", h.id, h.ended)
		return
	}
	h.process.Store(p)
	go func() { p.done <- p.replica.Run() }()
}

// connect gives a replica the memory of its epoch.
func (s *site) connect(p *process, r *Replica) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.dead.Load() {
		return ErrStopping
	}
	if s.fabrics[r.cfg.epoch] == nil {
		fabric := sim.New(sim.Config{Seed: s.seed, MinLatency: 500, MaxLatency: 1500, MinNotice: 20_000, MaxNotice: 40_000})
		fabric.RunUntil(Now())
		s.fabrics[r.cfg.epoch] = fabric
	}
	p.fabric = s.fabrics[r.cfg.epoch]
	for _, other := range s.hosts {
		s.wire(p.fabric, p.host, other)
	}
	r.provider = p.fabric.Provider(rdmaio.NodeID(r.cfg.ID), r.start.number)
	return r.join()
}

func (s *site) wire(fabric *sim.Network, a, b *host) {
	from, to := rdmaio.NodeID(a.id), rdmaio.NodeID(b.id)
	if cut := a.cutOff.Load() || b.cutOff.Load(); a != b && cut {
		fabric.Partition(from, to)
	} else if fabric.Cut(from, to) {
		fabric.Heal(from, to)
	}
}

// cutOff takes a host off the network, or back.
func (s *site) cutOff(h *host, off bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h.cutOff.Store(off)
	for _, fabric := range s.fabrics {
		for _, other := range s.hosts {
			s.wire(fabric, h, other)
		}
	}
}

// How a process ends.
const (
	stopped = "stop"
	killed  = "kill -9"
	power   = "power cut"
)

// end ends the replicas of the hosts at one moment, and waits for their goroutines.
func (s *site) end(how string, hosts ...*host) {
	for _, h := range hosts {
		p := h.process.Load()
		if p != nil && how != stopped {
			p.dead.Store(true)
			h.disk.Kill()
		}
		if how == power {
			h.disk.PowerCut()
		}
		if p != nil {
			p.replica.Stop()
		}
	}
	for _, h := range hosts {
		for began := time.Now(); h.process.Load() != nil; s.advance() {
			if time.Since(began) > time.Minute {
				panic(fmt.Sprintf("seed %d: replica %d does not end", s.seed, h.id))
			}
		}
		h.ended = nil
	}
}

// run lets time pass until something is so; false: it was not so within the time.
func (s *site) run(atMost time.Duration, until func() bool) bool {
	for end := time.Now().Add(atMost); until == nil || !until(); s.advance() {
		if !time.Now().Before(end) {
			return false
		}
	}
	return true
}

// advance is one step of the clock. Loops turn until they have no work; then the disks sync.
func (s *site) advance() {
	time.Sleep(s.step)
	synctest.Wait()
	for len(s.connects) > 0 {
		(<-s.connects)()
		synctest.Wait()
	}
	for _, h := range s.hosts {
		s.reap(h)
	}
	for round, busy := int64(0), true; round < 2 || busy && round < 50; round++ {
		busy = false
		for _, h := range s.hosts {
			if p := h.process.Load(); p != nil && s.turn(p, Now()+round*50_000) {
				busy = true
			}
		}
		if busy {
			synctest.Wait() // for those whose requests the loops have run
		}
	}
	for _, h := range s.hosts {
		p := h.process.Load()
		if p == nil || !p.replica.storage.opened.Load() {
			continue
		}
		j, idle := p.replica.storage.journal, time.Since(p.worked)
		if idle >= p.replica.cfg.syncEvery() && j.Work() {
			p.worked = time.Now()
		} else if idle >= 100*time.Millisecond {
			j.Mark()
		}
	}
	if synctest.Wait(); s.observe != nil {
		s.observe()
	}
}

// reap takes note of a process that has ended.
func (s *site) reap(h *host) {
	p := h.process.Load()
	if p == nil {
		return
	}
	select {
	case err := <-p.done:
		h.process.Store(nil)
		p.disk.Kill()
		if h.ended = err; err != nil && !p.dead.Load() {
			s.note("replica %d has ended: %v", h.id, err)
		} else if p.dead.Load() {
			h.ended = nil
		}
	default:
	}
}

// turn is one turn of a replica's loop, or its end.
func (s *site) turn(p *process, now int64) (worked bool) {
	s.mu.Lock()
	turns, r := p.turns, p.replica
	if turns != nil && (r.stopping.Load() || r.leaving.Load() || p.dead.Load()) {
		r.provider.Close() // by this goroutine, which has the fabric
		if p.turns = nil; p.dead.Load() {
			r.Stop()
		}
		close(turns)
		turns = nil
	}
	s.mu.Unlock()
	if turns == nil {
		return false
	}
	p.fabric.RunUntil(max(now, p.fabric.Now()))
	return r.Turn(now)
}

// link carries the requests of a process, or of the operator, to the State of members.
type link struct {
	site *site
	from *process
}

func (l link) RoundTrip(q *http.Request) (*http.Response, error) {
	to := l.site.hosts[q.URL.Host[len("host")]-'1']
	p := to.process.Load()
	gone := func() bool {
		return p == nil || p.dead.Load() || to.cutOff.Load() || l.from != nil && (l.from.dead.Load() || l.from.host.cutOff.Load())
	}
	if gone() {
		return nil, syscall.ECONNREFUSED
	}
	answer := httptest.NewRecorder()
	if p.replica.answer(answer, q); gone() {
		return nil, syscall.ECONNRESET
	}
	return &http.Response{StatusCode: answer.Code, Body: io.NopCloser(bytes.NewReader(answer.Body.Bytes()))}, nil
}

// question is an epoch.Ask that was answered over HTTP.
type question struct {
	of        *process
	from, to  epoch.Epoch
	shortcuts int
}

// deliver saves most of the time of a seed: members that wait ask each other 25 times a second. A
// question that only repeats one which was answered over HTTP skips JSON and HTTP, 31 times of 32.
func (l link) deliver(to Member, out epoch.Message, byHTTP func() []epoch.Message) []epoch.Message {
	p := l.site.hosts[to.ID-1].process.Load()
	if p == nil || p.dead.Load() || p.host.cutOff.Load() || l.from.dead.Load() || l.from.host.cutOff.Load() {
		return nil
	}
	last, s := &l.from.asked[to.ID], p.replica.storage
	if out.Kind == epoch.Ask && last.of == p && last.from == out.Info.Begun && last.shortcuts < 31 && s != nil {
		s.mu.Lock()
		if s.agrees.Load() && s.file.Record.Begun == last.to {
			defer s.mu.Unlock()
			last.shortcuts++
			return s.stepLocked(func(m *epoch.Member) { m.Step(out) })
		}
		s.mu.Unlock()
	}
	answers := byHTTP()
	if *last = (question{}); len(answers) > 0 {
		*last = question{of: p, from: out.Info.Begun, to: answers[0].Info.Begun}
	}
	return answers
}

// processDisk is a disk as one process sees it. The goroutines of a dead process run on for a
// moment, and must not reach the disk.
type processDisk struct {
	*simdisk.Disk
	process *process
}

var errDead = errors.New("the process is dead")

// change is called before each operation that changes the directory.
func (d processDisk) change() error {
	p := d.process
	if !p.dead.Load() && p.fuse.Add(-1) == 0 {
		p.dead.Store(true)
		d.PowerCut()
		p.replica.Stop()
		p.ledger.site.note("the power of host %d fails", p.host.id)
	}
	if p.dead.Load() {
		return errDead
	}
	return nil
}

func (d processDisk) Lock(dir string) (func() error, error) {
	if s := d.process.ledger.site; dir != journalDir {
		s.mu.Lock()
		s.folders[dir] = true
		s.mu.Unlock()
	}
	if d.process.dead.Load() {
		return nil, errDead
	}
	return d.Disk.Lock(dir)
}

func (d processDisk) Create(name string, size int64) (journal.File, error) {
	if err := d.change(); err != nil {
		return nil, err
	}
	return d.Disk.Create(name, size)
}

func (d processDisk) Open(name string) (journal.File, error) {
	if d.process.dead.Load() {
		return nil, errDead
	}
	return d.Disk.Open(name)
}

func (d processDisk) unlessDead(operation func() error) error {
	if err := d.change(); err != nil {
		return err
	}
	return operation()
}

func (d processDisk) Rename(from, to string) error {
	return d.unlessDead(func() error { return d.Disk.Rename(from, to) })
}

func (d processDisk) Link(from, to string) error {
	return d.unlessDead(func() error { return d.Disk.Link(from, to) })
}

func (d processDisk) Remove(name string) error {
	return d.unlessDead(func() error { return d.Disk.Remove(name) })
}

func (d processDisk) SyncDir(dir string) error {
	return d.unlessDead(func() error { return d.Disk.SyncDir(dir) })
}
