//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import "time"

// A peer whose card's access flags are not trusted gives this process a read-only key until it
// grants RemoteWrite. It then sends the other key over TCP. But this process may learn of the grant
// sooner, through a WRITE of the peer. A WRITE with the old key would be refused, and a refusal
// deposes a leader. So the pair holds such a WRITE, and all requests after it, in its lane.
//
// Holding only delays requests, as a network may. The peer's card still checks each of them, and a
// revocation ends the connection for which they were staged.

// holds reports whether the staged requests wait for a key.
func (q *queuePair) holds() bool { return !q.heldUntil.IsZero() }

// hold keeps the staged requests from the card until the key arrives, or
// Config.UnreachableAfter has passed.
func (q *queuePair) hold() {
	if q.holds() {
		return
	}
	p := q.owner
	q.heldUntil = time.Now().Add(p.cfg.UnreachableAfter)
	time.AfterFunc(p.cfg.UnreachableAfter, func() { p.news.Store(true) })
}

// takeKey replaces the pair's read-only key if the peer's notice has the key of a grant for this
// connection. It posts the held requests if the key has come or their time is up.
func (q *queuePair) takeKey(notice *message) {
	granted := notice.generation == q.remote.generation && !notice.readOnly
	if granted {
		q.remote.rkey, q.remote.readOnly = notice.rkey, false
		for i := range q.staged {
			q.lane.posts[i].rkey = C.uint32_t(notice.rkey)
		}
	}
	if q.holds() && (granted || !time.Now().Before(q.heldUntil)) {
		q.flush()
	}
}
