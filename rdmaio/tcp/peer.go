package tcp

import "exchange/rdmaio"

// Background goroutines find out about peers, but only the owner loop changes pairs and reports
// events:
//
//  1. A goroutine that completes a handshake, or sees a connection end or be refused, updates
//     Provider.peers. It also queues a news item.
//  2. The owner loop processes the news in takeNews. It gives new connections to their pairs, and
//     queues PeerUp and PeerDown.
//  3. When a connection ends, a probe dials the peer several times. If the peer's host refuses and
//     no other connection with the peer is left, the peer is reported dead.

type id = rdmaio.NodeID

// peer is what the background goroutines know about another process. Provider.mu guards it. The
// facts about an incarnation are cleared when a new incarnation appears.
type peer struct {
	address       string // the configured address, or "" if the id is not in the list of peers
	incarnation   uint64 // the highest incarnation seen so far
	dead          bool   // that incarnation is known to be dead
	inbound       int    // the number of open inbound connections from that incarnation
	dialedAddress string // the address at which that incarnation accepted a connection, or ""
	probing       bool
	suspected     bool   // the check in progress of whether the peer is dead must be repeated
	lastNotice    string // the last text passed to Config.Notice
}

// news is a message from a background goroutine to the owner loop.
type news struct {
	kind        newsKind
	peer        id
	incarnation uint64
	link        *link
}

type newsKind uint8

const (
	newsMet  newsKind = 1 + iota // a new incarnation has appeared, or a peer reported dead is alive
	newsDead                     // the peer has announced that it is closing
	// newsRefused means that the peer's host refuses connections. The peer is dead, unless a
	// connection with it still works.
	newsRefused
	newsLinked
	newsEnded // an inbound connection has ended, so the peer may have died
)

func (p *Provider) postNews(n news) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.postNewsLocked(n)
}

// postNewsLocked queues news for the owner loop. The caller must hold p.mu.
func (p *Provider) postNewsLocked(n news) {
	p.queue = append(p.queue, n)
	p.waiting.Store(true)
	p.wake()
}

// recordIncarnation records that an incarnation of the peer is alive. It returns false if the
// incarnation is 0, or older than one that has already been seen.
func (p *Provider) recordIncarnation(peer id, incarnation uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	of := &p.peers[peer]
	switch {
	case incarnation < of.incarnation || incarnation == 0:
		return false
	case incarnation > of.incarnation:
		// Do not count the old incarnation's connections. They may stay open for a long time, for
		// example if its host lost power, and they do not show that the new incarnation is alive.
		of.incarnation = incarnation
		of.dead, of.inbound, of.dialedAddress, of.lastNotice = false, 0, "", ""
		p.postNewsLocked(news{kind: newsMet, peer: peer, incarnation: incarnation})
	case of.dead: // The peer was wrongly reported dead.
		of.dead = false
		p.postNewsLocked(news{kind: newsMet, peer: peer, incarnation: incarnation})
	}
	return true
}

// update applies the given function to the peer's record, under the lock. It does nothing unless
// the given incarnation is the peer's newest.
func (p *Provider) update(who id, incarnation uint64, change func(*peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if of := &p.peers[who]; of.incarnation == incarnation {
		change(of)
	}
}

// saidBye marks an incarnation as dead, because it has announced that it is closing.
func (p *Provider) saidBye(who id, incarnation uint64) {
	p.update(who, incarnation, func(of *peer) {
		if !of.dead {
			of.dead = true
			p.postNewsLocked(news{kind: newsDead, peer: who, incarnation: incarnation})
		}
	})
}

func (p *Provider) isDead(peer id, incarnation uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	of := &p.peers[peer]
	return of.dead && of.incarnation == incarnation || of.incarnation > incarnation
}

// suspect starts a background probe to find out whether the peer has died. If a probe is already in
// progress, another probe will follow it, because the first probe may have reached the peer just
// before it died.
func (p *Provider) suspect(peer id) {
	p.mu.Lock()
	defer p.mu.Unlock()
	of := &p.peers[peer]
	switch {
	case p.closing.Load():
	case of.probing:
		of.suspected = true
	default:
		of.probing = true
		p.background.Go(func() { p.probe(peer) })
	}
}

// probeAgain is called at the end of a probe, which dials a peer to find out whether it has died.
// It reports whether another probe is needed, because the peer was suspected again meanwhile.
func (p *Provider) probeAgain(peer id) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	of := &p.peers[peer]
	of.probing = of.suspected && !p.closing.Load()
	of.suspected = false
	return of.probing
}

// notice passes a text to Config.Notice, unless the text equals the last notice about that peer.
func (p *Provider) notice(peer id, what string) {
	if p.cfg.Notice == nil || p.closing.Load() || peer > rdmaio.MaxNodes {
		return
	}
	p.mu.Lock()
	again := p.peers[peer].lastNotice == what
	p.peers[peer].lastNotice = what
	p.mu.Unlock()
	if !again {
		p.cfg.Notice(peer, what)
	}
}

// takeNews processes the queued news in order. Only the owner loop calls it.
func (p *Provider) takeNews() {
	if !p.waiting.Load() || p.closing.Load() {
		return
	}
	p.mu.Lock()
	p.queue, p.taken = p.taken[:0], p.queue
	p.waiting.Store(false)
	p.mu.Unlock()
	for i := range p.taken {
		n := &p.taken[i]
		switch n.kind {
		case newsMet:
			p.up(n.peer, n.incarnation)
		case newsDead:
			p.down(n.peer, n.incarnation)
		case newsRefused:
			p.handleRefusal(n.peer, n.incarnation)
		case newsLinked:
			p.link(n.link)
		case newsEnded:
			p.checkPeer(n.peer)
		}
		n.link = nil
	}
}

// up queues PeerUp for an incarnation, unless that incarnation is already reported as alive. It
// first reports the death of the previous incarnation.
func (p *Provider) up(peer id, incarnation uint64) {
	if was := p.known[peer]; was != 0 && was != incarnation {
		p.down(peer, was)
	}
	if p.known[peer] == incarnation && p.alive[peer] {
		return
	}
	p.known[peer], p.alive[peer] = incarnation, true
	p.events = append(p.events, rdmaio.AsyncEvent{Kind: rdmaio.PeerUp, Peer: peer, Incarnation: incarnation})
}

// down revokes a dead incarnation's permissions, fails its pairs, and queues PeerDown. It does
// nothing unless the peer's last event was a PeerUp for this incarnation.
func (p *Provider) down(peer id, incarnation uint64) {
	if p.known[peer] != incarnation || !p.alive[peer] {
		return
	}
	p.alive[peer] = false
	for _, q := range p.pairs {
		if q.peer != peer || q.incarnation != incarnation {
			continue
		}
		q.setAccess(0)
		q.receive() // requests that the peer answered before it died still succeed
		q.end(rdmaio.RetryExceeded)
	}
	p.events = append(p.events, rdmaio.AsyncEvent{Kind: rdmaio.PeerDown, Peer: peer, Incarnation: incarnation})
}

// handleRefusal handles the news that a peer's host refuses connections. It reports the peer as
// dead if no connection to or from the peer still works.
func (p *Provider) handleRefusal(peer id, incarnation uint64) {
	for _, q := range p.pairs {
		if q.peer == peer && q.state == rdmaio.StateReady {
			q.receive()
			if q.state == rdmaio.StateReady {
				return
			}
		}
	}
	p.mu.Lock()
	of := &p.peers[peer]
	dead := of.incarnation == incarnation && of.inbound == 0 && !of.dead
	of.dead = of.dead || dead
	p.mu.Unlock()
	if dead {
		p.down(peer, incarnation)
	}
}

// checkPeer is called when an inbound connection from a peer has ended. It checks the outbound
// connections to that peer, and starts to dial the peer to find out whether it has died.
func (p *Provider) checkPeer(peer id) {
	for _, q := range p.pairs {
		if q.peer == peer && q.state == rdmaio.StateReady {
			q.exchange()
		}
	}
	p.suspect(peer)
}

// link gives a new connection to its pair, and makes the pair ready. It closes the connection
// instead if the pair no longer needs it, or if the peer has died meanwhile.
func (p *Provider) link(l *link) {
	q := l.pair
	if !p.wanted(q, l.serial) || q.state != rdmaio.StateInit || p.isDead(q.peer, l.incarnation) {
		l.stream.close()
		if q.state == rdmaio.StateInit && p.wanted(q, l.serial) {
			p.startDial(q)
		}
		return
	}
	p.up(q.peer, l.incarnation)
	if q.incarnation != l.incarnation {
		q.incarnation = l.incarnation
		q.setAccess(0)
	}
	p.bind(q, l.incarnation)
	q.linked(l)
}
