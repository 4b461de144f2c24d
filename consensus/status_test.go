package consensus

import (
	"testing"
	"time"
)

// A leader that has stepped down keeps the write permission for a follower's log.
func TestOnlyAReplicaThatSaysSoIsTheLeader(t *testing.T) {
	s, _ := metered(t, 5, calmFabric(), nil)
	follower := s.nodes[2]
	s.must("2 reads that 1 leads", 50*time.Millisecond, func() bool { return follower.Status().Elected })
	s.crash(3)
	s.crash(4)
	s.crash(5)
	s.must("1 steps down", 200*time.Millisecond, func() bool { return s.nodes[1].role == Follower })
	s.run(20 * time.Millisecond)
	if status := follower.Status(); follower.holder != 1 || status.Leader != 0 || status.Elected {
		t.Errorf("the holder is %d, and the leader is %d; elected: %v", follower.holder, status.Leader, status.Elected)
	}
}
