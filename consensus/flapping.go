package consensus

import "time"

// A link that fails again and again for a moment does not make its leader count as silent, and the
// followers take it for a busy host and wait ever longer (suspicion.go, timeout.go). Only the node
// itself can tell the difference: it goes on running while no majority answers. So it counts such
// breaks, and as a leader hands over after the second one.

const (
	// shortestBreak is how much later than usual a READ must be for a break, ns. It is at least two
	// heartbeats.
	shortestBreak = int64(50 * time.Millisecond)
	// flapWindow is within which time two breaks show a link that flaps, ns. A node hands over for
	// that at most once in this time, because the fault may be in the whole network.
	flapWindow = int64(20 * time.Second)
)

// linkWatch is what a node has seen of its own link. Times are in ns; 0: never.
type linkWatch struct {
	polledAt int64
	// awakeSince is when the node last paused itself. What it has asked before says nothing.
	awakeSince int64
	broken     bool
	// brokeAt is when the last break began. The link counts as flapping until flapsUntil.
	brokeAt, flapsUntil int64
	restsUntil          int64
}

// watchLink is called at each heartbeat.
func (n *Node) watchLink() {
	w := &n.link
	late := max(shortestBreak, 2*n.cfg.HeartbeatInterval)
	if n.now-w.polledAt > n.cfg.HeartbeatInterval+late/2 {
		w.awakeSince = n.now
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
		_ = n.HandOver(0) // without a successor it is tried again
	case n.role != Leader && n.handedOver:
		w.flapsUntil, w.restsUntil = 0, n.now+flapWindow
	}
}

// isCutOff reports whether the READs of so many voters are overdue that no majority answers.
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
	// With one voter overdue, the fault may as well be in that voter's link.
	return overdue >= 2 && answering < n.majority
}
