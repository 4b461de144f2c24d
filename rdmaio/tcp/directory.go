package tcp

import (
	"fmt"
	"net"

	"exchange/rdmaio"
)

// SetPeer adds a peer or changes its address. It implements rdmaio.Directory.
func (p *Provider) SetPeer(peer rdmaio.NodeID, address string) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return fmt.Errorf("tcp: address %q of peer %d is not HOST:PORT", address, peer)
	}
	if err := p.setup.AddPeer(peer); err != nil {
		return err
	}
	p.readdress(peer, address)
	return nil
}

// RemovePeer closes the outbound connections to a peer, and refuses new connections. It implements
// rdmaio.Directory.
func (p *Provider) RemovePeer(peer rdmaio.NodeID) {
	if peer <= rdmaio.MaxNodes {
		p.readdress(peer, "")
	}
}

// readdress sets a peer's address, where "" removes the peer. If the address has changed, the ready
// pairs to the peer fail. The pairs that are still connecting dial the new address, if there is
// one.
func (p *Provider) readdress(peer id, address string) {
	if p.configuredAddress(peer) == address || p.closing.Load() {
		return
	}
	p.mu.Lock()
	p.peers[peer].address, p.peers[peer].dialedAddress = address, ""
	p.mu.Unlock()
	for _, q := range p.pairs {
		if q.peer != peer {
			continue
		}
		q.end(rdmaio.RetryExceeded)
		if q.state == rdmaio.StateInit {
			p.startDial(q)
		}
	}
}

// configuredAddress returns the configured address of a peer, or "" if the id is not in the list of
// peers.
func (p *Provider) configuredAddress(peer id) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if peer > rdmaio.MaxNodes {
		return ""
	}
	return p.peers[peer].address
}
