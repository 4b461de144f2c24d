package sim

import (
	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// A request goes through these steps:
//
//  1. PostSend gives it an arrival time, which is not before that of the previous request.
//  2. At that time, placeHead checks the permission. If the request is allowed, placeHead places
//     it, which means that it copies the bytes, in one or two steps. If the request is refused, no
//     later request is placed. A cut link delays the request, and a dead peer never answers.
//  3. When the answer arrives, answerHead completes the request.
//  4. If no answer arrives in time, retryExpired fails the pair.
//
// With Config.Overtaking, a WRITE may be placed before an earlier one. A WRITE that is in flight
// when the pair fails may still take effect: see the type stray.

func (n *Network) schedulePlacing(q *QueuePair, at int64) {
	if !q.refused {
		n.plan(&q.placing, q, at, (*Network).placeHead)
	}
}

func (n *Network) scheduleAnswer(q *QueuePair, at int64) {
	n.plan(&q.answering, q, at, (*Network).answerHead)
}

func (n *Network) armRetry(q *QueuePair, at int64) {
	n.plan(&q.retryArmed, q, at, (*Network).retryExpired)
}

func (n *Network) retransmitAt() int64 {
	return n.now + max(1, n.cfg.RetryTime/retransmitsPerRetryTime)
}

func (n *Network) placeHead(q *QueuePair) {
	q.placing = false
	if q.remote.dead {
		return // the retry timeout or the notice of the peer's death will fail the request
	}
	if n.cut[q.owner.id][q.peer] || n.blocked[q.owner.id][q.peer] {
		n.schedulePlacing(q, n.retransmitAt())
		return
	}
	r := q.at(q.placed)
	if n.cfg.Overtaking > 0 && r.opcode == rdmaio.Write && n.rng.Float64() < n.cfg.Overtaking && n.overtake(q) {
		n.schedulePlacing(q, n.now+n.latency(q.owner.id, q.peer))
		return
	}
	dst := q.target(r.opcode, r.grant, r.remote, len(r.local))
	switch {
	case r.early: // The WRITE has overtaken an earlier one, and must not be copied a second time.
	case dst == nil:
		r.status = rdmaio.RemoteAccessError
		q.refused = true
		if r.opcode == rdmaio.Write {
			n.refused[q.pd]++
		}
	case r.opcode == rdmaio.Read:
		r.fetched = append(r.fetched[:0], dst...)
	case r.half:
		place(dst, r.remote, r.source(), r.tear, laterWords)
	case n.placeTorn(q, r, dst):
		n.schedulePlacing(q, n.now+n.latency(q.owner.id, q.peer))
		return
	default:
		copy(dst, r.source())
	}
	q.placed++
	r.answerAt = max(q.lastAnswer, n.now+n.latency(q.peer, q.owner.id))
	q.lastAnswer = r.answerAt
	n.scheduleAnswer(q, r.answerAt)
	if q.placed != q.tail {
		n.schedulePlacing(q, q.at(q.placed).due)
	}
}

// placeTorn decides at random whether a WRITE becomes visible in two steps. If so, it does the
// first step and returns true.
func (n *Network) placeTorn(q *QueuePair, r *request, dst []byte) bool {
	r.half = len(r.local) > 8 && n.cfg.TornWrite > 0 && n.rng.Float64() < n.cfg.TornWrite
	if r.half {
		r.tear = n.newTear(len(r.local))
		n.torn[q.pd]++
		place(dst, r.remote, r.source(), r.tear, earlierWords)
	}
	return r.half
}

// target returns the bytes of the peer's region that a request accesses, or nil if the peer does
// not allow the request.
func (q *QueuePair) target(op rdmaio.Opcode, grant, offset uint64, length int) []byte {
	end := q.remote.pairs[q.owner.id][q.pd]
	need := rdmaio.RemoteWrite
	if op == rdmaio.Read {
		need = rdmaio.RemoteRead
	}
	if end == nil || end.remote != q.owner || end.access&need == 0 {
		return nil
	}
	if op == rdmaio.Write && end.revoked != grant && !q.owner.net.cfg.LateWrites {
		return nil
	}
	mem := q.remote.regions[q.pd]
	if !contract.Fits(offset, uint64(length), uint64(len(mem))) {
		return nil
	}
	return mem[offset : offset+uint64(length)]
}

func (n *Network) answerHead(q *QueuePair) {
	q.answering = false
	if n.cut[q.peer][q.owner.id] || n.blocked[q.owner.id][q.peer] {
		n.scheduleAnswer(q, n.retransmitAt())
		return
	}
	q.lastAnswered = n.now
	r := q.at(q.answered)
	if r.status != rdmaio.Success {
		q.fail(r.status)
		return
	}
	if r.opcode == rdmaio.Read {
		copy(r.local, r.fetched)
	}
	q.answered++
	if r.flags&rdmaio.Unsignaled == 0 {
		q.retire(q.answered - 1)
		q.complete(r, rdmaio.Success)
		q.head++
	}
	if q.answered != q.placed {
		n.scheduleAnswer(q, q.at(q.answered).answerAt)
	}
}

func (n *Network) retryExpired(q *QueuePair) {
	q.retryArmed = false
	if q.answered == q.tail {
		return
	}
	if deadline := max(q.at(q.answered).deadline, q.lastAnswered+n.cfg.RetryTime); deadline > n.now {
		n.armRetry(q, deadline)
		return
	}
	q.fail(rdmaio.RetryExceeded)
}

// stray is a WRITE that is still in flight after its pair has failed. It takes effect when it
// arrives, unless the link is cut or the rules of package rdmaio forbid the WRITE by then.
type stray struct {
	pair   *QueuePair
	gen    uint64 // the failed pair's generation; the WRITE is dropped once the pair has reconnected
	to     *Provider
	grant  uint64
	remote uint64
	data   []byte
	tear   tear
	words  wordSet
}

// makeStrays decides which requests of a failing pair still reach the peer. It picks a random
// number of the oldest requests in flight, and schedules the arrival of the WRITEs among them. The
// last of these WRITEs may write only some of its words. The remaining requests are lost.
func (n *Network) makeStrays(q *QueuePair) {
	waiting := q.tail - q.placed
	if waiting == 0 || q.remote == nil || q.remote.dead {
		return
	}
	live := n.rng.Uint64N(waiting + 1)
	partly := n.cfg.TornWrite > 0 && n.rng.Float64() < n.cfg.TornWrite
	for i := q.placed; i != q.tail && i <= q.placed+live; i++ {
		r := q.at(i)
		if r.early {
			continue
		}
		words := allWords
		if r.half {
			words = laterWords
		}
		if i == q.placed+live {
			if !partly || r.half {
				break
			}
			words = earlierWords
			r.tear = n.newTear(len(r.local))
			n.torn[q.pd]++
		}
		if r.opcode != rdmaio.Write {
			continue
		}
		s := &stray{
			pair: q, gen: q.gen + 1, to: q.remote, grant: r.grant, remote: r.remote,
			data: append([]byte(nil), r.source()...), tear: r.tear, words: words,
		}
		n.Schedule(r.due, func() { n.placeStray(s) })
	}
}

func (n *Network) placeStray(s *stray) {
	q := s.pair
	writer := q.owner
	if s.gen != q.gen || s.to != q.remote || s.to.dead || s.gen == q.strayLost {
		return
	}
	if n.cut[writer.id][q.peer] || n.blocked[writer.id][q.peer] {
		// This WRITE is lost. All later WRITEs that were in flight at the same failure must be lost
		// too, because the WRITEs of a pair take effect in order.
		q.strayLost = s.gen
		return
	}
	if writer.dead && (!writer.unnoticed && n.now >= writer.noticedAt || n.procs[writer.id] != writer) {
		return
	}
	if dst := q.target(rdmaio.Write, s.grant, s.remote, len(s.data)); dst != nil {
		place(dst, s.remote, s.data, s.tear, s.words)
	}
}

// tear describes how the 8-byte words of a torn WRITE are divided between its two steps. The first
// step writes either a prefix, or a random half of the words.
type tear struct {
	seed   uint64
	prefix int // the length of the prefix in words, or 0 for a random half
}

type wordSet uint8

const (
	allWords wordSet = iota
	earlierWords
	laterWords
)

func (n *Network) newTear(length int) tear {
	t := tear{seed: n.rng.Uint64()}
	if n.rng.Uint64()&1 == 0 {
		t.prefix = 1 + n.rng.IntN(length/8+1)
	}
	return t
}

func (t tear) early(word int) bool {
	if t.prefix > 0 {
		return word < t.prefix
	}
	x := (t.seed + uint64(word)) * 0x9e3779b97f4a7c15
	return (x^x>>29)*0xbf58476d1ce4e5b9>>63 == 0
}

// place copies 8-byte words from src to dst. The argument set selects all words, or only those of
// the first or second step of the torn WRITE. offset is the position of dst in the region, which
// determines the word boundaries.
func place(dst []byte, offset uint64, src []byte, t tear, set wordSet) {
	for from, word := 0, 0; from < len(src); word++ {
		to := min(len(src), from+8-int((offset+uint64(from))%8))
		if set == allWords || t.early(word) == (set == earlierWords) {
			copy(dst[from:to], src[from:to])
		}
		from = to
	}
}
