package consensus

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"exchange/rdmaio"
)

// This file tests single safety rules of the protocol. Tests of a whole cluster rarely notice that
// such a rule is missing, because other rules usually prevent the damage.

// After several failed attempts to lead, a replica's log has a proposal number that no other
// replica knows. A leader that adds this replica as a follower must take a higher number.
func TestAJoiningPeersNumberIsSurpassed(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.cut(1, 2)
	s.cut(2, 3)
	s.must("1 leads 3", 50*time.Millisecond, func() bool { return s.leads(1, 1) })
	store(s.nodes[2].log.region, wordMinProposal, s.nodes[1].Epoch()>>8<<8+9<<8|2)
	s.run(10 * time.Microsecond)
	s.net.HealAll()
	s.must("2 follows too", 20*time.Millisecond, func() bool { return s.leads(1, 2) })
	s.run(time.Millisecond)
	for id, n := range s.nodes[1:] {
		if n.Err() != nil {
			t.Errorf("replica %d: %v", id+1, n.Err())
		}
	}
}

// A node remembers the last incarnation of a dead peer. A replica that restarts from an old copy of
// its directory needs that number, because its peers refuse a lower incarnation.
func TestIncarnationsOfTheDeadAreKnown(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.crash(3)
	s.start(3)
	s.must("1 meets it again", 20*time.Millisecond, func() bool { return s.nodes[1].Seen(3) == 2 })
	s.crash(3)
	s.must("3 is dead", 20*time.Millisecond, func() bool { return !s.nodes[1].byID[3].alive })
	if seen := s.nodes[1].Seen(3); seen != 2 {
		t.Errorf("the last incarnation was 2, and 1 knows of %d", seen)
	}
}

// If an entry does not fit before the end of the ring buffer, padding (a skip record) fills that
// space. The leader must count those bytes too. The test stops a follower's application just after
// the start of the ring buffer. A leader that ignored the padding would overwrite the unapplied
// entries there.
func TestASkipRecordNeedsRoomToo(t *testing.T) {
	for unread := range 12 {
		s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.MaxLogPin, c.CommitPush = int64(time.Hour), 10_000 })
		s.silent = true
		fill := func(size int) bool {
			for range 200 {
				if _, err := s.nodes[1].Propose([]byte(strings.Repeat("x", size))); err == nil {
					return true
				}
				s.turn()
			}
			return false
		}
		// Fill the ring buffer once with entries of the smallest size, and then add a few more
		// (unread).
		for range s.nodes[1].cfg.LogBytes/align + unread {
			fill(16)
		}
		s.run(200 * time.Microsecond)
		s.holds[2] = true
		for fill(464) { // large entries, until the log is full; one needs padding at the end of the ring buffer
		}
		s.holds[2] = false
		s.run(200 * time.Microsecond)
		if n := s.nodes[2]; n.Err() != nil || s.states[2] != s.states[1] {
			t.Errorf("%d entries into the lap: replica 2 has applied %+v, the leader %+v; %v", unread, s.states[2], s.states[1], n.Err())
		}
	}
}

// The leader lets a restarted replica (a learner) vote again only when no entry is in flight, and
// the learner's log has every proposed entry.
func TestALearnerIsAdmittedWhenAllIsDecided(t *testing.T) {
	admitted := 0
	for start := range 20 {
		s, meters := metered(t, 3, calmFabric(), nil)
		s.crash(3)
		s.must("3 is missed", time.Millisecond, func() bool { return s.leads(1, 1) })
		s.start(3)
		s.run(time.Duration(start) * time.Microsecond)
		if err := s.nodes[3].InstallSnapshot(s.nodes[1].applied); err != nil {
			t.Fatal(err)
		}
		leader := s.nodes[1]
		meters[1].watch = func(p posted) {
			if p.peer != 3 || p.pd != logPD || p.opcode != rdmaio.Write || p.offset != wordAdmitted {
				return
			}
			admitted++
			if its := leader.byID[3]; leader.fuo != leader.lead.end || its.acked != leader.lead.end.Offset {
				t.Errorf("admitted with %d bytes undecided, and %d not in its log", leader.lead.end.Offset-leader.fuo.Offset, leader.lead.end.Offset-its.acked)
			}
		}
		for turns := 0; !s.nodes[3].voter; turns++ {
			if turns == 10_000 {
				t.Fatalf("3 is never admitted\n%s", s.statuses())
			}
			// Propose in every turn, so that an entry is almost always in flight.
			_, _ = leader.Propose(fmt.Appendf(nil, "%d", turns))
			s.turn()
		}
	}
	if admitted == 0 {
		t.Error("no admission was seen")
	}
}

// A peer's grant of write permission arrives late, when the peer has already given the permission
// to another replica. The leader must ask again. If it wrote to the peer, the denied WRITE would
// needlessly end its leadership.
func TestAnOutdatedPermissionIsNotUsed(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	leader, owner := s.nodes[1], s.nodes[3]
	leader.drop(leader.byID[3], "is to be asked again")
	s.asleep[3] = true
	s.must("1 asks 3", time.Millisecond, func() bool {
		return leader.byID[3].asked != 0 && load(owner.background, requestAt(1)) == leader.byID[3].asked
	})
	owner.Poll(s.net.Now()) // replica 3 grants the request and answers
	if owner.holder != 1 {
		t.Fatalf("the log of 3 is held by %d", owner.holder)
	}
	if !owner.revoke(2) || owner.byID[2].log.ModifyAccess(rdmaio.RemoteRead|rdmaio.RemoteWrite) != nil {
		t.Fatal("3 cannot let 2 in")
	}
	owner.holder = 2
	owner.publish()
	elections := leader.stats.StepDowns
	s.run(50 * time.Microsecond)
	s.asleep[3] = false
	s.must("3 follows 1 again", 20*time.Millisecond, func() bool { return s.leads(1, 2) })
	if leader.stats.StepDowns != elections {
		t.Errorf("1 gave up its leadership: %s", s.statuses())
	}
}

// Replica 3 grants write permission to replica 2. The grant arrives, but its WRITE reports a
// failure, so replica 3 takes the request for unanswered. Before it can answer again, it gives the
// permission to replica 1. It must not grant the old request a second time, because replica 2 would
// then continue to write where it had stopped, over the entries of replica 1.
func TestAnAnswerThatArrivedIsNotRepeated(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.asleep[1] = true
	s.cut(1, 2)
	s.step = 200
	s.must("3 lets 2 in", 20*time.Millisecond, func() bool { return s.nodes[3].holder == 2 })
	if !s.net.LoseCompletions(3, 2, backgroundPD) {
		t.Fatal("the answer is not on its way")
	}
	s.step = 2000
	s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 1) })
	s.asleep[2] = true
	s.cut(2, 3)
	s.must("3 learns that its answer may not have arrived", 20*time.Millisecond, func() bool {
		return s.nodes[3].served[2] < load(s.nodes[3].background, requestAt(2))
	})
	if s.nodes[3].holder != 2 {
		t.Fatal("2 has lost the log already")
	}
	s.asleep[1] = false
	s.must("1 leads", 50*time.Millisecond, func() bool { return s.leads(1, 1) && !s.nodes[1].lead.draining })
	at := s.propose(1, "decided by 1 and 3")
	s.must("it is decided", time.Millisecond, func() bool { return s.states[1].Index == at.Index })
	s.crash(1)
	s.net.HealAll()
	s.run(12 * time.Millisecond)
	s.asleep[2] = false
	_, _ = s.nodes[2].Propose([]byte("where 2 stopped"))
	s.must("2 has it", 50*time.Millisecond, func() bool { return s.states[2].Index >= at.Index })
}

// A peer of an older release grants permission and then dies unnoticed, before the candidate has
// read the peer's status. Without that peer, the attempt to lead has no majority. The attempt must
// end, so that the next one can use another peer.
func TestAnAttemptDoesNotWaitForTheDead(t *testing.T) {
	s := newStage(t, 5, calmFabric(), func(int) Config { return smallConfig() })
	s.wrap = func(_ int, p rdmaio.Provider) rdmaio.Provider { return withOlder(p, Seats(0).With(3)) }
	s.startAll()
	s.must("a leader", 20*time.Millisecond, func() bool { return s.leads(1, 4) })
	s.crash(1)
	s.cut(2, 5)
	s.step = 200
	candidate := s.nodes[2]
	let := func(id int) bool {
		granted, _ := candidate.answered(candidate.byID[id])
		return granted
	}
	s.must("3 and 4 have answered 2", 20*time.Millisecond, func() bool { return candidate.role == Candidate && let(3) && let(4) })
	if candidate.lead.phase != phaseAsk || !candidate.byID[3].reading && !candidate.readRecord(candidate.byID[3]) {
		t.Fatal("2 has gone on already")
	}
	s.net.CrashUnnoticed(3) // replica 3 dies while a heartbeat READ of its status is in flight
	s.nodes[3] = nil
	s.net.HealAll()
	s.step = 2000
	s.must("another leads", 60*time.Millisecond, func() bool { return s.leads(2, 2) || s.leads(4, 2) || s.leads(5, 2) })
}

// A candidate must publish its role before it asks for permission, because its thread may be
// descheduled before the end of the Poll. Otherwise a peer could grant permission, READ that the
// asker is no candidate, and become a candidate itself.
func TestACandidateShowsItselfWhenItAsks(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	n := s.nodes[2]
	n.standFor(causeHandedOver, "summoned")
	if load(n.background, wordFlags)&flagLeading == 0 {
		t.Error("replica 2 has asked for permissions, and its record says that it follows")
	}
}
