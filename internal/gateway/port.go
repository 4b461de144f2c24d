package gateway

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// orderPort is a TCP port for order entry. It listens while its replica is serving, and refuses
// connections otherwise, because many FIX engines try their next address only if they cannot
// connect. The port stays bound all the time, so the replica's loop can reopen it the moment that
// it accepts orders.
type orderPort struct {
	net.Listener
	// The field gate starts and stops listening, in a way that depends on the operating system.
	gate gate
	// The field secure is nil if the port does not use TLS.
	secure *tls.Config

	mu      sync.Mutex
	changed sync.Cond
	refuses bool
	// The field queues is true while new connections wait in the kernel's backlog for the port to
	// open.
	queues bool
	closed bool
	// The field changes counts how often setState has changed the port's state.
	changes atomic.Uint64
}

// listen opens an order port at the address, unless the address is empty. The port listens until
// its method refuse is called.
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

// Accept returns the next connection. It blocks while the port refuses or queues connections.
func (p *orderPort) Accept() (net.Conn, error) {
	for {
		before := p.changes.Load()
		c, err := p.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		p.mu.Lock()
		// An Accept that began while the port was open may return a connection that must be queued.
		for (p.queues || p.refuses && err != nil) && !p.closed {
			p.changed.Wait()
		}
		p.mu.Unlock()
		// An error is returned only if no change of the port's state can have caused it.
		if err == nil || p.changes.Load() == before {
			return c, err
		}
	}
}

// open makes the port accept connections.
func (p *orderPort) open() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.setState(false, p.gate.open)
}

func (p *orderPort) refuse() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.setState(true, p.gate.refuse)
}

// queue makes a refusing port hold new connections in the kernel's backlog until open is called or
// the timeout passes. The timeout has its own timer, because the replica's loop may hang. If the
// port cannot listen, it keeps refusing connections.
func (p *orderPort) queue(timeout time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.refuses || p.queues || p.closed || p.gate.open() != nil {
		return
	}
	p.queues = true
	began := p.changes.Load()
	time.AfterFunc(timeout, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.changes.Load() == began {
			// If this call fails, the queued clients wait until their own timeouts expire.
			_ = p.setState(true, p.gate.refuse)
		}
	})
}

// setState calls do to open the port or to make it refuse connections, and then wakes Accept. It
// does nothing if the port is closed or already in that state. The caller must hold p.mu.
func (p *orderPort) setState(refuses bool, do func() error) error {
	if p.refuses == refuses && !p.queues || p.closed {
		return nil
	}
	if err := do(); err != nil {
		return err
	}
	p.refuses, p.queues = refuses, false
	p.changes.Add(1)
	p.changed.Broadcast()
	return nil
}

// Close releases the port, and unblocks Accept.
func (p *orderPort) Close() error {
	p.mu.Lock()
	p.closed = true
	p.changed.Broadcast()
	p.mu.Unlock()
	return p.Listener.Close()
}
