package consensus

import (
	"math/rand/v2"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// busy simulates a machine with too few processors. Each replica repeatedly waits for a processor,
// usually for a few heartbeat intervals, and occasionally for three times the normal failure
// timeout.
type busy struct {
	*stage
	rng  *rand.Rand
	wake []int64
}

func (b *busy) run(d time.Duration) {
	interval := b.config(1).HeartbeatInterval
	for end := b.net.Now() + int64(d); b.net.Now() < end; b.turn() {
		for id := 1; id <= b.size; id++ {
			switch now := b.net.Now(); {
			case now < b.wake[id]:
			case b.asleep[id]: // the replica runs again for one time slice
				b.asleep[id], b.wake[id] = false, now+b.rng.Int64N(4*interval)
			default:
				wait := b.rng.Int64N(5 * interval)
				if b.rng.IntN(500) == 0 {
					wait = 3 * silentIntervals * interval
				}
				b.asleep[id], b.wake[id] = true, now+wait
			}
		}
	}
}

// On a busy machine, the failure timeout grows, so a live leader stays even if it sometimes waits
// long for a processor. When the machine is quiet again, a stopped leader is detected as fast as
// before.
func TestABusyMachineDeposesNoLeader(t *testing.T) {
	for seed := uint64(1); seed <= testnet.Share(uint64(3)); seed++ {
		s, _ := metered(t, 3, calmFabric(), nil)
		s.silent = true
		b := &busy{stage: s, rng: rand.New(rand.NewPCG(seed, 3)), wake: make([]int64, 4)}
		quiet := s.nodes[2].Status().Patience
		b.run(500 * time.Millisecond)
		for id := 1; id <= 3; id++ {
			if c := s.nodes[id].Status().Changes; c != (Changes{First: 1}) {
				t.Fatalf("seed %d: replica %d saw %+v in 10,000 heartbeats\n%s", seed, id, c, s.statuses())
			}
		}
		if longer := s.nodes[2].Status().Patience; longer < 3*quiet || longer > (1+delayFactor)*quiet {
			t.Errorf("seed %d: patience of %v on a busy machine, %v on a quiet one", seed, longer, quiet)
		}
		clear(s.asleep)
		s.run(2 * delayWindow * 50 * time.Microsecond)
		s.run(time.Millisecond)
		start := s.net.Now()
		s.asleep[1] = true
		s.must("2 leads", 20*time.Millisecond, func() bool { return s.nodes[2].Leading() })
		if took := time.Duration(s.net.Now() - start); took > quiet+200*time.Microsecond {
			t.Errorf("seed %d: found after %v on a machine that is quiet again, want %v", seed, took, quiet)
		}
		if c := s.nodes[2].Status().Changes; c != (Changes{First: 1, Silent: 1}) {
			t.Errorf("seed %d: %+v", seed, c)
		}
	}
}

// A dead process's counter does not change, but that says nothing about the processors' load. So a
// restart must not raise the failure timeout.
func TestARestartIsNoDelay(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	quiet := s.nodes[2].Status().Patience
	for range 3 {
		s.crash(3)
		s.run(time.Duration(silentIntervals / 2 * s.config(1).HeartbeatInterval))
		s.start(3)
		s.run(5 * time.Millisecond)
	}
	for id := 1; id <= 3; id++ {
		if p := s.nodes[id].Status().Patience; p != quiet {
			t.Errorf("replica %d waits for %v, and %v before", id, p, quiet)
		}
	}
}

// The failure timeout grows when heartbeats are late on a busy machine. But it must not grow
// because a leader was stopped until another replica took over. Such a delay is recognized by its
// length: about as long as the timeout, or slightly shorter.
func TestAStopIsNoDelay(t *testing.T) {
	const interval = int64(7 * time.Millisecond)
	for _, c := range []struct {
		intervals float64
		counts    bool
	}{{2.9, false}, {3.1, true}, {silentIntervals / 2, true}, {silentIntervals - 1.2, false}, {silentIntervals, false}, {3 * silentIntervals, false}} {
		var d delays
		for now := range int64(2) {
			d.note(int64(c.intervals*float64(interval)), now, interval)
		}
		if (d.second() > 0) != c.counts {
			t.Errorf("two delays of %v heartbeats: %v", c.intervals, time.Duration(d.second()))
		}
	}
}

// A handover comes so soon after an election that the successor has not yet READ who won that
// election. The successor must still count the election and the handover correctly.
func TestAHandOverSoonAfterAnElectionIsCountedAsOne(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.HeartbeatInterval = int64(5 * time.Millisecond) })
	if err := s.nodes[1].HandOver(2); err != nil {
		t.Fatal(err)
	}
	s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 2) })
	if c := s.nodes[2].Status().Changes; c != (Changes{First: 1, HandedOver: 1}) {
		t.Errorf("the successor counts %+v", c)
	}
}

// Every replica that sees a change of leader counts it once, under the reason why the previous
// leadership ended.
func TestChangesAreCounted(t *testing.T) {
	s, _ := metered(t, 5, calmFabric(), nil)
	want := Changes{First: 1}
	check := func(what string, ids ...int) {
		t.Helper()
		s.run(2 * time.Millisecond)
		for _, id := range ids {
			if c := s.nodes[id].Status().Changes; c != want {
				t.Errorf("%s: replica %d counts %+v, want %+v", what, id, c, want)
			}
		}
	}
	check("the first leader", 1, 2, 3, 4, 5)
	if err := s.nodes[1].HandOver(2); err != nil {
		t.Fatal(err)
	}
	s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 4) })
	want.HandedOver++
	check("handed over", 1, 2, 3, 4, 5)
	s.crash(2)
	s.must("1 leads", 20*time.Millisecond, func() bool { return s.leads(1, 3) })
	want.Died++
	check("died", 1, 3, 4, 5)
	s.asleep[1] = true
	s.must("3 leads", 20*time.Millisecond, func() bool { return s.leads(3, 2) })
	want.Silent++
	check("silent", 3, 4, 5)
}

// A leader whose host hangs answers no READ. It counts as failed after 14 heartbeats, however long
// the transport keeps trying.
func TestAnUnansweredREADIsNoProgress(t *testing.T) {
	fabric := calmFabric()
	fabric.RetryTime = int64(time.Hour)
	s, _ := metered(t, 3, fabric, nil)
	s.cut(1, 2)
	s.cut(1, 3)
	s.must("2 leads", time.Duration((silentIntervals+2)*s.config(1).HeartbeatInterval), s.nodes[2].Leading)
}

// A follower's link breaks for longer than the failure timeout, but not long enough for the
// transport to give up. The follower takes its log back, and the leader's WRITE is denied later.
func TestAVoterThatWasCutOffDeposesNoLeader(t *testing.T) {
	for _, cutOff := range []int{2, 3} {
		s, _ := metered(t, 3, calmFabric(), nil)
		s.cut(1, cutOff)
		s.propose(1, "waits in the transport")
		s.run(2 * time.Millisecond)
		s.net.HealAll()
		s.run(5 * time.Millisecond)
		if !s.leads(1, 2) || s.nodes[1].stats.StepDowns != 0 {
			t.Errorf("1 has stepped down when %d returned\n%s", cutOff, s.told())
		}
	}
}

// The memory of a frozen follower still takes WRITEs, but its application makes no room. Once the
// follower counts as failed, the leader does not wait for Config.MaxLogPin.
func TestAFrozenFollowerDoesNotKeepTheLogFull(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.MaxLogPin, c.CommitPush = int64(time.Hour), 10_000 })
	s.silent, s.asleep[3] = true, true
	leader := s.nodes[1]
	s.must("the log is used twice", 2*leader.Status().Patience, func() bool {
		_, _ = leader.Propose(make([]byte, 400))
		return leader.fuo.Offset > 2*uint64(leader.cfg.LogBytes)
	})
}

// Proposals wait while the leader admits a learner. They continue when that learner falls silent,
// however long the transport keeps trying.
func TestASilentLearnerHoldsNoProposals(t *testing.T) {
	fabric := calmFabric()
	fabric.RetryTime = int64(time.Hour)
	s, _ := metered(t, 3, fabric, nil)
	leader := s.nodes[1]
	s.propose(1, "for the learner")
	s.crash(3)
	s.must("3 is missed", time.Millisecond, func() bool { return s.leads(1, 1) })
	s.start(3)
	s.step = 200
	if err := s.nodes[3].InstallSnapshot(Position{}); err != nil {
		t.Fatal(err)
	}
	s.must("3 is confirmed", time.Millisecond, func() bool { return leader.byID[3].state == confirmed })
	s.cut(1, 3)
	s.run(10 * time.Microsecond)
	if !leader.lead.draining {
		t.Fatal("proposals do not wait for the learner")
	}
	s.must("proposals continue", 2*leader.Status().Patience, func() bool { return !leader.lead.draining })
}
