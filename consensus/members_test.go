package consensus

import (
	"strings"
	"testing"
	"time"
)

// The simulations of package replica and of the exchange test changes of members under faults. The
// tests in this file cover the cases that those simulations cannot show.

// followChanges advances the time, and puts committed changes of members into effect. The first
// byte of a change's payload is the new set of voters.
func (s *stage) followChanges(d time.Duration, each func()) {
	for end := s.net.Now() + int64(d); s.net.Now() < end; s.turn() {
		for _, n := range s.nodes[1:] {
			if n == nil {
				continue
			}
			if e, decided := n.DecidedChange(); decided {
				n.SetVoters(Voters{Seats: Seats(e.Payload[0]), Version: n.voters.Version + 1, Index: e.Index})
			}
		}
		each()
	}
}

func threeWithAnEntry(t *testing.T) *stage {
	s := newStage(t, 3, calmFabric(), func(int) Config { return smallConfig() })
	s.startAll()
	s.must("1 leads", 5*time.Millisecond, func() bool { return s.leads(1, 2) })
	s.run(time.Millisecond)
	s.propose(1, "first")
	s.run(time.Millisecond)
	return s
}

func TestNothingIsProposedBehindAnUndecidedChange(t *testing.T) {
	s := threeWithAnEntry(t)
	n := s.nodes[1]
	if _, err := n.ProposeChange([]byte{0b001}, 0b001); err == nil || !strings.Contains(err.Error(), "one at a time") {
		t.Errorf("two seats at once: %v", err)
	}
	if _, err := n.ProposeChange([]byte{0b011}, 0b011); err != nil {
		t.Fatal(err)
	}
	for range 2 { // first while the change is uncommitted, then while it is not yet in effect
		if _, err := n.Propose([]byte("behind")); err != ErrBusy {
			t.Errorf("an entry behind the change: %v", err)
		}
		s.run(time.Millisecond)
	}
	s.followChanges(time.Millisecond, func() {})
	s.propose(1, "behind")
	if !n.Settled() || n.stats.StepDowns != 0 || s.nodes[3].Votes() {
		t.Errorf("the leader should stay, and 3 have no vote:\n%s", s.statuses())
	}
}

// asEarlierProgram keeps the simulation from polling the node, and returns a function that polls
// the node and clears its flagChangeable. The node then looks like an older program, which does not
// support changes of members.
func (s *stage) asEarlierProgram(id int) func() {
	s.asleep[id] = true
	return func() {
		n := s.nodes[id]
		n.Poll(s.net.Now())
		store(n.background, wordFlags, load(n.background, wordFlags)&^flagChangeable)
	}
}

// A member with an older program gets no entry, and the others continue without it.
func TestAnOlderProgramIsRefused(t *testing.T) {
	s := threeWithAnEntry(t)
	s.crash(3)
	s.run(time.Millisecond)
	n := s.nodes[1]
	if _, err := n.ProposeChange([]byte{0b111}, 0b111); err != nil {
		t.Fatal(err)
	}
	at := s.states[1]
	s.start(3)
	if err := s.nodes[3].InstallSnapshot(at); err != nil {
		t.Fatal(err)
	}
	poll := s.asEarlierProgram(3)
	poll()
	s.followChanges(3*time.Millisecond, poll)
	if _, has := s.nodes[3].Holds(at); has || n.voters.Version != 1 || !strings.Contains(s.told(), "older than release 2.0.0") {
		t.Errorf("the older program has the change: %v\n%s", has, s.statuses())
	}
}
