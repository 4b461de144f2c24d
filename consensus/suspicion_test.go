package consensus

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"exchange/rdmaio"
)

const (
	testSuspectAfter = time.Millisecond
	testSilentAfter  = silentIntervals * DefaultHeartbeatInterval * time.Nanosecond
	// testElection is an upper bound on the time from when a follower suspects the leader until a
	// new leader is elected, on the simulated network calmFabric.
	testElection = testSuspectAfter / 2
)

// watchful returns a cluster with SuspectAfter and the default heartbeat. Replica 1 leads. The
// members that the last parameter lists have no SuspectAfter.
func watchful(t *testing.T, size int, older ...int) *stage {
	fabric := calmFabric()
	fabric.RetryTime = int64(250 * time.Millisecond) // as over TCP
	s := newStage(t, size, fabric, func(id int) Config {
		c := smallConfig()
		c.HeartbeatInterval = DefaultHeartbeatInterval
		if !slices.Contains(older, id) {
			c.SuspectAfter = int64(testSuspectAfter)
		}
		return c
	})
	s.step, s.silent = 20_000, true
	s.startAll()
	s.must("a leader", time.Second, func() bool { return s.leads(1, size-1) })
	s.run(20 * time.Millisecond)
	return s
}

// pause pauses the replicas for the duration d, and then wakes all replicas.
func (s *stage) pause(d time.Duration, ids ...int) {
	for _, id := range ids {
		s.asleep[id] = true
	}
	s.run(d)
	clear(s.asleep)
}

// runningLeader returns the leader among the replicas that are not paused, or 0.
func (s *stage) runningLeader() int {
	for id, n := range s.nodes {
		if n != nil && !s.asleep[id] && n.Leading() {
			return id
		}
	}
	return 0
}

// stall pauses the leader. It returns that leader's id, and the time until another replica leads.
func (s *stage) stall() (old int, took time.Duration) {
	s.t.Helper()
	old, start := s.runningLeader(), s.net.Now()
	s.asleep[old] = true
	s.must("another leader", time.Second, func() bool { return s.runningLeader() != 0 })
	return old, time.Duration(s.net.Now() - start)
}

// elections returns the number of attempts to lead, not counting the cluster's first election.
func (s *stage) elections() (all uint64) {
	for _, n := range s.last[1:] {
		all += n.stats.Elections
	}
	return all - 1
}

func (s *stage) wantNoElection() {
	s.t.Helper()
	if s.elections() != 0 {
		s.t.Fatalf("the leader changed\n%s%s", s.told(), s.statuses())
	}
}

// A stalled leader is replaced after about SuspectAfter. Each stall here outlasts the heartbeat
// timeout, so the suspicion was no false alarm, and the followers do not raise their timeout. Each
// later stall must therefore be detected as fast as the first.
func TestAStalledLeaderIsReplaced(t *testing.T) {
	for _, size := range []int{3, 5} {
		s := watchful(t, size)
		for round := range 4 {
			s.propose(s.runningLeader(), "before the stall")
			if _, took := s.stall(); took < testSuspectAfter*4/5 || took > testSuspectAfter+testElection {
				t.Fatalf("%d members, round %d: replaced after %v\n%s", size, round, took, s.told())
			}
			leader := s.runningLeader()
			last := s.propose(leader, "after it")
			s.pause(2 * testSilentAfter)
			s.must("the old leader follows", testSuspectAfter, func() bool { return s.leads(leader, size-1) })
			s.run(testSilentAfter)
			for id := 1; id <= size; id++ {
				if st := s.nodes[id].Status(); st.FalseAlarms != 0 || st.SuspectAfter != testSuspectAfter || st.Applied != last {
					t.Fatalf("%d members, round %d: replica %d: %+v", size, round, id, st)
				}
			}
		}
		if c := s.nodes[3].Status().Changes; c != (Changes{First: 1, Silent: 4}) || s.elections() != 4 {
			t.Errorf("%d members: %+v in %d elections", size, c, s.elections())
		}
	}
}

// A leader that is cut off answers no READ. The followers replace it without waiting for the
// transport's error.
func TestAnUnreachableLeaderIsReplaced(t *testing.T) {
	s := watchful(t, 3)
	s.cut(1, 2)
	s.cut(1, 3)
	s.must("2 leads", testSuspectAfter+testElection, func() bool { return s.nodes[2].Leading() })
}

// Replica 5 has a long suspicion timeout, so it does not suspect the stalled leader. It must still
// follow the majority to the new leader at once.
func TestAPatientMemberFollowsTheMajority(t *testing.T) {
	s := watchful(t, 5)
	s.nodes[5].watch.alarmStall, s.nodes[5].watch.alarmUntil = int64(testSilentAfter), s.net.Now()+alarmWindow
	s.stall()
	s.must("5 follows", testElection, func() bool { return s.leads(2, 3) })
}

func TestOneVoterDeposesNoLeader(t *testing.T) {
	s := watchful(t, 3)
	s.cut(1, 2)
	s.run(testSilentAfter / 2)
	if s.nodes[2].watch.suspect == nil {
		t.Error("2 does not suspect a leader that it cannot reach")
	}
	s.wantNoElection()
}

// All replicas pause together, as when the host is paused or all apply a long command. The
// followers continue first, but must not replace the leader.
func TestAPauseOfAllIsNoStall(t *testing.T) {
	s := watchful(t, 3)
	s.pause(testSuspectAfter/2, 1)
	s.pause(20*testSuspectAfter, 1, 2, 3)
	s.pause(testSuspectAfter/4, 1)
	s.run(10 * testSuspectAfter)
	s.wantNoElection()
}

// Followers normally replace a stalled leader early, by publishing that they suspect it. Members
// without SuspectAfter neither publish nor read these suspicions. So the longer heartbeat timeout
// applies if the leader or its successor lacks it, or if the followers with it are no majority.
func TestSuspicionBesideMembersWithoutIt(t *testing.T) {
	for _, c := range []struct {
		size    int
		without []int
		fast    bool
	}{{3, []int{1}, false}, {3, []int{2}, false}, {3, []int{3}, false}, {5, []int{5}, true}, {5, []int{2}, false}} {
		s := watchful(t, c.size, c.without...)
		_, took := s.stall()
		if fast := took <= testSuspectAfter+testElection; fast != c.fast || took > testSilentAfter*5/4 || s.elections() != 1 {
			t.Errorf("%+v: replaced after %v, in %d elections", c, took, s.elections())
		}
	}
}

// A client repeats a request that keeps each leader busy for ten times SuspectAfter. The timeout
// grows until a leader can finish the request, and shrinks again when such requests end.
func TestALongCommandDeposesFewLeaders(t *testing.T) {
	s := watchful(t, 3)
	for range 12 {
		s.pause(10*testSuspectAfter, s.runningLeader())
		s.run(testSilentAfter / 2)
		for _, n := range s.nodes[1:] {
			n.watch.delays = delays{} // as if the requests were seconds apart
		}
	}
	if s.elections() > 2 {
		t.Fatalf("%d changes: one leader after another is deposed", s.elections())
	}
	if st := s.nodes[3].Status(); st.FalseAlarms == 0 || st.SuspectAfter <= 10*testSuspectAfter {
		t.Errorf("%d false alarms, and a timeout of %v", st.FalseAlarms, st.SuspectAfter)
	}
	s.step = int64(testSuspectAfter) / looksPerTimeout
	s.run(time.Duration(needlessBurst*alarmWindow) + time.Second)
	for id := 1; id <= 3; id++ {
		if timeout := s.nodes[id].Status().SuspectAfter; timeout != testSuspectAfter {
			t.Errorf("replica %d has a timeout of %v after a quiet time", id, timeout)
		}
	}
}

// Short delays of the leader or of the followers raise the suspicion timeout, so that a longer
// delay then causes no election.
func TestSuspicionAdaptsToDelays(t *testing.T) {
	for _, delayed := range [][]int{{1}, {2, 3}} {
		s := watchful(t, 3)
		for range 10 {
			s.pause(testSuspectAfter*3/4, delayed...)
			s.run(testSuspectAfter + 70*time.Microsecond)
		}
		s.pause(2*testSuspectAfter, 1)
		s.run(testSuspectAfter)
		s.wantNoElection()
		s.step = int64(testSuspectAfter) / looksPerTimeout
		s.run(time.Duration(2*stallWindow) + testSuspectAfter)
		if timeout := s.nodes[2].Status().SuspectAfter; timeout != testSuspectAfter {
			t.Errorf("a timeout of %v on a host that is quiet again", timeout)
		}
	}
}

// During an election, moving the write permission to another replica takes some hundred
// microseconds. That says nothing about the host's load, so it must not raise the timeout for
// suspecting a leader.
func TestTheWorkOfAnElectionDoesNotRaiseTheTimeout(t *testing.T) {
	s := watchful(t, 3)
	old, _ := s.stall()
	for range 2 {
		s.pause(testSuspectAfter*3/4, 1, 2, 3)
		s.asleep[old] = true
		s.run(testSuspectAfter / 10)
	}
	for id := 2; id <= 3; id++ {
		if timeout := s.nodes[id].Status().SuspectAfter; timeout != testSuspectAfter {
			t.Errorf("replica %d has a timeout of %v", id, timeout)
		}
	}
}

// LongestNap never lets a follower sleep beyond the moment at which the leader's silence reaches
// the timeout.
func TestNoSleepOutlastsTheTimeout(t *testing.T) {
	s := watchful(t, 3)
	s.asleep[1] = true
	for n := s.nodes[2]; n.watch.suspect == nil; s.run(time.Duration(s.step)) {
		if silence := time.Duration(n.silence(n.byID[1])); silence+n.LongestNap() > testSuspectAfter {
			t.Fatalf("after a silence of %v it may sleep for %v", silence, n.LongestNap())
		}
	}
}

// Pauses and partitions of about the length of SuspectAfter make followers suspect healthy leaders,
// at overlapping times. The simulation checks the invariants, and at the end one leader must have
// all followers.
func TestRandomFalseAlarms(t *testing.T) {
	var alarms, elections uint64
	for seed := range uint64(20) {
		size := 3 + 2*int(seed%2)
		s, rng := watchful(t, size), rand.New(rand.NewPCG(seed, 50))
		for range 40 {
			leader, other := max(s.runningLeader(), 1), 1+rng.IntN(size)
			_, _ = s.nodes[leader].Propose([]byte{byte(rng.Uint32())})
			if rng.IntN(4) == 0 && other != leader {
				s.cut(leader, other)
			}
			s.pause(testSuspectAfter*4/5+time.Duration(rng.Int64N(int64(testSuspectAfter))), leader)
			s.pause(time.Duration(rng.Int64N(int64(testSuspectAfter))), other)
			s.net.Heal(rdmaio.NodeID(leader), rdmaio.NodeID(other))
			s.run(time.Duration(rng.Int64N(int64(5 * testSuspectAfter))))
			for _, n := range s.nodes[1:] {
				n.watch.delays, n.watch.alarmUntil, n.watch.needlessUntil = delays{}, 0, 0
			}
		}
		s.must("a whole cluster", 2*testSilentAfter, func() bool { return s.leads(s.runningLeader(), size-1) })
		alarms, elections = alarms+s.nodes[3].Status().FalseAlarms, elections+s.elections()
	}
	if alarms < 100 || elections < 100 {
		t.Errorf("only %d false alarms and %d elections", alarms, elections)
	}
}

// Neither long delays of a follower nor false alarms make the clients wait for the failure timeout.
func TestSuspicionIsNeverTurnedOff(t *testing.T) {
	const ceiling = ceilingIntervals * DefaultHeartbeatInterval * time.Nanosecond
	for name, noise := range map[string]func(*stage){
		"delays": func(s *stage) { s.pause(30*time.Millisecond, 3) },
		"false alarms": func(s *stage) {
			s.pause(8*time.Millisecond, s.runningLeader())
		},
	} {
		s := watchful(t, 3)
		for range 6 {
			noise(s)
			s.run(testSilentAfter)
		}
		if _, took := s.stall(); took > ceiling+testSuspectAfter {
			t.Errorf("after %s, a stalled leader is replaced after %v", name, took)
		}
	}
}

// Each leader stalls for longer than the ceiling of the timeout, again and again. After a few
// changes the voters outwait these stalls, and they still notice a real one before the failure
// timeout.
func TestNeedlessChangesAreLimited(t *testing.T) {
	const stall = 25 * time.Millisecond
	s := watchful(t, 3)
	s.step = int64(testSuspectAfter) / looksPerTimeout
	began := s.net.Now()
	for s.net.Now()-began < 3*alarmWindow+alarmWindow/2 {
		s.pause(stall, s.runningLeader())
		s.run(250 * time.Millisecond)
	}
	if changes := s.elections(); changes > needlessBurst+3 {
		t.Errorf("%d needless changes in 35 s", changes)
	}
	if _, took := s.stall(); took >= testSilentAfter {
		t.Errorf("a stalled leader is replaced after %v", took)
	}
}

// The timeout follows the round trip, so a leader at a far site is neither suspected in vain nor
// left to the failure timeout.
func TestSuspicionAdaptsToAFarLeader(t *testing.T) {
	const trip = 16 * time.Millisecond
	s := watchful(t, 3)
	for delay := testSuspectAfter / 4; delay <= trip/2; delay *= 2 {
		for id := rdmaio.NodeID(2); id <= 3; id++ {
			s.net.SetDelay(1, id, int64(delay))
			s.net.SetDelay(id, 1, int64(delay))
		}
		s.run(10 * delay)
	}
	s.run(3 * time.Second)
	s.wantNoElection()
	if _, took := s.stall(); took > (tripsPerTimeout+2)*trip {
		t.Errorf("replaced after %v", took)
	}
}

// A firewall blocks the followers' requests, while the leader's entries still arrive.
func TestALeaderThatOnlyWritesIsReplaced(t *testing.T) {
	s := watchful(t, 3)
	s.net.BlockRequests(2, 1)
	s.net.BlockRequests(3, 1)
	s.must("another leader", 2*testSilentAfter, func() bool {
		_, _ = s.nodes[1].Propose([]byte("entry"))
		return s.nodes[2].Leading()
	})
}

// The leader and the voter with the next id freeze together, as when they share a site.
func TestAFrozenSuccessorIsSkipped(t *testing.T) {
	s := watchful(t, 5)
	s.asleep[2] = true
	if _, took := s.stall(); took > 2*(testSuspectAfter+testElection) {
		t.Errorf("replaced after %v", took)
	}
}
