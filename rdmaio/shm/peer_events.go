//go:build linux && (amd64 || arm64)

package shm

import (
	"errors"
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// The owner loop is the goroutine that uses the Provider. It learns about peers in two ways.
// takeNews processes the connections (links) and the handles for write protection (fences) that
// background goroutines have left for it. PollAsync also reads each peer's life page, a shared page
// that shows whether the peer is alive. Only the owner loop changes the state of a queue pair.
//
//  1. takeLink accepts a new link, and reports PeerUp if the incarnation is new.
//  2. advance makes a pair ready when both processes have mapped each other's region.
//  3. reportDeath revokes a dead peer's permissions, fails its pairs, and reports PeerDown.

// offerLink leaves a new connection for takeLink. If the previous connection to that peer has not
// been taken yet, offerLink replaces it, and returns the replaced connection.
func (p *Provider) offerLink(l *link) (untaken *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	untaken, p.links[l.peer] = p.links[l.peer], l
	p.news.Store(1)
	return untaken
}

// PollAsync moves the waiting PeerUp and PeerDown events into dst, and returns their count. It also
// checks whether the peers are alive, acknowledges their revocations, and unprotects the parts of
// regions that writers have asked for (window.go).
func (p *Provider) PollAsync(dst []rdmaio.AsyncEvent) int {
	if p.closing.Load() {
		return 0
	}
	if p.news.Load() != 0 {
		p.takeNews()
	}
	for _, id := range p.linked {
		switch l := p.peers[id].link; {
		case l == nil:
		case l.life.dead():
			p.reportDeath(id)
		default:
			p.acknowledge(l)
		}
	}
	p.slideWindows()
	if len(p.deferred) > 0 {
		p.openDeferred()
	}
	if len(p.async) == 0 {
		return 0
	}
	return p.async.Take(dst)
}

func (p *Provider) takeNews() {
	p.news.Store(0) // clear the flag first, so that anything that arrives meanwhile sets it again
	for _, id := range p.cfg.Peers {
		known := &p.peers[id]
		if l := known.link; l != nil && (l.dead.Load() || l.life.dead()) {
			p.reportDeath(id)
		}
		p.takeLink(id)
		if known.link != nil {
			p.acknowledge(known.link)
		}
		for _, q := range p.pairs[id] {
			p.advance(q)
		}
	}
}

// takeLink accepts the new connection to a peer that offerLink has left, if any. An old connection
// to the peer must end first: either it has broken, or its incarnation is reported dead here. Until
// then, the new connection waits. takeLink discards a connection to an incarnation that is already
// known to be dead.
func (p *Provider) takeLink(id rdmaio.NodeID) {
	known := &p.peers[id]
	p.mu.Lock()
	l := p.links[id]
	p.mu.Unlock()
	if l == nil {
		return
	}
	if old := known.link; old != nil {
		switch {
		case l.incarnation == known.incarnation && old.broken.Load():
			p.unlink(id) // the same incarnation has reconnected
		case l.incarnation != known.incarnation && p.reportDeath(id):
		default:
			p.news.Store(1) // the old link has not ended yet, so try again at the next poll
			return
		}
	}
	p.mu.Lock()
	if p.links[id] != l { // The connecting goroutine has replaced and released l meanwhile.
		p.mu.Unlock()
		p.news.Store(1)
		return
	}
	p.links[id] = nil
	p.mu.Unlock()
	if l.incarnation < known.incarnation || l.incarnation == known.incarnation && known.down {
		l.released.Store(true) // this incarnation is already known to be dead
		p.callers[id].wake.wake()
		return
	}
	if l.incarnation != known.incarnation {
		*known = peerState{incarnation: l.incarnation}
		p.async.Add(rdmaio.PeerUp, id, l.incarnation)
	}
	atomic.StoreUint64(&p.life.acked[id], 0)
	atomic.StoreUint64(&p.life.ackedIncarnation[id], l.incarnation)
	known.link = l
	p.linked = append(p.linked, id)
}

// unlink fails the queue pairs to a peer, and releases the connection to that peer. The goroutine
// that serves the connection can then close it.
func (p *Provider) unlink(id rdmaio.NodeID) {
	known := &p.peers[id]
	for _, q := range p.pairs[id] {
		q.fail(rdmaio.RetryExceeded)
	}
	known.link.released.Store(true)
	known.link = nil
	p.linked = slices.DeleteFunc(p.linked, func(other rdmaio.NodeID) bool { return other == id })
	p.callers[id].wake.wake()
}

// reportDeath revokes a dead peer's write permissions, fails its pairs, and queues PeerDown. If a
// revocation fails, it returns false, and the next poll tries again. It does nothing and returns
// true if there is no connection to the peer.
//
// The revocation is needed because the kernel's death mark in the peer's lifePage proves only that
// one thread has died. The peer's other threads may still write for a moment.
func (p *Provider) reportDeath(id rdmaio.NodeID) bool {
	known := &p.peers[id]
	if known.link == nil {
		return true
	}
	gone := known.link.dead.Load()
	for _, q := range p.pairs[id] {
		if !q.fenceOldMapping(gone) {
			p.news.Store(1) // try again at the next poll
			return false
		}
	}
	p.unlink(id)
	for _, q := range p.pairs[id] {
		q.dropFence()
	}
	known.down = true
	p.async.Add(rdmaio.PeerDown, id, known.incarnation)
	return true
}

// fenceOldMapping revokes the write permission of a peer that is dying or has reconnected. It
// reports whether the peer is certainly unable to write through its old mapping. gone is true if
// the process has already exited.
func (q *queuePair) fenceOldMapping(gone bool) bool {
	if gone || q.fence == nil {
		return true
	}
	err := q.revoke()
	// ENOENT means that the peer has unmapped the region. Close does that before it shows the peer
	// as dead.
	return err == nil || errors.Is(err, unix.ESRCH) || errors.Is(err, unix.ENOENT)
}

// dropFence closes the fence on the peer's mapping, and clears the peer's permissions.
func (q *queuePair) dropFence() {
	q.fence.close()
	q.fence = nil
	q.setAccess(0)
}

// advance takes a new fence that the peer has sent for this pair, if there is one. A fence is the
// handle that write-protects the peer's mapping. The pair becomes ready when each process has
// mapped the other's region and taken the other's fence.
func (p *Provider) advance(q *queuePair) {
	l := p.peers[q.peer].link
	if l == nil || l.broken.Load() {
		return
	}
	p.mu.Lock()
	f := p.fences[q.peer][q.pd]
	take := f != nil && f.incarnation == l.incarnation && (q.state == rdmaio.StateInit || q.incarnation == f.incarnation)
	if take {
		p.fences[q.peer][q.pd] = nil
	}
	p.mu.Unlock()
	if take {
		q.adopt(f)
	}
	t := l.targets[q.pd].Load()
	if q.state == rdmaio.StateInit && q.fence != nil && q.incarnation == l.incarnation && t != nil && t.ready.Load() {
		q.target = t
		q.link = l
		q.life = l.life
		q.mayWrite = &l.life.mayWrite[p.cfg.Local][q.pd]
		q.want, q.stalled = 0, false // forget the old connection's request to unprotect part of the region
		q.state = rdmaio.StateReady
	}
}

// adopt replaces the pair's fence with f, which controls the peer's newest mapping of the region.
// The same incarnation keeps its permissions, and a new incarnation starts without any. If the old
// or the new mapping cannot be write-protected, adopt discards f instead.
func (q *queuePair) adopt(f *fence) {
	p := q.owner
	if f.revoke(0) != nil || !q.fenceOldMapping(false) {
		f.close() // the peer has died or cannot be fenced, so do not use this mapping
		return
	}
	access := q.access
	q.dropFence()
	q.fence = f
	if q.incarnation == f.incarnation && access != 0 && (access&rdmaio.RemoteWrite == 0 || q.grantWrite() == nil) {
		q.setAccess(access)
	}
	q.incarnation = f.incarnation
	p.mu.Lock()
	f.inbound.ready[q.pd] = true
	p.mu.Unlock()
	p.listenerWake.wake()
}
