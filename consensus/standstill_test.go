package consensus

import (
	"fmt"
	"testing"

	"exchange/internal/testnet"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

type rig struct {
	t      *testing.T
	net    *sim.Network
	nodes  map[int]*Node
	asleep map[int]bool
	hold   map[int]bool // the replica's application applies no entries
	step   int64
	ev     bool
	last   map[int]Position
}

func newRig(t *testing.T, n int, sc sim.Config, set func(*Config)) *rig {
	r := &rig{t: t, step: 2000, net: sim.New(sc), nodes: map[int]*Node{}, asleep: map[int]bool{}, hold: map[int]bool{}, last: map[int]Position{}}
	for id := 1; id <= n; id++ {
		r.start(id, n, 1, set)
	}
	return r
}
func (r *rig) start(id, n int, inc uint64, set func(*Config)) {
	c := Config{Local: rdmaio.NodeID(id), Incarnation: inc, Learner: inc > 1, HeartbeatInterval: 50_000, CommitPush: 10_000, MaxLogPin: 3_000_000}
	for m := 1; m <= n; m++ {
		c.Members = append(c.Members, rdmaio.NodeID(m))
	}
	set(&c)
	node, err := New(c, r.net.Provider(c.Local, inc))
	if err != nil {
		r.t.Fatal(err)
	}
	r.nodes[id] = node
	r.last[id] = Position{}
}
func (r *rig) turn() {
	for id := 1; id <= 5; id++ {
		n := r.nodes[id]
		if n == nil || r.asleep[id] {
			continue
		}
		n.Poll(r.net.Now())
		for !r.hold[id] {
			e, ok := n.Next()
			if !ok {
				break
			}
			r.last[id] = e.After()
		}
		for _, e := range n.AppendEvents(nil) {
			if r.ev {
				fmt.Println(r.net.Now(), id, e.Kind, e.Peer, e.Role, e.Reason)
			}
		}
	}
	r.net.RunUntil(r.net.Now() + max(r.step, 1))
}
func (r *rig) until(what string, max int, f func() bool) bool {
	for range max {
		if f() {
			return true
		}
		r.turn()
	}
	return f()
}
func (r *rig) crash(id int) {
	r.net.Crash(rdmaio.NodeID(id))
	delete(r.nodes, id)
}

var calm = sim.Config{Seed: 1, MinLatency: 500, MaxLatency: 1500, MinNotice: 20_000, MaxNotice: 40_000, LateWrites: true}

// A follower is paused while the leader commits many entries into its memory. When it wakes up, a
// candidate's request for write permission is already waiting. The new leader must still find all
// those entries.
func TestDecidedEntriesSurviveAStandstill(t *testing.T) {
	if decided, found := standstill(t); found < decided {
		t.Errorf("%d entries were decided and applied by the dead leader; who leads now would put the next one at %d", decided, found+1)
	}
}

// standstill runs the scenario of TestDecidedEntriesSurviveAStandstill. It returns the number of
// committed entries, and the index at which the next leader found the end of the log.
func standstill(t *testing.T) (decided, found uint64) {
	// CommitPush is so long that followers learn of a commit only from later entries.
	r := newRig(t, 3, calm, func(c *Config) { c.LogBytes, c.CommitPush = 4<<20, 1<<40 })
	r.until("lead", 1000, func() bool { return r.nodes[1].Leading() && len(r.nodes[1].Status().Confirmed) == 2 })
	r.asleep[2] = true // pause replica 2, so that it does not try to lead while it is cut off
	r.net.Partition(1, 2)
	for k := 0; k < 8000 && len(r.nodes[1].Status().Confirmed) == 2; k++ {
		if k%50 == 0 {
			r.nodes[1].Propose([]byte("x"))
		}
		r.turn()
	}
	if !r.nodes[1].Leading() {
		t.Fatal("no leader", r.nodes[1].Status(), r.nodes[2].Status())
	}
	r.asleep[3] = true
	r.ev = testing.Verbose()
	// Follower 3 must still have unscanned entries when a candidate reads its log position. After
	// granting permission to the candidate, it runs two or three Polls before that READ, and scans
	// entriesPerPoll entries in each. So the test needs many more entries than that.
	const entries = 10 * entriesPerPoll
	for k, turns := 0, 0; k < entries; turns++ {
		if turns > 200000 {
			t.Fatalf("stuck: %+v", r.nodes[1].Status())
		}
		if _, err := r.nodes[1].Propose([]byte(fmt.Sprintf("%08d", k))); err == nil {
			k++
			continue
		}
		r.turn()
	}
	r.until("decided", 5000, func() bool { return r.last[1].Offset == r.nodes[1].lead.end.Offset })
	decided = r.last[1].Index
	r.net.Heal(1, 2) // so that replica 2 learns of the crash at once, while it still counts replica 3 as alive
	r.crash(1)
	r.asleep[2] = false
	if !r.until("2 asks", 200, func() bool { return r.nodes[2].role == Candidate && r.nodes[2].byID[3].asked != 0 }) {
		t.Fatalf("2 does not ask for the log of 3: %+v", r.nodes[2].Status())
	}
	for range 5 {
		r.turn()
	}
	r.asleep[3] = false
	if !r.until("lead", 5000, func() bool { return r.nodes[2].Leading() || r.nodes[3].Leading() }) {
		t.Fatal("nobody leads", r.nodes[2].Status(), r.nodes[3].Status())
	}
	for id := 2; id <= 3; id++ {
		if n := r.nodes[id]; n.Leading() {
			return decided, n.lead.end.Index
		}
	}
	return decided, 0
}

// In a cluster of five, replica 1 commits an entry at replicas 1, 2 and 3, and dies. Replica 2
// leads, writes the entry again under its own proposal number, and dies while that WRITE is half
// done at replica 3. The entry must survive.
func TestAnEntryWrittenAgainIsNeverTorn(t *testing.T) {
	lost, tried, seeds := 0, 0, testnet.Share(400)
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		sc := calm
		sc.Seed, sc.TornWrite = seed, 1
		r := newRig(t, 5, sc, func(c *Config) {
			c.LogBytes, c.MaxPayload, c.WindowBytes = 1<<14, 512, 4096
			c.CommitPush = 1 << 40
			c.HeartbeatInterval = 400_000 // replica 2 must not regard 4 and 5 as failed, or it would not stand
		})
		r.until("lead", 1000, func() bool { return r.nodes[1].Leading() && len(r.nodes[1].Status().Confirmed) == 4 })
		for _, far := range []rdmaio.NodeID{4, 5} {
			r.asleep[int(far)] = true
			for _, near := range []rdmaio.NodeID{1, 2, 3} {
				r.net.Partition(near, far)
			}
		}
		for k := 0; k < 8000 && len(r.nodes[1].Status().Confirmed) > 2; k++ {
			if k%50 == 0 {
				r.nodes[1].Propose([]byte("x"))
			}
			r.turn()
		}
		if !r.nodes[1].Leading() {
			continue
		}
		r.nodes[1].Propose([]byte("the decided entry"))
		if !r.until("applied", 50, func() bool { return r.last[1].Offset == r.nodes[1].lead.end.Offset }) || r.nodes[2].fuo.Offset >= r.last[1].Offset {
			continue
		}
		decided := r.last[1]
		r.crash(1)
		r.net.HealAll()
		r.asleep[4], r.asleep[5] = false, false
		r.until("2 tries", 8000, func() bool { return r.nodes[2].role == Candidate })
		r.step = 200
		if !r.until("2 leads", 80000, func() bool { return r.nodes[2].Leading() }) {
			continue
		}
		tried++
		r.net.RunUntil(r.net.Now() + int64(seed%16)*150)
		r.crash(2)
		leads := 0
		r.step = 2000
		r.until("another leads", 8000, func() bool {
			for id := 3; id <= 5; id++ {
				if n := r.nodes[id]; n.Leading() && n.lead.end == n.fuo {
					leads = id
				}
			}
			return leads != 0
		})
		if leads == 0 {
			t.Logf("seed %d: nobody leads", seed)
		} else if n := r.nodes[leads]; n.fuo.Index < decided.Index {
			lost++
			if lost == 1 {
				t.Errorf("seed %d: node %d leads with %d entries; entry %d was decided and applied", seed, leads, n.fuo.Index, decided.Index)
			}
		}
	}
	if testnet.Long && tried < seeds/4 {
		t.Fatalf("the situation came about only %d times", tried)
	}
}
