package gateway

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// orderPort is a port for orders. It listens while its replica serves. Otherwise it refuses
// connections, so that every client goes on to its next address at once: many engines do that only
// if no connection can be made. The port stays this process's own all the time, and the loop itself
// opens it, with one system call, at the moment from which orders are taken.
type orderPort struct {
	net.Listener
	gate   gate        // of the system: port_linux.go
	secure *tls.Config // nil: the port has no TLS

	mu      sync.Mutex
	changed sync.Cond
	refuses bool
	queues  bool // it listens though it refuses: connections wait in the system, and none is accepted
	closed  bool
	turns   atomic.Uint64 // how often it was opened or closed for connections
}

// listen opens the port of a setting, unless its address is empty. It listens until refuse is
// called.
func (g *gateway) listen(setting, address string, secure *tls.Config) error {
	if address == "" {
		return nil
	}
	l, err := g.e.on.Listen(setting, address)
	if err != nil {
		return err
	}
	p := &orderPort{Listener: l, gate: gateOf(l), secure: secure}
	p.changed.L = &p.mu
	g.ports = append(g.ports, p)
	return nil
}

// Accept waits while the port refuses connections.
func (p *orderPort) Accept() (net.Conn, error) {
	for {
		before := p.turns.Load()
		c, err := p.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		p.mu.Lock()
		// a call that began before the port refused may get a connection that is to wait
		for (p.queues || p.refuses && err != nil) && !p.closed {
			p.changed.Wait()
		}
		p.mu.Unlock()
		if err == nil || p.turns.Load() == before { // or it fails for a reason of its own
			return c, err
		}
	}
}

// open has the port take connections, refuse has it refuse them.
func (p *orderPort) open() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.turn(false, p.gate.open)
}

func (p *orderPort) refuse() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.turn(true, p.gate.refuse)
}

// queue lets connections to a port that refuses wait for open, so long at most. The time is not the
// loop's, which may stop turning. If the port cannot listen, it goes on refusing.
func (p *orderPort) queue(patience time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.refuses || p.queues || p.closed || p.gate.open() != nil {
		return
	}
	p.queues = true
	began := p.turns.Load()
	time.AfterFunc(patience, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.turns.Load() == began {
			_ = p.turn(true, p.gate.refuse) // or clients give up by their own time limits
		}
	})
}

// turn changes the port's state. Under mu.
func (p *orderPort) turn(refuses bool, do func() error) error {
	if p.refuses == refuses && !p.queues || p.closed {
		return nil
	}
	if err := do(); err != nil {
		return err
	}
	p.refuses, p.queues = refuses, false
	p.turns.Add(1)
	p.changed.Broadcast()
	return nil
}

// Close gives the port back.
func (p *orderPort) Close() error {
	p.mu.Lock()
	p.closed = true
	p.changed.Broadcast()
	p.mu.Unlock()
	return p.Listener.Close()
}
