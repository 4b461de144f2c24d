package epoch

import (
	"fmt"
	"strings"
	"testing"

	"exchange/consensus"
	"exchange/internal/testnet"
)

// replacedIsIgnored reports whether a member's promise stops counting once another member knows
// that the promising member has a newer data directory. The function valid makes that decision.
func replacedIsIgnored() bool {
	counting := valid(map[int]Message{
		1: {Info: Info{Directory: 1}},
		2: {Info: Info{Directory: 1, Others: map[int]uint64{1: 2}}},
	})
	_, old := counting[1]
	return !old && len(counting) == 1
}

func TestPromisesOfReplacedDirectories(t *testing.T) {
	if !replacedIsIgnored() {
		t.Error("they count")
	}
}

// promiseIsStored reports whether Save asks its caller to store a promise, which must happen before
// the Promise is sent.
func promiseIsStored() bool {
	m := New(Config{ID: 1, Members: []int{1, 2, 3}, Policy: Disk}, Record{Directory: 1, Begun: Epoch{Number: 1}, Log: 1, Entered: 1}, consensus.Position{})
	other := Info{Directory: 1, Seats: 0b111, Begun: Epoch{Number: 1}}
	m.Step(Message{Kind: Tell, From: 2, To: 1, Info: other})
	m.Save()
	m.Step(Message{Kind: Prepare, From: 2, To: 1, Info: other, Epoch: 2, Ballot: Ballot(0).next(2)})
	record, changed := m.Save()
	return changed && record.Promised != 0
}

func TestPromisesAreStored(t *testing.T) {
	if !promiseIsStored() {
		t.Error("a member promises what it does not store")
	}
}

// A member's new directory is distinguished from the directory that it has lost. The other members
// then ignore the promises of the lost directory.
func TestALostDirectoryIsReplaced(t *testing.T) {
	start := func(id int, directory uint64) *Member {
		m := New(Config{ID: id, Members: []int{1, 2, 3}, Policy: Disk, Directory: directory}, Record{}, consensus.Position{})
		m.claim()
		return m
	}
	other, old := start(1, 10), start(2, 10)
	promise := Message{Kind: Promise, From: 2, To: 1, Info: old.Info()}
	other.Step(Message{Kind: Tell, From: 2, To: 1, Info: old.Info()})
	other.Step(Message{Kind: Tell, From: 2, To: 1, Info: start(2, 20).Info()})
	if _, counts := valid(map[int]Message{1: {Info: other.Info()}, 2: promise})[2]; counts {
		t.Error("the promise of the directory that was lost counts")
	}
}

// Member 1 has accepted the starting position of epoch 2. It learns that epoch 2 has begun, and at
// once gets a Prepare for epoch 3 from a member without a journal. Member 1 must still start in
// epoch 2, as a voter.
func TestAnEpochIsNotLeftBeforeItsStart(t *testing.T) {
	base := consensus.Position{Index: 10, Offset: 640, Chain: 7}
	ballot := Ballot(0).next(2)
	m := New(Config{ID: 1, Members: []int{1, 2, 3}, Policy: Memory}, Record{
		Directory: 1, Begun: Epoch{Number: 1}, Log: 1, Entered: 1, Promised: ballot, Accepted: ballot, Value: base,
	}, base)
	next := Info{Directory: 1, Seats: 0b111, Begun: Epoch{Number: 2, Base: base}}
	m.Step(Message{Kind: Tell, From: 2, To: 1, Info: next})
	m.Step(Message{Kind: Prepare, From: 3, To: 1, Info: next, Epoch: 3, Ballot: ballot.next(3)})
	m.Tick()
	if s := m.Start(); s == nil || !s.Voter || s.Epoch.Number != 2 {
		t.Errorf("it starts with %+v", s)
	}
}

var seeds = testnet.Share(20)

func TestSameSeedSameRun(t *testing.T) {
	for seed := range testnet.Share(uint64(5)) {
		a, b := run(seed, Disk, 5), run(seed, Disk, 5)
		if a.describe() != b.describe() || a.number != b.number {
			t.Errorf("seed %d:\n%s\nand\n%s", seed, a.describe(), b.describe())
		}
	}
}

func TestClustersContinue(t *testing.T) {
	for _, members := range []int{1, 3, 5} {
		for policy, name := range map[Policy]string{Memory: "memory", OneDisk: "one-disk", Disk: "disk"} {
			t.Run(fmt.Sprintf("%s, %d members", name, members), func(t *testing.T) {
				epochs, operated := 0, 0
				for seed := uint64(1); seed <= uint64(seeds); seed++ {
					w := run(seed, policy, members)
					if w.err != nil {
						t.Fatalf("seed %d: %v", seed, w.err)
					}
					epochs += len(w.lives)
					operated += w.operated
				}
				t.Logf("%d epochs in %d clusters; an operator was needed for %d", epochs, seeds, operated)
				if testnet.Long && (epochs < 3*seeds || operated > epochs/2) {
					t.Error("too few epochs, or too few that began without an operator: the test shows little")
				}
			})
		}
	}
}

// Member 2 has stored how far member 3's journal reached. Member 3 then returns with an old copy of
// its directory, while member 1 is down. Members 1 and 3 may have committed entries that member 2
// lacks. So members 2 and 3 must not continue without an operator's order.
func TestAnOldCopyDoesNotCount(t *testing.T) {
	before, since := consensus.Position{Index: 10, Offset: 640}, consensus.Position{Index: 20, Offset: 1280}
	cfg, begun := Config{ID: 2, Members: []int{1, 2, 3}, Policy: Disk}, Epoch{Number: 1}
	third := func(last consensus.Position) Message {
		return Message{Kind: Tell, From: 3, To: 2, Info: Info{Directory: 1, Seats: 0b111, Begun: begun, Log: 1, Counts: true, Last: last, Policy: Disk}}
	}
	m := New(cfg, Record{Directory: 1, Begun: begun, Log: 1, Entered: 1, Policy: Disk}, before)
	m.Step(third(since))
	for range noteEvery {
		m.Tick()
	}
	record, saved := m.Save()
	if !saved {
		t.Fatal("it does not store what the others have")
	}
	m = New(cfg, record, before)
	m.Step(third(since))
	if !m.Enough() {
		t.Error("two of three do not continue")
	}
	lives := third(since)
	lives.Info.Runs, lives.Info.Lives = true, true
	m.Step(lives)
	if !strings.Contains(m.Why(), "replica 3 reports a running cluster") {
		t.Errorf("the reason lacks the replica that runs: %s", m.Why())
	}
	m.Step(third(before))
	if m.Enough() || !strings.Contains(m.Why(), "replica 3 has an old copy") {
		t.Errorf("they continue with an old copy, or wait: %s", m.Why())
	}
	m.Continue()
	if !m.Enough() {
		t.Error("they do not continue on an operator's order")
	}
}

// A member has the journal of one cluster, but members of another cluster answer it. It must report
// that as a failure (Astray) only while it starts, and only if those who answer are a majority.
// Whether their cluster id is higher or lower than its own makes no difference.
func TestAMemberOfAnotherCluster(t *testing.T) {
	of := func(founded uint64) Info {
		return Info{Directory: 1, Seats: 0b111, Begun: Epoch{Number: 3, Origin: Origin{Founded: founded}}, Log: 3, Counts: true, Policy: Disk, Lives: true}
	}
	for _, c := range []struct {
		own    uint64
		others []uint64
		runs   bool
		calls  bool // the others send requests, but do not answer at the members' addresses
		early  bool // the member's own cluster has had no time to contact it
		astray bool
	}{
		{own: 5, others: []uint64{5, 5}},
		{own: 5, others: []uint64{6}},
		{own: 5, others: []uint64{6, 7}},
		{own: 5, others: []uint64{6, 6}, astray: true},
		{own: 6, others: []uint64{5, 5}, astray: true},
		{own: 5, others: []uint64{6, 6}, runs: true},
		{own: 5, others: []uint64{6, 6}, calls: true},
		{own: 5, others: []uint64{6, 6}, early: true},
		{own: 0, others: []uint64{5, 5}}, // an older release began the member's epoch without a cluster id
	} {
		begun := of(c.own).Begun
		m := New(Config{ID: 1, Members: []int{1, 2, 3}, Policy: Disk}, Record{Directory: 1, Begun: begun, Log: 3, Entered: 3, Policy: Disk}, consensus.Position{})
		if c.runs {
			m.Runs()
		}
		for k := 0; k < awaitCalls && !c.early; k++ {
			m.Tick()
		}
		kind := Tell
		if c.calls {
			kind = Ask
		}
		for k, founded := range c.others {
			m.Step(Message{Kind: kind, From: 2 + k, To: 1, Info: of(founded)})
		}
		if m.Astray() != c.astray || m.Leave() || m.Begun() != begun {
			t.Errorf("%+v: astray %v, leaves %v, in %+v", c, m.Astray(), m.Leave(), m.Begun())
		}
	}
}
