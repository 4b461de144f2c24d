package consensus

import (
	"testing"
	"time"

	"exchange/internal/testnet"
)

// No entry is lost, duplicated or invented, even on a transport that reorders separate WRITEs.
func TestRandomWithOvertaking(t *testing.T) {
	for seed := uint64(1); seed <= testnet.Share(uint64(10)); seed++ {
		runSeed(t, seed, 3+2*int(seed%2), 0.5, false)
	}
}

// In a cluster of five, replica 1 writes an entry that only replica 2 gets. Replica 3 leads next,
// and commits another entry at that position. When replica 3 brings replica 2 up to date, the
// commit offset may arrive before the new entry. Replica 2 must not apply the old entry, although
// that entry is complete.
func TestACommitWordOvertakesItsEntry(t *testing.T) {
	early := 0
	for seed := uint64(1); seed <= 30; seed++ {
		fabric := calmFabric()
		fabric.Seed, fabric.Overtaking = seed, 0.9
		s := newStage(t, 5, fabric, func(int) Config {
			c := smallConfig()
			c.CommitPush = int64(time.Hour)
			return c
		})
		s.startAll()
		s.must("1 leads", 20*time.Millisecond, func() bool { return s.leads(1, 4) && !s.nodes[1].lead.draining })
		for id := 3; id <= 5; id++ {
			s.cut(1, id)
			s.cut(2, id)
		}
		s.propose(1, "at 1 and 2 only")
		s.run(6 * time.Microsecond)
		if n := s.nodes[2]; n.scan.Index != 1 {
			t.Fatalf("seed %d: replica 2 has %d entries", seed, n.scan.Index)
		}
		s.asleep[1], s.asleep[2] = true, true
		s.must("3 leads", 20*time.Millisecond, func() bool { return s.leads(3, 2) })
		at := s.propose(3, "decided at 3, 4 and 5")
		s.must("it is decided", time.Millisecond, func() bool { return s.states[3].Index == at.Index })
		s.crash(1)
		s.net.HealAll()
		s.asleep[2] = false
		s.must("2 has it", 20*time.Millisecond, func() bool {
			if s.nodes[2].CheckCommit() != nil {
				early++
			}
			return s.states[2].Index == at.Index
		})
	}
	if early == 0 {
		t.Error("the word never came first")
	}
}
