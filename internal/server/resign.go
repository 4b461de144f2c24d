package server

import (
	"errors"
	"time"

	"exchange/consensus"
)

// errNoHandOver: the replica goes on leading, or nobody knows.
var errNoHandOver = errors.New("the leader stays the same: no other replica has all entries")

// Resign hands the leadership over, if this replica has it, and waits for that so long at most. It
// is for a replica that is about to stop: clients then find another leader at once. An error says
// why it still leads.
func (r *Replica) Resign(patience time.Duration) error {
	ended := make(chan error, 1)
	go func() { // a loop that stands still must not keep the replica from stopping
		until := time.Now().Add(patience)
		for led := false; ; led = true {
			s, err := r.handOver()
			switch {
			case s.Role != consensus.Leader:
				if led {
					r.awaitSuccessor(s, min(time.Until(until)/2, successorPatience))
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
	case <-time.After(patience):
		return errNoHandOver
	}
}

// successorPatience bounds awaitSuccessor.
const successorPatience = 250 * time.Millisecond

// awaitSuccessor waits for the next leader's first entry. The others would take an earlier end of
// this replica for the death of their leader.
func (r *Replica) awaitSuccessor(resigned consensus.Status, patience time.Duration) {
	decided := resigned.FUO
	for until := time.Now().Add(patience); decided == resigned.FUO && time.Now().Before(until); {
		time.Sleep(time.Millisecond)
		r.do(func() { decided = r.loop.Node().Status().FUO })
	}
}

// handOver asks consensus to hand over, unless it does so already or does not lead, and gives its
// status. A replica that does not run leads nothing.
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
