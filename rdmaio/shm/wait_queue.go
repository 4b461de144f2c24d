//go:build linux && (amd64 || arm64)

package shm

import (
	"sync/atomic"

	"exchange/rdmaio"
)

// This file handles WRITEs that have the permission, but whose pages are still write-protected.
// That happens in two cases. The pages may be outside the window, which is the part of the region
// that its owner keeps writable. Or the owner has not yet seen that the writer acknowledged the
// last revocation.
//
//  1. A WRITE whose store is denied although it has the permission enters the pair's wait queue.
//     All later requests of the pair enter the queue too, so that they stay in order.
//  2. The writer publishes a window request (a "want") in its shared status page (lifePage). The
//     request names the part of the region that the writer needs. A goroutine also sends the
//     request to the owner over a socket.
//  3. The owner unprotects that part, and marks the request as served in its own status page.
//  4. The writer's next Poll or PostSend retries the queued requests.

// waitingRequest is a request in the wait queue.
type waitingRequest struct {
	id     uint64
	offset uint64
	local  []byte
	done   int // the number of bytes already written
	opcode rdmaio.Opcode
	flags  rdmaio.SendFlags
	inline [rdmaio.MaxInline]byte // a copy of an inline WRITE's data; local then points into it
}

// waitQueue holds the unfinished requests of one queue pair. It also records which part of the
// peer's region the pair last asked to have unprotected. A revocation fails the queued WRITEs, even
// if the permission is granted again, because a WRITE must never take effect under a later grant.
type waitQueue struct {
	waiting []waitingRequest // a ring buffer of sendQueueDepth requests, allocated on first use
	first   int
	queued  int
	grant   uint64 // the grant under which the requests were posted
	want    uint64 // the last request to unprotect a part of the region: a counter << 32 | the part's number
	stalled bool   // true if the requested part was still write-protected, so the writer waits for its owner
}

// wholePart is the part size for a region that is made writable as a whole. It is so large that the
// whole region lies in part 0.
const wholePart = 1 << 62

// postToWindow posts a request that may have to wait for write-protected pages. It is used if the
// pair already has queued requests, or if the owner keeps only a few parts of its region writable
// at a time. If nothing is queued, and the WRITE lies in the part that this pair last asked to have
// unprotected, postToWindow tries it at once. Every other request goes through the wait queue.
func (q *queuePair) postToWindow(wr *rdmaio.WorkRequest, ours bool) {
	t, n := q.target, uint64(len(wr.Local))
	if q.queued == 0 {
		q.grant = atomic.LoadUint64(q.mayWrite)
		// Compute the offset within the last requested part. That avoids a slow division.
		at := wr.RemoteOffset - uint64(uint32(q.want))*t.part
		if q.grant != 0 && q.want != 0 && at < t.part && n <= t.part-at &&
			q.target.fits(wr.RemoteOffset, n) && !q.life.dead() {
			q.owner.unflushed = true
			if t.store(wr.RemoteOffset, wr.Local) == rdmaio.Success {
				q.finish(wr.ID, wr.Opcode, wr.Flags, rdmaio.Success)
				return
			}
		}
	}
	q.enqueue(wr, ours)
	q.serve()
}

// enqueue appends a request to the wait queue. PostSend has checked that there is room.
func (q *queuePair) enqueue(wr *rdmaio.WorkRequest, ours bool) {
	if q.waiting == nil {
		q.waiting = make([]waitingRequest, sendQueueDepth)
	}
	w := &q.waiting[(q.first+q.queued)%sendQueueDepth]
	w.id, w.offset, w.local, w.done, w.opcode, w.flags = wr.ID, wr.RemoteOffset, wr.Local, 0, wr.Opcode, wr.Flags
	if !ours {
		w.local = w.inline[:copy(w.inline[:], wr.Local)]
	}
	q.queued++
	q.cq.reserved++
}

// dequeue removes the first request from the wait queue and returns it.
func (q *queuePair) dequeue() *waitingRequest {
	w := &q.waiting[q.first]
	q.first = (q.first + 1) % sendQueueDepth
	q.queued--
	q.cq.reserved--
	return w
}

// serve executes the queued requests in order, until the queue is empty or a WRITE has to wait.
func (q *queuePair) serve() {
	for q.queued > 0 {
		w := &q.waiting[q.first]
		var status rdmaio.Status
		if w.opcode == rdmaio.Write {
			var done bool
			status, done = q.writeThrough(w)
			if !done {
				return
			}
		} else {
			status = q.perform(w.opcode, w.offset, w.local)
		}
		q.dequeue()
		q.finish(w.id, w.opcode, w.flags, status)
	}
}

// serve retries the queued requests of all pairs that use this completion queue.
func (c *completionQueue) serve() {
	for _, q := range c.pairs {
		if q.queued > 0 {
			q.serve()
		}
	}
}

// writeThrough writes the remaining bytes of a queued WRITE, one part of the region at a time. If
// it reaches a part that is still write-protected, it asks the owner to unprotect the part and
// returns done = false.
func (q *queuePair) writeThrough(w *waitingRequest) (status rdmaio.Status, done bool) {
	p, t, life := q.owner, q.target, q.life
	if !t.fits(w.offset, uint64(len(w.local))) {
		return rdmaio.RemoteAccessError, true
	}
	for w.done < len(w.local) {
		at := w.offset + uint64(w.done)
		part := at / t.part
		n := min(len(w.local)-w.done, int((part+1)*t.part-at))
		switch {
		case life.dead():
			p.news.Store(1) // so that the Provider's next poll processes the death
			return rdmaio.RetryExceeded, true
		case q.grant == 0 || atomic.LoadUint64(q.mayWrite) != q.grant:
			return rdmaio.RemoteAccessError, true
		case uint32(q.want) != uint32(part) || q.want == 0:
			q.publishWant(part)
		case q.stalled && atomic.LoadUint64(&life.served[p.cfg.Local][q.pd]) != q.want:
			return 0, false
		}
		p.unflushed = true
		if t.store(at, w.local[w.done:w.done+n]) == rdmaio.Success {
			w.done += n
			q.stalled = false
			continue
		}
		if !q.granted() {
			return rdmaio.RemoteAccessError, true
		}
		if q.stalled { // The owner served the request, but the part is protected again. Ask again.
			q.publishWant(part)
		}
		q.stalled = true
		q.link.more[q.pd].Store(true)
		p.callers[q.peer].wake.wake()
		return 0, false
	}
	return rdmaio.Success, true
}

// publishWant asks the region's owner to make the given part of the region writable. It publishes
// the request in this process's shared status page (lifePage).
func (q *queuePair) publishWant(part uint64) {
	word := &q.owner.life.wants[q.peer][q.pd]
	q.want = (*word>>32+1)<<32 | part
	q.stalled = false
	atomic.StoreUint64(word, q.want)
}
