//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// Provider is this process in its cluster.
type Provider struct {
	cfg        Config
	cluster    *cluster
	listener   int
	lifeFD     int
	lifeMem    []byte
	life       *life
	holder     *holder
	porterWake waker
	callers    [rdmaio.MaxNodes + 1]*caller
	listed     [rdmaio.MaxNodes + 1]atomic.Bool // the id is a peer at present, and has a caller
	running    sync.WaitGroup
	closing    atomic.Bool
	closeOnce  sync.Once

	// What porter and callers leave for the owner loop, and news that there is something.
	mu       sync.Mutex
	regions  [rdmaio.MaxPDs]*region
	fences   [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]*fence
	links    [rdmaio.MaxNodes + 1]*link
	problems [rdmaio.MaxNodes + 1]error
	news     atomic.Uint32

	// The owner loop's own.
	setup    contract.Setup
	peers    [rdmaio.MaxNodes + 1]peerState
	linked   []rdmaio.NodeID // peers whose life is watched
	pairs    [rdmaio.MaxNodes + 1][]*queuePair
	locals   [][]byte
	async    contract.Events
	unseen   bool // stored something since the last barrier
	fenceW   uint32
	grants   uint64       // given so far
	windowed []*queuePair // whose region's right is a window
	deferred []*queuePair // whose right is given and not open yet: see fence.give
}

// peerState is what the owner loop has taken notice of.
type peerState struct {
	incarnation uint64 // last one told up; 0: none
	down        bool   // and told down since
	link        *link  // to that incarnation
}

type region struct {
	fd      int
	mem     []byte // whole pages
	size    int
	huge    bool
	part    uint64 // of which a window is made, in bytes; 0: the region is opened as a whole
	written atomic.Uint32
}

// Open joins the cluster. It fails if the system cannot fence (see Probe) or if another process has
// this id.
func Open(cfg Config) (*Provider, error) {
	if err := checkConfig(&cfg); err != nil {
		return nil, err
	}
	if err := Probe(); err != nil {
		return nil, err
	}
	cluster, err := openCluster(cfg.Dir)
	if err != nil {
		return nil, err
	}
	p := &Provider{cfg: cfg, cluster: cluster, listener: -1, lifeFD: -1, porterWake: -1}
	p.setup = contract.Setup{Name: p.Name(), Local: cfg.Local, Peers: cfg.Peers, MaxRegion: MaxRegion, Closed: p.closing.Load}
	if err := p.open(); err != nil {
		p.free()
		return nil, err
	}
	p.running.Go(p.runPorter)
	for _, id := range cfg.Peers {
		p.running.Go(p.callers[id].run)
	}
	return p, nil
}

func checkConfig(cfg *Config) error {
	if err := contract.CheckIDs("shm", cfg.Local, cfg.Incarnation, cfg.Peers); err != nil {
		return err
	}
	if cfg.Window < 0 || cfg.Window > MaxRegion {
		return fmt.Errorf("shm: window of %d bytes: choose 1 to %d, or 0 for the default", cfg.Window, MaxRegion)
	}
	if cfg.Dir == "" {
		return fmt.Errorf("shm: no cluster directory: set the one that all processes of the cluster share")
	}
	peers := slices.DeleteFunc(slices.Clone(cfg.Peers), func(id rdmaio.NodeID) bool { return id == cfg.Local })
	slices.Sort(peers)
	if len(slices.Compact(slices.Clone(peers))) != len(peers) {
		return fmt.Errorf("shm: peers %v: an id is listed twice", cfg.Peers)
	}
	cfg.Peers = peers
	return nil
}

func (p *Provider) open() (err error) {
	p.lifeFD, p.lifeMem, err = newMemory("exchange-life", pages(lifeSize), 0)
	if err != nil {
		return fmt.Errorf("shm: life page: %w", err)
	}
	p.life = lifeIn(p.lifeMem)
	p.porterWake, err = newWaker()
	if err != nil {
		return fmt.Errorf("shm: eventfd: %w", err)
	}
	for _, id := range p.cfg.Peers {
		if err = p.addCaller(id); err != nil {
			return err
		}
	}
	p.listener, err = listen(p.cluster, p.cfg.Local)
	if err != nil {
		return err
	}
	if err = p.cluster.enter(p.cfg.Local); err != nil {
		return err
	}
	p.holder, err = holdLife(p.life)
	if err != nil {
		return fmt.Errorf("shm: crash notice: %w", err)
	}
	return nil
}

// Name is "shm".
func (p *Provider) Name() string { return "shm" }

// Local is this process's id.
func (p *Provider) Local() rdmaio.NodeID { return p.cfg.Local }

// Problem is why the peer could not be reached when it was tried last, or nil. Any goroutine may
// ask.
func (p *Provider) Problem(peer rdmaio.NodeID) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if peer > rdmaio.MaxNodes {
		return nil
	}
	return p.problems[peer]
}

func (p *Provider) setProblem(peer rdmaio.NodeID, err error) {
	p.mu.Lock()
	was := p.problems[peer]
	p.problems[peer] = nil
	if err != nil {
		p.problems[peer] = fmt.Errorf("shm: process %d: %w", peer, err)
	}
	p.mu.Unlock()
	if err == nil || err == errNobody || err == rdmaio.ErrClosed || p.cfg.Notice == nil {
		return // that a process does not run is no problem of the memory's
	}
	if was == nil || was.Error() != fmt.Sprintf("shm: process %d: %v", peer, err) {
		p.cfg.Notice(peer, err.Error())
	}
}

// Register makes the region of a protection domain. Its pages are there when it returns.
func (p *Provider) Register(pd rdmaio.PD, size int) (rdmaio.MemoryRegion, error) {
	return p.setup.Register(pd, size, func(size int) ([]byte, error) {
		fd, mem, huge, err := newRegionMemory(size)
		if err != nil {
			return nil, err
		}
		r := &region{fd: fd, mem: mem, size: size, huge: huge}
		r.part = p.cfg.partOf(r)
		p.mu.Lock()
		p.regions[pd] = r
		p.mu.Unlock()
		p.porterWake.wake()
		return mem, nil
	})
}

// Fencing says how stale writers are kept out of the regions registered so far, and of which pages
// the largest is.
func (p *Provider) Fencing() string {
	var largest *region
	for _, r := range p.regions {
		if r != nil && (largest == nil || r.size > largest.size) {
			largest = r
		}
	}
	text := "userfaultfd write protection"
	if largest == nil {
		return text
	}
	if largest.huge {
		return text + ", 2 MiB pages"
	}
	text = fmt.Sprintf("%s, %d KiB pages", text, pageSize>>10)
	if largest.part != 0 {
		text += fmt.Sprintf(", a window of %d KiB", windowParts*largest.part>>10)
	}
	return text
}

// AllocLocal gives page-aligned memory that no peer can reach, at most MaxLocalAllocs times.
func (p *Provider) AllocLocal(size int) ([]byte, error) {
	return p.setup.AllocLocal(size, func(size int) ([]byte, error) {
		mem, err := unix.Mmap(-1, 0, pages(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_POPULATE)
		if err == nil {
			p.locals = append(p.locals, mem)
		}
		return mem, err
	})
}

// CreateCQ makes a completion queue.
func (p *Provider) CreateCQ(depth int) (rdmaio.CompletionQueue, error) {
	if err := p.setup.CheckCQ(depth); err != nil {
		return nil, err
	}
	return &completionQueue{owner: p, done: contract.NewCompletions(depth), depth: depth}, nil
}

// Connect makes our end of a pair. The peer must be among Config.Peers.
func (p *Provider) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	queue, ok := cq.(*completionQueue)
	if err := p.setup.CheckConnect(peer, pd, ok && queue.owner == p); err != nil {
		return nil, err
	}
	p.setup.AddPair(peer, pd)
	q := &queuePair{owner: p, peer: peer, pd: pd, cq: queue}
	queue.pairs = append(queue.pairs, q)
	if p.regions[pd].part != 0 {
		p.windowed = append(p.windowed, q)
	}
	p.pairs[peer] = append(p.pairs[peer], q)
	p.callers[peer].wanted[pd].Store(true)
	p.callers[peer].wake.wake()
	p.news.Store(1)
	return q, nil
}

// Close leaves the cluster: peers are told as of a death. The owner loop must have stopped; memory
// that was given out is gone.
func (p *Provider) Close() error {
	p.closeOnce.Do(func() {
		p.closing.Store(true)
		for _, id := range p.cfg.Peers {
			for _, q := range p.pairs[id] {
				q.state, q.target, q.link, q.life, q.mayWrite, q.queued = rdmaio.StateError, nil, nil, nil, nil, 0
			}
			p.callers[id].wake.wake()
		}
		p.porterWake.wake()
		p.running.Wait()
		p.free()
	})
	return nil
}

// free gives everything back to the system. Our writers' mappings are gone before our life is over.
func (p *Provider) free() {
	if p.holder != nil {
		p.holder.letGo(p.life)
	}
	for _, id := range p.cfg.Peers {
		for _, f := range p.fences[id] {
			f.close()
		}
		for _, q := range p.pairs[id] {
			q.fence.close()
			q.fence = nil
		}
	}
	for _, r := range p.regions {
		if r != nil {
			_ = unix.Munmap(r.mem)
			unix.Close(r.fd)
		}
	}
	for _, l := range p.locals {
		_ = unix.Munmap(l)
	}
	if p.lifeMem != nil {
		_ = unix.Munmap(p.lifeMem)
	}
	p.cluster.leave()
	fds := []int{p.listener, p.lifeFD, int(p.porterWake)}
	for _, c := range p.callers {
		if c != nil {
			fds = append(fds, int(c.wake))
		}
	}
	for _, fd := range fds {
		if fd >= 0 {
			unix.Close(fd)
		}
	}
}
