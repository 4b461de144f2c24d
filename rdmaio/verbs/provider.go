//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"exchange/internal/names"
	"exchange/rdmaio"
	"exchange/rdmaio/internal/acceptor"
	"exchange/rdmaio/internal/contract"
)

// Provider is this process in its cluster.
type Provider struct {
	cfg      Config
	cluster  [clusterLen]byte
	timeout  uint8 // of queue pairs, as the card counts
	port     *port
	unused   *C.struct_ibv_cq // gates need one, and nothing ever comes there
	stopped  int              // eventfd: watchDevice is to end
	dialer   net.Dialer
	listener net.Listener
	peers    [rdmaio.MaxNodes + 1]*peer

	ctx       context.Context
	cancel    context.CancelFunc
	running   sync.WaitGroup
	watching  sync.WaitGroup
	closing   atomic.Bool
	closeOnce sync.Once
	news      atomic.Bool           // hosts and callers have left something for the owner loop
	problem   atomic.Pointer[error] // a failure of the card that lasts
	portDown  atomic.Bool

	// The owner loop's own.
	setup   contract.Setup
	domains [rdmaio.MaxPDs]*C.struct_ibv_pd
	regions [rdmaio.MaxPDs]*piece
	pieces  []*piece // regions and local memory
	queues  []*completionQueue
	byIndex [maxPairs]*queuePair
	seen    [rdmaio.MaxNodes + 1]life // what the pairs follow
	told    [rdmaio.MaxNodes + 1]life // what PollAsync has handed out
	untold  bool
}

// Open joins the cluster. It fails if there is no device with an active port, if the port that has
// the address is down, or if the address cannot be listened on.
func Open(cfg Config) (*Provider, error) {
	if err := checkConfig(&cfg); err != nil {
		return nil, err
	}
	p := &Provider{cfg: cfg, cluster: clusterHash(cfg.Cluster), timeout: timeoutCode(cfg.UnreachableAfter), stopped: -1}
	p.setup = contract.Setup{
		Name: p.Name(), Local: cfg.Local, Peers: slices.Collect(maps.Keys(cfg.Peers)), MaxRegion: MaxRegion, Closed: p.closing.Load,
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	if err := p.open(); err != nil {
		p.cancel()
		if p.listener != nil {
			p.listener.Close()
		}
		p.free()
		return nil, err
	}
	p.notice(cfg.Local, fmt.Sprintf("verbs: using %s, because %s", p.Device(), p.port.reason))
	p.watching.Go(p.watchDevice)
	for id, address := range cfg.Peers {
		p.readdress(p.peers[id], address)
	}
	p.running.Go(func() { acceptor.Run(p.listener, maxVisitors, maxPause, p.host) })
	return p, nil
}

func (p *Provider) open() (err error) {
	own, err := p.listen()
	if err != nil {
		return err
	}
	p.port, err = openPort(&p.cfg, own)
	if err != nil {
		return err
	}
	if err := errors.Join(p.port.checkKernel(), p.port.quiesce()); err != nil {
		return fmt.Errorf("verbs: %w", err)
	}
	var cerr error
	p.unused, cerr = C.ibv_create_cq(p.port.c.context, 16, nil, nil, 0)
	if p.unused == nil {
		return fmt.Errorf("verbs: completion queue: %w", cerr)
	}
	p.stopped, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		p.stopped = -1
		return fmt.Errorf("verbs: eventfd: %w", err)
	}
	for id := rdmaio.NodeID(1); id <= rdmaio.MaxNodes; id++ {
		if id != p.cfg.Local {
			p.peers[id] = &peer{owner: p, id: id, wake: make(chan struct{}, 1)}
		}
	}
	return nil
}

// listen opens the TCP port, and returns the address that Config.Listen has resolved to.
func (p *Provider) listen() (ownAddress, error) {
	idle := max(time.Second, p.cfg.UnreachableAfter)
	alive := net.KeepAliveConfig{Enable: true, Idle: idle, Interval: time.Second, Count: 3}
	p.dialer = net.Dialer{Timeout: dialTimeout, KeepAliveConfig: alive, Control: boundSilence}
	listen := net.ListenConfig{KeepAliveConfig: alive, Control: boundSilence}
	address, err := names.Numeric(p.cfg.Listen)
	if err == nil {
		p.listener, err = listen.Listen(p.ctx, "tcp", address)
	}
	if err != nil {
		return ownAddress{}, fmt.Errorf("verbs: listen on %s: %w: is this process already running?", p.cfg.Listen, err)
	}
	return findOwnAddress(p.listener.Addr().(*net.TCPAddr).AddrPort()), nil
}

// boundSilence breaks a connection on which what was sent is not acknowledged, which keep-alive
// does not look at.
func boundSilence(_, _ string, conn syscall.RawConn) (err error) {
	if cerr := conn.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(maxSilence.Milliseconds()))
	}); cerr != nil {
		return cerr
	}
	return err
}

// Name is "verbs".
func (p *Provider) Name() string { return "verbs" }

// Local is this process's id.
func (p *Provider) Local() rdmaio.NodeID { return p.cfg.Local }

// Device tells by which device, port and GID this process speaks.
func (p *Provider) Device() string { return p.port.describe() }

// Problem is why the peer could not be reached or served when it was tried last, or nil. For the
// process's own id it is the trouble of the card: a port that is down, a failed device, or a line
// for each peer whose last request the card has failed. Any goroutine may ask.
func (p *Provider) Problem(id rdmaio.NodeID) error {
	if id == p.cfg.Local {
		return p.ownProblem()
	}
	if id > rdmaio.MaxNodes || p.peers[id] == nil || p.peers[id].listed() == "" {
		return nil
	}
	if err := p.cardProblem(); err != nil {
		return err
	}
	r := p.peers[id]
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.problem
}

// Register makes the region of a protection domain and pins it.
func (p *Provider) Register(pd rdmaio.PD, size int) (rdmaio.MemoryRegion, error) {
	return p.setup.Register(pd, size, func(size int) ([]byte, error) { return p.addRegion(pd, size) })
}

// addRegion makes the domain, its region, and what was given out before known in it: a request of
// any pair may use it as Local.
func (p *Provider) addRegion(pd rdmaio.PD, size int) ([]byte, error) {
	domain, err := C.ibv_alloc_pd(p.port.c.context)
	if domain == nil {
		return nil, fmt.Errorf("protection domain: %w", err)
	}
	r, err := newPiece(size)
	if err != nil {
		C.ibv_dealloc_pd(domain)
		return nil, err
	}
	p.domains[pd] = domain
	err = r.register(pd, domain, true)
	all := append(p.pieces, r)
	for i := 0; i < len(all) && err == nil; i++ {
		err = p.everywhere(all[i])
	}
	if err != nil {
		p.domains[pd] = nil
		for _, other := range p.pieces {
			other.unregister(pd)
		}
		r.free()
		C.ibv_dealloc_pd(domain)
		return nil, err
	}
	p.regions[pd], p.pieces = r, all
	return r.mem, nil
}

// everywhere makes a piece known in every domain in which it is not, for our own use.
func (p *Provider) everywhere(r *piece) error {
	for pd, domain := range p.domains {
		if domain == nil || r.mrs[pd] != nil {
			continue
		}
		if err := r.register(rdmaio.PD(pd), domain, false); err != nil {
			return err
		}
	}
	return nil
}

// AllocLocal gives page-aligned memory that no peer can reach, at most MaxLocalAllocs times.
func (p *Provider) AllocLocal(size int) ([]byte, error) {
	return p.setup.AllocLocal(size, func(size int) ([]byte, error) {
		r, err := newPiece(size)
		if err != nil {
			return nil, err
		}
		if err := p.everywhere(r); err != nil {
			r.free()
			return nil, err
		}
		p.pieces = append(p.pieces, r)
		return r.mem, nil
	})
}

// pieceOf finds the piece of memory, given out by this provider, that b lies in.
func (p *Provider) pieceOf(b []byte) *piece {
	for _, r := range p.pieces {
		if r.holds(b) {
			return r
		}
	}
	return nil
}

// CreateCQ makes a completion queue.
func (p *Provider) CreateCQ(depth int) (rdmaio.CompletionQueue, error) {
	if err := p.setup.CheckCQ(depth); err != nil {
		return nil, err
	}
	c, err := newCompletionQueue(p, depth)
	if err != nil {
		return nil, err
	}
	p.queues = append(p.queues, c)
	return c, nil
}

// Connect makes our end of a pair. The peer must be among Config.Peers.
func (p *Provider) Connect(id rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	queue, ok := cq.(*completionQueue)
	if err := p.setup.CheckConnect(id, pd, ok && queue.owner == p); err != nil {
		return nil, err
	}
	q, err := newQueuePair(p, p.peers[id], pd, queue)
	if err != nil {
		return nil, err
	}
	q.peer.mu.Lock()
	q.peer.gates[pd] = q.gate
	q.peer.mu.Unlock()
	p.byIndex[q.index] = q
	p.setup.AddPair(id, pd)
	if err := q.seek(0); err != nil {
		return nil, fmt.Errorf("verbs: connect: %w", err)
	}
	return q, nil
}

// pollFailed: the card's completion queue is broken, and with it every pair that uses it.
func (p *Provider) pollFailed(c *completionQueue, result int) {
	p.setProblem(fmt.Sprintf("ibv_poll_cq returned %d: the completion queue has failed: restart the process", result))
	for _, q := range p.byIndex {
		if q != nil && q.cq == c {
			q.cut(rdmaio.RetryExceeded)
		}
	}
}

// Close leaves the cluster: peers are told as of a death. The owner loop must have stopped; memory
// that was given out is gone.
func (p *Provider) Close() error {
	p.closeOnce.Do(func() {
		p.closing.Store(true)
		for _, q := range p.byIndex { // first of all we write no more
			if q != nil {
				q.state = rdmaio.StateError
				_ = q.rc.destroy()
			}
		}
		p.cancel()
		p.listener.Close()
		p.running.Wait()
		p.free()
	})
	return nil
}

// free gives everything back to device and system.
func (p *Provider) free() {
	for _, q := range p.byIndex {
		if q != nil {
			_ = q.rc.destroy()
			_ = q.gate.rc.destroy()
			q.freeLane()
		}
	}
	for _, c := range p.queues {
		c.free()
	}
	if p.unused != nil {
		C.ibv_destroy_cq(p.unused)
	}
	for _, r := range p.pieces {
		r.free()
	}
	for _, domain := range p.domains {
		if domain != nil {
			C.ibv_dealloc_pd(domain)
		}
	}
	if p.stopped >= 0 {
		_, _ = unix.Write(p.stopped, []byte{1, 0, 0, 0, 0, 0, 0, 0})
		p.watching.Wait()
		unix.Close(p.stopped)
	}
	if p.port != nil {
		p.port.close()
	}
}
