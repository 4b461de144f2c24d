//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"slices"

	"exchange/rdmaio"
)

// SetPeer adds a peer, and ignores the address. It implements rdmaio.Directory.
func (p *Provider) SetPeer(id rdmaio.NodeID, _ string) error {
	if err := p.setup.AddPeer(id); err != nil {
		return err
	}
	if !slices.Contains(p.cfg.Peers, id) {
		if err := p.addCaller(id); err != nil {
			return err
		}
		p.cfg.Peers = append(p.cfg.Peers, id)
		p.running.Go(p.callers[id].run)
	}
	if !p.listed[id].Swap(true) {
		p.callers[id].wake.wake()
	}
	return nil
}

// RemovePeer stops new connections to and from a peer. It implements rdmaio.Directory.
func (p *Provider) RemovePeer(id rdmaio.NodeID) {
	if id <= rdmaio.MaxNodes {
		p.listed[id].Store(false)
	}
}

func (p *Provider) addCaller(id rdmaio.NodeID) error {
	wake, err := newWaker()
	if err != nil {
		return fmt.Errorf("shm: eventfd: %w", err)
	}
	p.callers[id] = &caller{p: p, peer: id, wake: wake}
	p.listed[id].Store(true)
	return nil
}
