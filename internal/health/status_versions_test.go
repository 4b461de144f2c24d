package health

import (
	"testing"

	"exchange/internal/replicaapi"
)

func TestStatusNamesTheProgramOfEachMember(t *testing.T) {
	newer := replicaapi.Build{Version: "1.1.0", Revision: "0123456789abcdef", Modified: true, ClusterVersion: 15}
	older := replicaapi.Build{Version: "1.0.0", Revision: "fedcba9876543210", ClusterVersion: 14}
	var out report
	printVersions(&out, Survey{Replicas: []ReplicaStatus{
		{ID: 1, Status: &replicaapi.Status{Build: newer, ClusterVersion: 14}},
		{ID: 2, Status: &replicaapi.Status{Build: older, ClusterVersion: 14}},
		{ID: 3, Status: &replicaapi.Status{Build: newer, ClusterVersion: 14}},
		{ID: 4},
	}})
	const want = `version 1.1.0 (commit 0123456789ab with changes): replicas 1, 3
version 1.0.0 (commit fedcba987654): replica 2
cluster version: 14; 15 takes effect when all members support it
`
	if got := textOf(out.lines, Fact); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
