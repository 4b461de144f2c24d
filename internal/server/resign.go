package server

import (
	"errors"
	"time"

	"exchange/consensus"
)

// errNoHandOver means that the handover was not completed, so the replica may still be the leader.
var errNoHandOver = errors.New("the leader stays the same: no other replica has all entries")

// Resign hands the leadership to another replica, if this replica is the leader. Call it before the
// replica stops, so that clients find a new leader at once. It returns an error if the replica may
// still be the leader, because there is no successor or the timeout has passed.
func (r *Replica) Resign(timeout time.Duration) error {
	ended := make(chan error, 1)
	go func() { // use a goroutine, so that a stalled loop cannot delay Resign beyond its timeout
		until := time.Now().Add(timeout)
		for led := false; ; led = true {
			s, err := r.handOver()
			switch {
			case s.Role != consensus.Leader:
				if led {
					r.awaitSuccessor(s, min(time.Until(until)/2, successorTimeout))
				}
				ended <- nil
				return
			case time.Now().After(until) || errors.Is(err, consensus.ErrNoSuccessor):
				ended <- errors.Join(errNoHandOver, err)
				return
			}
			time.Sleep(time.Millisecond)
		}
	}()
	select {
	case err := <-ended:
		return err
	case <-time.After(timeout):
		return errNoHandOver
	}
}

// successorTimeout is the longest time that awaitSuccessor waits.
const successorTimeout = 250 * time.Millisecond

// awaitSuccessor waits until the next leader has committed its first entry, or until the timeout.
// If this replica stopped earlier, the other replicas would mistake the handover for the death of
// their leader.
func (r *Replica) awaitSuccessor(resigned consensus.Status, timeout time.Duration) {
	committed := resigned.FUO
	for until := time.Now().Add(timeout); committed == resigned.FUO && time.Now().Before(until); {
		time.Sleep(time.Millisecond)
		r.do(func() { committed = r.loop.Node().Status().FUO })
	}
}

// handOver asks consensus to start a handover, if this replica is the leader and no handover is in
// progress. It returns the status of consensus from before that request. A replica that has stopped
// counts as a follower.
func (r *Replica) handOver() (s consensus.Status, err error) {
	s.Role = consensus.Follower
	r.do(func() {
		n := r.loop.Node()
		s = n.Status()
		if s.Role == consensus.Leader && s.Successor == 0 {
			err = n.HandOver(0)
		}
	})
	return s, err
}
