package consensus

import (
	"testing"
	"time"
)

func TestReconfirm(t *testing.T) {
	start := func(t *testing.T) *stage {
		s := newStage(t, 3, calmFabric(), func(int) Config { return smallConfig() })
		s.silent = true
		s.startAll()
		s.must("1 leads", 5*time.Millisecond, func() bool { return s.leads(1, 2) })
		s.run(200 * time.Microsecond)
		s.propose(1, "first")
		s.run(200 * time.Microsecond)
		return s
	}
	confirms := func(s *stage, id int) bool {
		round := s.nodes[id].Reconfirm()
		return s.until(5*time.Millisecond, func() bool { return s.nodes[id].Reconfirmed(round) })
	}
	t.Run("a majority is enough, and the log does not grow", func(t *testing.T) {
		s := start(t)
		s.cut(1, 3)
		end := s.nodes[1].Written()
		for range 3 * opsPerPair {
			if !confirms(s, 1) {
				t.Fatal("the leader is not confirmed")
			}
		}
		if s.nodes[1].Written() != end || confirms(s, 2) {
			t.Errorf("the log has grown by %d bytes, or a follower is confirmed", s.nodes[1].Written()-end)
		}
	})
	t.Run("an earlier round proves nothing", func(t *testing.T) {
		s := start(t)
		confirms(s, 1)
		s.cut(1, 2)
		s.cut(1, 3)
		if confirms(s, 1) {
			t.Error("a leader without followers is confirmed")
		}
	})
	t.Run("a leader was replaced while it stood still", func(t *testing.T) {
		s := start(t)
		s.asleep[1] = true
		s.must("2 leads", 50*time.Millisecond, s.nodes[2].Leading)
		if !s.nodes[1].Leading() || confirms(s, 1) {
			t.Error("it should believe that it leads, and not be confirmed")
		}
	})
	t.Run("members without a vote do not count", func(t *testing.T) {
		s := withNonVoters(t, 0)
		s.cut(3, 4)
		s.cut(3, 5)
		if confirms(s, 3) {
			t.Error("the leader is confirmed by members without a vote")
		}
	})
}
