package replica

import (
	"errors"
	"testing"
)

// The list that removes a replica may come between the last look at it and the start of the node.
func TestARemovalJustBeforeTheNodeStartsIsNamed(t *testing.T) {
	r := newReplica(Config{ID: 2, Members: []Member{{ID: 1}, {ID: 2}}}, nil)
	r.start.learner = true
	r.known.list.Store(&Membership{Version: 1, Members: []Member{{ID: 1}}})
	if err := r.join(); !errors.Is(err, ErrRemoved) {
		t.Errorf("the replica ends with %v", err)
	}
}
