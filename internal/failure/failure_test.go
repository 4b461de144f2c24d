package failure

import "testing"

// A replica or a command of release 1.2.0 looks for these bytes, also during an upgrade.
func TestCodesStayAsReleased(t *testing.T) {
	for code, released := range map[string]string{
		Starting:     "the replica is starting",
		NotLeader:    "this replica is not the leader; ask the leader",
		NoJournal:    "this replica keeps no journal",
		OtherCluster: "this address belongs to the cluster with the id %s, not to ",
	} {
		if code != released {
			t.Errorf("%q was released as %q", code, released)
		}
	}
}
