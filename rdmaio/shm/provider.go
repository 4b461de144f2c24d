//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"

	"golang.org/x/sys/unix"
)

// Provider is this process's instance of the shm transport. It implements rdmaio.Provider.
type Provider struct {
	cfg          Config
	cluster      *cluster
	listener     int
	lifeFD       int
	lifeMem      []byte
	life         *lifePage
	holder       *holder
	listenerWake waker
	callers      [rdmaio.MaxNodes + 1]*caller
	listed       [rdmaio.MaxNodes + 1]atomic.Bool // true while the id is in the list of peers
	running      sync.WaitGroup
	closing      atomic.Bool
	closeOnce    sync.Once

	// The owner loop (the one goroutine that calls the Provider) shares these fields with the
	// background goroutines that accept and dial connections. mu guards them, except for the field
	// news, which is 1 when the owner loop has something to process.
	mu       sync.Mutex
	regions  [rdmaio.MaxPDs]*region
	fences   [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]*fence
	links    [rdmaio.MaxNodes + 1]*link
	problems [rdmaio.MaxNodes + 1]error
	news     atomic.Uint32

	// Only the owner loop, which is the one goroutine that calls the Provider, uses these fields.
	setup       contract.Setup
	peers       [rdmaio.MaxNodes + 1]peerState
	linked      []rdmaio.NodeID // the connected peers, which PollAsync checks for death
	pairs       [rdmaio.MaxNodes + 1][]*queuePair
	locals      [][]byte
	async       contract.Events
	unflushed   bool // a WRITE has been executed since the last memory barrier
	barrierWord uint32
	grants      uint64       // the number of write permissions granted so far
	windowed    []*queuePair // the pairs whose local region is writable only a few parts at a time
	deferred    []*queuePair // the pairs whose grant waits for the peer to acknowledge a revocation
}

var _ rdmaio.Directory = (*Provider)(nil)

// peerState is what the goroutine that calls the Provider knows about one peer.
type peerState struct {
	incarnation uint64 // the incarnation in the last PeerUp, or 0
	down        bool   // PeerDown has been queued for that incarnation
	link        *link  // the connection to that incarnation, or nil
}

type region struct {
	fd      int
	mem     []byte // rounded up to whole pages
	size    int
	huge    bool
	part    uint64 // bytes in a part if only a few parts are writable at a time (window.go), or else 0
	written atomic.Uint32
}

// Open starts the transport, and begins to connect to the peers. It fails if the system cannot
// revoke a peer's write access (see Probe), or if another process has this id.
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
	p := &Provider{cfg: cfg, cluster: cluster, listener: -1, lifeFD: -1, listenerWake: -1}
	p.setup = contract.Setup{
		Name: p.Name(), Local: cfg.Local, Peers: cfg.Peers, MaxRegion: maxRegion, Closed: p.closing.Load,
	}
	if err := p.open(); err != nil {
		p.free()
		return nil, err
	}
	p.running.Go(p.runListener)
	for _, id := range cfg.Peers {
		p.running.Go(p.callers[id].run)
	}
	return p, nil
}

func checkConfig(cfg *Config) error {
	if err := contract.CheckIDs("shm", cfg.Local, cfg.Incarnation, cfg.Peers); err != nil {
		return err
	}
	if cfg.Window < 0 || cfg.Window > maxRegion {
		return fmt.Errorf("shm: window of %d bytes: choose 1 to %d, or 0 for the default", cfg.Window, maxRegion)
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
	p.listenerWake, err = newWaker()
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

// Name returns "shm".
func (p *Provider) Name() string { return "shm" }

// Local returns this process's id.
func (p *Provider) Local() rdmaio.NodeID { return p.cfg.Local }

// Problem returns the error of the last attempt to reach the peer, or nil if that attempt
// succeeded. Any goroutine may call it.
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
		return // a peer that is not running needs no notice: it is not a fault of the transport
	}
	if was == nil || was.Error() != fmt.Sprintf("shm: process %d: %v", peer, err) {
		p.cfg.Notice(peer, err.Error())
	}
}

// Register creates the region of a protection domain. It allocates all pages before it returns.
func (p *Provider) Register(pd rdmaio.PD, size int) (rdmaio.MemoryRegion, error) {
	return p.setup.Register(pd, size, func(size int) ([]byte, error) {
		fd, mem, huge, err := newRegionMemory(size)
		if err != nil {
			return nil, err
		}
		r := &region{fd: fd, mem: mem, size: size, huge: huge}
		r.part = p.cfg.partSize(r)
		p.mu.Lock()
		p.regions[pd] = r
		p.mu.Unlock()
		p.listenerWake.wake()
		return mem, nil
	})
}

// Fencing describes the method by which write access is revoked, for logs and the status. The text
// includes the page size of the largest registered region. If only a window of that region is
// writable at a time, it also includes the window's size.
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

// AllocLocal returns page-aligned memory that no peer can access. It succeeds at most
// 64 times.
func (p *Provider) AllocLocal(size int) ([]byte, error) {
	return p.setup.AllocLocal(size, func(size int) ([]byte, error) {
		mem, err := unix.Mmap(-1, 0, pages(size), unix.PROT_READ|unix.PROT_WRITE,
			unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_POPULATE)
		if err == nil {
			p.locals = append(p.locals, mem)
		}
		return mem, err
	})
}

// CreateCQ creates a completion queue.
func (p *Provider) CreateCQ(depth int) (rdmaio.CompletionQueue, error) {
	if err := p.setup.CheckCQ(depth); err != nil {
		return nil, err
	}
	return &completionQueue{owner: p, done: contract.NewCompletions(depth), depth: depth}, nil
}

// Connect creates this process's end of a pair. The peer must be in Config.Peers, or have been
// added with SetPeer.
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

// Close stops the transport. The peers get PeerDown, as if the process had died. The goroutine that
// uses the Provider must have stopped, because Close unmaps all regions and local memory.
func (p *Provider) Close() error {
	p.closeOnce.Do(func() {
		p.closing.Store(true)
		for _, id := range p.cfg.Peers {
			for _, q := range p.pairs[id] {
				q.state = rdmaio.StateError
				q.target, q.link, q.life, q.mayWrite = nil, nil, nil, nil
				q.queued = 0
			}
			p.callers[id].wake.wake()
		}
		p.listenerWake.wake()
		p.running.Wait()
		p.free()
	})
	return nil
}

// free marks this process as dead in the shared page that its peers watch, and releases all memory
// and descriptors. The goroutines that connect to the peers must have ended first, because they
// unmap the peers' regions. A peer that sees the mark can then be sure that this process no longer
// writes to its memory.
func (p *Provider) free() {
	if p.holder != nil {
		p.holder.markDead(p.life)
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
	fds := []int{p.listener, p.lifeFD, int(p.listenerWake)}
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
