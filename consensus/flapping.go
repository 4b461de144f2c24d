package consensus

import (
	"slices"
	"time"
)

// A leader's network link may fail repeatedly for short moments, or "flap". The leader then never
// reaches the failure timeout. Its followers mistake the breaks for a busy host, and raise their
// timeouts (detector.go). Only the leader itself can tell the difference, because it
// keeps running while no majority answers. So each node counts the breaks of its link, and a leader
// hands over after the second break.

const (
	// shortestBreak is how long the answers to heartbeat READs must be overdue before the link
	// counts as broken, in ns. watchLink uses two heartbeat intervals instead, if that is longer.
	shortestBreak = int64(50 * time.Millisecond)
	// flapWindow is the time within which two breaks of the link show that it fails repeatedly
	// ("flaps"), in ns. A node gives up its leadership for this reason at most once in that time,
	// because the fault may be in the whole network.
	flapWindow = int64(20 * time.Second)
)

// linkWatch tracks the breaks of a node's own link. Times are in ns, and 0 means never.
type linkWatch struct {
	polledAt int64
	// awakeSince is when this node last resumed polling after its own thread was stalled. The
	// peers' silence before that time does not count as a break of the link, because the node was
	// not looking.
	awakeSince int64
	broken     bool
	// brokeAt is when the last break began. The link counts as flapping until flapsUntil.
	brokeAt, flapsUntil int64
	restsUntil          int64
}

// watchLink detects breaks of this node's network link. If a leader's link breaks repeatedly, it
// makes the leader hand over to another voter. It is called at each heartbeat.
func (n *Node) watchLink() {
	w := &n.link
	late := max(shortestBreak, 2*n.cfg.HeartbeatInterval)
	if n.now-w.polledAt > n.cfg.HeartbeatInterval+late/2 {
		w.awakeSince = n.now
	}
	unanswered := func(p *peer) bool { return p.seenAt < w.polledAt }
	if n.rest.until != 0 && !slices.ContainsFunc(n.peers, unanswered) {
		// A quiet cluster leaves out heartbeats (next_poll.go), and that time is not the peers'
		// silence.
		w.awakeSince = max(w.awakeSince, n.now-n.cfg.HeartbeatInterval)
	}
	w.polledAt = n.now
	broken := n.isCutOff(late)
	if broken && !w.broken {
		if w.brokeAt != 0 && n.now-w.brokeAt < flapWindow && n.now >= w.restsUntil {
			w.flapsUntil = n.now + flapWindow
		}
		w.brokeAt = n.now
	}
	w.broken = broken
	switch {
	case n.now >= w.flapsUntil:
	case n.role == Leader && !broken && n.lead.successor == nil:
		_ = n.HandOver(0) // if there is no successor, the next heartbeat tries again
	case n.role != Leader && n.handedOver:
		w.flapsUntil, w.restsUntil = 0, n.now+flapWindow
	}
}

// isCutOff reports whether this node's own link seems broken: the READs of at least two voters are
// overdue, and no majority answers. The parameter late is the delay that counts as overdue, in ns.
func (n *Node) isCutOff(late int64) bool {
	answering, overdue := 1, 0
	for _, p := range n.peers {
		switch {
		case !n.seated(p.id) || p.died || p.roundTrip == 0:
		case n.now-max(p.seenAt, n.link.awakeSince) > late+4*p.roundTrip:
			overdue++
		default:
			answering++
		}
	}
	// If only one voter is overdue, the fault may be in that voter's link.
	return overdue >= 2 && answering < n.majority
}
