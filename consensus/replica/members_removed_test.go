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

// A running voter may receive a list of members that shows two things at once: other members have
// taken over the cluster, and they have removed this voter. The voter must not stop with ErrRemoved
// yet, because it first has to save those of its entries that the takeover abandoned. Without a
// takeover, it stops at once.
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
