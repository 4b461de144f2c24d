//go:build verbs && linux && cgo

package verbs

import (
	"context"
	"fmt"
	"net"

	"exchange/rdmaio"
)

// SetPeer adds a peer or changes its address: see rdmaio.Directory.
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

// RemovePeer forgets a peer: see rdmaio.Directory.
func (p *Provider) RemovePeer(id rdmaio.NodeID) {
	if id <= rdmaio.MaxNodes && p.peers[id] != nil && !p.closing.Load() {
		p.readdress(p.peers[id], "")
	}
}

// readdress ends the caller and the pairs of a peer's earlier address, and starts a new caller.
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
			q.cut(rdmaio.RetryExceeded)
		}
	}
	if address != "" {
		c := &caller{owner: p, peer: r, address: address}
		c.ctx, r.hangUp = context.WithCancel(p.ctx)
		p.running.Go(c.run)
	}
}

// listed is the peer's address; empty: it is no peer at present.
func (r *peer) listed() string {
	if address := r.address.Load(); address != nil {
		return *address
	}
	return ""
}
