//go:build linux && (amd64 || arm64)

package shm

import (
	"errors"
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// A request goes through these steps:
//
//  1. PostSend checks it, and perform copies the bytes to or from the mapping of the peer's region.
//  2. PostSend queues the completion before it returns. If a WRITE has the permission but its pages
//     are still protected, the WRITE enters the wait queue instead: see wait_queue.go.
//  3. Poll executes a memory barrier, so that the WRITEs are visible, and returns the completions.

// queuePair is this process's end of a pair. The fields link and target give this process access to
// the peer's region. The field fence controls the peer's access to this process's region.
//
// Invariant: the fields target, link, life and mayWrite are set exactly while the pair is ready.
// PeerDown has then not been queued for the link's incarnation.
type queuePair struct {
	owner  *Provider
	peer   rdmaio.NodeID
	pd     rdmaio.PD
	state  rdmaio.QPState
	access rdmaio.Access
	cq     *completionQueue
	target *target
	link   *link
	life   *lifePage // the shared page in which the peer shows that it is alive, and what it has granted
	// mayWrite points to the word in the peer's lifePage that identifies the peer's current grant
	// of write permission to this process. That word is 0 if there is no grant.
	mayWrite    *uint64
	fence       *fence
	incarnation uint64
	unfenced    bool   // the last revocation failed
	unretired   int    // the number of unsignaled requests since the last signaled request
	slidTo      uint64 // the peer's last request for a writable part of the region that was served; see slideWindows
	waitQueue          // the requests that wait for the peer to unprotect its memory
	piece       []byte // the block of registered local memory that was used last; PostSend tries it first
}

// Peer returns the id of the process at the other end.
func (q *queuePair) Peer() rdmaio.NodeID { return q.peer }

// PD returns the pair's protection domain.
func (q *queuePair) PD() rdmaio.PD { return q.pd }

// State returns the pair's state. It first processes the new connections and the deaths that
// background goroutines have reported.
func (q *queuePair) State() rdmaio.QPState {
	if q.owner.news.Load() != 0 && !q.owner.closing.Load() {
		q.owner.takeNews()
	}
	return q.state
}

// PeerIncarnation returns the incarnation of the peer that this end last connected to, or 0.
func (q *queuePair) PeerIncarnation() uint64 { return q.incarnation }

// RemoteSize returns the size of the peer's region, or 0 if the pair is not ready.
func (q *queuePair) RemoteSize() uint64 {
	if q.target == nil {
		return 0
	}
	return q.target.size
}

// Access returns the permissions of the peer's current incarnation for this process's region.
func (q *queuePair) Access() rdmaio.Access { return q.access }

// PostSend executes the request and queues its completion before it returns. The exception is a
// WRITE to pages that the peer has not yet unprotected. That WRITE and all later requests wait in
// the pair's wait queue.
func (q *queuePair) PostSend(wr *rdmaio.WorkRequest) error {
	p := q.owner
	if p.news.Load() != 0 && !p.closing.Load() {
		p.takeNews()
	}
	if q.state != rdmaio.StateReady {
		return q.notReady()
	}
	ours := contract.Inside(wr.Local, q.piece)
	if !ours {
		if piece := p.setup.PieceOf(wr.Local); piece != nil {
			q.piece, ours = piece, true
		}
	}
	if !contract.Allowed(wr, ours) {
		return rdmaio.ErrBadRequest
	}
	if q.unretired+q.queued >= sendQueueDepth || q.cq.full() {
		return rdmaio.ErrQueueFull
	}
	if q.queued > 0 || q.target.windowed && wr.Opcode == rdmaio.Write {
		q.postToWindow(wr, ours)
		return nil
	}
	status := q.perform(wr.Opcode, wr.RemoteOffset, wr.Local)
	// This is the fast path for a successful signaled request. It saves the call of q.finish.
	if status == rdmaio.Success && wr.Flags == 0 {
		q.unretired = 0
		q.complete(wr.ID, wr.Opcode, status)
		return nil
	}
	if status == rdmaio.RemoteAccessError && wr.Opcode == rdmaio.Write &&
		q.granted() && q.target.fits(wr.RemoteOffset, uint64(len(wr.Local))) {
		q.enqueue(wr, ours)
		q.serve()
		return nil
	}
	q.finish(wr.ID, wr.Opcode, wr.Flags, status)
	return nil
}

// granted is called after a denied store. It acknowledges the peer's revocations, and reports
// whether the write permission under which the WRITE was posted is still valid. If so, the peer has
// not yet unprotected the page, and the WRITE must wait.
func (q *queuePair) granted() bool {
	q.owner.acknowledge(q.link)
	return q.grant != 0 && atomic.LoadUint64(q.mayWrite) == q.grant
}

// finish records a request's outcome. A failure puts the pair into StateError and flushes all
// queued requests.
func (q *queuePair) finish(id uint64, op rdmaio.Opcode, flags rdmaio.SendFlags, status rdmaio.Status) {
	switch {
	case status != rdmaio.Success:
		q.complete(id, op, status)
		q.fail(rdmaio.Flushed)
	case flags&rdmaio.Unsignaled != 0:
		q.unretired++
	default:
		q.unretired = 0
		q.complete(id, op, rdmaio.Success)
	}
}

// complete adds a completion to the pair's completion queue.
func (q *queuePair) complete(id uint64, op rdmaio.Opcode, s rdmaio.Status) {
	q.cq.done.Put(id, q.peer, q.pd, op, s)
}

func (q *queuePair) notReady() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	return rdmaio.ErrNotReady
}

// perform checks that the peer is alive and allows the request, and then copies the bytes.
func (q *queuePair) perform(op rdmaio.Opcode, offset uint64, local []byte) rdmaio.Status {
	t := q.target
	if q.life.dead() {
		q.owner.news.Store(1) // so that the next poll processes the death
		return rdmaio.RetryExceeded
	}
	if !t.fits(offset, uint64(len(local))) {
		return rdmaio.RemoteAccessError
	}
	if op == rdmaio.Write {
		q.grant = atomic.LoadUint64(q.mayWrite)
		if q.grant == 0 {
			return rdmaio.RemoteAccessError
		}
		q.owner.unflushed = true
		return t.store(offset, local)
	}
	if atomic.LoadUint32(&q.life.mayRead[q.owner.cfg.Local][q.pd]) == 0 {
		return rdmaio.RemoteAccessError
	}
	q.owner.flushWrites()
	load(t.mem, offset, local)
	orderLoads() // so that the next READ cannot return older data
	return rdmaio.Success
}

// fits reports whether n bytes at the offset lie in the region.
func (t *target) fits(offset, n uint64) bool { return contract.Fits(offset, n, t.size) }

// flushWrites executes a memory barrier if there has been a WRITE since the last barrier. All
// earlier WRITEs are then visible to any READ that starts later.
func (p *Provider) flushWrites() {
	if p.unflushed {
		p.unflushed = false
		barrier(&p.barrierWord)
	}
}

// fail puts a ready pair into StateError. The oldest queued request completes with the given
// status, and all later requests complete as Flushed.
func (q *queuePair) fail(first rdmaio.Status) {
	if q.state == rdmaio.StateReady {
		q.state = rdmaio.StateError
	}
	for status := first; q.queued > 0; status = rdmaio.Flushed {
		w := q.dequeue()
		q.complete(w.id, w.opcode, status)
	}
	q.target, q.link, q.life, q.mayWrite = nil, nil, nil, nil
	q.unretired = 0
}

// Reset flushes the queued requests and moves the pair to StateInit. The pair becomes ready again
// at a later poll, if the peer is connected.
func (q *queuePair) Reset() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	if q.state != rdmaio.StateInit {
		q.fail(rdmaio.Flushed)
		q.state = rdmaio.StateInit
		q.owner.news.Store(1)
	}
	return nil
}

// ModifyAccess sets the peer's permissions. Revoking RemoteWrite takes one or a few ioctls, which
// need about 20 to 40 µs while the peer is running. The time grows with the number of pages that
// the peer has written.
func (q *queuePair) ModifyAccess(a rdmaio.Access) error {
	switch {
	case q.owner.closing.Load():
		return rdmaio.ErrClosed
	case a&^(rdmaio.RemoteRead|rdmaio.RemoteWrite) != 0:
		return rdmaio.ErrBadRequest
	}
	if q.owner.news.Load() != 0 {
		q.owner.takeNews()
	}
	switch {
	case q.fence == nil && a != 0:
		return rdmaio.ErrNotReady
	case q.access&^a&rdmaio.RemoteWrite != 0:
		if err := q.revoke(); err != nil && !errors.Is(err, unix.ESRCH) && !q.peerClosed(err) {
			q.unfenced = true
			return rdmaio.ErrNotFenced
		}
	case a&rdmaio.RemoteWrite != 0 && (q.access&rdmaio.RemoteWrite == 0 || q.unfenced):
		if q.grantWrite() != nil {
			return rdmaio.ErrNotReady
		}
		q.access &^= rdmaio.RemoteWrite // so that setAccess publishes the permission as a new one
	}
	q.unfenced = false
	q.setAccess(a)
	return nil
}

// revoke revokes the peer's write permission. It publishes the revocation in the shared lifePage
// before it protects the memory. So a peer whose store is denied can see that its permission has
// ended.
func (q *queuePair) revoke() error {
	life := q.owner.life
	atomic.StoreUint64(&life.mayWrite[q.peer][q.pd], 0)
	return q.fence.revoke(atomic.AddUint64(&life.revoked[q.peer], 1))
}

// grantWrite grants the peer write permission. If the peer has not yet acknowledged the last
// revocation, the pair is added to p.deferred, and the grant takes effect later.
func (q *queuePair) grantWrite() error {
	p, acked := q.owner, uint64(0)
	if l := p.peers[q.peer].link; l != nil && l.incarnation == q.incarnation {
		acked = p.ackedBy(l)
	}
	q.fence.recordAck(acked)
	if err := q.fence.grant(); err != nil {
		return err
	}
	if !q.fence.recordAck(acked) && !slices.Contains(p.deferred, q) {
		p.deferred = append(p.deferred, q)
	}
	return nil
}

// acknowledge publishes that this process has seen all of the peer's revocations so far. A single
// goroutine executes all WRITEs and also calls acknowledge. So no WRITE from before those
// revocations can still be in progress.
func (p *Provider) acknowledge(l *link) {
	if revoked := atomic.LoadUint64(&l.life.revoked[p.cfg.Local]); revoked != l.acked {
		l.acked = revoked
		atomic.StoreUint64(&p.life.acked[l.peer], revoked)
	}
}

// peerClosed reports whether a revocation failed only because the peer has called Close, and so
// has already unmapped the region.
func (q *queuePair) peerClosed(err error) bool {
	l := q.owner.peers[q.peer].link
	return errors.Is(err, unix.ENOENT) && l != nil && l.life.dead()
}

func (q *queuePair) setAccess(a rdmaio.Access) {
	p := q.owner
	mayWrite := &p.life.mayWrite[q.peer][q.pd]
	switch {
	case a&rdmaio.RemoteWrite == 0:
		atomic.StoreUint64(mayWrite, 0)
	case q.access&rdmaio.RemoteWrite == 0:
		p.grants++
		q.slidTo = 0
		atomic.StoreUint64(mayWrite, p.grants)
	}
	q.access = a
	mayRead := uint32(0)
	if a&rdmaio.RemoteRead != 0 {
		mayRead = 1
	}
	atomic.StoreUint32(&p.life.mayRead[q.peer][q.pd], mayRead)
}

// completionQueue holds the completions of the pairs that were connected with it.
type completionQueue struct {
	owner    *Provider
	done     contract.Completions
	depth    int
	reserved int // slots kept for the requests in the pairs' wait queues
	pairs    []*queuePair
}

func (c *completionQueue) full() bool { return c.done.Len()+c.reserved >= c.depth }

// Poll retries the waiting requests, moves completions into dst, and returns their count. Before it
// returns completions, it executes a memory barrier, so that the completed WRITEs are visible to
// other processes.
func (c *completionQueue) Poll(dst []rdmaio.Completion) int {
	if c.reserved > 0 {
		if c.owner.news.Load() != 0 && !c.owner.closing.Load() {
			c.owner.takeNews() // a request may be waiting for a peer that has died
		}
		c.serve()
	}
	if c.done.Len() == 0 {
		return 0
	}
	c.owner.flushWrites()
	return c.done.Take(dst)
}
