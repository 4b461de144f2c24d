package replica

import (
	"errors"
	"testing"
)

// The list that removes a replica may arrive after the start has last checked the list, and before
// it creates the node. The error must still be ErrRemoved.
func TestARemovalJustBeforeTheNodeStartsIsNamed(t *testing.T) {
	r := newReplica(Config{ID: 2, Members: []Member{{ID: 1}, {ID: 2}}}, nil)
	r.start.learner = true
	r.known.list.Store(&Membership{Version: 1, Members: []Member{{ID: 1}}})
	if err := r.join(); !errors.Is(err, ErrRemoved) {
		t.Errorf("the replica ends with %v", err)
	}
}
