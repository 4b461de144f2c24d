package consensus

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"exchange/rdmaio"
)

// withNonVoters starts the non-voters 1 and 2, and the voters 3, 4 and 5. Replica 3 leads.
func withNonVoters(t *testing.T, copies int) *stage {
	s := newStage(t, 5, calmFabric(), func(int) Config {
		c := smallConfig()
		c.NonVoters, c.DiskCopies = []rdmaio.NodeID{1, 2}, copies
		return c
	})
	s.silent = true
	s.startAll()
	s.must("3 writes to all", 5*time.Millisecond, func() bool { return s.writes(3, 1) && s.writes(3, 2) && s.writes(3, 4) && s.writes(3, 5) })
	s.run(200 * time.Microsecond)
	return s
}

func (s *stage) writes(leader, to int) bool {
	_, ok := s.nodes[leader].Writes(rdmaio.NodeID(to))
	return ok
}

// catchUp runs until a member has all entries, and installs the leader's state whenever the member
// needs a snapshot.
func (s *stage) catchUp(id, leader int) {
	s.t.Helper()
	s.must("it catches up", 20*time.Millisecond, func() bool {
		if at := s.nodes[leader].applied; s.nodes[id].empty && s.nodes[id].InstallSnapshot(at) == nil {
			s.states[id] = at
		}
		return s.writes(leader, id) && s.states[id] == s.states[leader] && s.nodes[id].role == Follower
	})
}

func TestANonVoterDecidesNothing(t *testing.T) {
	s := withNonVoters(t, 0)
	s.cut(3, 4)
	s.cut(3, 5)
	s.cut(4, 5)
	at := s.propose(3, "only for 1, 2 and 3")
	s.run(5 * time.Millisecond)
	for id := 1; id <= 5; id++ {
		if s.states[id].Index >= at.Index {
			t.Errorf("replica %d has an entry that was decided without a majority", id)
		}
	}
	for id := 1; id <= 2; id++ {
		if st := s.nodes[id].Status(); st.Voter || st.Counters.Elections != 0 {
			t.Errorf("replica %d: %+v", id, st)
		}
	}
}

func TestVotersNeedNoNonVoter(t *testing.T) {
	s := withNonVoters(t, 0)
	if err := s.nodes[3].HandOver(1); err != ErrNoSuccessor {
		t.Errorf("hand-over to 1: %v", err)
	}
	s.crash(1)
	s.asleep[2] = true
	s.crash(3)
	s.must("4 leads", 5*time.Millisecond, func() bool { return s.leads(4, 1) })
	at := s.propose(4, "two of five members run")
	s.must("decided", time.Millisecond, func() bool { return s.states[5] == at })
	s.start(1)
	s.asleep[2] = false
	s.catchUp(1, 4)
	s.catchUp(2, 4)
	if s.nodes[1].Votes() {
		t.Error("1 votes after its restart")
	}
}

func TestTheDiskOfANonVoterDoesNotCount(t *testing.T) {
	s := withNonVoters(t, 2)
	at := s.propose(3, "entry")
	s.run(200 * time.Microsecond)
	for id := 1; id <= 3; id++ {
		s.nodes[id].SetStored(at.Index)
	}
	s.run(time.Millisecond)
	if s.nodes[3].Durable() != 0 || s.nodes[3].Stored(1) != at.Index {
		t.Errorf("entry %d is durable on the disk of one voter", s.nodes[3].Durable())
	}
	s.nodes[4].SetStored(at.Index)
	s.nodes[3].SetReleased(at.Index)
	s.must("1 knows", time.Millisecond, func() bool { return s.nodes[1].Durable() == at.Index && s.nodes[1].Released() == at.Index })
}

// A non-voter revokes the leader's write permission. The leader must only stop writing to that
// member, and keep leading. A busy leader notices the revocation from a denied WRITE, and an idle
// leader from the status that the non-voter publishes.
func TestANonVotersRefusalDeposesNobody(t *testing.T) {
	for _, idle := range []bool{false, true} {
		s := withNonVoters(t, 0)
		s.nodes[1].revoke(0)
		if !idle {
			s.propose(3, "refused by 1")
		}
		s.run(time.Millisecond)
		if c := s.nodes[3].stats; c.StepDowns != 0 || c.Dropped != 1 {
			t.Fatalf("idle %v: the leader stepped down %d times, and dropped %d members", idle, c.StepDowns, c.Dropped)
		}
		s.propose(3, "for all")
		s.catchUp(1, 3)
	}
}

// Whatever happens to a non-voter, the leader must be able to accept a new entry after every Poll.
func TestANonVoterDelaysNothing(t *testing.T) {
	for name, fault := range map[string]func(s *stage, on bool){
		"stalled":          func(s *stage, on bool) { s.asleep[1] = on },
		"slow application": func(s *stage, on bool) { s.holds[1] = on },
		"slow link":        func(s *stage, on bool) { s.net.SetDelay(3, 1, map[bool]int64{true: 900_000}[on]) },
		"restarted": func(s *stage, on bool) {
			if on {
				s.crash(1)
			} else {
				s.start(1)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withNonVoters(t, 0)
			number := s.nodes[3].Epoch()
			for i := range 3000 {
				if i%1000 == 0 && i < 2000 {
					fault(s, i == 0)
				}
				if at := s.nodes[3].applied; s.nodes[1] != nil && s.nodes[1].empty && s.nodes[1].InstallSnapshot(at) == nil {
					s.states[1] = at
				}
				if _, err := s.nodes[3].Propose(fmt.Append(nil, i)); err != nil {
					t.Fatalf("entry %d had to wait: %v", i, err)
				}
				s.turn()
			}
			if !s.writes(3, 1) || s.nodes[3].Epoch() != number {
				t.Errorf("under load 1 did not catch up, or it took a new proposal number\n%s", s.statuses())
			}
			s.catchUp(1, 3)
		})
	}
}

// A distant member of a busy cluster is always too far behind to count as caught up by its lag
// alone (admissionLag). It must still be admitted, and be able to become a voter.
func TestAFarMemberOfABusyClusterCatchesUpAndGetsASeat(t *testing.T) {
	const delay = 400_000
	s := newStage(t, 4, calmFabric(), func(int) Config {
		c := smallConfig()
		c.NonVoters, c.LogBytes, c.WindowBytes, c.HeartbeatInterval = []rdmaio.NodeID{4}, 1<<22, 1<<16, 4*delay
		return c
	})
	s.silent = true
	for id := rdmaio.NodeID(1); id <= 3; id++ {
		s.net.SetDelay(id, 4, delay)
		s.net.SetDelay(4, id, delay)
		s.start(int(id))
	}
	s.must("1 leads", time.Second, func() bool { return s.leads(1, 2) })
	s.run(delay)
	leader, far := s.nodes[1], s.nodes[1].byID[4]
	refused := 0
	busyUntil := func(what string, so func() bool) {
		t.Helper()
		s.must(what, 100*delay, func() bool {
			if _, err := leader.Propose(make([]byte, 400)); err != nil {
				refused++
			}
			return so()
		})
	}
	s.starts[4]++ // make this start a restart, so that replica 4 must catch up before it is admitted
	s.start(4)
	if err := s.nodes[4].InstallSnapshot(leader.applied); err != nil {
		t.Fatal(err)
	}
	busyUntil("4 follows", func() bool { return s.nodes[4].role == Follower })
	if lacks := leader.lead.end.Offset - far.acked; lacks <= admissionLag || refused > 0 {
		t.Fatalf("4 lacks only %d bytes, or %d entries had to wait for it", lacks, refused)
	}
	busyUntil("4 may get a seat", func() bool {
		_, err := leader.ProposeChange([]byte("4 votes"), leader.seats.With(4))
		return err == nil
	})
	if waited := int64(refused) * s.step; waited > (admissionTrips+1)*2*delay {
		t.Errorf("entries waited for %d ns", waited)
	}
}

// A handover succeeds even if a round trip to the other site is longer than the failure timeout.
func TestAHandOverReachesAnotherSite(t *testing.T) {
	const delay = 600_000
	s := newStage(t, 3, calmFabric(), func(int) Config { return smallConfig() })
	for id := rdmaio.NodeID(2); id <= 3; id++ {
		s.net.SetDelay(1, id, delay)
		s.net.SetDelay(id, 1, delay)
	}
	s.startAll()
	s.must("2 leads, because 1 answers too late at first", time.Second, func() bool { return s.leads(2, 2) })
	s.run(10 * delay)
	if err := s.nodes[2].HandOver(1); err != nil {
		t.Fatal(err)
	}
	s.must("1 leads", 20*delay, func() bool { return s.leads(1, 2) })
	s.run(10 * delay)
	at := s.propose(1, "in flight")
	elections := s.nodes[1].stats.Elections + s.nodes[2].stats.Elections
	if err := s.nodes[1].HandOver(3); err != nil {
		t.Fatal(err)
	}
	s.must("3 leads", 20*delay, func() bool { return s.leads(3, 2) && s.states[3].Index >= at.Index })
	if now := s.nodes[1].stats.Elections + s.nodes[2].stats.Elections; now != elections {
		t.Errorf("other replicas began %d elections\n%s", now-elections, s.told())
	}
}

// A non-voter follows the voters to a new leader, although the old leader still looks alive to it.
func TestANonVoterFollowsTheVoters(t *testing.T) {
	s := newStage(t, 4, calmFabric(), func(id int) Config {
		c := smallConfig()
		c.NonVoters = []rdmaio.NodeID{4}
		if id == 4 {
			c.HeartbeatInterval = int64(time.Second)
		}
		return c
	})
	s.startAll()
	s.must("1 leads", 5*time.Millisecond, func() bool { return s.leads(1, 2) && s.writes(1, 4) })
	s.nodes[4].readRecord(s.nodes[4].byID[1])
	s.run(100 * time.Microsecond)
	s.asleep[1] = true
	s.must("2 writes to 4", 5*time.Millisecond, func() bool { return s.writes(2, 4) })
}

// The replicas disagree about who the voters are. Replica 3 could complete a majority both for
// replica 1 (voters 1, 2, 3) and for replica 4 (voters 3, 4, 5). Two leaders must not result.
func TestOtherSeatsGiveNoSecondMajority(t *testing.T) {
	s := newStage(t, 5, calmFabric(), func(id int) Config {
		c := smallConfig()
		c.NonVoters = []rdmaio.NodeID{4, 5}
		if id == 4 {
			c.NonVoters = []rdmaio.NodeID{1, 2}
		} else if id == 5 {
			c.NonVoters = nil
		}
		return c
	})
	for _, a := range []int{1, 2} {
		for _, b := range []int{3, 4, 5} {
			s.cut(a, b)
		}
	}
	s.startAll()
	for range 3000 {
		s.turn()
		for id := 3; id <= 5; id++ {
			if s.nodes[id].Leading() && s.nodes[1].Leading() {
				t.Fatalf("1 and %d lead at once", id)
			}
		}
	}
	if told := s.told(); !s.nodes[1].Leading() || !strings.Contains(told, "its voters are 3, 4, 5, and this replica's are 1, 2, 3") {
		t.Errorf("%s%s", told, s.statuses())
	}
}

// A non-voter that remains from an earlier cluster has another log, so the leader must not write to
// it.
func TestANonVoterOfAnEarlierClusterIsNotAttached(t *testing.T) {
	s := withNonVoters(t, 0)
	s.propose(3, "one")
	at := s.propose(3, "two")
	s.run(200 * time.Microsecond)
	leader, p := s.nodes[3], &peer{}
	for _, c := range []struct {
		fuo, chain uint64
		want       bool
	}{{0, 0, true}, {at.Offset, uint64(at.Chain), true}, {at.Offset, 1, false}, {align, 1, false}, {at.Offset + align, 0, false}} {
		p.published.fuo, p.published.chain = c.fuo, c.chain
		if leader.continues(p) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
