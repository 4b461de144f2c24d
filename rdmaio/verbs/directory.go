//go:build verbs && linux && cgo

package verbs

import (
	"context"
	"fmt"
	"net"

	"exchange/rdmaio"
)

// SetPeer adds a peer or changes its address. It implements rdmaio.Directory.
func (p *Provider) SetPeer(id rdmaio.NodeID, address string) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return fmt.Errorf("verbs: peer %d at %q: %w: give HOST:PORT", id, address, err)
	}
	if err := p.setup.AddPeer(id); err != nil {
		return err
	}
	p.readdress(p.peers[id], address)
	return nil
}

// RemovePeer fails the queue pairs to a peer, and refuses its new connections. It implements
// rdmaio.Directory.
func (p *Provider) RemovePeer(id rdmaio.NodeID) {
	if id <= rdmaio.MaxNodes && p.peers[id] != nil && !p.closing.Load() {
		p.readdress(p.peers[id], "")
	}
}

// readdress sets a peer's address, where "" removes the peer. If the address has changed, it stops
// the goroutine that dials the peer, and fails the ready queue pairs. It then starts to dial the
// new address, if there is one.
func (p *Provider) readdress(r *peer, address string) {
	if r.listed() == address {
		return
	}
	r.address.Store(&address)
	if r.hangUp != nil {
		r.hangUp()
	}
	for _, q := range p.byIndex {
		if q != nil && q.peer == r && q.state == rdmaio.StateReady {
			q.abort(rdmaio.RetryExceeded)
		}
	}
	if address != "" {
		c := &caller{owner: p, peer: r, address: address}
		c.ctx, r.hangUp = context.WithCancel(p.ctx)
		p.running.Go(c.run)
	}
}

// listed returns the peer's configured address, or "" if it is not in the list of peers.
func (r *peer) listed() string {
	if address := r.address.Load(); address != nil {
		return *address
	}
	return ""
}
