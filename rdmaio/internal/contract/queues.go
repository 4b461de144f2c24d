package contract

import (
	"math/bits"
	"slices"

	"exchange/rdmaio"
)

// Completions is a ring buffer of the completions that have not been polled. Put does not check for
// room, so the transport must refuse a request whose completion might not fit.
//
// Put and Take copy completions field by field, for speed. A wide load of data that was just
// written by narrower stores must wait until those stores have left the processor's store buffer.
// That wait would take longer than all the rest of a WRITE to shared memory.
type Completions struct {
	ring      []rdmaio.Completion // its length is a power of two
	next, end uint64
}

// NewCompletions returns a ring buffer with room for at least depth completions. depth must be at
// least 1.
func NewCompletions(depth int) Completions {
	return Completions{ring: make([]rdmaio.Completion, 1<<bits.Len(uint(depth-1)))}
}

// Len returns the number of completions that have not been taken.
func (c *Completions) Len() int { return int(c.end - c.next) }

// Put appends a completion.
func (c *Completions) Put(id uint64, peer rdmaio.NodeID, pd rdmaio.PD, op rdmaio.Opcode, status rdmaio.Status) {
	done := &c.ring[c.end&uint64(len(c.ring)-1)]
	done.ID, done.Peer, done.PD, done.Opcode, done.Status = id, peer, pd, op, status
	c.end++
}

// Take moves the oldest completions into dst and returns their count.
func (c *Completions) Take(dst []rdmaio.Completion) (k int) {
	for ; k < len(dst) && c.next != c.end; k++ {
		d, from := &dst[k], &c.ring[c.next&uint64(len(c.ring)-1)]
		d.ID, d.Peer, d.PD, d.Opcode, d.Status = from.ID, from.Peer, from.PD, from.Opcode, from.Status
		c.next++
	}
	return k
}

// Events holds the PeerUp and PeerDown events that have not been polled, oldest first.
type Events []rdmaio.AsyncEvent

// Add queues an event. If an incarnation (one run of a peer's process) dies before its PeerUp was
// polled, Add removes that PeerUp and drops the PeerDown. So at most two events wait for each peer.
func (e *Events) Add(kind rdmaio.EventKind, peer rdmaio.NodeID, incarnation uint64) {
	up := rdmaio.AsyncEvent{Kind: rdmaio.PeerUp, Peer: peer, Incarnation: incarnation}
	if i := slices.Index(*e, up); i >= 0 && kind == rdmaio.PeerDown {
		*e = slices.Delete(*e, i, i+1)
		return
	}
	*e = append(*e, rdmaio.AsyncEvent{Kind: kind, Peer: peer, Incarnation: incarnation})
}

// Take moves the oldest events into dst and returns their count.
func (e *Events) Take(dst []rdmaio.AsyncEvent) int {
	k := copy(dst, *e)
	if k > 0 {
		*e = (*e)[:copy(*e, (*e)[k:])]
	}
	return k
}
