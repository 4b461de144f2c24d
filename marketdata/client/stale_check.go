package client

import (
	"context"
	"errors"
	"time"

	"exchange/internal/handshake"
	"exchange/ouch/soupbin"
)

// A replica that is cut off from the cluster may still send heartbeats, so its feed looks like a
// quiet market. If the SoupBinTCP client (type Soup) gets no message for 2 s (staleCheckAfter), it
// therefore asks the other replicas for their next feed number. It repeats that at the same
// interval. If another replica is ahead, and still no message arrives within 500 ms (staleGrace),
// the client changes to that replica.
const (
	staleCheckAfter = 2 * time.Second
	staleGrace      = 500 * time.Millisecond
)

var errBehind = errors.New("another replica has later messages")

// staleCheck holds the state of the check whether another replica has later messages. Each check
// runs in a goroutine, which sends its result to the Go channel in the field found. At most one
// check runs at a time.
type staleCheck struct {
	looked time.Time
	found  chan place
	// ahead is the replica that had later messages at the last check. It is zero if no replica had
	// any, and is cleared once the client gets new messages or changes to that replica. The field
	// since is the time at which the last check's result arrived.
	ahead place
	since time.Time
}

// place is a replica and its next feed number.
type place struct {
	index int // index in Soup.Addresses
	next  uint64
}

// leave returns the index of the replica that is ahead, and clears that result.
func (e *staleCheck) leave() (index int) {
	index, e.ahead = e.ahead.index, place{}
	return index
}

// behind reports whether the connected replica lacks messages that another replica has. The
// argument address is that of the connected replica. The method stream.follow calls behind
// regularly. It never waits: it starts a check in the background when one is due, and uses the
// result in a later call.
func (r *stream) behind(ctx context.Context, address string) bool {
	e := &r.staleCheck
	select {
	case p := <-e.found:
		e.found, e.looked = nil, time.Now()
		e.ahead, e.since = p, time.Now()
	default:
	}
	if e.ahead.next > 0 {
		if r.silent.Before(e.since) && e.ahead.next > r.core.NextNumber() {
			return time.Since(e.since) > staleGrace
		}
		e.ahead = place{} // the connected replica has sent new messages too
	}
	if len(r.soup.Addresses) > 1 && e.found == nil && time.Since(r.silent) > staleCheckAfter &&
		time.Since(e.looked) > staleCheckAfter {
		e.found = make(chan place, 1)
		go r.soup.findReplicaAhead(ctx, address, r.core.Session(), r.core.NextNumber(), e.found)
	}
	return false
}

// findReplicaAhead searches for another replica that serves the same session, and whose next feed
// number is higher than the given one. It sends that replica to the channel in its last argument,
// or a zero value if there is none.
func (s *Soup) findReplicaAhead(ctx context.Context, except string, session soupbin.Session, number uint64, found chan<- place) {
	for i, address := range s.Addresses {
		if address == except {
			continue
		}
		if there, next, err := s.queryPosition(ctx, address, 0); err == nil && there == session && next > number {
			found <- place{i, next}
			return
		}
	}
	found <- place{}
}

// inAnotherSession reports whether the replica at the address serves a different session than the
// one that Run follows. It is called after the replicas have rejected the next feed number. It
// returns false if the replica does not answer, or if Run has had no login accepted yet.
func (r *stream) inAnotherSession(ctx context.Context, address string) bool {
	if !r.sessionSeen {
		return false // the requested session may not have begun yet
	}
	there, err := r.soup.sessionAt(ctx, address)
	return err == nil && there != r.core.Session()
}

// queryPosition logs in at a replica with a blank session id and the given feed number, and logs
// out again. It returns the session id and the feed number from Login Accepted. If the given feed
// number is 0, these are the replica's current session and its next feed number.
func (s *Soup) queryPosition(ctx context.Context, address string, number uint64) (session soupbin.Session, next uint64,
	err error) {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	core := soupbin.MakeClient(soupbin.Session{}, number)
	conn, hangUp, err := logIn(ctx, address, s.TLS, core.Login(nil, s.Username, s.Password, 0), new(handshake.Patience))
	if err != nil {
		return session, 0, err
	}
	defer hangUp()
	err = readAnswer(conn, &core, errNoAnswer, func(e soupbin.ClientEvent) (bool, error) {
		session, next = e.Session, e.Number
		return e.Kind == soupbin.LoginWasAccepted, nil
	})
	if err == nil {
		_, _ = conn.Write(core.Logout(nil, 0))
	}
	return session, next, err
}
