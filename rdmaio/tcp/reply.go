package tcp

import (
	"exchange/internal/waitset"
	"exchange/rdmaio"
)

var _ rdmaio.Replier = (*queuePair)(nil)

// Reply implements rdmaio.Replier, for a Provider whose owner loop sleeps in a waitset.Set. It
// sends the word as a response on the peer's connection.
func (q *queuePair) Reply(word uint64) bool {
	q.region.mu.Lock()
	in := q.region.permissions[q.peer].via
	q.region.mu.Unlock()
	if in == nil || in.incarnation != q.takesReplies.Load() || !in.mu.TryLock() {
		return false
	}
	sent := in.reply(word)
	in.mu.Unlock()
	in.sendEpoch()
	return sent
}

// Replied implements rdmaio.Replier.
func (q *queuePair) Replied() uint64 {
	if q.state != rdmaio.StateReady {
		return 0
	}
	return q.replied
}

// reply sends the word between two steps, unless the peer already has one that is as high. The
// caller must hold in.mu.
func (in *inbound) reply(word uint64) bool {
	if !in.open || in.stream.awaited == waitset.Writable {
		return false
	}
	if word <= in.replied {
		return true
	}
	in.replied = word
	in.respond(response{kind: tellWord, value: word})
	if in.flush() != nil {
		in.fail()
	} else if in.stream.blocked() {
		in.stream.await(waitset.Writable) // the next step sends the rest
	}
	return in.open
}
