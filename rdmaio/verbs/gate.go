//go:build verbs && linux && cgo

package verbs

import (
	"math/rand/v2"

	"exchange/rdmaio"
)

// gate is the card's queue pair through which one peer accesses this process's region in one
// protection domain. The gate never sends requests. A refused request stops both ends of a
// connection, so a separate outgoing queue pair keeps the other direction working.
//
// peer.mu guards the gate. The owner loop sets the permissions, and the goroutine of the peer's TCP
// connection connects the gate.
//
// Invariant: while live is false, the queue pair is in RESET or does not exist, and the peer cannot
// write.
type gate struct {
	rc     *rcPair
	region *block
	live   bool
	// open is true if the peer may connect to the gate. It is set when this process begins to
	// connect its own outgoing queue pair to the peer (queuePair.seek), and cleared when the peer
	// dies.
	open     bool
	access   rdmaio.Access // the permissions of the peer's current incarnation
	orphaned bool          // g.access still has a dead incarnation's permissions, because closing the gate failed
	// stale is true if RemoteWrite was revoked by changing the flags, without closing the gate.
	// WRITEs from before that revocation may then still arrive on the connection.
	stale      bool
	generation uint32 // rises at each close; connections with a lower generation have ended
	attempt    uint32 // the newest connection attempt of the current incarnation that was admitted
}

// admit accepts the peer's request m for a new connection. It closes the gate's old connection,
// connects the gate to the peer's queue pair that m describes, and returns the answer for the peer.
func (g *gate) admit(m *message, timeout uint8) (answer message, err error) {
	if err := g.close(); err != nil {
		return answer, err
	}
	psn := rand.Uint32() & 0xffffff
	if err := g.rc.toInit(g.access); err != nil {
		return answer, err
	}
	if err := g.rc.toReady(m.end, psn, g.access, timeout); err != nil {
		_ = g.close()
		return answer, err
	}
	g.live, g.attempt = true, m.attempt
	return message{
		kind: kindAdmitted, pd: m.pd, attempt: m.attempt, generation: g.generation, end: g.rc.port.end(g.rc.number(), psn),
		rkey: uint32(g.region.mrs[m.pd].rkey), address: g.region.address(), size: uint64(g.region.size),
	}, nil
}

// close ends the connection on which the peer's requests arrive, so that no request that was posted
// on it can take effect any more. This is the slow path of a revocation. It moves the queue pair to
// ERROR, waits for copies in progress, and moves the queue pair to RESET. The peer must then ask
// for a new connection.
func (g *gate) close() error {
	g.generation++
	if g.rc.c == nil {
		g.markClosed()
		return nil
	}
	if g.live {
		_ = g.rc.toError() // an error does not matter, because RESET follows
		if err := g.rc.port.quiesce(); err != nil {
			return err
		}
	}
	if g.rc.toReset() != nil {
		if err := g.rc.destroy(); err != nil {
			return err
		}
	}
	g.markClosed()
	return nil
}

// markClosed records that the gate's connection has ended, and clears any permissions that a dead
// incarnation has left.
func (g *gate) markClosed() {
	if g.orphaned {
		g.access = 0
	}
	g.live, g.stale, g.orphaned = false, false, false
}

// setAccess sets the peer's permissions. It changes the queue pair's flags if that is enough, and
// otherwise closes the connection. It returns true if it closed the peer's current connection, in
// which case the peer must be notified.
func (g *gate) setAccess(a rdmaio.Access, alwaysCycle bool) (closed bool, err error) {
	if g.orphaned {
		if err := g.close(); err != nil {
			return false, err
		}
	}
	old := g.access
	if a == old || !g.live {
		g.access = a
		return false, nil
	}
	taken, given := old&^a, a&^old
	// The flags cannot tell grants apart. A WRITE of the old grant that the card retransmits would
	// succeed under the new grant. So granting RemoteWrite again needs a new connection.
	again := g.stale && given&rdmaio.RemoteWrite != 0
	if !again && (taken == 0 || !alwaysCycle) {
		err := g.rc.setAccess(a)
		if err == nil && taken != 0 {
			err = g.rc.port.quiesce()
		}
		if err == nil {
			g.access = a
			g.stale = g.stale || taken&rdmaio.RemoteWrite != 0
			return false, nil
		}
	}
	if err := g.close(); err != nil {
		return false, err
	}
	g.access = a
	return true, nil
}
