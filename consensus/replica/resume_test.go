//go:build long

package replica

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/consensus"
)

// Followers save snapshots, and drop entries that nobody needs. All stop, and start again from
// there.
func TestSnapshotsWhileRunning(t *testing.T) {
	c := newTrio(t, func(cfg *Config) { cfg.SnapshotEntries = 100 })
	c.start(1, 2, 3)
	c.execute(500)
	follower := c.leader()%3 + 1
	s := c.services[follower].Replica().storage
	c.wait("two snapshots of a follower", func() bool {
		c.execute(1) // all 500 may have come before the first one
		all := s.journal.Snapshots()
		return len(all) == DefaultSnapshotsKept && all[1].At.Index >= 100
	})
	// The leader has copied one, and drops entries too.
	leads := c.services[c.leader()].Replica().storage
	c.wait("a snapshot of the leader", func() bool {
		all := leads.journal.Snapshots()
		return len(all) == DefaultSnapshotsKept && all[0].At.Index >= 100
	})
	before := c.text(follower)
	c.equal()
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	c.start(1, 2, 3)
	c.leader()
	c.equal()
	c.mu.Lock()
	replayed := c.replayed[follower]
	c.mu.Unlock()
	if replayed.Snapshot < 100 || replayed.At != replayed.Of {
		t.Errorf("the follower began with %+v", replayed)
	}
	var number, after int
	fmt.Sscan(before, &number)
	fmt.Sscan(c.text(follower), &after)
	if after < 500 || after < number {
		t.Errorf("%d commands are left of 500", after)
	}
	c.execute(10)
	c.equal()
}

// A replica that returns fetches only the entries that it lacks. One without a journal takes the
// whole state, and its journal begins there.
func TestReturningReplicaFetchesWhatItLacks(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(200)
	c.equal()
	leader := c.leader()
	away := leader%3 + 1
	c.stop(away)
	c.mu.Lock()
	c.taken[away] = nil // it may have joined late
	c.mu.Unlock()
	c.execute(300)
	c.start(away)
	c.leader()
	c.equal()
	c.mu.Lock()
	taken := c.taken[away]
	c.taken[away] = nil
	c.mu.Unlock()
	if len(taken) != 1 || taken[0].State != 0 || taken[0].Entries == 0 {
		t.Fatalf("with its journal it took %+v", taken)
	}
	if taken[0].From == leader && c.leader() == leader {
		t.Errorf("it asked the leader, replica %d, before a follower", leader)
	}
	c.stop(away)
	if err := os.RemoveAll(c.journal(away)); err != nil {
		t.Fatal(err)
	}
	c.execute(100)
	c.start(away)
	c.leader()
	c.execute(100)
	c.equal()
	s := c.services[away].Replica().storage
	c.wait("a journal that counts", func() bool { return s.counts.Load() && !s.gap.Load() && s.journal.Stored() >= 700 })
	if first := s.journal.First().Index; first < 600 {
		t.Errorf("the new journal begins behind entry %d", first)
	}
	c.mu.Lock()
	taken = c.taken[away]
	c.mu.Unlock()
	if len(taken) == 0 || taken[0].State == 0 {
		t.Errorf("without a journal it took %+v", taken)
	}
}

// A backup has no file about epochs. Restored on all members, it is what a new cluster begins with;
// one member of a living cluster takes the state of the others instead.
func TestRestoredBackup(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(200)
	c.equal()
	restored := c.leader()%3 + 1
	text := c.text(restored)
	forget := func(id int) {
		if err := os.Remove(epochPath(c.journal(id))); err != nil {
			t.Fatal(err)
		}
	}
	for id := 1; id <= 3; id++ {
		c.stop(id)
		if id == restored {
			forget(id)
		} else if err := os.RemoveAll(c.journal(id)); err != nil {
			t.Fatal(err)
		}
	}
	c.start(1, 2, 3)
	c.leader()
	c.equal()
	if now := c.text(restored); now != text {
		t.Fatalf("the cluster begins with %q, the backup has %q", now, text)
	}
	c.execute(100)
	c.stop(restored)
	forget(restored)
	c.execute(100)
	c.start(restored)
	c.leader()
	c.execute(10)
	c.equal()
	c.mu.Lock()
	defer c.mu.Unlock()
	if taken := c.taken[restored]; len(taken) == 0 || taken[len(taken)-1].State == 0 {
		t.Errorf("the restored replica took %+v of the living cluster", taken)
	}
}

// A replica loses all snapshots, or they are damaged, and keeps its entries. It borrows a snapshot,
// and its journal still counts: with the policy memory nothing continues without it.
func TestAJournalWithoutSnapshots(t *testing.T) {
	c := newTrio(t, func(cfg *Config) { cfg.SnapshotEntries, cfg.Durability = 100, DurabilityMemory })
	restart := func() {
		for id := 1; id <= 3; id++ {
			c.stop(id)
		}
		c.start(1, 2, 3)
		c.leader()
		c.equal()
	}
	c.start(1, 2, 3)
	saved := func() bool {
		for _, s := range c.services[1:4] {
			if all := s.Replica().storage.journal.Snapshots(); len(all) < 2 || all[1].At.Index == 0 {
				return false
			}
		}
		return true
	}
	for begun := uint64(0); begun == 0; restart() { // each start begins a segment, and old ones go
		for c.execute(100); !saved(); {
			c.execute(10)
		}
		begun = c.services[1].Replica().storage.journal.First().Index
	}
	before := c.text(1)
	for _, damage := range []func(string) error{os.Remove, func(name string) error { return os.Truncate(name, 100) }} {
		// If others had to give it the state, its snapshot follows.
		c.wait("a snapshot of replica 1", func() bool { return len(c.services[1].Replica().storage.journal.Snapshots()) > 0 })
		for id := 1; id <= 3; id++ {
			c.stop(id)
		}
		names, err := filepath.Glob(filepath.Join(c.journal(1), "*.snapshot"))
		if err != nil || len(names) == 0 {
			t.Fatal(names, err)
		}
		for _, name := range names {
			if err := damage(name); err != nil {
				t.Fatal(err)
			}
		}
		c.start(1, 2, 3)
		c.leader()
		c.equal()
		if now := c.text(1); now != before {
			t.Errorf("it continues with %q after %q", now, before)
		}
	}
}

// The cluster runs without journals for a time. One that returns with its old journal takes the
// state of the others; and when all return with theirs, they do not go back to that state unasked.
func TestJournalsThatWereLeft(t *testing.T) {
	journals := true
	c := newTrio(t, func(cfg *Config) {
		cfg.Durability = DurabilityOneDisk // whoever leads has the disk that it waits for
		if !journals {
			cfg.Durability, cfg.LeftJournal, cfg.Journal = DurabilityNone, cfg.Journal, ""
		}
	})
	c.start(1, 2, 3)
	c.execute(20)
	each := func(with bool) {
		journals = with
		for id := 1; id <= 3; id++ {
			c.stop(id)
			c.start(id)
			c.leader()
			c.execute(10)
		}
		c.equal()
	}
	each(false)
	each(true)
	var executed int
	fmt.Sscan(c.text(1), &executed)
	if executed < 80 || executed > 80+c.unknown {
		t.Errorf("they have executed %d commands of 80, of which %d were repeated", executed, c.unknown)
	}
	each(false)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	journals = true
	c.start(1, 2, 3)
	c.wait("they say that entries may be missing", func() bool {
		return strings.Contains(c.services[1].Replica().Waits(), "it ran with durability none since")
	})
}

// All journals are gone, although the replicas ran before: their disks may only not be mounted. No
// new cluster begins by itself.
func TestAllJournalsAreGone(t *testing.T) {
	found := false
	c := newTrio(t, func(cfg *Config) { cfg.Found = found })
	c.start(1, 2, 3)
	c.execute(10)
	for id := 1; id <= 3; id++ {
		c.stop(id)
		if err := os.RemoveAll(c.journal(id)); err != nil {
			t.Fatal(err)
		}
	}
	c.start(1, 2, 3)
	c.wait("all say why they wait", func() bool {
		for _, s := range c.services[1:4] {
			if !strings.Contains(s.Replica().Waits(), "its journal is gone") {
				return false
			}
		}
		return true
	})
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	found = true
	c.start(1, 2, 3)
	c.execute(1)
}

// Two replicas that have lost everything begin a new cluster on an operator's word, while the third
// one is away. That one keeps its journal, says so, and does not disturb them, whether they have
// fewer entries by then or more.
func TestAClusterBeganAnewMeanwhile(t *testing.T) {
	for restarts := range 3 { // how often the old cluster continued: so many epochs more it has had
		t.Run(fmt.Sprint(restarts), func(t *testing.T) { beginAnewMeanwhile(t, restarts) })
	}
}

func beginAnewMeanwhile(t *testing.T, restarts int) {
	c := newTrio(t, func(cfg *Config) { cfg.Found = true })
	c.start(1, 2, 3)
	c.execute(20)
	for range restarts {
		for id := 1; id <= 3; id++ {
			c.stop(id)
		}
		c.start(1, 2, 3)
		c.execute(1)
	}
	c.equal()
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	for id := 2; id <= 3; id++ {
		if err := errors.Join(os.RemoveAll(c.journal(id)), os.RemoveAll(filepath.Join(c.dir, fmt.Sprint(id)))); err != nil {
			t.Fatal(err)
		}
	}
	c.start(2, 3)
	c.wait("another command", func() bool {
		_, err := c.services[c.leader()].Execute(nil, []byte("another command"))
		return err == nil
	})
	for _, more := range []int{5, 50} {
		c.execute(more)
		c.start(1)
		err := <-c.ended[1]
		_ = c.servers[1].Close()
		c.services[1] = nil
		if err == nil || !strings.Contains(err.Error(), "a new cluster was started without this replica") {
			t.Fatalf("after %d entries: %v", more, err)
		}
	}
	c.execute(1)
}

// A replica's journal is replaced by an old copy while all are stopped. With one other replica it
// does not continue: what both had may be lost. With all others it gets what it lacks.
func TestAnOldCopyOfAJournal(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(20)
	c.leader()
	c.stop(3)
	backup := filepath.Join(c.dir, "copy")
	if err := os.CopyFS(backup, os.DirFS(c.journal(3))); err != nil {
		t.Fatal(err)
	}
	old, err := Inspect(backup)
	if err != nil {
		t.Fatal(err)
	}
	c.start(3)
	c.execute(50)
	c.equal()
	c.wait("replica 2 knows that replica 3 has more", func() bool {
		s := c.services[2].Replica().storage
		s.mu.Lock()
		defer s.mu.Unlock()
		i, _ := s.member.Peer(3)
		return i.Log != 0 && i.Log == i.Begun.Number && i.Last.Index > old.Last.Index
	})
	text := c.text(2)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	if err := errors.Join(os.RemoveAll(c.journal(3)), os.Rename(backup, c.journal(3))); err != nil {
		t.Fatal(err)
	}
	c.start(2, 3)
	c.wait("both say why they wait", func() bool {
		return strings.Contains(c.services[2].Replica().Waits(), "old copy") && strings.Contains(c.services[3].Replica().Waits(), "old copy")
	})
	c.start(1)
	c.leader()
	c.equal()
	if now := c.text(3); now != text {
		t.Errorf("it continues with %q after %q", now, text)
	}
}

// A majority of fewer members may not have what was acknowledged.
func TestMembersAreLeftOut(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(1)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	cfg := Config{Cluster: "trio", ID: 1, Members: c.members[:2], Dir: filepath.Join(c.dir, "1"), Journal: c.journal(1), Provider: Provider{Name: "tcp"}}
	if _, err := OpenMachine(cfg, new(history)); err == nil || !strings.Contains(err.Error(), "also has replica 3") {
		t.Errorf("without replica 3: %v", err)
	}
}

// A state that is behind what others count on in the journal does not take its place.
func TestStateBehindTheJournal(t *testing.T) {
	s := &storage{at: consensus.Position{Index: 10}}
	f := fetch{r: &Replica{storage: s}}
	for _, c := range []struct {
		counts bool
		at     uint64
		taken  bool
	}{{true, 9, false}, {true, 10, true}, {true, 11, true}, {false, 9, true}} {
		s.counts.Store(c.counts)
		f.at.Index = c.at
		if (f.reached() == nil) != c.taken {
			t.Errorf("%+v: %v", c, f.reached())
		}
	}
}

// A function that waits for the loop when the replica stops is not called: the node's memory is
// gone by then, and a request for the state would crash the process.
func TestDoAfterTheLoopHasEnded(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	id := c.leader()
	r, ran, called := c.services[id].Replica(), make(chan bool), false
	r.Do(func() {
		go func() { ran <- r.Do(func() { called = true }) }()
		for len(r.requests) == 0 {
			time.Sleep(time.Millisecond)
		}
		r.Stop()
	})
	c.stop(id)
	if <-ran || called {
		t.Error("the function was called after the provider was closed")
	}
}
