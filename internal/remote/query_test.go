package remote

import (
	"testing"

	"exchange/book"
	"exchange/internal/replicaapi"
)

func TestAllServeWaitsForAVersionThatIsAboutToRise(t *testing.T) {
	const first = 9
	for known, want := range map[int]bool{first: true, book.GatewayBehaviour: false} {
		leader := replicaapi.Status{Behaviour: first}
		leader.Build.Behaviour = known
		follower := replicaapi.Status{Behaviour: first, ServeWhy: "only the leader serves"}
		follower.Build.Behaviour = book.GatewayBehaviour
		var s Survey
		s.Replicas = []ReplicaStatus{{ID: 1, Status: &leader}, {ID: 2, Status: &follower}}
		if s.AllServe() != want {
			t.Errorf("the leader knows version %d: AllServe is not %t", known, want)
		}
	}
}
