package sim

import (
	"fmt"

	"exchange/rdmaio"
)

// Crash kills a process at once. Its memory is lost, and some of its WRITEs in flight may still
// take effect. Every live peer that it can reach gets PeerDown after a delay between
// Config.MinNotice and Config.MaxNotice. From the first of these notices on, no WRITE of the dead
// process takes effect.
func (n *Network) Crash(id rdmaio.NodeID) { n.end(n.living(id), true) }

// CrashUnnoticed is like Crash, but the peers get no PeerDown until they learn of the process's
// next incarnation.
func (n *Network) CrashUnnoticed(id rdmaio.NodeID) { n.end(n.living(id), false) }

// Restart starts a crashed process again, with new zeroed memory. The incarnation must be higher
// than the previous one.
func (n *Network) Restart(id rdmaio.NodeID, incarnation uint64) *Provider {
	if old := n.procs[id]; old == nil || !old.dead {
		panic(fmt.Sprintf("sim: restart of process %d, which has not crashed", id))
	}
	return n.Provider(id, incarnation)
}

// Alive reports whether the process is running.
func (n *Network) Alive(id rdmaio.NodeID) bool { return n.procs[id] != nil && !n.procs[id].dead }

// Partition cuts the link between two processes in both directions. Requests in flight continue if
// Heal is called within Config.RetryTime. Otherwise they fail.
func (n *Network) Partition(a, b rdmaio.NodeID) {
	n.cut[a][b], n.cut[b][a] = true, true
}

// PartitionOneWay cuts one direction of a link. The first process can then send neither requests
// nor answers to the second process.
func (n *Network) PartitionOneWay(from, to rdmaio.NodeID) { n.cut[from][to] = true }

// BlockRequests blocks the requests that the first process sends to the second process, and their
// answers. Requests in the other direction still work. It simulates a firewall that drops the
// connections which one process opens.
func (n *Network) BlockRequests(from, to rdmaio.NodeID) { n.blocked[from][to] = true }

// Heal repairs the link between two processes in both directions.
func (n *Network) Heal(a, b rdmaio.NodeID) {
	n.cut[a][b], n.cut[b][a] = false, false
	n.blocked[a][b], n.blocked[b][a] = false, false
	n.reunite(a, b)
	n.reunite(b, a)
}

// HealAll repairs every link.
func (n *Network) HealAll() {
	for a := rdmaio.NodeID(1); a <= rdmaio.MaxNodes; a++ {
		for b := a + 1; b <= rdmaio.MaxNodes; b++ {
			if n.Cut(a, b) {
				n.Heal(a, b)
			}
		}
	}
}

// SetDelay sets an extra delay, in nanoseconds, for everything that the first process sends to the
// second process from now on.
func (n *Network) SetDelay(from, to rdmaio.NodeID, delay int64) { n.delay[from][to] = delay }

// Unfence makes ModifyAccess fail with rdmaio.ErrNotFenced whenever the owner tries to revoke the
// peer's RemoteWrite. The peer then keeps the permission. A call with the argument false ends the
// fault.
func (n *Network) Unfence(owner, peer rdmaio.NodeID, unfenced bool) {
	n.unfenced[owner][peer] = unfenced
}

func (n *Network) living(id rdmaio.NodeID) *Provider {
	p := n.procs[id]
	if p == nil || p.dead {
		panic(fmt.Sprintf("sim: crash of process %d, which does not run", id))
	}
	return p
}

// end marks a process as dead and fails its pairs. If notice is true, it schedules the notices to
// its peers.
func (n *Network) end(p *Provider, notice bool) {
	for peer := range p.pairs {
		for _, q := range p.pairs[peer] {
			if q != nil {
				q.fail(rdmaio.Flushed)
			}
		}
	}
	p.dead, p.unnoticed = true, !notice
	p.noticedAt = n.now + n.cfg.MaxNotice
	if !notice {
		return
	}
	for _, other := range n.procs {
		if other != nil && !other.dead {
			at := n.now + n.between(n.cfg.MinNotice, n.cfg.MaxNotice)
			p.noticedAt = min(p.noticedAt, at)
			n.noticeDown(at, p, other)
		}
	}
}

// Writers returns the live processes that currently have write permission for the owner's region in
// the protection domain. Tests use it to check that a log has at most one writer.
func (n *Network) Writers(owner rdmaio.NodeID, pd rdmaio.PD) (all []rdmaio.NodeID) {
	p := n.procs[owner]
	if p == nil || p.dead {
		return nil
	}
	for peer := range p.pairs {
		if q := p.pairs[peer][pd]; q != nil && q.remote != nil && !q.remote.dead && q.access&rdmaio.RemoteWrite != 0 {
			all = append(all, q.peer)
		}
	}
	return all
}

// Placed returns two counts of the WRITEs so far in the protection domain: the WRITEs that were
// torn, and the WRITEs that the region's owner refused.
func (n *Network) Placed(pd rdmaio.PD) (torn, refused uint64) { return n.torn[pd], n.refused[pd] }

// Cut reports whether the link between two processes is cut or blocked in either direction.
func (n *Network) Cut(a, b rdmaio.NodeID) bool {
	return !n.connected(a, b) || n.blocked[a][b] || n.blocked[b][a]
}
