package consensus

import (
	"testing"
	"time"

	"exchange/rdmaio"
)

// replying is a cluster with two copies on disk, whose transport has replies. They arrive at once.
type replying struct {
	*stage
	words   [4][4]uint64 // the last reply, by receiver and sender
	refuses bool         // set if Reply fails, as it does while the connection is busy
	alone   int          // counts the WRITEs of an index to a background region
}

type replyingProvider struct {
	rdmaio.Provider
	s *replying
}

type replyingPair struct {
	rdmaio.QueuePair
	s     *replying
	local rdmaio.NodeID
}

func (p replyingProvider) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	q, err := p.Provider.Connect(peer, pd, cq)
	return replyingPair{q, p.s, p.Local()}, err
}

func (q replyingPair) Reply(word uint64) bool {
	if to := &q.s.words[q.Peer()][q.local]; !q.s.refuses {
		*to = max(*to, word)
	}
	return !q.s.refuses
}

func (q replyingPair) Replied() uint64 {
	word := &q.s.words[q.local][q.Peer()]
	if q.State() != rdmaio.StateReady {
		*word = 0
	}
	return *word
}

func newReplying(t *testing.T) *replying {
	s := &replying{stage: newStage(t, 3, calmFabric(), func(int) Config {
		c := smallConfig()
		c.DiskCopies, c.CommitPush, c.HeartbeatInterval = 2, 10_000, int64(time.Hour)
		return c
	})}
	s.wrap = func(id int, p rdmaio.Provider) rdmaio.Provider {
		return replyingProvider{&meter{Provider: p, watch: func(p posted) {
			if p.pd == backgroundPD && (p.offset == wordDurable || p.offset == uint64(storedAt(rdmaio.NodeID(id)))) {
				s.alone++
			}
		}}, s}
	}
	s.startAll()
	s.must("a leader", 20*time.Millisecond, func() bool { return s.leads(1, 2) && !s.nodes[1].lead.draining })
	s.store()
	s.alone = 0
	return s
}

// store proposes an entry, and lets every disk store it. It returns the entry's index.
func (s *replying) store() uint64 {
	at := s.propose(1, "entry")
	s.run(100 * time.Microsecond)
	for _, n := range s.nodes[1:] {
		n.SetStored(at.Index)
	}
	s.run(100 * time.Microsecond)
	return at.Index
}

func TestTheIndexesTravelWithTheEntries(t *testing.T) {
	s := newReplying(t)
	s.nodes[2].SetUnhurried(true)
	s.nodes[3].SetUnhurried(true)
	var last uint64
	for range 20 {
		last = s.store()
		if l, f := s.nodes[1].Durable(), s.nodes[2].Durable(); l != last || f != last-1 {
			t.Fatalf("after entry %d, the leader's durable index is %d, and a follower's %d", last, l, f)
		}
	}
	if s.alone != 0 {
		t.Errorf("%d indexes were sent alone", s.alone)
	}

	s.nodes[2].SetUnhurried(false)
	s.run(100 * time.Microsecond)
	if hurried, other := s.nodes[2].Durable(), s.nodes[3].Durable(); hurried != last || other != last-1 {
		t.Errorf("the follower with a client has the index %d, and the other %d, want %d", hurried, other, last)
	}
	leader := s.nodes[1]
	sleep := leader.NextPoll(leader.now)
	if sleep > unhurriedFor {
		t.Fatalf("the leader sleeps for %v, although it owes a durable index", sleep)
	}
	s.run(sleep + 100*time.Microsecond)
	if d := s.nodes[3].Durable(); d != last {
		t.Errorf("without a further entry, the durable index stays at %d, want %d", d, last)
	}
}

func TestWithoutRepliesTheIndexesAreSentAtOnce(t *testing.T) {
	s := newReplying(t)
	s.refuses = true
	s.nodes[2].SetUnhurried(true)
	if last := s.store(); s.nodes[2].Durable() != last || s.nodes[2].ReportStored(last) {
		t.Errorf("after entry %d, the durable index is %d", last, s.nodes[2].Durable())
	}
}

// The journal's writer reports only entries that the node has handed out, and only on a follower.
func TestAStoredIndexIsReportedWhileTheFollowerSleeps(t *testing.T) {
	s := newReplying(t)
	at := s.propose(1, "entry")
	s.run(100 * time.Microsecond)
	s.asleep[2], s.asleep[3] = true, true
	if s.nodes[2].ReportStored(at.Index+1) || s.nodes[1].ReportStored(at.Index) || !s.nodes[2].ReportStored(at.Index) {
		t.Fatal("the wrong reports were sent")
	}
	s.run(100 * time.Microsecond)
	before := s.nodes[1].Durable()
	s.nodes[1].SetStored(at.Index)
	if after := s.nodes[1].Durable(); before != at.Index-1 || after != at.Index {
		t.Errorf("the durable index is %d with one disk, and %d with two; the entry is %d", before, after, at.Index)
	}
}

// A replica that restarts may have lost its disk.
func TestAReplyCountsForOneStart(t *testing.T) {
	s := newReplying(t)
	at := s.propose(1, "on the disk of 2")
	s.run(100 * time.Microsecond)
	s.nodes[2].ReportStored(at.Index)
	s.must("1 knows", time.Millisecond, func() bool { return s.nodes[1].Stored(2) == at.Index })
	s.crash(2)
	s.start(2)
	s.run(time.Millisecond)
	s.nodes[1].SetStored(at.Index)
	if d := s.nodes[1].Durable(); d == at.Index {
		t.Errorf("entry %d is durable, and only the disk of 1 has it", d)
	}
}
