package remote

import (
	"testing"

	"exchange/book"
	"exchange/internal/replicaapi"
)

func TestAllServeWaitsForAVersionThatIsAboutToRise(t *testing.T) {
	const first = 9
	for known, want := range map[int]bool{first: true, book.GatewayVersion: false} {
		leader := replicaapi.Status{ClusterVersion: first}
		leader.Build.ClusterVersion = known
		follower := replicaapi.Status{ClusterVersion: first, ServeWhy: "only the leader serves"}
		follower.Build.ClusterVersion = book.GatewayVersion
		var s Survey
		s.Replicas = []ReplicaStatus{{ID: 1, Status: &leader}, {ID: 2, Status: &follower}}
		if s.AllServe() != want {
			t.Errorf("the leader knows version %d: AllServe is not %t", known, want)
		}
	}
}
