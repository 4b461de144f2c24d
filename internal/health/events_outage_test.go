package health

import (
	"testing"
	"time"

	"exchange/internal/replicaapi"
)

// No change of leader is counted as a death if the cluster has lost its majority in between. The
// event must still not read like a switchover.
func TestANewLeaderAfterAnOutage(t *testing.T) {
	var log EventLog
	note := func(leader int, majority bool) string {
		events := log.Note(&replicaapi.Status{ID: 3, Role: "follower", Leader: leader, Majority: majority}, time.Unix(1, 0))
		return events[len(events)-1].Text
	}
	note(2, true)
	note(0, false)
	note(0, true)
	if got, want := note(1, true), "replica 1 became the leader after replica 2 and a loss of the majority"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := note(2, true), "replica 2 became the leader after replica 1"; got != want {
		t.Errorf("the next change: got %q, want %q", got, want)
	}
}
