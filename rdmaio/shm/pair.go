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

// queuePair is our end of a pair: link and target are the way to the peer's region, fence is our
// hold on its way to ours.
//
// Invariant: target, link, life and mayWrite are set exactly while the pair is ready, and the
// link's peer has not been told dead.
type queuePair struct {
	owner       *Provider
	peer        rdmaio.NodeID
	pd          rdmaio.PD
	state       rdmaio.QPState
	access      rdmaio.Access
	cq          *completionQueue
	target      *target
	link        *link
	life        *life   // the peer's
	mayWrite    *uint64 // in it: the grant by which we write, 0 without
	fence       *fence
	incarnation uint64
	unfenced    bool   // a revocation failed
	unretired   int    // unsignaled requests done since the last signaled one
	slidTo      uint64 // the peer's want that was looked at last
	line               // what waits to be let through
	piece       []byte // of our memory that the last request's Local lay in
}

// Peer is the process at the other end.
func (q *queuePair) Peer() rdmaio.NodeID { return q.peer }

// PD is the pair's protection domain.
func (q *queuePair) PD() rdmaio.PD { return q.pd }

// State is the pair's state, after what has become known of the peer.
func (q *queuePair) State() rdmaio.QPState {
	if q.owner.news.Load() != 0 && !q.owner.closing.Load() {
		q.owner.takeNews()
	}
	return q.state
}

// PeerIncarnation is the incarnation of the process that this end last met.
func (q *queuePair) PeerIncarnation() uint64 { return q.incarnation }

// RemoteSize is the size of the peer's region; 0 until ready.
func (q *queuePair) RemoteSize() uint64 {
	if q.target == nil {
		return 0
	}
	return q.target.size
}

// Access is what the present incarnation of the peer may do to our region.
func (q *queuePair) Access() rdmaio.Access { return q.access }

// PostSend does the request at once, and its completion is there when it returns, unless a WRITE
// has to wait to be let through: see line.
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
	if q.unretired+q.queued >= SendQueueDepth || q.cq.full() {
		return rdmaio.ErrQueueFull
	}
	if q.queued > 0 || q.target.windowed && wr.Opcode == rdmaio.Write {
		q.postToWindow(wr, ours)
		return nil
	}
	status := q.perform(wr.Opcode, wr.RemoteOffset, wr.Local)
	// as finish would, which is not called for what is posted most
	if status == rdmaio.Success && wr.Flags == 0 {
		q.unretired = 0
		q.complete(wr.ID, wr.Opcode, status)
		return nil
	}
	if status == rdmaio.RemoteAccessError && wr.Opcode == rdmaio.Write && q.granted() && q.target.fits(wr.RemoteOffset, uint64(len(wr.Local))) {
		q.enqueue(wr, ours)
		q.serve()
		return nil
	}
	q.finish(wr.ID, wr.Opcode, wr.Flags, status)
	return nil
}

// granted reports whether a WRITE that was not let through has the right all the same: then that
// waits to be opened.
func (q *queuePair) granted() bool {
	q.owner.acknowledge(q.link)
	return q.grant != 0 && atomic.LoadUint64(q.mayWrite) == q.grant
}

// finish ends a request. After a failure everything behind it is flushed.
func (q *queuePair) finish(id uint64, op rdmaio.Opcode, flags rdmaio.SendFlags, status rdmaio.Status) {
	switch {
	case status != rdmaio.Success:
		q.complete(id, op, status)
		q.cutOff(rdmaio.Flushed)
	case flags&rdmaio.Unsignaled != 0:
		q.unretired++
	default:
		q.unretired = 0
		q.complete(id, op, rdmaio.Success)
	}
}

// complete puts the outcome into the completion queue.
func (q *queuePair) complete(id uint64, op rdmaio.Opcode, s rdmaio.Status) {
	q.cq.done.Put(id, q.peer, q.pd, op, s)
}

func (q *queuePair) notReady() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	return rdmaio.ErrNotReady
}

// perform moves the bytes.
func (q *queuePair) perform(op rdmaio.Opcode, offset uint64, local []byte) rdmaio.Status {
	t := q.target
	if q.life.over() {
		q.owner.news.Store(1) // the death is told when polled next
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
		q.owner.unseen = true
		return t.store(offset, local)
	}
	if atomic.LoadUint32(&q.life.mayRead[q.owner.cfg.Local][q.pd]) == 0 {
		return rdmaio.RemoteAccessError
	}
	q.owner.seen()
	load(t.mem, offset, local)
	orderLoads() // the next READ finds nothing older
	return rdmaio.Success
}

// fits reports whether n bytes at the offset lie in the region.
func (t *target) fits(offset, n uint64) bool { return contract.Fits(offset, n, t.size) }

// seen makes what we wrote visible to every READ that starts from now on.
func (p *Provider) seen() {
	if p.unseen {
		p.unseen = false
		barrier(&p.fenceW)
	}
}

// cutOff puts a ready pair into StateError. What waits in line is completed: the first with the
// status, the rest as flushed.
func (q *queuePair) cutOff(first rdmaio.Status) {
	if q.state == rdmaio.StateReady {
		q.state = rdmaio.StateError
	}
	for status := first; q.queued > 0; status = rdmaio.Flushed {
		w := q.leave()
		q.complete(w.id, w.opcode, status)
	}
	q.target, q.link, q.life, q.mayWrite = nil, nil, nil, nil
	q.unretired = 0
}

// Reset seeks the peer anew.
func (q *queuePair) Reset() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	if q.state != rdmaio.StateInit {
		q.cutOff(rdmaio.Flushed)
		q.state = rdmaio.StateInit
		q.owner.news.Store(1)
	}
	return nil
}

// ModifyAccess sets the peer's rights. Taking RemoteWrite away from a peer that has it costs an
// ioctl or a few, some 20 to 40 µs while the peer runs, and more the more pages it has written.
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
		if err := q.revoke(); err != nil && !errors.Is(err, unix.ESRCH) && !q.closedItself(err) {
			q.unfenced = true
			return rdmaio.ErrNotFenced
		}
	case a&rdmaio.RemoteWrite != 0 && (q.access&rdmaio.RemoteWrite == 0 || q.unfenced):
		if q.give() != nil {
			return rdmaio.ErrNotReady
		}
		q.access &^= rdmaio.RemoteWrite // what follows is a new grant
	}
	q.unfenced = false
	q.setAccess(a)
	return nil
}

// revoke takes the right to write away. The peer is told first, so that who is refused knows why.
func (q *queuePair) revoke() error {
	life := q.owner.life
	atomic.StoreUint64(&life.mayWrite[q.peer][q.pd], 0)
	return q.fence.take(atomic.AddUint64(&life.revoked[q.peer], 1))
}

// give gives the right to write. It may be opened later: see fence.give.
func (q *queuePair) give() error {
	p, heard := q.owner, uint64(0)
	if l := p.peers[q.peer].link; l != nil && l.incarnation == q.incarnation {
		heard = p.heardBy(l)
	}
	q.fence.learn(heard)
	if err := q.fence.give(); err != nil {
		return err
	}
	if !q.fence.learn(heard) && !slices.Contains(p.deferred, q) {
		p.deferred = append(p.deferred, q)
	}
	return nil
}

// acknowledge shows a peer how many of its revocations we have heard of. Only the owner loop stores
// to peers, and it is here: so nothing that was begun before is still on its way.
func (p *Provider) acknowledge(l *link) {
	if revoked := atomic.LoadUint64(&l.life.revoked[p.cfg.Local]); revoked != l.heard {
		l.heard = revoked
		atomic.StoreUint64(&p.life.heard[l.peer], revoked)
	}
}

// closedItself: the peer has unmapped our region, having ended in order.
func (q *queuePair) closedItself(err error) bool {
	l := q.owner.peers[q.peer].link
	return errors.Is(err, unix.ENOENT) && l != nil && l.life.over()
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

// completionQueue has the completions of its pairs.
type completionQueue struct {
	owner    *Provider
	done     contract.Completions
	depth    int
	reserved int // places for what waits in line
	pairs    []*queuePair
}

func (c *completionQueue) full() bool { return c.done.Len()+c.reserved >= c.depth }

// Poll hands out completions; what they promise visible is visible from then on.
func (c *completionQueue) Poll(dst []rdmaio.Completion) int {
	if c.reserved > 0 {
		if c.owner.news.Load() != 0 && !c.owner.closing.Load() {
			c.owner.takeNews() // what waits may wait for the dead
		}
		c.serve()
	}
	if c.done.Len() == 0 {
		return 0
	}
	c.owner.seen()
	return c.done.Take(dst)
}
