package consensus

import (
	"fmt"
	"testing"
	"time"

	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// olderRelease wraps a transport, so that some members behave like a release without offers,
// descriptions and written suspicions. Their WRITEs of those go to memory that nobody reads, and so
// do such WRITEs to them.
type olderRelease struct {
	rdmaio.Provider
	older Seats
}

func withOlder(p rdmaio.Provider, older Seats) rdmaio.Provider { return &olderRelease{p, older} }

func (o *olderRelease) WritesInOrder() bool { return o.Provider.(rdmaio.Ordered).WritesInOrder() }

func (o *olderRelease) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	q, err := o.Provider.Connect(peer, pd, cq)
	if pd == backgroundPD && (o.older.Has(int(peer)) || o.older.Has(int(o.Local()))) {
		return olderPair{q}, err
	}
	return q, err
}

type olderPair struct{ rdmaio.QueuePair }

func (q olderPair) PostSend(wr *rdmaio.WorkRequest) error {
	moved := *wr
	if wr.RemoteOffset >= offerArray {
		moved.RemoteOffset = backgroundSize - rdmaio.MaxInline
	}
	return q.QueuePair.PostSend(&moved)
}

// The voters agree on a stalled leader in half a round trip, and the election takes one more. An
// older release needs a round trip for each of these: the suspicions, the permission, the status,
// and the prepare phase. More than three voters need the last three of those.
func TestRoundTripsOfAChangeOfLeader(t *testing.T) {
	for _, c := range []struct {
		size  int
		older Seats
		ways  time.Duration // one-way trips from the suspicion until a replica leads
	}{{3, 0, 3}, {5, 0, 7}, {3, ^Seats(0), 8}} {
		s := newStage(t, c.size, sim.Config{RetryTime: int64(time.Second)}, func(int) Config {
			cfg := smallConfig()
			cfg.HeartbeatInterval, cfg.SuspectAfter = int64(20*oneWay), int64(100*oneWay)
			return cfg
		})
		s.wrap = func(_ int, p rdmaio.Provider) rdmaio.Provider { return withOlder(p, c.older) }
		s.step, s.silent = 5000, true
		s.startAll()
		s.run(30 * oneWay)
		for from := range rdmaio.NodeID(c.size) {
			for to := range rdmaio.NodeID(c.size) {
				s.net.SetDelay(from+1, to+1, int64(oneWay))
			}
		}
		s.propose(1, "committed")
		s.run(10 * oneWay)
		s.propose(1, "in flight")
		s.asleep[1] = true
		s.must("2 suspects 1", time.Second, func() bool { return s.nodes[2].watch.suspect != nil })
		began := s.net.Now()
		s.must("2 leads", time.Second, s.nodes[2].Leading)
		if took := time.Duration(s.net.Now() - began); took.Round(oneWay) != c.ways*oneWay {
			t.Errorf("%+v: the change took %.1f one-way trips", c, float64(took)/float64(oneWay))
		}
		s.propose(2, "of the new leader")
		s.must("all is committed", 3*oneWay, func() bool { return s.values[3] == "of the new leader" })
	}
}

// Replica 3 has an entry that the candidate lacks, and does not know that it is committed.
func TestAVotersLongerTailIsRead(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	s.cut(1, 2)
	at := s.propose(1, "committed by 1 and 3")
	s.must("it is committed", time.Millisecond, func() bool { return s.states[1] == at })
	s.crash(1)
	s.net.HealAll()
	s.must("2 leads", 10*time.Millisecond, s.nodes[2].Leading)
	s.propose(2, "of the new leader")
	s.must("both are committed", time.Millisecond, func() bool { return s.states[2].Index == 2 })
}

// Of five voters, replica 3 grants permission to the candidate 2, restarts, and helps the old
// leader to commit an entry. The candidate notices none of that, and gets its second grant. If it
// led now, its first entry would have the higher proposal number, and replace the committed entry.
func TestAGrantThatARestartHasErasedDoesNotCount(t *testing.T) {
	s, _ := metered(t, 5, calmFabric(), nil)
	candidate := s.nodes[2]
	awaitGrant := func(id int) {
		s.must(fmt.Sprint(id, " grants permission to 2"), 20*time.Millisecond, func() bool {
			granted, _ := candidate.answered(candidate.byID[id])
			return granted
		})
	}
	s.cut(1, 2)
	s.cut(1, 3)
	s.cut(2, 4)
	s.run(10 * time.Millisecond)
	awaitGrant(3)
	s.asleep[2] = true
	s.run(100 * time.Microsecond) // no READ stays in flight, whose failure would warn the candidate

	s.cut(2, 3)
	s.crash(3)
	s.net.Heal(1, 3)
	s.start(3)
	if err := s.nodes[3].InstallSnapshot(s.states[1]); err != nil {
		t.Fatal(err)
	}
	s.must("1 admits 3", 20*time.Millisecond, func() bool { return s.leads(1, 3) && s.nodes[3].voter })
	s.cut(1, 5)
	at := s.propose(1, "committed by 1, 3 and 4")
	s.must("it is committed", time.Millisecond, func() bool { return s.states[1] == at })
	s.crash(1)

	s.asleep[3], s.asleep[4] = true, true
	awaitGrant(5)
	s.asleep[2] = false
	if s.until(100*time.Microsecond, candidate.Leading) {
		t.Error("2 leads, although it holds only two of five logs")
		s.propose(2, "of the candidate")
	}
	s.run(100 * time.Microsecond)

	s.asleep[2], s.asleep[3], s.asleep[4] = true, false, false
	s.must("the next leader keeps the entry", 50*time.Millisecond, func() bool { return s.states[3] == at })
}

func TestAnOfferBelowAVotersNumberIsNotUsed(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	const promised = 9<<8 | 3
	store(s.nodes[3].log.region, wordMinProposal, promised)
	s.crash(1)
	s.must("2 leads", 10*time.Millisecond, s.nodes[2].Leading)
	if own := s.nodes[2].Epoch(); own <= promised {
		t.Errorf("2 leads under %s, below the number of its follower", number(own))
	}
}

// A follower scans an entry, and is paused. Its new leader writes another entry in that place. When
// the follower continues, it serves a waiting request before it looks at its log's header. The
// description must show the log as it is now, and not as it was scanned.
func TestADescriptionShowsOverwrittenEntries(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	scanned := s.propose(1, "overwritten")
	owner := s.nodes[3]
	s.must("3 scans the entry", time.Millisecond, func() bool { return owner.scan == scanned })
	end := owner.log.append(Position{}, proposalAbove(owner.Epoch(), 2), 0, []byte("of the next leader"), false)
	owner.settle()
	if owner.scan != end {
		t.Errorf("the candidate was given %+v as the end of a log that ends at %+v", owner.scan, end)
	}
}

// A READ of the voter's status is executed before its grant, and completes after the grant has
// arrived. It shows the old holder, which must not make the new leader step down.
func TestAnOlderREADDoesNotReplaceADescription(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.HeartbeatInterval = int64(time.Millisecond) })
	s.run(2 * time.Millisecond)
	s.asleep[3] = true
	s.crash(1)
	candidate := s.nodes[2]
	s.must("2 asks", time.Millisecond, func() bool { return candidate.byID[3].asked != 0 })
	s.run(100 * time.Microsecond)
	s.net.SetDelay(3, 2, 100_000)
	candidate.readRecord(candidate.byID[3])
	s.run(10 * time.Microsecond)
	s.net.SetDelay(3, 2, 0)
	s.asleep[3] = false
	s.must("2 leads", 50*time.Microsecond, candidate.Leading)
	if !candidate.byID[3].reading {
		t.Fatal("the READ has completed before the grant")
	}
	s.run(200 * time.Microsecond)
	if candidate.stats.StepDowns != 0 {
		t.Errorf("2 has stepped down\n%s", s.told())
	}
}

// Replica 2 has the lowest id of the survivors, but its application is far behind. It may have
// known that for some time, or learn it only as a candidate, because it was paused.
func TestALaggingVoterDoesNotLead(t *testing.T) {
	for _, how := range []string{"slow", "paused", "handover"} {
		s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.LogBytes, c.CommitPush = 1<<20, 10_000 })
		s.silent = true
		s.holds[2], s.asleep[2] = true, how == "paused"
		for k := 0; s.nodes[1].fuo.Offset < 2*admissionLag; k++ {
			s.propose(1, fmt.Sprintf("%400d", k))
			s.run(4 * time.Microsecond)
		}
		s.run(200 * time.Microsecond)
		if how != "handover" {
			s.crash(1)
		} else if err := s.nodes[1].HandOver(0); err != nil {
			t.Fatal(err)
		}
		s.run(50 * time.Microsecond)
		s.asleep[2] = false
		s.must(how+": 3 leads", 2*time.Millisecond, func() bool { return s.nodes[3].Leading() })
		if changes := s.nodes[2].stats.StepDowns; changes != 0 {
			t.Errorf("%s: 2 has led %d times", how, changes)
		}
	}
}

// A voter that has lagged and caught up stands at once, and not only after its next heartbeat.
func TestAVoterThatHasCaughtUpStands(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) {
		c.LogBytes, c.CommitPush, c.HeartbeatInterval = 1<<20, 10_000, DefaultHeartbeatInterval
	})
	s.silent, s.holds[2] = true, true
	for k := 0; s.nodes[1].fuo.Offset < 2*admissionLag; k++ {
		s.propose(1, fmt.Sprintf("%400d", k))
		s.run(4 * time.Microsecond)
	}
	s.must("2 knows that it lags", 20*time.Millisecond, func() bool { return s.nodes[2].lagging })
	s.holds[2] = false
	s.crash(1)
	s.must("a leader", 200*time.Microsecond, func() bool { return s.runningLeader() != 0 })
}

// card wraps a transport under the name of verbs, which ends a connection at its second grant. It
// records the connections that have served a grant.
type card struct {
	rdmaio.Provider
	used map[[2]rdmaio.NodeID]bool // by owner and writer: the connection has served a revoked grant
}

func (c card) Name() string { return "verbs" }

func (c card) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	q, err := c.Provider.Connect(peer, pd, cq)
	if pd == logPD {
		return cardPair{q, c}, err
	}
	return q, err
}

type cardPair struct {
	rdmaio.QueuePair
	card card
}

func (q cardPair) ModifyAccess(a rdmaio.Access) error {
	if q.Access()&^a&rdmaio.RemoteWrite != 0 {
		q.card.used[[2]rdmaio.NodeID{q.card.Local(), q.Peer()}] = true
	}
	return q.QueuePair.ModifyAccess(a)
}

func (q cardPair) Reset() error {
	delete(q.card.used, [2]rdmaio.NodeID{q.Peer(), q.card.Local()})
	return q.QueuePair.Reset()
}

// An idle leader that hands over has no WRITE that could fail. It must still renew its connections
// long before it stands again.
func TestAFormerLeaderRenewsItsConnectionsOnACard(t *testing.T) {
	used := map[[2]rdmaio.NodeID]bool{}
	s := newStage(t, 3, calmFabric(), func(int) Config { return smallConfig() })
	s.wrap = func(_ int, p rdmaio.Provider) rdmaio.Provider { return card{p, used} }
	s.startAll()
	s.must("1 leads", 20*time.Millisecond, func() bool { return s.leads(1, 2) })
	s.run(time.Millisecond)
	if err := s.nodes[1].HandOver(2); err != nil {
		t.Fatal(err)
	}
	s.run(time.Millisecond)
	if !s.leads(2, 2) || len(used) > 0 {
		t.Errorf("connections of a revoked grant remain: %v\n%s", used, s.statuses())
	}
}
