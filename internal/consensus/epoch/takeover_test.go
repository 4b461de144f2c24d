package epoch

import (
	"testing"

	"exchange/consensus"
)

const oldVoters, newVoters consensus.Seats = 0b000111, 0b111000

var firstEpoch = Epoch{Number: 1, Origin: Origin{Founded: 7}}

func twoSites(id int, begun Epoch, last uint64) *Member {
	all := []int{1, 2, 3, 4, 5, 6}
	record := Record{Directory: 1, Begun: begun, Log: begun.Number, Entered: begun.Number}
	m := New(Config{ID: id, Members: all, NonVoters: all[3:], Policy: Disk}, record, consensus.Position{Index: last})
	m.SetPeers(all)
	m.Now(1e9)
	return m
}

// talk lets the members exchange messages and entries for the given number of ticks.
func talk(ticks int, members ...*Member) {
	for range ticks {
		for _, m := range members {
			if base, wants := m.Wants(); wants {
				m.Stored(base)
			}
			m.Tick()
			for _, out := range m.Messages() {
				for _, to := range members {
					if to.cfg.ID == out.To {
						to.Step(out)
					}
				}
			}
		}
	}
}

func takenOver() []*Member {
	site := []*Member{twoSites(4, firstEpoch, 10), twoSites(5, firstEpoch, 12), twoSites(6, firstEpoch, 11)}
	for _, m := range site {
		m.TakeOver(newVoters, newVoters)
	}
	talk(50, site...)
	return site
}

func TestATakeOverContinuesTheLongestJournal(t *testing.T) {
	for _, m := range takenOver() {
		if e := m.Begun(); e.Base.Index != 12 || e.History == 0 || e.TakeOver != (TakeOver{At: e.History, Base: e.Base, Voters: newVoters, List: 1}) || m.Info().Seats != newVoters {
			t.Errorf("replica %d is in %+v", m.cfg.ID, e)
		}
	}
}

// orderEndsBesideAQuorum reports whether an operator's request for a takeover ends when two of the
// three old voters answer again. At that time, the takeover still waits for the promises of the
// other new voters.
func orderEndsBesideAQuorum() bool {
	m := twoSites(4, firstEpoch, 10)
	m.TakeOver(newVoters, newVoters)
	talk(5, m, twoSites(1, firstEpoch, 10), twoSites(2, firstEpoch, 10))
	return !m.Ordered()
}

func TestATakeOverEndsWhenAQuorumAnswers(t *testing.T) {
	if !orderEndsBesideAQuorum() {
		t.Error("the order is still in force")
	}
}

// The other site takes over. Later, an operator recovers the cluster of the old voters, so that
// they have a leader again. When the two sites meet, the takeover must win although it is older.
func TestATakeOverWinsAgainstALaterHistory(t *testing.T) {
	later := Epoch{Number: 5, Base: consensus.Position{Index: 20}, Origin: Origin{Founded: 7, History: 9e9 + historyTag}}
	site, old := takenOver(), twoSites(1, later, 30)
	want := site[0].Begun()
	old.Runs()
	old.Lives(true)
	talk(30, old, site[0])
	old.Lives(true)
	if old.Begun() != want || !old.Leave() || old.Info().Lives || old.Record().Yields == nil || old.Info().Seats == oldVoters {
		t.Errorf("the old voter has %+v", old.Record())
	}
	if site[0].Begun() != want || site[0].Astray() {
		t.Errorf("the new voter has %+v", site[0].Record())
	}
}

func TestOldVotersDoNotCompleteATakeOver(t *testing.T) {
	promises := map[int]Message{}
	for id := 1; id <= 4; id++ {
		promises[id] = Message{Info: twoSites(id, firstEpoch, 10).Info()}
	}
	promises[4] = Message{Info: promises[4].Info, Took: 1, Origin: Origin{Founded: 7, TakeOver: TakeOver{At: 5}}}
	if value := twoSites(1, firstEpoch, 10).valueToRepeat(promises); value != nil {
		t.Errorf("the voters propose %+v", value.Origin)
	}
}

// A takeover must never begin once its requests are withdrawn, even if members have accepted it.
// Replicas 4 and 5 get the request, and replica 6 arrives late without one. The test withdraws the
// requests at each possible moment before the epoch begins.
func TestAWithdrawnTakeOverNeverBegins(t *testing.T) {
	accepted := false
	for ticks := 0; ; ticks++ {
		site := []*Member{twoSites(4, firstEpoch, 12), twoSites(5, firstEpoch, 10), twoSites(6, firstEpoch, 11)}
		site[0].TakeOver(newVoters, newVoters)
		site[1].TakeOver(newVoters, newVoters)
		talk(3, site[:2]...)
		talk(ticks, site...)
		if site[0].Begun() != firstEpoch || site[1].Begun() != firstEpoch {
			break
		} else if ticks == 500 {
			t.Fatal("the takeover does not begin")
		}
		for _, m := range site {
			accepted = accepted || m.Record().Accepted != 0
			m.Withdraw()
		}
		talk(200, site...)
		talk(200, append(site, twoSites(1, firstEpoch, 20), twoSites(2, firstEpoch, 20), twoSites(3, firstEpoch, 20))...)
		for _, m := range site {
			if e := m.Begun(); e.TakeOver.At != 0 || e.Base.Index != 20 {
				t.Fatalf("withdrawn after %d ticks: replica %d is in %+v", ticks, m.cfg.ID, e)
			}
		}
	}
	if !accepted {
		t.Error("no member had accepted")
	}
}

// takeOverAgain lets one non-voter take over alone, and returns the new epoch. The arguments
// entries and seconds say how long the given epoch has run before the takeover.
func takeOverAgain(after Epoch, entries, seconds uint64) Epoch {
	id := 4 + int(after.Number%2)
	m, alone := twoSites(id, after, after.Base.Index+entries), consensus.Seats(0).With(id)
	m.Now(after.History + seconds*1e9)
	m.TakeOver(alone, alone)
	talk(5, m)
	return m.Begun()
}

func TestAMemberYieldsToTheFirstTakeOverThatItMissed(t *testing.T) {
	first := takenOver()[0].Begun()
	second, rival := takeOverAgain(first, 100, 2), takeOverAgain(first, 50, 1)
	many := []Epoch{second}
	for i := range 2 * keptTakeOvers {
		many = append(many, takeOverAgain(many[i], 1, 1))
	}
	last := len(many) - 1
	for name, c := range map[string]struct {
		had    Epoch
		learns []Epoch
		want   Fork
	}{
		"one":                  {first, []Epoch{second}, Fork{second.History, second.Base}},
		"two":                  {firstEpoch, []Epoch{second}, Fork{first.History, first.Base}},
		"one after the other":  {firstEpoch, []Epoch{first, second}, Fork{first.History, first.Base}},
		"its own one has lost": {rival, []Epoch{second}, Fork{second.History, rival.Base}},
		"all that are kept":    {firstEpoch, many[keptTakeOvers-2:][:1], Fork{first.History, first.Base}},
		"the last of many":     {many[last-1], many[last:], Fork{many[last].History, many[last].Base}},
	} {
		old := twoSites(1, c.had, 500)
		for _, e := range c.learns {
			old.Step(Message{Kind: Tell, From: 4, To: 1, Info: twoSites(4, e, e.Base.Index).Info()})
		}
		if got := old.Record().Yields; got == nil || *got != c.want {
			t.Errorf("%s: it yields to %+v, want %+v", name, got, c.want)
		}
	}
}

// orderedAtOnce returns the voters 1 and 2 of a cluster of three that was running. Replica 1 has
// just lost its majority. An operator has asked it to take over, while the last answer of replica 2
// is still recent.
func orderedAtOnce(sawALeader bool) (m, other *Member) {
	m, other = twoSites(1, firstEpoch, 10), twoSites(2, firstEpoch, 10)
	m.Runs()
	other.Runs()
	other.Lives(sawALeader)
	talk(3, m, other)
	alone := consensus.Seats(0).With(1)
	m.TakeOver(alone, alone)
	m.Left(consensus.Position{Index: 10})
	return m, other
}

func TestATakeOverOutlastsTheLastAnswerOfALostVoter(t *testing.T) {
	for _, sawALeader := range []bool{false, true} {
		m, _ := orderedAtOnce(sawALeader)
		talk(2*fresh, m)
		if start := m.Start(); start == nil || !start.Voter || start.Epoch.TakeOver.At == 0 {
			t.Errorf("the lost voter saw a leader: %v; the survivor starts with %+v", sawALeader, start)
		}
	}
}

// A request for a takeover must end if a voter that the operator thought lost answers again. Here
// replica 2 is running, and its next answer is only slow.
func TestATakeOverEndsWhenAVoterWasNotLost(t *testing.T) {
	for _, sawALeader := range []bool{false, true} {
		m, other := orderedAtOnce(sawALeader)
		talk(fresh/2, m)
		talk(2*askEvery, m, other)
		if m.Ordered() || m.Begun() != firstEpoch {
			t.Errorf("the voter saw a leader: %v; ordered: %v, in %+v", sawALeader, m.Ordered(), m.Begun())
		}
	}
}

// Only replica 4 has answers from the running old voters. While those answers are recent, it must
// not give replica 5 its promise for a takeover.
func TestNoSurvivorPromisesWhileOldVotersMayRun(t *testing.T) {
	site := []*Member{twoSites(4, firstEpoch, 10), twoSites(5, firstEpoch, 10)}
	old := []*Member{twoSites(1, firstEpoch, 20), twoSites(2, firstEpoch, 20)}
	for _, m := range old {
		m.Runs()
		m.Lives(true)
		site[0].Step(Message{Kind: Tell, From: m.cfg.ID, To: 4, Info: m.Info()})
	}
	for _, m := range site {
		m.TakeOver(0b11000, 0b11000)
	}
	talk(fresh/2, site...)
	talk(2*fresh, append(old, site...)...)
	for _, m := range site {
		if m.Begun() != firstEpoch || m.Ordered() {
			t.Errorf("replica %d is in %+v; ordered: %v", m.cfg.ID, m.Begun(), m.Ordered())
		}
	}
}

func TestATakeOverEndsWhenALostVoterIsSoonBackWithMore(t *testing.T) {
	m, lost := twoSites(4, firstEpoch, 10), twoSites(1, firstEpoch, 20)
	lost.Runs()
	lost.Lives(true)
	m.Step(Message{Kind: Tell, From: 1, To: 4, Info: lost.Info()})
	m.TakeOver(0b1000, 0b1000)
	talk(fresh/2, m)
	talk(fresh, twoSites(1, firstEpoch, 20), m)
	if m.Begun() != firstEpoch || m.Ordered() {
		t.Errorf("the survivor is in %+v; ordered: %v", m.Begun(), m.Ordered())
	}
}
