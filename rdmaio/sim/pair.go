package sim

import (
	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// QueuePair is one end of a simulated queue pair.
//
// Its requests are in a ring buffer. Four fields are positions in that buffer, with q.head <=
// q.answered <= q.placed <= q.tail:
//
//   - From q.head to q.answered are successful unsignaled requests. They keep their slots until a
//     later signaled request completes.
//   - From q.answered to q.placed are requests that have reached the peer, and whose answers are in
//     flight.
//   - From q.placed to q.tail are requests that have not reached the peer yet.
type QueuePair struct {
	owner *Provider
	peer  rdmaio.NodeID
	pd    rdmaio.PD
	cq    *completionQueue

	state  rdmaio.QPState
	remote *Provider // the run of the peer's process that this end last connected to; q.access applies to it
	access rdmaio.Access
	// revoked counts how often this end has revoked RemoteWrite. Each WRITE carries the count from
	// when it was posted, so that it is refused after a revocation even if the permission was
	// granted again.
	revoked uint64

	gen uint64 // the generation; incrementing it cancels the pair's scheduled steps
	// WRITEs may still arrive after the pair has failed. strayLost is the last value of q.gen at
	// which such a WRITE was lost. The WRITEs after it must then be lost too (see placeStray).
	strayLost uint64
	ring      []request
	head      uint64
	answered  uint64
	placed    uint64
	tail      uint64

	// lastDue is when the last posted request will reach the peer, and lastAnswer is when the last
	// answer sent will arrive here. No later request or answer arrives sooner, so each direction
	// stays in order.
	lastDue, lastAnswer int64
	lastAnswered        int64 // when this end last received an answer; the retry timeout restarts then
	// These flags are true while a call of placeHead, answerHead or retryExpired, respectively, is
	// scheduled. LoseCompletions also sets the flag answering, so that no answer can be scheduled.
	placing, answering, retryArmed bool
	refused                        bool // the peer refused a request, so no later request is executed
	seeking                        bool
}

// request is a work request in flight.
type request struct {
	id       uint64
	opcode   rdmaio.Opcode
	flags    rdmaio.SendFlags
	status   rdmaio.Status
	grant    uint64 // the other end's count of revocations when the request was posted
	half     bool   // the WRITE is copied in two steps (torn), and the first step is done
	early    bool   // the whole WRITE has been copied before an earlier WRITE (see overtake.go)
	inline   bool
	remote   uint64
	local    []byte
	copied   [rdmaio.MaxInline]byte
	fetched  []byte // the data of a READ, until the answer arrives
	due      int64
	answerAt int64
	deadline int64
	tear     tear
}

func (r *request) source() []byte {
	if r.inline {
		return r.copied[:len(r.local)]
	}
	return r.local
}

func (q *QueuePair) at(i uint64) *request { return &q.ring[i%uint64(len(q.ring))] }

// Peer returns the id of the process at the other end.
func (q *QueuePair) Peer() rdmaio.NodeID { return q.peer }

// PD returns the pair's protection domain.
func (q *QueuePair) PD() rdmaio.PD { return q.pd }

// State returns the pair's state.
func (q *QueuePair) State() rdmaio.QPState { return q.state }

// PeerIncarnation returns the incarnation of the peer that this end last connected to, or 0.
func (q *QueuePair) PeerIncarnation() uint64 {
	if q.remote == nil {
		return 0
	}
	return q.remote.incarnation
}

// RemoteSize returns the size of the peer's region, or 0 if the pair is not ready.
func (q *QueuePair) RemoteSize() uint64 {
	if q.state != rdmaio.StateReady {
		return 0
	}
	return uint64(len(q.remote.regions[q.pd]))
}

// Access returns the permissions of the peer's current incarnation for this process's region.
func (q *QueuePair) Access() rdmaio.Access { return q.access }

// ModifyAccess sets the peer's permissions. They apply at once, also to requests that are in
// flight.
func (q *QueuePair) ModifyAccess(a rdmaio.Access) error {
	p := q.owner
	if p.dead {
		return rdmaio.ErrClosed
	}
	if a&^(rdmaio.RemoteRead|rdmaio.RemoteWrite) != 0 {
		return rdmaio.ErrBadRequest
	}
	gone := q.remote == nil || p.peers[q.peer].incarnation == q.remote.incarnation && p.peers[q.peer].down
	if a&^q.access != 0 && gone {
		return rdmaio.ErrNotReady
	}
	if q.access&^a&rdmaio.RemoteWrite != 0 {
		if p.net.unfenced[p.id][q.peer] {
			return rdmaio.ErrNotFenced
		}
		q.revoked++
	}
	q.access = a
	return nil
}

// Reset flushes the outstanding requests and starts to connect to the peer again.
func (q *QueuePair) Reset() error {
	if q.owner.dead {
		return rdmaio.ErrClosed
	}
	if q.state == rdmaio.StateInit {
		return nil
	}
	if q.state == rdmaio.StateReady {
		q.fail(rdmaio.Flushed)
	}
	q.state = rdmaio.StateInit
	q.owner.net.scheduleConnect(q)
	if other := q.owner.net.procs[q.peer]; other != nil && !other.dead {
		if end := other.pairs[q.owner.id][q.pd]; end != nil {
			q.owner.net.scheduleConnect(end)
		}
	}
	return nil
}

// PostSend queues a request, and schedules its arrival at the peer.
func (q *QueuePair) PostSend(wr *rdmaio.WorkRequest) error {
	p, n := q.owner, q.owner.net
	if p.dead {
		return rdmaio.ErrClosed
	}
	if q.state != rdmaio.StateReady {
		return rdmaio.ErrNotReady
	}
	ours := p.setup.PieceOf(wr.Local) != nil
	if !contract.Allowed(wr, ours) {
		return rdmaio.ErrBadRequest
	}
	if q.tail-q.head == uint64(n.cfg.SendQueue) || q.cq.done.Len()+q.cq.reserved == q.cq.depth {
		return rdmaio.ErrQueueFull
	}
	q.cq.reserved++
	if q.tail-q.head == uint64(len(q.ring)) {
		q.grow()
	}
	r := q.at(q.tail)
	q.tail++
	due := max(q.lastDue, n.now+n.latency(p.id, q.peer))
	q.lastDue = due
	*r = request{id: wr.ID, opcode: wr.Opcode, flags: wr.Flags, remote: wr.RemoteOffset, local: wr.Local, inline: !ours,
		fetched: r.fetched[:0], due: due, deadline: n.now + n.cfg.RetryTime}
	if end := q.remote.pairs[p.id][q.pd]; end != nil {
		r.grant = end.revoked
	}
	if r.inline {
		copy(r.copied[:], wr.Local)
	}
	n.schedulePlacing(q, due)
	n.armRetry(q, r.deadline)
	return nil
}

// grow doubles the size of the ring buffer, up to Config.SendQueue.
func (q *QueuePair) grow() {
	size := min(max(16, 2*len(q.ring)), q.owner.net.cfg.SendQueue)
	ring := make([]request, size)
	for i := q.head; i != q.tail; i++ {
		ring[i%uint64(size)] = *q.at(i)
	}
	q.ring = ring
}

// fail puts the pair into StateError. The oldest unanswered request completes with the given
// status, and all later requests complete as Flushed.
func (q *QueuePair) fail(first rdmaio.Status) {
	if !q.refused {
		q.owner.net.makeStrays(q)
	}
	q.retire(q.answered)
	for status := first; q.head != q.tail; q.head++ {
		q.complete(q.at(q.head), status)
		status = rdmaio.Flushed
	}
	q.answered, q.placed = q.head, q.head
	q.gen++
	q.placing, q.answering, q.retryArmed, q.refused = false, false, false, false
	q.lastDue, q.lastAnswer = 0, 0
	q.state = rdmaio.StateError
}

// retire frees the slots from q.head up to, but not including, the given position. These slots must
// hold successful unsignaled requests.
func (q *QueuePair) retire(before uint64) {
	q.cq.reserved -= int(before - q.head)
	q.head = before
}

func (q *QueuePair) complete(r *request, status rdmaio.Status) {
	q.cq.reserved--
	q.cq.done.Put(r.id, q.peer, q.pd, r.opcode, status)
}

// completionQueue reserves a slot for every posted request, so that a completion always finds room.
type completionQueue struct {
	owner    *Provider
	done     contract.Completions
	depth    int
	reserved int
}

// Poll moves completions into dst and returns their count. It returns 0 if the process is dead.
func (c *completionQueue) Poll(dst []rdmaio.Completion) int {
	if c.owner.dead {
		return 0
	}
	return c.done.Take(dst)
}
