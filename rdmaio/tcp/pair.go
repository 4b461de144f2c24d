package tcp

import (
	"sync/atomic"

	"exchange/internal/waitset"
	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// This file has the writer's side of a pair. A request goes through these steps:
//
//  1. PostSend stores it in the pair's ring buffer. queuePair.encode copies it into the output
//     buffer, as far as there is room.
//  2. When the application polls, queuePair.send writes the output buffer to the connection.
//  3. queuePair.receive reads the responses. It copies the data of READs to their destinations, and
//     queues the completions. If the owner loop sleeps in a waitset.Set, that Set calls for this
//     step when a response has arrived. Otherwise each poll tries it.
//  4. If the peer refuses a request, the connection breaks, or the peer times out, queuePair.end
//     fails the pair.

// queuePair is this process's end of a pair. Only the one goroutine that calls the Provider changes
// it. The state that background goroutines need is in Provider.ends.
//
// Requests pass through a ring buffer, with five counters for the current connection:
//
//   - posted counts the requests that PostSend has accepted.
//   - encoded counts the requests that have been fully copied to the output buffer.
//   - due counts the requests up to the last one that the peer must respond to.
//   - done counts the requests that the peer is known to have executed.
//   - retired counts the requests whose slots are free again. An unsignaled request is retired when
//     a later signaled request completes.
type queuePair struct {
	owner       *Provider
	region      *region
	peer        rdmaio.NodeID
	pd          rdmaio.PD
	state       rdmaio.QPState
	access      rdmaio.Access
	cq          *completionQueue
	incarnation uint64
	remoteSize  uint64
	epoch       uint64
	piece       []byte // the block of local memory that a request used last; it saves a search
	// takesReplies is the incarnation of the peer to which Reply may send, or 0.
	takesReplies atomic.Uint64

	stream       *stream
	ring         [sendQueueDepth]pending
	posted       uint64
	encoded      uint64
	encodedBytes int // the bytes of a partly encoded WRITE that have been copied so far
	due          uint64
	done         uint64
	retired      uint64
	reading      uint64 // the position of the oldest request that may still receive READ data
	filled       int    // the bytes that this READ has received so far
	out          []byte // encoded requests that the stream has not taken yet
	in           []byte // received bytes that have not been parsed yet
	replied      uint64 // the word of the peer's last Reply

	silent    int64 // the nanoseconds of the peer's silence that count towards the timeout
	checkedAt int64
	pinged    bool  // a ping has been sent since the timeout was last restarted
	allowance int64 // extra timeout for a distant peer, in nanoseconds
}

// pending is a posted request. The data of a WRITE of at most rdmaio.MaxInline bytes is copied to
// the field inline, and the field local then points to that copy.
type pending struct {
	id         uint64
	remote     uint64
	local      []byte
	opcode     rdmaio.Opcode
	unsignaled bool
	inline     [rdmaio.MaxInline]byte
}

// outBytes and inBytes are the capacities of a pair's output and input buffers.
const (
	outBytes = 2 * (maxPiece + requestBytes)
	inBytes  = maxPiece + responseBytes
)

// Peer returns the id of the process at the other end.
func (q *queuePair) Peer() rdmaio.NodeID { return q.peer }

// PD returns the pair's protection domain.
func (q *queuePair) PD() rdmaio.PD { return q.pd }

// State returns the pair's state. It first processes the new connections and the deaths that
// background goroutines have reported.
func (q *queuePair) State() rdmaio.QPState {
	q.owner.takeNews()
	return q.state
}

// PeerIncarnation returns the incarnation of the peer that this end last connected to, or 0.
func (q *queuePair) PeerIncarnation() uint64 { return q.incarnation }

// RemoteSize returns the size of the peer's region, or 0 if the pair is not ready.
func (q *queuePair) RemoteSize() uint64 {
	if q.state != rdmaio.StateReady {
		return 0
	}
	return q.remoteSize
}

// Access returns the permissions of the peer's current incarnation for this process's region.
func (q *queuePair) Access() rdmaio.Access { return q.access }

// outstanding reports whether a ready pair waits for its peer, which has to respond to a request or
// make room for one.
func (q *queuePair) outstanding() bool { return q.done < q.due || q.unsent() }

func (q *queuePair) unsent() bool { return len(q.out) > 0 || q.stream.blocked() }

// PostSend queues the request. The next Poll sends it.
func (q *queuePair) PostSend(wr *rdmaio.WorkRequest) error {
	q.owner.takeNews()
	if q.state != rdmaio.StateReady {
		return q.notReady()
	}
	ours := contract.Inside(wr.Local, q.piece)
	if !ours {
		if piece := q.owner.setup.PieceOf(wr.Local); piece != nil {
			q.piece, ours = piece, true
		}
	}
	if !contract.Allowed(wr, ours) {
		return rdmaio.ErrBadRequest
	}
	if q.posted-q.retired == sendQueueDepth || q.cq.full() {
		return rdmaio.ErrQueueFull
	}
	if !q.outstanding() {
		// Poll does not read from an idle pair, so read now. The peer may have announced a new
		// write epoch, a number that changes at each revocation of write access. This request must
		// carry the newest one. A waitset.Set has already read it, if it arrived before the last
		// wait.
		q.poll()
		if q.state != rdmaio.StateReady {
			return q.notReady()
		}
	}
	r := &q.ring[q.posted%sendQueueDepth]
	r.id, r.remote, r.opcode = wr.ID, wr.RemoteOffset, wr.Opcode
	r.unsignaled = wr.Flags&rdmaio.Unsignaled != 0
	r.local = wr.Local
	if wr.Opcode == rdmaio.Write && len(wr.Local) <= rdmaio.MaxInline {
		r.local = r.inline[:copy(r.inline[:], wr.Local)]
	}
	q.posted++
	if !q.isQuiet(r) {
		if q.done >= q.due {
			q.resetSilence() // the peer has owed no response until now
		}
		q.due = q.posted
	}
	q.cq.held++
	q.encode()
	return nil
}

// isQuiet reports whether the peer sends no response if the request succeeds. A long WRITE always
// gets responses, as signs of life.
func (q *queuePair) isQuiet(r *pending) bool {
	return r.unsignaled && r.opcode == rdmaio.Write && len(r.local) <= maxPiece
}

func (q *queuePair) notReady() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	return rdmaio.ErrNotReady
}

// encode copies posted requests into the output buffer while there is room. It splits a long WRITE
// into pieces of maxPiece bytes.
func (q *queuePair) encode() {
	for q.encoded != q.posted {
		r := &q.ring[q.encoded%sendQueueDepth]
		piece := len(r.local)
		if r.opcode == rdmaio.Write {
			piece = min(len(r.local)-q.encodedBytes, maxPiece)
			if len(q.out)+requestBytes+piece > outBytes {
				return
			}
		} else if len(q.out)+requestBytes > outBytes {
			return
		}
		at := len(q.out)
		q.out = q.out[:at+requestBytes]
		ask := request{kind: askRead, last: 1, length: uint64(piece), offset: r.remote, epoch: q.epoch}
		if r.opcode == rdmaio.Write {
			ask.kind, ask.offset = askWrite, r.remote+uint64(q.encodedBytes)
			if q.isQuiet(r) {
				ask.kind = askQuietWrite
			}
			q.out = append(q.out, r.local[q.encodedBytes:q.encodedBytes+piece]...)
			q.encodedBytes += piece
			if q.encodedBytes < len(r.local) {
				ask.last = 0
			} else {
				q.encodedBytes = 0
			}
		}
		ask.put(q.out[at:])
		if ask.last == 1 {
			q.encoded++
		}
	}
}

// exchange sends and receives as much as it can without blocking.
func (q *queuePair) exchange() {
	q.send()
	q.receive()
}

// poll is queuePair.receive for a caller that does not know whether anything has arrived. It does
// nothing if a waitset.Set watches the connection.
func (q *queuePair) poll() {
	if q.owner.set == nil {
		q.receive()
	}
}

// send passes the encoded requests to the connection, as far as it has room.
func (q *queuePair) send() {
	for q.state == rdmaio.StateReady && q.unsent() {
		taken, err := q.stream.tryWrite(q.out)
		if err != nil {
			// Read first. The peer may have refused a request or announced its close, which
			// explains more than the write error does.
			q.receive()
			q.broken(err)
			return
		}
		if taken {
			q.out = q.out[:0]
			q.encode()
		}
		if q.stream.blocked() {
			q.stream.await(waitset.Readable | waitset.Writable)
			return
		}
		q.stream.await(waitset.Readable)
	}
}

// receive reads and handles the responses that have arrived, without blocking.
func (q *queuePair) receive() {
	for q.state == rdmaio.StateReady {
		had := len(q.in)
		n, err := q.stream.tryRead(q.in[had:cap(q.in)])
		if err != nil {
			q.broken(err)
			return
		}
		if n == 0 {
			return
		}
		q.in = q.in[:had+n]
		q.resetSilence()
		q.parseResponses()
		if had+n < cap(q.in) {
			return // a short read means that no more data is waiting
		}
	}
}

// parseResponses handles the complete responses in q.in, and keeps an incomplete response for the
// next call.
func (q *queuePair) parseResponses() {
	rest := q.in
	for len(rest) >= responseBytes && q.state == rdmaio.StateReady {
		r := takeResponse(rest)
		whole := responseBytes
		if r.kind == tellData {
			if r.length > maxPiece {
				q.broken(errBadFrame)
				return
			}
			whole += int(r.length)
		}
		if len(rest) < whole {
			break
		}
		q.handleResponse(r, rest[responseBytes:whole])
		rest = rest[whole:]
	}
	if q.state == rdmaio.StateReady {
		q.in = q.in[:copy(q.in[:cap(q.in)], rest)]
	}
}

func (q *queuePair) handleResponse(r response, data []byte) {
	switch r.kind {
	case tellDone:
		q.completed(r.value)
	case tellData:
		q.fill(data)
	case tellWord:
		q.replied = r.value
	case tellEpoch:
		q.epoch = r.value
	case tellDenied:
		q.completed(r.value)
		q.end(rdmaio.RemoteAccessError)
	case tellBye:
		q.owner.saidBye(q.peer, q.incarnation)
		q.broken(errBye)
	default:
		q.broken(errBadFrame)
	}
}

// fill copies the data of one tellData response to the destination of the oldest unfinished READ.
func (q *queuePair) fill(data []byte) {
	for q.reading != q.encoded && (q.reading < q.done || q.ring[q.reading%sendQueueDepth].opcode != rdmaio.Read) {
		q.reading++
	}
	r := &q.ring[q.reading%sendQueueDepth]
	if q.reading == q.encoded || q.filled+len(data) > len(r.local) {
		q.broken(errBadFrame)
		return
	}
	at, mem := q.owner.offset(r.local)
	place(mem, at+uint64(q.filled), data)
	q.filled += len(data)
	if q.filled == len(r.local) {
		q.reading++
		q.filled = 0
	}
}

// completed queues the completions for the requests that the peer has executed. n is the peer's
// count of executed requests on this connection.
func (q *queuePair) completed(n uint64) {
	if n > q.encoded || n < q.done {
		q.broken(errBadFrame)
		return
	}
	for ; q.done < n; q.done++ {
		r := &q.ring[q.done%sendQueueDepth]
		// It is an error if the peer reports a READ as done before it has sent all its data.
		if r.opcode == rdmaio.Read && q.reading <= q.done {
			q.broken(errBadFrame)
			return
		}
		if !r.unsignaled {
			q.complete(r, rdmaio.Success)
			q.cq.held -= int(q.done - q.retired) // free the slots of the preceding unsignaled requests
			q.retired = q.done + 1
		}
	}
}

func (q *queuePair) complete(r *pending, s rdmaio.Status) {
	q.cq.done.Put(r.id, q.peer, q.pd, r.opcode, s)
}

// broken fails a ready pair whose connection has failed, and starts a probe to find out whether the
// peer has died.
func (q *queuePair) broken(err error) {
	if q.state == rdmaio.StateReady {
		q.owner.notice(q.peer, "connection lost: "+err.Error())
		q.owner.suspect(q.peer)
		q.end(rdmaio.RetryExceeded)
	}
}

// end puts a ready pair into StateError. The oldest outstanding request completes with the given
// status, and all later requests complete as Flushed.
func (q *queuePair) end(first rdmaio.Status) {
	if q.state != rdmaio.StateReady {
		return
	}
	q.state = rdmaio.StateError
	q.abandon(first)
}

// abandon closes the connection. The oldest outstanding request completes with the given status,
// and all later requests complete as Flushed.
func (q *queuePair) abandon(first rdmaio.Status) {
	q.stream.close()
	q.stream = nil
	q.cq.held -= int(q.done - q.retired) // free the slots of the successful unsignaled requests
	for ; q.done != q.posted; q.done++ {
		q.complete(&q.ring[q.done%sendQueueDepth], first)
		first = rdmaio.Flushed
	}
	q.retired = q.done
}

// linked makes the pair ready on a new connection.
func (q *queuePair) linked(l *link) {
	q.stream = l.stream
	q.incarnation = l.incarnation
	q.remoteSize = l.size
	q.epoch, q.replied = l.epoch, 0
	if q.owner.set != nil {
		q.takesReplies.Store(l.incarnation)
	}
	q.allowance = int64(l.allowance)
	q.posted, q.encoded, q.encodedBytes, q.due, q.done, q.retired, q.reading, q.filled = 0, 0, 0, 0, 0, 0, 0, 0
	q.out, q.in = q.out[:0], q.in[:0]
	q.resetSilence()
	q.state = rdmaio.StateReady
	if err := q.stream.join(q.owner.set, q.exchange); err != nil {
		q.broken(err)
	}
	q.receive() // TLS may have read more than the handshake
}

// Reset closes the connection, flushes the outstanding requests, and starts to dial the peer again.
// It does nothing if the pair is in StateInit, in which it is already dialing.
func (q *queuePair) Reset() error {
	if q.owner.closing.Load() {
		return rdmaio.ErrClosed
	}
	q.owner.takeNews()
	if q.state == rdmaio.StateInit {
		return nil
	}
	if q.state == rdmaio.StateReady {
		q.abandon(rdmaio.Flushed)
	}
	q.state = rdmaio.StateInit
	q.owner.startDial(q)
	return nil
}

// checkConnection is the periodic check of a pair, also of an idle pair. It notices a closed
// connection, fails the pair if the peer has timed out, and pings a peer that has been silent for a
// while.
func (q *queuePair) checkConnection(now int64) {
	q.send()
	q.poll()
	if q.state != rdmaio.StateReady {
		return
	}
	q.checkSilence(now)
	if q.state == rdmaio.StateReady && !q.outstanding() && !q.pinged &&
		q.silent > int64(q.owner.cfg.Unreachable)/pingAfter {
		q.out = q.out[:requestBytes]
		(&request{kind: askPing, last: 1}).put(q.out)
		q.pinged = true
		q.send()
	}
}

// resetSilence restarts the timeout for the peer's silence.
func (q *queuePair) resetSilence() { q.silent, q.pinged, q.checkedAt = 0, false, q.owner.now() }

// checkSilence fails the pair if the peer owes a response and has been silent for longer than
// Config.Unreachable plus q.allowance. Call it after q.poll. A long gap between two calls counts
// only in part, so that a pause of this process's own loop is not mistaken for the peer's silence.
func (q *queuePair) checkSilence(now int64) {
	limit := int64(q.owner.cfg.Unreachable)
	q.silent += min(now-q.checkedAt, limit/checksPerTimeout)
	q.checkedAt = now
	if q.silent <= limit+q.allowance || !q.outstanding() && !q.pinged {
		return
	}
	q.receive() // the response may have arrived since the owner loop last waited
	if q.silent > 0 {
		q.broken(errSilent)
	}
}

// ModifyAccess sets the peer's permissions. It waits for the region's lock, which other goroutines
// hold only while they copy at most maxPiece bytes of a request.
func (q *queuePair) ModifyAccess(a rdmaio.Access) error {
	p := q.owner
	switch {
	case p.closing.Load():
		return rdmaio.ErrClosed
	case a&^(rdmaio.RemoteRead|rdmaio.RemoteWrite) != 0:
		return rdmaio.ErrBadRequest
	}
	p.takeNews()
	if a != 0 && (q.incarnation == 0 || p.isDead(q.peer, q.incarnation)) {
		return rdmaio.ErrNotReady
	}
	q.setAccess(a)
	return nil
}

func (q *queuePair) setAccess(a rdmaio.Access) {
	q.access = a
	if in, epoch := q.region.set(q.peer, q.incarnation, a); in != nil {
		in.announceEpoch(epoch)
	}
}
