//go:build long

package web

import (
	"testing"
)

// The wait for a sequence is as long as the time in which a new connection has to subscribe.
func TestAResumeAheadOfTheReplicaKeepsItsConnection(t *testing.T) {
	t.Parallel()
	r := newReplica(t)
	s := r.subscribe(r.ann, map[string]any{"from_sequence": 99})
	s.expect("error message=not_yet")
	s.send(r.ann, nil)
	s.expect("subscriptions")
}
