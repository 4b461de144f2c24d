package consensus

import (
	"strings"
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
	if reason := s.nodes[1].Status().Reason; !strings.HasSuffix(reason, "because its network link fails repeatedly") {
		t.Errorf("the old leader gives the reason %q", reason)
	}
}

// Over TCP, a paused follower answers no READ. Both followers of a busy cluster often pause
// together, because they apply the same entries.
func TestFollowersThatPauseTogetherAreNoFlappingLink(t *testing.T) {
	const pause = 150 * time.Millisecond
	s := patient(t)
	for range 3 {
		for left := pause; left >= 0; left -= time.Millisecond {
			s.net.SetDelay(2, 1, int64(left))
			s.net.SetDelay(3, 1, int64(left))
			s.pause(time.Millisecond, 2, 3)
		}
		s.run(200 * time.Millisecond)
		s.pause(pause, 1)
		s.run(200 * time.Millisecond)
	}
	if handedOver := s.nodes[1].stats.HandedOver; handedOver != 0 || s.runningLeader() != 1 {
		t.Errorf("replica %d leads after %d handovers", s.runningLeader(), handedOver)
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

// restart crashes a follower of replica 1, starts it again, and waits until it votes.
func (s *stage) restart(id int) {
	s.crash(id)
	s.run(100 * time.Millisecond)
	s.start(id)
	if err := s.nodes[id].InstallSnapshot(s.nodes[1].applied); err != nil {
		s.t.Fatal(err)
	}
	s.must("all follow", 2*time.Second, func() bool { return s.leads(1, 2) })
	s.run(100 * time.Millisecond)
}

func TestARestartedFollowerShowsAFlappingLink(t *testing.T) {
	s := patient(t)
	s.restart(2)
	s.flap(1)
	if handedOver := s.nodes[1].stats.HandedOver; handedOver != 1 {
		t.Errorf("replica 1 has handed over %d times, want once", handedOver)
	}
}

func TestTheHandOverOfARestartedReplicaIsNoDeath(t *testing.T) {
	s := patient(t)
	s.restart(2)
	for _, next := range []int{2, 1} {
		if err := s.nodes[s.runningLeader()].HandOver(rdmaio.NodeID(next)); err != nil {
			t.Fatal(err)
		}
		s.must("the successor leads", 2*time.Second, func() bool { return s.leads(next, 2) })
		s.run(100 * time.Millisecond)
	}
	if got := s.nodes[3].countedChanges(); got.Died != 0 || got.HandedOver != 2 {
		t.Errorf("replica 3 counts %+v, want two hand-overs and no death", got)
	}
}
