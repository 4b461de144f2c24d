package consensus

import (
	"strings"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// begun is the position at which the logs of these tests begin. It is deliberately not at the start
// of the ring buffer.
var begun = Position{Index: 1000, Offset: 777 * align, Chain: 4711}

// If all members begin with the application's state at Config.Start, the log continues after that
// position. A learner gets the later entries from the leader's log if that log still has them.
// Otherwise the learner needs a newer state.
func TestALogBeginsAtAState(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.Start, c.CommitPush = begun, 10_000 })
	if at := s.propose(1, "first"); at.Index != begun.Index+1 {
		t.Fatalf("the first entry has index %d", at.Index)
	}
	s.run(100 * time.Microsecond)
	s.crash(3)
	s.propose(1, "second")
	s.run(100 * time.Microsecond)
	s.start(3) // replica 3 restarts as a learner, with the application's state as of Config.Start
	s.must("3 is a voter", 5*time.Millisecond, func() bool { return s.nodes[3].voter })
	if s.states[3].Index != begun.Index+2 {
		t.Errorf("replica 3 is at %+v", s.states[3])
	}
	s.crash(1)
	s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 1) && !s.nodes[2].lead.draining })
	s.silent = true
	for range 2 * s.nodes[2].cfg.LogBytes / 512 { // about two laps of the log
		for {
			if _, err := s.nodes[2].Propose([]byte(strings.Repeat("x", 500))); err == nil {
				break
			}
			s.turn()
		}
	}
	s.run(time.Millisecond)
	if s.states[3] != s.states[2] {
		t.Errorf("replica 3 is at %+v, its leader at %+v", s.states[3], s.states[2])
	}
	s.start(1)
	s.must("1 is told to take a state", 5*time.Millisecond, func() bool { return s.nodes[1].empty })
}

// A log that begins at a later position than 0 survives random faults like any other log.
func TestRandomFromAState(t *testing.T) {
	for seed := uint64(1); seed <= testnet.Share(uint64(8)); seed++ {
		w := emptyWorld(t, 2000+seed, 3+2*int(seed%2), 0)
		w.begins, w.copies = begun, int(seed%3)
		w.startAll()
		w.live()
	}
}
