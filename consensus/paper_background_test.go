package consensus

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"exchange/rdmaio"
)

// This file tests the Mu paper's claims about the background plane, which handles elections,
// permissions and log recycling (section 5).

// Section 3.1: each of the two planes has its own connections and memory. Any peer may write the
// background region at any time, but cannot reach the log through it. Only the replica with write
// permission can WRITE the log.
func TestPaperTwoPlanes(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	for id := 2; id <= 3; id++ {
		for _, p := range s.nodes[id].peers {
			if p.background.RemoteSize() != backgroundSize || p.background.Access() != rdmaio.RemoteRead|rdmaio.RemoteWrite {
				t.Errorf("replica %d, peer %d: background region of %d bytes, access %d", id, p.id, p.background.RemoteSize(), p.background.Access())
			}
			want := rdmaio.RemoteRead
			if p.id == 1 {
				want |= rdmaio.RemoteWrite
			}
			if p.log.Access() != want {
				t.Errorf("replica %d lets %d do %d to its log, want %d", id, p.id, p.log.Access(), want)
			}
		}
	}
	// Replica 2 WRITEs into the log of replica 3 without permission.
	n, p := s.nodes[2], s.nodes[2].byID[3]
	if !n.writeLogWord(p, logStartBytes, 42, op{kind: opSmall}) {
		t.Fatal("not posted")
	}
	s.run(10 * time.Microsecond)
	if load(s.nodes[3].log.ring, 0) != 0 {
		t.Error("written without the right to")
	}
}

// Section 5.1, pull-score: the score is at most 15, and each heartbeat without progress costs a
// point. A peer has failed below 2 points, and is alive again above 6.
func TestPaperPullScore(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.run(2 * time.Millisecond)
	peer := func() PeerStatus { return s.nodes[3].Status().Peers[0] }
	if p := peer(); p.Score != 15 {
		t.Fatalf("score %d of one that lives", p.Score)
	}
	s.asleep[1] = true
	start, interval := s.net.Now(), s.nodes[3].cfg.HeartbeatInterval
	s.run(time.Duration(8 * interval))
	if p := peer(); !p.Alive || p.Score < 8 || p.Score > 10 {
		t.Errorf("after 8 heartbeats: %+v", p)
	}
	s.must("failed", 10*time.Millisecond, func() bool { return !peer().Alive })
	if reads := (s.net.Now() - start) / interval; reads < 13 || reads > 16 {
		t.Errorf("failed after %d READs, want about 14", reads)
	}
	s.run(5 * time.Millisecond)
	if p := peer(); p.Score != 0 {
		t.Errorf("score %d after a long silence", p.Score)
	}
	s.asleep[1] = false
	start = s.net.Now()
	s.must("alive", 10*time.Millisecond, func() bool { return peer().Alive })
	if reads := (s.net.Now() - start) / interval; reads < 7 || reads > 8 {
		t.Errorf("alive again after %d READs, want 7", reads)
	}
}

// Section 5.1: a slow network delays the READs, but does not make a peer look failed. The paper
// waits for each READ, and so cannot tell a slow network from a cut one. Here the timeout follows
// the round trip, which grows to 20 heartbeat intervals.
func TestPaperASlowNetworkIsNoDeath(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	elections := s.nodes[2].stats.Elections
	for _, delay := range []int64{250_000, 500_000} {
		for id := rdmaio.NodeID(2); id <= 3; id++ {
			s.net.SetDelay(1, id, delay)
			s.net.SetDelay(id, 1, delay)
		}
		s.run(25 * time.Millisecond)
	}
	if !s.leads(1, 2) || s.nodes[2].stats.Elections != elections || !s.nodes[2].byID[1].alive {
		t.Errorf("taken for dead:\n%s", s.statuses())
	}
}

// Section 5.1, fate sharing: the loop that replicates also raises the heartbeat counter. If the
// loop hangs, the counter stops, although the replica's memory can still be read.
func TestPaperFateSharing(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.asleep[1] = true
	counter := load(s.nodes[1].background, wordCounter)
	s.must("another leads", 5*time.Millisecond, func() bool { return s.nodes[2].Leading() })
	if now := load(s.nodes[1].background, wordCounter); now != counter {
		t.Errorf("the counter of one that stands still went from %d to %d", counter, now)
	}
	if s.nodes[2].byID[1].background.State() != rdmaio.StateReady {
		t.Error("its memory did not answer")
	}
}

// Section 5.2: at most one replica may write a log. The owner revokes the old permission before it
// grants the next, and the old holder's WRITEs then fail. The test pauses and wakes the leader
// fifty times, and the paused leader proposes before and after it is deposed.
func TestPaperOneWriterPerLog(t *testing.T) {
	s, m := metered(t, 3, calmFabric(), nil)
	m[1].rights, m[2].rights, m[3].rights = nil, nil, nil
	writes := map[[2]int]bool{}
	for id := 2; id <= 3; id++ {
		writes[[2]int{id, 1}] = true
	}
	for round := range 50 {
		leader := 0
		s.must("a leader", 20*time.Millisecond, func() bool {
			for id := 1; id <= 3; id++ {
				if n := s.nodes[id]; n.Leading() && !n.lead.draining {
					leader = id
				}
			}
			return leader != 0
		})
		_, _ = s.nodes[leader].Propose([]byte(fmt.Sprint("on its way ", round)))
		s.asleep[leader] = true
		s.must("another leader", 20*time.Millisecond, func() bool {
			for id := 1; id <= 3; id++ {
				if id != leader && s.nodes[id].Leading() {
					return true
				}
			}
			return false
		})
		_, _ = s.nodes[leader].Propose([]byte(fmt.Sprint("stale ", round)))
		s.asleep[leader] = false
		s.run(500 * time.Microsecond)
	}
	denied := uint64(0)
	for owner := 1; owner <= 3; owner++ {
		denied += s.nodes[owner].stats.Denied
		for _, r := range m[owner].rights {
			if r.pd != logPD {
				continue
			}
			writes[[2]int{owner, int(r.peer)}] = r.access&rdmaio.RemoteWrite != 0
			holders := 0
			for peer := 1; peer <= 3; peer++ {
				if writes[[2]int{owner, peer}] {
					holders++
				}
			}
			if holders > 1 {
				t.Fatalf("%d replicas may write the log of %d", holders, owner)
			}
		}
	}
	if denied == 0 {
		t.Error("no stale WRITE was denied: the situation did not come about")
	}
}

// Section 5.2, the permission request array: the owner of a log answers requests one at a time, in
// the order of the requesters' ids.
func TestPaperRequestsInOrderOfIDs(t *testing.T) {
	s, m := metered(t, 5, calmFabric(), nil)
	owner := s.nodes[5]
	owner.holder = 0
	if err := owner.byID[1].log.ModifyAccess(rdmaio.RemoteRead); err != nil {
		t.Fatal(err)
	}
	m[5].rights = nil
	for _, asker := range []rdmaio.NodeID{4, 2, 3} {
		store(owner.background, requestAt(asker), owner.served[asker]+1)
	}
	var order []rdmaio.NodeID
	for range 10 {
		owner.now += owner.cfg.HeartbeatInterval
		owner.servePermissions()
	}
	for _, r := range m[5].rights {
		if r.pd == logPD && r.access&rdmaio.RemoteWrite != 0 {
			order = append(order, r.peer)
		}
	}
	if fmt.Sprint(order) != "[2 3 4]" {
		t.Errorf("granted in the order %v, want [2 3 4]", order)
	}
}

// Section 5.3, log recycling: the leader overwrites no entry that a confirmed follower has not
// applied. It reuses the space as soon as all of them have applied the entries.
func TestPaperRecycling(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.MaxLogPin, c.CommitPush = int64(time.Hour), 10_000 })
	s.holds[3] = true
	first := s.propose(1, "the first entry")
	s.run(100 * time.Microsecond)
	before := bytes.Clone(s.nodes[3].log.at(0)[:first.Offset])
	busy := 0
	for k := 0; busy < 100; k++ {
		if k > 10_000 {
			t.Fatal("never busy: entries that were not applied must have been written over")
		}
		if _, err := s.nodes[1].Propose(make([]byte, 100)); err == ErrBusy {
			busy++
			s.turn()
		} else if err != nil {
			t.Fatal(err)
		}
	}
	n := s.nodes[1]
	if used := n.lead.end.Offset; used > uint64(n.cfg.LogBytes) || used < uint64(n.cfg.LogBytes)/2 {
		t.Errorf("%d bytes of a log of %d used", used, n.cfg.LogBytes)
	}
	if !bytes.Equal(before, s.nodes[3].log.at(0)[:first.Offset]) {
		t.Error("an entry that replica 3 has not applied was written over")
	}
	s.holds[3] = false
	for done := 0; done < 1000; {
		if _, err := n.Propose(make([]byte, 100)); err == nil {
			done++
		} else {
			s.turn()
		}
	}
	s.run(100 * time.Microsecond)
	if laps := n.fuo.Offset / uint64(n.cfg.LogBytes); laps < 5 || s.states[3].Index != s.states[1].Index {
		t.Errorf("%d laps, applied %v", laps, s.states[1:])
	}
}

// Section 5.3: a new leader must not adopt an entry from an earlier lap of the ring buffer. The
// paper zeroes recycled memory for this. Here each entry has its absolute offset instead.
func TestPaperAnEarlierLapIsEmpty(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.CommitPush = 10_000 })
	for done := 0; done < 777; {
		if _, err := s.nodes[1].Propose(make([]byte, 80)); err == nil {
			done++
		} else {
			s.turn()
		}
	}
	s.run(100 * time.Microsecond)
	s.crash(1)
	s.must("2 leads", 10*time.Millisecond, func() bool { return s.nodes[2].Leading() })
	if n := s.nodes[2]; n.lead.end.Index != 777 || n.stats.Adopted != 0 {
		t.Errorf("leads with its end at %d, %d entries adopted: want 777 and none", n.lead.end.Index, n.stats.Adopted)
	}
}

// Section 5.2: a grant may arrive late, when the owner has already revoked it. The candidate
// may lead on that grant, but its WRITE is denied, and it has to ask again.
func TestPaperALateAnswerCommitsNothing(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.crash(1)
	s.must("2 asks", 5*time.Millisecond, func() bool { return s.nodes[2].role == Candidate && s.nodes[2].byID[3].asked != 0 })
	s.net.SetDelay(3, 2, 20_000)
	owner := s.nodes[3]
	s.must("3 grants", time.Millisecond, func() bool { return owner.holder == 2 })
	if !owner.revoke(3) { // replica 3 takes its log back before replica 2 has the answer
		t.Fatal("not revoked")
	}
	store(owner.background, wordHolder, 0)
	s.asleep[3] = true
	s.must("2 leads on the late answer", time.Millisecond, s.nodes[2].Leading)
	s.propose(2, "without permission")
	s.run(200 * time.Microsecond)
	if s.nodes[2].Leading() || s.states[2].Index != 0 {
		t.Errorf("the late answer was believed:\n%s", s.statuses())
	}
	s.asleep[3] = false
	s.must("2 leads after asking again", 5*time.Millisecond, func() bool { return s.nodes[2].Leading() })
}
