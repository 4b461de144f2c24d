package consensus

import (
	"slices"
	"time"
)

// A leader's network link may fail repeatedly for short moments, or "flap". The leader then never
// reaches the failure timeout. Its followers mistake the breaks for a busy host, and raise their
// timeouts (detector.go). Neither side can tell a break from a pause of the other side, because
// over TCP a paused replica answers no READ. So a break needs the evidence of both sides:
//
//  1. The leader keeps running while no majority answers.
//  2. A follower keeps running while the leader is silent, and says so when the silence has ended.
//
// The leader hands over after the second such break.

const (
	// shortestBreak is how long the answers to heartbeat READs must be overdue before the link
	// counts as broken, in ns. breakAfter uses two heartbeat intervals instead, if that is longer.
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
	// unconfirmedAt is when a break began that no follower has confirmed yet.
	unconfirmedAt int64
	// brokeAt is when the last confirmed break began. The link counts as flapping until flapsUntil.
	brokeAt, flapsUntil int64
	restsUntil          int64
}

// watchLink detects breaks of this node's network link. If a leader's link breaks repeatedly, it
// makes the leader hand over to another voter. It is called at each heartbeat.
func (n *Node) watchLink() {
	w := &n.link
	late := n.breakAfter()
	if n.now-w.polledAt > n.cfg.HeartbeatInterval+late/2 {
		w.awakeSince = n.now
		w.unconfirmedAt = 0 // the followers will report this pause as a silence too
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
		w.unconfirmedAt = n.now
		store(n.background, wordMissed, 0)
	}
	w.broken = broken
	if w.unconfirmedAt != 0 && load(n.background, wordMissed) != 0 {
		w.countBreak(n.now)
	}
	switch {
	case n.now >= w.flapsUntil:
	case n.role == Leader && !broken && n.lead.successor == nil:
		// If there is no successor, the next heartbeat tries again.
		_ = n.HandOverBecause(0, "its network link fails repeatedly")
	case n.role != Leader && n.handedOver:
		w.flapsUntil, w.restsUntil = 0, n.now+flapWindow
	}
}

// breakAfter returns how long answers must be overdue before the link seems broken, in ns.
func (n *Node) breakAfter() int64 { return max(shortestBreak, 2*n.cfg.HeartbeatInterval) }

// countBreak records that a follower has confirmed the last break.
func (w *linkWatch) countBreak(now int64) {
	if w.brokeAt != 0 && now-w.brokeAt < flapWindow && now >= w.restsUntil {
		w.flapsUntil = now + flapWindow
	}
	w.brokeAt = w.unconfirmedAt
	w.unconfirmedAt = 0
}

// confirmBreak tells the leader about a silence of that leader which was as long as a break.
func (n *Node) confirmBreak(p *peer, silence int64) {
	if silence >= n.breakAfter() && p.id == n.holder && p.alive {
		n.writeBackgroundWord(p, wordMissed, 1, op{kind: opSmall})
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
