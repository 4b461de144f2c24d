package consensus

import (
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/rdmaio"
)

// sleepers is a cluster whose replicas poll only when NextPoll says so, or when a request or its
// completion has arrived, as over TCP.
type sleepers struct {
	*stage
	wakeAt  [4]int64
	arrived [4]bool
	frozen  [4]bool
	reads   int
	polls   [4]int
}

const sleepersSuspectAfter = 5 * time.Millisecond

func newSleepers(t *testing.T) *sleepers { return newSleepersWith(t, func(*Config) {}) }

func newSleepersWith(t *testing.T, change func(*Config)) *sleepers {
	fabric := calmFabric()
	fabric.RetryTime = int64(250 * time.Millisecond) // as over TCP
	s := &sleepers{stage: newStage(t, 3, fabric, func(int) Config {
		c := smallConfig()
		c.HeartbeatInterval, c.SuspectAfter, c.CommitPush = DefaultHeartbeatInterval, int64(sleepersSuspectAfter), 100_000
		change(&c)
		return c
	})}
	s.wrap = func(id int, p rdmaio.Provider) rdmaio.Provider {
		return &meter{Provider: p, watch: func(p posted) {
			s.arrived[id], s.arrived[p.peer] = true, true
			if p.opcode == rdmaio.Read {
				s.reads++
			}
		}}
	}
	s.step, s.silent = 20_000, true
	s.startAll()
	s.must("a leader", time.Second, func() bool { return s.leads(1, 2) })
	return s
}

// sleepUntil runs the cluster until the condition holds, or for the given time. It returns how long
// that took.
func (s *sleepers) sleepUntil(limit time.Duration, so func() bool) time.Duration {
	began := s.net.Now()
	for s.net.Now() < began+int64(limit) && (so == nil || !so()) {
		for id := 1; id <= 3; id++ {
			s.asleep[id] = s.frozen[id] || !s.arrived[id] && s.net.Now() < s.wakeAt[id]
		}
		clear(s.arrived[:])
		s.turn()
		for id := 1; id <= 3; id++ {
			if n := s.nodes[id]; !s.asleep[id] {
				s.polls[id]++
				s.wakeAt[id] = n.now + int64(n.NextPoll(n.now))
			}
		}
	}
	return time.Duration(s.net.Now() - began)
}

// The members of a quiet cluster seldom READ each other, even if an entry marks the time now and
// then. Their long sleeps must neither count as the leader's silence, nor raise a timeout.
func TestAQuietClusterSendsLittle(t *testing.T) {
	s := newSleepers(t)
	s.sleepUntil(2*testSilentAfter, nil)
	s.reads = 0
	for range 4 {
		s.propose(1, "the time")
		s.sleepUntil(time.Second/4, nil)
	}
	heartbeats, looks := 3*2*time.Second/(4*DefaultHeartbeatInterval), 2*time.Second/(2*sleepersSuspectAfter)
	if s.reads > int(heartbeats+looks) {
		t.Errorf("%d READs in a second, want at most %d + %d", s.reads, heartbeats, looks)
	}
	s.wantNoElection()
	for id, n := range s.nodes[1:] {
		if st := n.Status(); st.SuspectAfter != sleepersSuspectAfter || st.FalseAlarms != 0 || st.Patience != testSilentAfter {
			t.Errorf("replica %d: timeouts of %v and %v, and %d false alarms", id+1, st.SuspectAfter, st.Patience, st.FalseAlarms)
		}
	}
}

// An idle replica wakes up only to look at the leader and at its peers, and to answer them.
func TestAnIdleReplicaSeldomWakes(t *testing.T) {
	s := newSleepers(t)
	s.sleepUntil(2*testSilentAfter, nil)
	clear(s.polls[:])
	s.sleepUntil(time.Second, nil)
	if slices.Max(s.polls[:]) > 220 {
		t.Errorf("the replicas woke up %v times in a second, want at most 220", s.polls[1:])
	}
}

// Sleeping followers replace a stalled leader after SuspectAfter. In a quiet cluster they take up
// to one pause between two looks longer. They take two if the leader's memory can still be read,
// because the first READ then shows progress from before the stall.
func TestSleepingFollowersReplaceAStalledLeader(t *testing.T) {
	for quiet := time.Duration(0); quiet < 2*testSilentAfter; quiet += 13 * time.Millisecond {
		for _, cut := range []bool{false, true} {
			s := newSleepers(t)
			s.sleepUntil(DefaultHeartbeatInterval, nil)
			for range 2 {
				s.propose(1, "before the stall")
				s.sleepUntil(time.Millisecond, nil)
			}
			s.sleepUntil(quiet, nil)
			s.frozen[1] = true
			if cut {
				s.cut(1, 2)
				s.cut(1, 3)
			}
			limit := sleepersSuspectAfter * 3 / 2
			if quiet+limit > testSilentAfter {
				limit += map[bool]time.Duration{true: 1, false: 2}[cut] * quietLook * sleepersSuspectAfter
			}
			if took := s.sleepUntil(time.Second, s.nodes[2].Leading); took > limit {
				t.Errorf("after %v without an entry, cut %v: replaced after %v", quiet, cut, took)
			}
		}
	}
}

// A quiet cluster returns to its normal heartbeat as soon as a member shows no progress.
func TestAQuietClusterNoticesASilentFollower(t *testing.T) {
	s := newSleepers(t)
	s.sleepUntil(2*testSilentAfter, nil)
	s.frozen[3] = true
	took := s.sleepUntil(time.Second, func() bool { return !s.nodes[1].byID[3].alive })
	if took > testSilentAfter+2*quietHeartbeats*DefaultHeartbeatInterval {
		t.Errorf("the leader took %v", took)
	}
}

// The heartbeats that a quiet cluster leaves out must not make a short break of the leader's link
// look like a long one, after two of which the leader would hand over.
func TestAQuietLeaderOutlastsShortBreaks(t *testing.T) {
	s := newSleepers(t)
	for _, n := range s.nodes[1:] {
		n.SetSuspectAfter(0)
	}
	s.sleepUntil(3*testSilentAfter, nil)
	leader := s.nodes[1]
	heartbeat := leader.heartbeatAt
	for _, delay := range []time.Duration{38 * time.Millisecond, 0} {
		s.net.SetDelay(1, 2, int64(delay))
		s.net.SetDelay(1, 3, int64(delay))
		s.sleepUntil(time.Second, func() bool { return leader.heartbeatAt != heartbeat })
	}
	if took := s.sleepUntil(time.Second, func() bool { return !leader.byID[2].reading }); took < 35*time.Millisecond {
		t.Fatalf("the READ took only %v", took)
	}
	if leader.link.brokeAt != 0 {
		t.Error("a delay of 38 ms counts as a break")
	}
}

// A leader that has committed its last entry wakes up to tell its followers.
func TestASleepingLeaderPushesItsCommitOffset(t *testing.T) {
	s := newSleepers(t)
	s.sleepUntil(time.Millisecond, nil)
	at := s.propose(1, "the last entry")
	took := s.sleepUntil(time.Second, func() bool { return s.states[2] == at && s.states[3] == at })
	if took > 2*time.Duration(s.config(1).CommitPush) {
		t.Errorf("the followers applied the entry after %v", took)
	}
}

// A host may pause after a Poll, and before its caller asks how long it may sleep. That time is a
// pause of the node itself, and not an allowed sleep in which its peers were silent.
func TestAPauseBeforeNextPollIsNoSilenceOfThePeers(t *testing.T) {
	s := newSleepers(t)
	s.sleepUntil(testSilentAfter, nil)
	for id, n := range s.nodes[1:] {
		clock, resumed := n.detector.clock, n.now+2*int64(testSilentAfter)
		if sleep := n.NextPoll(resumed); sleep != 0 {
			t.Errorf("replica %d may sleep for %v, although its timers are overdue", id+1, sleep)
		}
		n.Poll(resumed)
		if counted := n.detector.clock - clock; counted > (quietHeartbeats+1)*DefaultHeartbeatInterval {
			t.Errorf("replica %d counts %v of its own pause as silence", id+1, time.Duration(counted))
		}
	}
}

// Under heavy load the members READ each other less often, and yet notice a stalled leader as soon
// as at any other time.
func TestHeavyLoadNeedsFewHeartbeats(t *testing.T) {
	for loadFor := 3 * testSilentAfter; loadFor < 4*testSilentAfter; loadFor += 11 * time.Millisecond {
		s := newSleepersWith(t, func(c *Config) { c.SuspectAfter, c.LogBytes, c.WindowBytes, c.MaxPayload = 0, 1<<20, 1<<16, 1<<13 })
		load := func(lasts time.Duration) {
			for range lasts / time.Millisecond {
				s.propose(1, strings.Repeat("x", 8000))
				s.sleepUntil(time.Millisecond, nil)
			}
		}
		load(2 * testSilentAfter)
		s.reads = 0
		load(loadFor)
		if most := 3 * 2 * int(loadFor/(quietHeartbeats*DefaultHeartbeatInterval)+1); s.reads > most {
			t.Errorf("%d READs in %v, want at most %d", s.reads, loadFor, most)
		}
		s.frozen[1] = true
		s.cut(1, 2)
		s.cut(1, 3)
		if took := s.sleepUntil(time.Second, s.nodes[2].Leading); took > testSilentAfter+2*DefaultHeartbeatInterval {
			t.Errorf("after a load of %v, the leader was replaced after %v", loadFor, took)
		}
	}
}
