package consensus

import (
	"fmt"
	"testing"
	"time"

	"exchange/internal/testnet"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

const (
	oneWay   = 500 * time.Microsecond // the delay of a distant link
	syncTime = 300 * time.Microsecond
)

// withDisks sets what package replica sets if a majority of three must store each entry.
func withDisks(c *Config) { c.DiskCopies, c.CommitPush = 2, 1 }

// distant returns a cluster whose links each take exactly oneWay, and whose entries need the disks
// of a majority. It has no heartbeats, because their WRITEs would share the links.
func distant(t *testing.T, size int, overtaking float64) (*stage, []*meter) {
	t.Helper()
	s, meters := metered(t, size, sim.Config{Overtaking: overtaking, RetryTime: int64(time.Second)}, func(c *Config) {
		withDisks(c)
		c.DiskCopies, c.HeartbeatInterval = size/2+1, int64(time.Hour)
		c.LogBytes, c.WindowBytes = 1<<16, 1<<14
	})
	s.run(100 * time.Microsecond)
	for from := range rdmaio.NodeID(size) {
		for to := range rdmaio.NodeID(size) {
			s.net.SetDelay(from+1, to+1, int64(oneWay))
		}
	}
	for _, m := range meters[1:] {
		m.posts = m.posts[:0]
	}
	return s, meters
}

// untilDurable proposes an entry at replica 1, and returns the time until Durable covers it there.
// Each replica has the entry on its disk syncTime after it has applied the entry.
func (s *stage) untilDurable() time.Duration {
	s.t.Helper()
	began, at := s.net.Now(), s.propose(1, "order")
	syncing := make([]bool, s.size+1)
	s.must("it is durable", 20*oneWay, func() bool {
		for id := 1; id <= s.size; id++ {
			if !syncing[id] && s.states[id] == at {
				syncing[id] = true
				s.net.Schedule(s.net.Now()+int64(syncTime), func() { s.nodes[id].SetStored(at.Index) })
			}
		}
		return s.nodes[1].Durable() >= at.Index
	})
	return time.Duration(s.net.Now() - began)
}

// An entry is durable after one sync and one round trip if it is committed early. Otherwise it
// takes two round trips.
func TestRoundTripsUntilDurable(t *testing.T) {
	for _, c := range []struct {
		name       string
		voters     int
		overtaking float64
		trips      time.Duration
	}{
		{"three voters", 3, 0, 1},
		{"WRITEs in any order", 3, 1e-9, 2},
		{"five voters", 5, 0, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := distant(t, c.voters, c.overtaking)
			for range 3 {
				// The remainder is the time between the Polls.
				rest := s.untilDurable() - syncTime - c.trips*2*oneWay
				if rest < 0 || rest > oneWay/10 {
					t.Errorf("it took %v more than a sync and %d round trips", rest, c.trips)
				}
				s.run(4 * oneWay)
			}
		})
	}
}

func commitWords(to rdmaio.NodeID) func(posted) bool {
	return func(p posted) bool { return p.peer == to && onLog(rdmaio.Write)(p) && p.offset == wordCommit }
}

// Propose posts the commit offset directly behind the entry. It replaces the offset that an idle
// leader would write later.
func TestAnEarlyCommitCostsNoWrite(t *testing.T) {
	s, meters := distant(t, 3, 0)
	s.propose(1, "order")
	atOnce := meters[1].count(commitWords(2))
	s.run(8 * oneWay)
	if all := meters[1].count(commitWords(2)); atOnce != 1 || all != 1 {
		t.Errorf("%d commit offsets were posted by Propose, and %d in all", atOnce, all)
	}
}

func TestNoEarlyCommitUnlessAnswersWaitForAFollowersDisk(t *testing.T) {
	s, meters := distant(t, 3, 0)
	for copies, want := range []int{0, 0, 1} {
		s.nodes[1].SetDiskCopies(copies, 0)
		meters[1].posts = nil
		s.propose(1, "order")
		if got := meters[1].count(commitWords(2)); got != want {
			t.Errorf("%d early commit offsets with %d disk copies", got, copies)
		}
		s.run(4 * oneWay)
	}
}

// Early commit offsets take at most a quarter of the send queue. The entries that did not fit are
// sent by a later Poll, and are committed early then.
func TestEarlyCommitsUnderLoad(t *testing.T) {
	s, meters := distant(t, 3, 0)
	var last Position
	for range 2 * opsPerPair {
		last = s.propose(1, "order")
	}
	if words := meters[1].count(commitWords(2)); words > opsPerPair/4 {
		t.Errorf("%d of %d places in the queue have commit offsets", words, opsPerPair)
	}
	s.run(3*oneWay + oneWay/2)
	if s.states[2] != last || s.states[1] == last {
		t.Errorf("the followers should have all entries before the leader:\n%s", s.statuses())
	}
	s.run(oneWay)
	if s.states[1] != last {
		t.Errorf("the leader lacks entries:\n%s", s.statuses())
	}
}

// Replica 2 gets an entry from replica 1, while the other three commit another entry there.
func TestTwoOfFiveCommitNothingEarly(t *testing.T) {
	s, _ := metered(t, 5, calmFabric(), withDisks)
	for id := 3; id <= 5; id++ {
		s.cut(1, id)
		s.cut(2, id)
	}
	s.propose(1, "at 1 and 2 only")
	s.must("3 leads", 20*time.Millisecond, func() bool { return s.leads(3, 2) })
	at := s.propose(3, "at 3, 4 and 5")
	s.must("3 commits", time.Millisecond, func() bool { return s.states[3] == at })
}

// The non-voters get an entry from replica 3, while the other voters commit another entry there.
func TestANonVoterCommitsNothingEarly(t *testing.T) {
	s := withNonVoters(t, 2)
	for id := 1; id <= 3; id++ {
		s.cut(id, 4)
		s.cut(id, 5)
	}
	s.propose(3, "at 1, 2 and 3 only")
	s.must("4 leads", 20*time.Millisecond, func() bool { return s.leads(4, 1) })
	at := s.propose(4, "at 4 and 5")
	s.must("4 commits", time.Millisecond, func() bool { return s.states[4] == at })
}

// On a transport that reorders WRITEs, an early commit offset could reach replica 2 without its
// entry. Replica 1 then loses the entry. Replica 2 leads, and proposes an equal entry that reaches
// no other log. The old offset would commit that entry, while the other two commit another.
func TestNoEarlyCommitIfWritesOvertake(t *testing.T) {
	for seed := uint64(1); seed <= 10; seed++ {
		fabric := calmFabric()
		fabric.Seed, fabric.Overtaking = seed, 0.9
		s, _ := metered(t, 3, fabric, withDisks)
		s.run(100 * time.Microsecond)
		s.cut(1, 3)
		s.propose(1, "equal")
		for arrived := false; !arrived && s.net.Step(); {
			_, arrived = s.nodes[2].Holds(Position{})
			arrived = arrived || load(s.nodes[2].log.region, wordCommit) != 0
		}
		s.cut(1, 2)
		s.crash(1)
		s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 1) })
		s.net.HealAll()
		s.start(1)
		s.catchUp(1, 2)
		s.must("1 votes", 20*time.Millisecond, func() bool { return s.leads(2, 2) && !s.nodes[2].lead.draining })
		s.cut(2, 1)
		s.cut(2, 3)
		s.propose(2, "equal")
		s.must("1 leads", 20*time.Millisecond, func() bool { return s.leads(1, 1) && !s.nodes[2].Leading() })
		at := s.propose(1, "another")
		s.must("1 commits", time.Millisecond, func() bool { return s.states[1] == at })
	}
}

// The leader removes the other of two voters, and the completion of that entry is lost. The removed
// voter stops when it learns of the commit, so it must not learn of it before the leader.
func TestAChangeIsNotCommittedEarly(t *testing.T) {
	s, _ := metered(t, 2, calmFabric(), func(c *Config) {
		withDisks(c)
		c.Version = 1
	})
	s.propose(1, "first")
	s.run(100 * time.Microsecond)
	s.nodes[1].SetStored(1)
	s.nodes[2].SetStored(1)
	s.run(100 * time.Microsecond)
	s.net.PartitionOneWay(2, 1)
	if _, err := s.nodes[1].ProposeChange([]byte{0b01}, 0b01); err != nil {
		t.Fatal(err)
	}
	s.run(100 * time.Microsecond)
	if _, removed := s.nodes[2].DecidedChange(); removed {
		s.crash(2)
	}
	s.net.HealAll()
	s.must("the remaining voter commits the change", 20*time.Millisecond, func() bool {
		_, committed := s.nodes[1].DecidedChange()
		return committed
	})
}

// A follower may answer a client as soon as it has applied an entry, for example if that entry
// lowers the durability policy. A read that begins at the leader afterwards must show the entry.
func TestAReadShowsWhatWasCommittedEarly(t *testing.T) {
	// read reconfirms replica 1. Its Polls are rare, so that Reconfirmed finds the completions.
	read := func(s *stage, at Position) {
		s.t.Helper()
		n := s.nodes[1]
		s.asleep[1] = true
		s.must("2 applies the entry", 2*oneWay, func() bool { return s.states[2] == at })
		round := n.Reconfirm()
		confirmed := func() bool {
			done := n.Reconfirmed(round)
			if p := n.byID[3]; p.pushed > p.sent {
				s.t.Fatalf("the commit offset %d was posted before its entries", p.pushed)
			}
			return done
		}
		if !s.until(8*oneWay, confirmed) {
			s.asleep[1] = false
			s.must("1 is confirmed", 8*oneWay, confirmed)
		}
		if n.Decided() != at {
			s.t.Errorf("the read shows entry %d, and replica 2 has applied entry %d", n.Decided().Index, at.Index)
		}
	}
	t.Run("its completion comes with the confirmation", func(t *testing.T) {
		s, _ := distant(t, 3, 0)
		read(s, s.propose(1, "order"))
	})
	t.Run("the follower that confirms lacks it", func(t *testing.T) {
		s, _ := distant(t, 3, 0)
		s.net.SetDelay(1, 2, 0)
		s.net.SetDelay(2, 1, 0)
		for !s.nodes[1].byID[3].logOps.full() {
			s.propose(1, "earlier order")
			s.turn()
		}
		s.turn()
		s.net.PartitionOneWay(2, 1)
		read(s, s.propose(1, "order"))
	})
}

// A read writes the leader's own commit offset. That must not delay an entry in flight.
func TestAReadKeepsAnEarlyCommit(t *testing.T) {
	s, _ := distant(t, 3, 0)
	at := s.propose(1, "order")
	s.nodes[1].Reconfirmed(s.nodes[1].Reconfirm())
	s.asleep[1] = true
	s.must("2 applies the entry", 2*oneWay, func() bool { return s.states[2] == at })
}

// countAhead notes whether a follower has committed more than the leader that writes its log. It
// checks that the follower has not passed the end of that leader's log.
func (w *world) countAhead(id int) {
	n := w.nodes[id]
	if n.holder == 0 || n.role == Leader {
		return
	}
	l := w.nodes[n.holder]
	end, writes := l.Writes(rdmaio.NodeID(id))
	if !writes || !w.alive[n.holder] || n.Epoch() != l.Epoch() || n.fuo.Offset <= l.fuo.Offset {
		return
	}
	if n.fuo.Offset > end {
		w.t.Fatalf("seed %d: replica %d has committed up to %d, and its leader's log ends at %d", w.seed, id, n.fuo.Offset, end)
	}
	w.ahead++
}

// Under random faults, followers are ahead of their leader only where the rule allows that.
func TestRandomEarlyCommits(t *testing.T) {
	for seed := uint64(1); seed <= testnet.Share(uint64(30)); seed++ {
		voters, overtaking := 3, 0.0
		switch seed % 10 {
		case 2:
			voters = 5
		case 3:
			overtaking = 0.3
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := emptyWorld(t, 2000+seed, voters, overtaking)
			w.copies = 2
			w.startAll()
			w.live()
			if early := voters == 3 && overtaking == 0; early != (w.ahead > 0) {
				t.Errorf("%d voters, overtaking %v: a follower was ahead %d times", voters, overtaking, w.ahead)
			}
		})
	}
}
