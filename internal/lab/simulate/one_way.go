package simulate

import (
	"time"

	"exchange/rdmaio"
)

// leaderless is after how long a replica that gets no command decided closes its connections.
const leaderless = 5 * time.Second

// block drops the requests of one replica to another. Those of the other one still work.
func (w *world) block(from, to *replica) {
	w.net.BlockRequests(rdmaio.NodeID(from.id), rdmaio.NodeID(to.id))
	w.say(from.id, "gets no request through to %d", to.id)
}

// blockGateway cuts one direction between the leader and the follower of a client, and lets the
// client stay away. Unless a leader comes that the follower can reach, the follower must stop
// serving, and the client's orders must end if it has cancel on disconnect. blockGateway tells
// whether it has cut anything.
func (w *world) blockGateway() bool {
	c, g, l := w.clients[0], w.plan.gateways, w.leader()
	if g == nil || w.fail != nil || l == nil || w.habits.doubles || c.link == nil || c.link.at == nil ||
		c.link.at == l || w.checksPassword() || g.rng.IntN(2) == 0 {
		return false
	}
	r := c.link.at
	slack := 200*w.plan.heartbeat + int64(longTrouble) + 2*w.plan.fabric.RetryTime
	closes, cancels := int64(leaderless)+slack, w.plan.graces()+slack
	c.away = true
	if g.rng.IntN(4) == 0 {
		w.block(l, r)
		closes += int64(streamSilence) // the end of its stream may be the first decision that it misses
	} else {
		w.block(r, l)
	}
	reaches := func() bool {
		l := w.leader()
		return l != nil && !w.net.Cut(rdmaio.NodeID(r.id), rdmaio.NodeID(l.id))
	}
	ends := func() bool { return reaches() || r.v == nil || !r.v.Serving() }
	number := w.newestNumber
	switch {
	// A leader in between may have committed a command of the follower, whose wait then began anew.
	case !w.wait(closes, ends) && (w.newestNumber == number || !w.wait(closes, ends)):
		w.violated("replica %d gets no command committed, and still serves after %v", r.id, time.Duration(closes))
	case w.plan.cancels != 0 && !w.wait(cancels, func() bool {
		l := w.leader()
		return reaches() || l != nil && l.v.Market().Session(uint16(c.number)).OpenOrders == 0
	}):
		w.violated("the orders of %s are still open %v after its replica %d has closed its connections",
			c.name, time.Duration(cancels), r.id)
	}
	c.away = false
	w.came[blockedGateways]++
	return true
}
