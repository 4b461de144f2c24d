package replica

import (
	"errors"
	"testing"
)

// A starting replica checks that it is a member, and then creates its consensus node. A list that
// removes the replica may arrive between these two steps. The error must still be ErrRemoved.
func TestARemovalJustBeforeTheNodeStartsIsNamed(t *testing.T) {
	r := newReplica(Config{ID: 2, Members: []Member{{ID: 1}, {ID: 2}}}, nil)
	r.start.learner = true
	r.known.list.Store(&Membership{Version: 1, Members: []Member{{ID: 1}}})
	if err := r.join(); !errors.Is(err, ErrRemoved) {
		t.Errorf("the replica ends with %v", err)
	}
}

// A running voter may learn from one list that other members have taken over, and have removed it.
// It must not stop before it has saved the entries that the takeover abandoned.
func TestARemovedVoterDoesNotStopBeforeItYields(t *testing.T) {
	for tookOver, want := range map[uint64]error{0: ErrRemoved, 7: nil} {
		r := newReplica(Config{ID: 1, Members: []Member{{ID: 1}, {ID: 4, NonVoter: true}}}, nil)
		r.storage = &storage{r: r}
		r.members.epoch.Number = 1
		r.members.connected = &Membership{Version: 1, Members: r.cfg.Members}
		r.known.list.Store(&Membership{Version: 3, TookOver: tookOver, Members: []Member{{ID: 4}}})
		if r.connectMembers(false) || !errors.Is(r.Err(), want) {
			t.Errorf("with a takeover at %d, the replica stops with %v, want %v", tookOver, r.Err(), want)
		}
	}
}
