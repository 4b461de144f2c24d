package tcp

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/internal/names"
	"exchange/rdmaio"
	"exchange/rdmaio/internal/acceptor"
	"exchange/rdmaio/internal/contract"
)

// Provider is this process's end. See rdmaio.Provider for what its methods promise.
type Provider struct {
	cfg      Config
	started  time.Time
	listener net.Listener

	// The owner loop's own.
	setup   contract.Setup
	regions [rdmaio.MaxPDs]*region
	pairs   []*queuePair
	events  contract.Events             // appended to: each start and each death is reported
	known   [rdmaio.MaxNodes + 1]uint64 // incarnation told up last
	alive   [rdmaio.MaxNodes + 1]bool   // and not down
	looked  int64

	// Shared with the goroutines.
	mu      sync.Mutex
	peers   [rdmaio.MaxNodes + 1]peer
	ends    [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]end
	queue   []news
	taken   []news // the other half of the double buffer; the loop's
	waiting atomic.Bool

	closing    atomic.Bool
	closed     chan struct{}
	dials      context.Context // ends with Close, which then waits for no lost host
	endDials   context.CancelFunc
	background sync.WaitGroup
}

// end is what the goroutines need to know of a pair.
type end struct {
	region *region
	bound  uint64 // the incarnation that our end belongs to until it is Reset; 0: any
	serial uint64 // of the attempt to connect that counts
}

// Open listens and begins to answer. The owner loop must poll for anything to be sent.
func Open(cfg Config) (*Provider, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	l, err := names.Listen(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("tcp: listen for the other replicas: %w; choose another address", err)
	}
	p := &Provider{cfg: cfg, started: time.Now(), listener: l, closed: make(chan struct{})}
	p.dials, p.endDials = context.WithCancel(context.Background())
	p.setup = contract.Setup{
		Name: p.Name(), Local: cfg.Local, Peers: slices.Collect(maps.Keys(cfg.Peers)), MaxRegion: MaxRegion, Closed: p.closing.Load,
	}
	for id, address := range cfg.Peers {
		p.peers[id].address = address
	}
	p.background.Go(func() { acceptor.Run(l, maxInbound, backOffMost, p.serve) })
	return p, nil
}

// Addr is where this process listens.
func (p *Provider) Addr() string { return p.listener.Addr().String() }

// now is monotonic time, ns.
func (p *Provider) now() int64 { return int64(time.Since(p.started)) }

// Name is "tcp".
func (p *Provider) Name() string { return "tcp" }

// Local is this process's id.
func (p *Provider) Local() rdmaio.NodeID { return p.cfg.Local }

// Register makes the region of a protection domain.
func (p *Provider) Register(pd rdmaio.PD, size int) (rdmaio.MemoryRegion, error) {
	return p.setup.Register(pd, size, func(size int) ([]byte, error) {
		mem, err := newMemory(size)
		if err == nil {
			p.regions[pd] = &region{mem: mem, size: uint64(size)}
		}
		return mem, err
	})
}

// AllocLocal gives memory for the other side of work requests.
func (p *Provider) AllocLocal(size int) ([]byte, error) { return p.setup.AllocLocal(size, newMemory) }

// newMemory gives zeroed memory that starts at a page and is whole words long.
func newMemory(size int) ([]byte, error) {
	if size > MaxRegion {
		return nil, fmt.Errorf("choose at most %d", uint64(MaxRegion))
	}
	return unix.Mmap(-1, 0, (size+7)&^7, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
}

// offset gives where b, which was checked to be ours, lies in its piece.
func (p *Provider) offset(b []byte) (uint64, []byte) {
	piece := p.setup.PieceOf(b)
	return uint64(uintptr(unsafe.Pointer(&b[0])) - uintptr(unsafe.Pointer(&piece[0]))), piece
}

// CreateCQ makes a completion queue.
func (p *Provider) CreateCQ(depth int) (rdmaio.CompletionQueue, error) {
	if err := p.setup.CheckCQ(depth); err != nil {
		return nil, err
	}
	return &completionQueue{owner: p, done: contract.NewCompletions(depth), depth: depth}, nil
}

// Connect makes our end of a pair and begins to look for the other.
func (p *Provider) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	queue, ok := cq.(*completionQueue)
	if err := p.setup.CheckConnect(peer, pd, ok && queue.owner == p); err != nil {
		return nil, err
	}
	p.setup.AddPair(peer, pd)
	q := &queuePair{
		owner: p, region: p.regions[pd], peer: peer, pd: pd, cq: queue, out: make([]byte, 0, outBytes), in: make([]byte, 0, inBytes),
	}
	p.pairs = append(p.pairs, q)
	queue.pairs = append(queue.pairs, q)
	p.mu.Lock()
	p.ends[peer][pd].region = p.regions[pd]
	p.mu.Unlock()
	p.seek(q)
	return q, nil
}

// seek begins a new attempt to connect a pair, for whatever incarnation there is.
func (p *Provider) seek(q *queuePair) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := &p.ends[q.peer][q.pd]
	e.bound = 0
	e.serial++
	serial := e.serial
	p.background.Go(func() { p.dial(q, serial) })
}

// bind says that our end belongs to an incarnation until it is Reset.
func (p *Provider) bind(q *queuePair, incarnation uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ends[q.peer][q.pd].bound = incarnation
}

func (p *Provider) wanted(q *queuePair, serial uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ends[q.peer][q.pd].serial == serial
}

// open gives the region that a hello asks for, if our end is there for its incarnation.
func (p *Provider) open(h *hello) (*region, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := &p.ends[h.from][h.pd]
	return e.region, e.region != nil && (e.bound == 0 || e.bound == h.incarnation)
}

// PollAsync hands out what has happened to peers, and looks after the connections every
// millisecond.
func (p *Provider) PollAsync(dst []rdmaio.AsyncEvent) int {
	if p.closing.Load() {
		return 0
	}
	p.takeNews()
	if now := p.now(); now-p.looked >= lookEvery {
		p.looked = now
		for _, q := range p.pairs {
			q.look(now)
		}
	}
	return p.events.Take(dst)
}

// Close says good-bye to the peers and ends everything.
func (p *Provider) Close() error {
	p.mu.Lock()
	if p.closing.Swap(true) {
		p.mu.Unlock()
		<-p.closed
		return nil
	}
	p.mu.Unlock()
	for _, q := range p.pairs {
		q.sayBye()
	}
	err := p.listener.Close()
	close(p.closed)
	p.endDials()
	p.background.Wait()
	for _, n := range p.queue { // what was connected while we closed, too
		if n.link != nil {
			n.link.stream.close()
		}
	}
	// The memory stays: readers of a region that outlive the provider find it as it was.
	return err
}

// sayBye ends a pair at its owner's close. The word is not waited for: who does not get it finds
// out otherwise.
func (q *queuePair) sayBye() {
	if q.stream != nil {
		if q.sent == 0 {
			var b [requestBytes]byte
			(&request{kind: askBye, last: 1}).put(b[:])
			_, _ = q.stream.tryWrite(b[:])
		}
		q.stream.close()
		q.stream = nil
	}
	q.state = rdmaio.StateError
}
