package consensus

import (
	"testing"
	"time"

	"exchange/rdmaio"
)

// patient returns a cluster that replica 1 leads, with a failure timeout of 280 ms.
func patient(t *testing.T) *stage {
	s := newStage(t, 3, calmFabric(), func(int) Config {
		c := smallConfig()
		c.HeartbeatInterval = int64(20 * time.Millisecond)
		return c
	})
	s.step, s.silent = 200_000, true
	s.startAll()
	s.must("a leader", time.Second, func() bool { return s.leads(1, 2) })
	s.run(100 * time.Millisecond)
	return s
}

// flap delays everything that the replica sends by 150 ms, in two separate periods.
func (s *stage) flap(id int) {
	for _, delay := range []time.Duration{150 * time.Millisecond, 0, 150 * time.Millisecond, 0} {
		for other := 1; other <= s.size; other++ {
			s.net.SetDelay(rdmaio.NodeID(id), rdmaio.NodeID(other), int64(delay))
		}
		s.run(150*time.Millisecond + (150*time.Millisecond-delay)*3)
	}
}

func TestALeaderWhoseLinkFlapsHandsOver(t *testing.T) {
	s := patient(t)
	s.flap(1)
	if leader := s.runningLeader(); leader < 2 || s.nodes[1].stats.HandedOver != 1 {
		t.Errorf("replica %d leads after %d hand-overs", leader, s.nodes[1].stats.HandedOver)
	}
}

func TestOtherDelaysAreNoFlappingLink(t *testing.T) {
	s := patient(t)
	s.flap(2)
	for range 3 {
		s.pause(150*time.Millisecond, 1)
		s.run(200 * time.Millisecond)
	}
	if leader := s.runningLeader(); leader != 1 {
		t.Errorf("replica %d leads", leader)
	}
}
