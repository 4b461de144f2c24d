package consensus

import (
	"slices"
	"testing"
	"time"

	"exchange/internal/testnet"
	"exchange/rdmaio"
)

// sync occasionally stores a replica's applied entries on its disk. It checks that this does not
// lower the durable index, and that the entry at that index has been on enough disks.
func (w *world) sync(id int) {
	if w.copies == 0 {
		return
	}
	n, before := w.nodes[id], w.nodes[id].Durable()
	if !w.need[id] && w.rng.IntN(20) == 0 {
		w.disks[id] = max(w.disks[id], w.got[id])
		n.SetStored(w.got[id])
	}
	had := slices.Clone(w.disks[1:])
	slices.Sort(had)
	if d := n.Durable(); d < before || d > had[w.n-w.copies] {
		w.t.Fatalf("seed %d: replica %d takes entry %d for durable, and %d before; the disks had %v", w.seed, id, d, before, w.disks[1:])
	}
}

// Under random faults, an entry that a replica reports as durable is on enough disks. At the end,
// the durable index has nearly caught up on every replica.
func TestRandomDisks(t *testing.T) {
	for seed := uint64(1); seed <= testnet.Share(uint64(8)); seed++ {
		w := emptyWorld(t, 1000+seed, 3+2*int(seed%2), 0)
		w.copies = 1 + int(seed%3)
		w.startAll()
		w.live()
		for id, n := range w.nodes[1:] {
			if n.Durable()+400 < w.got[id+1] {
				t.Errorf("seed %d: replica %d has applied %d entries, and takes %d for durable", seed, id+1, w.got[id+1], n.Durable())
			}
		}
	}
}

// A replica that restarts may have lost its disk, so its earlier stored index no longer counts.
func TestADiskCountsForOneStart(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.DiskCopies, c.CommitPush = 2, 10_000 })
	at := s.propose(1, "on the disk of 2")
	s.must("2 has it", time.Millisecond, func() bool { return s.states[2].Index == at.Index })
	s.nodes[2].SetStored(at.Index)
	s.must("1 knows", time.Millisecond, func() bool { return s.nodes[1].Stored(2) == at.Index })
	s.crash(2)
	s.start(2)
	s.run(time.Millisecond)
	s.nodes[1].SetStored(at.Index)
	s.run(time.Millisecond)
	if d := s.nodes[1].Durable(); d != 0 {
		t.Errorf("entry %d is durable, and only the disk of 1 has it", d)
	}
}

// A deposed leader's durable index reaches a follower late, when the follower already knows a
// higher one. The follower's durable index must not fall.
func TestALateWordAboutDisks(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.DiskCopies, c.CommitPush = 2, 10_000 })
	store := func(ids ...int) {
		for _, id := range ids {
			s.nodes[id].SetStored(s.states[id].Index)
		}
	}
	s.propose(1, "one")
	s.run(100 * time.Microsecond)
	s.net.SetDelay(1, 3, int64(2*time.Millisecond))
	store(1, 2)
	s.must("1 tells 3 that entry 1 is durable", time.Millisecond, func() bool { return s.nodes[1].byID[3].sentDurable == 1 })
	s.net.SetDelay(1, 3, 0)
	s.asleep[1] = true
	s.must("2 leads", 20*time.Millisecond, func() bool { return s.leads(2, 1) && !s.nodes[2].lead.draining })
	s.propose(2, "two")
	s.run(100 * time.Microsecond)
	store(2, 3)
	s.must("3 knows that entry 2 is durable", time.Millisecond, func() bool { return s.nodes[3].Durable() == 2 })
	late := false
	for range 3000 {
		s.turn()
		late = late || load(s.nodes[3].background, wordDurable) == 1
		if d := s.nodes[3].Durable(); d != 2 {
			t.Fatalf("entry %d is durable at replica 3, which knew of entry 2", d)
		}
	}
	if !late {
		t.Error("the late word never came")
	}
}

// A stored index does not wait for the completion of the previous one. But the indexes in flight
// leave half of the queue to elections. Newer indexes then wait, and only the latest is sent.
func TestFewWordsAboutDisks(t *testing.T) {
	s, meters := metered(t, 3, calmFabric(), func(c *Config) { c.DiskCopies, c.HeartbeatInterval = 2, int64(time.Hour) })
	for range 100 {
		s.propose(1, "entry")
		s.turn()
	}
	s.run(100 * time.Microsecond)
	words := 0
	meters[2].watch = func(p posted) {
		if p.pd == backgroundPD && p.opcode == rdmaio.Write {
			words++
		}
	}
	last := s.states[2].Index
	for index := range last {
		s.nodes[2].SetStored(index + 1)
	}
	if words != opsPerPair/2 {
		t.Errorf("%d indexes are in flight", words)
	}
	s.run(100 * time.Microsecond)
	if got := s.nodes[1].Stored(2); words != opsPerPair/2+1 || got != last || last < 50 {
		t.Errorf("%d words for %d entries on disk; the leader knows of %d", words, last, got)
	}
}

// After a restart, a replica's disk may have more entries than its consensus node has in memory.
// The disk counts towards the durable index only once the node has those entries too. Here the node
// gets them with a snapshot.
func TestADiskMayHaveMoreThanTheNode(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), func(c *Config) { c.DiskCopies, c.CommitPush = 2, 10_000 })
	for range 3 {
		s.propose(1, "entry")
		s.run(100 * time.Microsecond)
	}
	s.crash(3)
	s.start(3)
	learner := s.nodes[3]
	learner.SetStored(3)
	if learner.Stored(3) != 0 || learner.Err() != nil {
		t.Errorf("a learner without a state has %d entries on disk; %v", learner.Stored(3), learner.Err())
	}
	s.run(100 * time.Microsecond)
	if err := learner.InstallSnapshot(s.nodes[1].applied); err != nil {
		t.Fatal(err)
	}
	s.states[3] = s.states[1]
	learner.SetStored(3)
	s.must("1 knows", 5*time.Millisecond, func() bool { return s.nodes[1].Stored(3) == 3 })
}
