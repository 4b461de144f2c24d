package replica

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/testnet"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// relays is a simulated cluster that runs the test application relay, in virtual time. One step is
// 2 µs.
type relays struct {
	t      *testing.T
	net    *sim.Network
	cfg    Config
	apps   []*relay // indexed by id; nil if the replica has crashed
	starts []uint64
	paused []bool
	wants  []bool // indexed by id; true if the replica waits for a state
	change func(*relay)
}

const (
	relayStep = 2 * time.Microsecond
	// relaySteps is enough steps for several elections and timeouts.
	relaySteps = 40_000
)

func newRelays(t *testing.T, members int, fabric sim.Config, change func(*relay)) *relays {
	fabric.MinLatency, fabric.MaxLatency, fabric.RetryTime = 500, 4000, 300_000
	fabric.MinNotice, fabric.MaxNotice = 20_000, 40_000
	w := &relays{
		t: t, net: sim.New(fabric), change: change,
		apps: make([]*relay, members+1), starts: make([]uint64, members+1),
		paused: make([]bool, members+1), wants: make([]bool, members+1),
		cfg: Config{
			Durability: DurabilityNone,
			Cluster:    "test", LogBytes: 1 << 18, MaxPayload: 1 << 10, HeartbeatInterval: 30_000, ringBytes: 1 << 10,
			StreamSilence: 4 * time.Millisecond, Leaderless: 6 * time.Millisecond, MaxLogPin: 2 * time.Millisecond,
		},
	}
	for id := 1; id <= members; id++ {
		w.cfg.Members = append(w.cfg.Members, Member{ID: id})
	}
	return w
}

// openRelays returns three replicas, each with an open stream for sending records to the leader.
// Replica 1 leads.
func openRelays(t *testing.T, change func(*relay)) *relays {
	w := newRelays(t, 3, sim.Config{Seed: 7}, change)
	w.start(1, 2, 3)
	w.settle()
	return w
}

func (w *relays) start(ids ...int) {
	for _, id := range ids {
		a := &relay{id: id, longest: 100, fail: func(err error) { w.t.Fatalf("replica %d: %v", id, err) }}
		if w.change != nil {
			w.change(a)
		}
		w.starts[id]++
		cfg, provider := w.cfg, w.net.Provider(rdmaio.NodeID(id), w.starts[id])
		cfg.ID, w.wants[id], w.paused[id] = id, w.starts[id] > 1, false
		var err error
		a.r, err = Embed(cfg, a, provider, w.starts[id], w.wants[id], func() { w.wants[id] = true })
		if err != nil {
			w.t.Fatal(err)
		}
		w.apps[id] = a
	}
}

func (w *relays) crash(id int) {
	w.net.Crash(rdmaio.NodeID(id))
	w.apps[id] = nil
}

func (w *relays) cutOff(id int) {
	for other := 1; other < len(w.apps); other++ {
		if other != id {
			w.net.Partition(rdmaio.NodeID(id), rdmaio.NodeID(other))
		}
	}
}

func (w *relays) runs(id int) bool { return w.apps[id] != nil && !w.paused[id] }

func (w *relays) step() {
	for id, a := range w.apps {
		if !w.runs(id) {
			continue
		}
		a.r.Turn(w.net.Now())
		if a.r.Err() != nil {
			w.t.Fatal(a.r.Err())
		}
		if w.wants[id] && w.net.Now()%100_000 == 0 {
			w.giveState(id)
		}
	}
	w.net.RunUntil(w.net.Now() + int64(relayStep))
}

// giveState lets a replica fetch the state from any other replica that it can reach.
func (w *relays) giveState(id int) {
	for from, source := range w.apps {
		if from == id || !w.runs(from) || !w.wants[id] || w.net.Cut(rdmaio.NodeID(id), rdmaio.NodeID(from)) {
			continue
		}
		w.wants[id] = nil != w.apps[id].r.TakeState(func(request string) (io.ReadCloser, error) {
			var b bytes.Buffer
			answer, err := source.r.Answer(request)
			if err == nil {
				_, err = answer.WriteTo(&b)
			}
			return io.NopCloser(&b), err
		})
	}
}

func (w *relays) run(d time.Duration) {
	for range d / relayStep {
		w.step()
	}
}

func (w *relays) until(what string, is func() bool) {
	w.t.Helper()
	for range relaySteps {
		w.step()
		if is() {
			return
		}
	}
	for id, a := range w.apps {
		if a != nil {
			w.t.Logf("replica %d: %d sent, %d applied, %+v, closed: %q; %s",
				id, a.sent, a.state.Next[id], a.state.Streams[id], a.closed, a.r.node.Status().Reason)
		}
	}
	w.t.Fatalf("never: %s", what)
}

// settle runs the simulation until all running replicas have caught up, have equal states, and have
// no records left to apply.
func (w *relays) settle() {
	w.t.Helper()
	w.until("all records are applied", func() bool {
		leader := w.leader()
		for id, a := range w.apps {
			if !w.runs(id) {
				continue
			}
			if leader == 0 || a.r.node.Votes() != a.r.votes() || !a.unwanted && !a.settled() || a.state != w.apps[leader].state {
				return false
			}
		}
		return true
	})
}

// leader returns the id of a running leader that is ready to serve, or 0 if there is none.
func (w *relays) leader() int {
	for id, a := range w.apps {
		if w.runs(id) && a.r.lead.current {
			return id
		}
	}
	return 0
}

func (w *relays) send(records int) {
	for _, a := range w.apps {
		if a != nil {
			a.due += records
		}
	}
}

func (w *relays) wantOpen(ids ...int) {
	w.t.Helper()
	for _, id := range ids {
		if a := w.apps[id]; a.opened != 1 || len(a.closed) > 0 {
			w.t.Errorf("replica %d has opened %d streams, and closed: %q", id, a.opened, a.closed)
		}
	}
}

func wantReasons(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("reasons %q, want %q", got, want)
	}
}

func TestStreamsOutlastHandovers(t *testing.T) {
	w := openRelays(t, nil)
	for n := range 50 {
		from := w.leader()
		to := (from+n%2)%3 + 1
		w.send(30)
		w.run(time.Duration(n%7) * relayStep)
		w.until("the successor leads", func() bool {
			w.apps[from].r.HandOver(to)
			return w.apps[to].r.lead.current
		})
	}
	w.settle()
	w.wantOpen(1, 2, 3)
	if got := w.apps[1].state.Records; got != 3*50*30 {
		t.Errorf("%d records are applied, want %d", got, 3*50*30)
	}
}

// The test kills the leader at each step of a few round trips. So the records that members have
// sent may be only in the leader's receive buffers, only in its log, or committed without any other
// replica knowing it.
func TestStreamsOutlastTheLeader(t *testing.T) {
	for moment := range 20 {
		w := openRelays(t, nil)
		w.send(100)
		w.run(time.Duration(moment) * relayStep)
		w.crash(1)
		w.settle()
		w.wantOpen(2, 3)
		if s := w.apps[2].state; s.Next[2] != 100 || s.Next[3] != 100 || s.Streams[1].Open {
			t.Errorf("moment %d: %v records, and the dead leader has %+v", moment, s.Next[:4], s.Streams[1])
		}
	}
}

func TestADeposedLeaderKeepsItsStream(t *testing.T) {
	for moment := range 10 {
		w := openRelays(t, nil)
		w.send(100)
		w.run(time.Duration(moment) * relayStep)
		w.paused[1] = true
		w.settle()
		w.paused[1] = false
		w.settle()
		w.wantOpen(1, 2, 3)
		if got := w.apps[1].state.Records; got != 300 || w.leader() == 1 {
			t.Errorf("moment %d: %d records are applied, and replica %d leads", moment, got, w.leader())
		}
	}
}

func TestTheLeaderEndsTheStreamOfADeadMemberAtOnce(t *testing.T) {
	w := openRelays(t, nil)
	w.crash(3)
	w.run(w.cfg.StreamSilence / 10)
	wantReasons(t, w.apps[1].ended, "3: it died")

	// The transport does not report the next crash, and the restarted replica gets no state, so it
	// opens no new stream. The leader must end the old stream because of the restart alone.
	w.start(3)
	w.settle()
	w.net.CrashUnnoticed(3)
	w.start(3)
	w.wants[3] = false
	w.run(w.cfg.StreamSilence / 4)
	wantReasons(t, w.apps[1].ended, "3: it died", "3: it has started again")
	w.wantOpen(1, 2)
}

// The leader ends the stream of a member that stays silent. It then takes none of that stream's
// records, not even those that the member writes when it returns.
func TestASilentMemberLosesItsStream(t *testing.T) {
	w := openRelays(t, nil)
	w.paused[3] = true
	w.run(w.cfg.StreamSilence / 2)
	wantReasons(t, w.apps[1].ended)
	w.until("replica 2 leads", func() bool {
		w.apps[1].r.HandOver(2)
		return w.leader() == 2
	})
	// Replica 3 has already been silent for half the timeout. The new leader does not restart the
	// timeout, so three more quarters exceed it.
	w.run(w.cfg.StreamSilence * 3 / 4)
	wantReasons(t, w.apps[2].ended, "3: it does not answer")

	w.apps[3].r.Hold(true) // replica 3 does not see yet that its stream has ended
	w.apps[3].due, w.paused[3] = 5, false
	w.run(time.Millisecond)
	w.apps[3].r.Hold(false)
	w.settle()
	wantReasons(t, w.apps[3].closed, "the leader has ended")
	if a := w.apps[3]; a.opened != 2 || a.state.Records != 0 {
		t.Errorf("it has opened %d streams, and %d records are applied", a.opened, a.state.Records)
	}
	w.wantOpen(1, 2)
}

func TestAMemberWithoutALeaderClosesItsStream(t *testing.T) {
	for _, id := range []int{1, 3} {
		w := openRelays(t, nil)
		w.cutOff(id)
		w.send(10)
		w.run(w.cfg.Leaderless * 3 / 4)
		wantReasons(t, w.apps[id].closed)
		w.run(w.cfg.Leaderless / 2)
		wantReasons(t, w.apps[id].closed, "no leader for more than 6ms")
		w.net.HealAll()
		w.settle()
		w.wantOpen(2, 4-id)
	}
}

func TestAMemberWithAStuckDiskClosesItsStream(t *testing.T) {
	w := openRelays(t, nil)
	w.apps[3].r.gate.journal = &testJournal{t: t} // a journal without room
	w.send(1)
	w.run(w.cfg.Leaderless * 3 / 4)
	wantReasons(t, w.apps[3].closed)
	w.run(w.cfg.Leaderless / 2)
	wantReasons(t, w.apps[3].closed, "no room in its journal")
	if s := w.apps[1].state.Streams[3]; s.Open && s.Number == w.apps[3].number {
		t.Errorf("the log has not ended %+v", s)
	}
	w.wantOpen(1, 2)
}

// A non-voter sends records to the leader like any other member, and its stream stays open when a
// voter dies.
func TestStreamOfAMemberWithoutAVote(t *testing.T) {
	w := newRelays(t, 4, sim.Config{Seed: 7}, nil)
	w.cfg.Members[3].NonVoter = true
	w.start(1, 2, 3, 4)
	for range 6 {
		w.settle()
		w.send(100)
		w.run(10 * relayStep)
		leader := w.leader()
		w.crash(leader)
		w.settle()
		w.start(leader)
	}
	w.wantOpen(4)
	if w.apps[4].state.Next[4] != 600 {
		t.Errorf("%d of its 600 records are applied", w.apps[4].state.Next[4])
	}
}

// If all replicas pause together, as when their host is suspended, the pause counts towards no
// timeout.
func TestAPauseOfAllClosesNoStream(t *testing.T) {
	w := openRelays(t, nil)
	w.paused[1] = true
	w.until("replica 1 is silent", func() bool {
		alive, _ := w.apps[2].r.node.Alive(1)
		return !alive
	})
	w.net.RunUntil(w.net.Now() + int64(10*w.cfg.Leaderless))
	w.paused[1] = false
	w.send(10)
	w.run(w.cfg.Leaderless)
	w.settle()
	w.wantOpen(1, 2, 3)
}

func TestAMemberThatTakesAStateBeginsANewStream(t *testing.T) {
	w := openRelays(t, nil)
	w.send(100)
	w.run(10 * relayStep)
	w.apps[3].r.Refetch()
	w.settle()
	wantReasons(t, w.apps[3].closed, "state of another one")
	w.wantOpen(1, 2)
}

func TestAMemberThatWantsNoStream(t *testing.T) {
	w := openRelays(t, func(a *relay) { a.unwanted = a.id == 1 })
	w.apps[2].due = 10 // the leader has no stream of its own, but still takes records
	w.settle()
	if s := w.apps[1].state; s.Records != 10 || s.Streams[1] != (Stream{}) {
		t.Errorf("%d records are applied, and the leader has %+v", s.Records, s.Streams[1])
	}
	w.apps[2].unwanted = true
	w.until("the stream ends", func() bool { return !w.apps[3].state.Streams[2].Open })
	wantReasons(t, w.apps[1].ended, "2: it has closed its stream")
	wantReasons(t, w.apps[2].closed, "takes no more commands")
}

// A state from a backup may contain streams of members that this cluster does not have.
func TestTheStreamOfAFormerMemberEnds(t *testing.T) {
	w := openRelays(t, func(a *relay) { a.state.Streams[9] = Stream{Number: 1 << 40, Open: true} })
	wantReasons(t, w.apps[1].ended, "9: it is not a member")
}

// A state from a backup may contain higher stream numbers than the members would derive from their
// incarnations. The next stream number must still be higher.
func TestStreamNumbersRise(t *testing.T) {
	w := openRelays(t, func(a *relay) { a.state.Streams[2] = Stream{Number: 1 << 40, Offset: 800, Open: true} })
	if got, want := w.apps[1].state.Streams[2], (Stream{Number: 1<<40 + 1, Open: true}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// Until the application switches streams on, replicas use no memory or connections for them,
// because an earlier version of the program would not understand those.
func TestNoMemoryForStreamsBeforeTheyAreInForce(t *testing.T) {
	w := newRelays(t, 3, sim.Config{Seed: 7}, func(a *relay) { a.off = true })
	w.start(1, 2, 3)
	w.send(10)
	w.run(2 * time.Millisecond)
	for _, a := range w.apps[1:] {
		if a.r.streams.rings != nil || a.state != (relayState{}) || a.r.applied.Index != 1 {
			t.Errorf("replica %d has applied %d entries, and has rings: %v", a.id, a.r.applied.Index, a.r.streams.rings != nil)
		}
		a.off = false
	}
	w.settle()
}

func TestMembersTakeTurns(t *testing.T) {
	w := openRelays(t, func(a *relay) { a.longest, a.perEntry = 0, 1 })
	w.send(1000)
	w.run(20 * relayStep)
	w.apps[1].order = []int{}
	w.run(600 * relayStep)
	order := w.apps[1].order
	for i := 3; i < len(order); i++ {
		if order[i] != order[i-3] || order[i] == order[i-1] || order[i] == order[i-2] {
			t.Fatalf("record %d: the leader takes %v", i, order[i-3:i+1])
		}
	}
	if len(order) < 300 {
		t.Errorf("only %d records were taken", len(order))
	}
}

func TestARingThatWaitsDelaysNoOther(t *testing.T) {
	w := openRelays(t, func(a *relay) { a.longest = 0 })
	w.apps[1].holds = 2
	w.send(200)
	w.until("the others' records are applied", func() bool { return w.apps[1].settled() && w.apps[3].settled() })
	a := w.apps[2]
	if fit := uint64(w.cfg.ringBytes) / recordSize(16); a.sent != fit || a.state.Next[2] != 0 || a.r.Streams().Room() >= 16 {
		t.Errorf("%d records were sent, want %d; %d are applied; room for %d bytes", a.sent, fit, a.state.Next[2], a.r.Streams().Room())
	}
	w.apps[1].holds = 0
	w.settle()
}

func TestSendRefusesWhatNoEntryCouldHold(t *testing.T) {
	w := openRelays(t, nil)
	s := w.apps[2].r.Streams()
	if s.Room() != w.cfg.MaxPayload/2 || s.Send(make([]byte, s.Room()+1)) || s.Send(nil) {
		t.Errorf("room for %d bytes, and a longer or an empty record was taken", s.Room())
	}
	if _, ok := w.apps[1].r.Streams().Peek(); ok {
		t.Error("a record outside Propose")
	}
}

// The member that sent a record learns of its commit at once. If no further entry follows, the
// other followers learn of it only after Config.CommitPush.
func TestTheDecisionIsPushedToTheSender(t *testing.T) {
	w := newRelays(t, 3, sim.Config{Seed: 7}, nil)
	w.cfg.CommitPush = 2 * time.Millisecond
	w.start(1, 2, 3)
	w.settle()
	w.apps[2].due = 1
	w.run(20 * relayStep)
	if sender, other := w.apps[2].state.Records, w.apps[3].state.Records; sender != 1 || other != 0 {
		t.Errorf("the sender has applied %d records, the other follower %d", sender, other)
	}
}

var streamSeeds = flag.Uint64("stream-seeds", testnet.Share(uint64(40)), "seeds of TestStreamsUnderFaults")

// WRITEs are torn and reordered, while members crash, pause, lag and are cut off.
func TestStreamsUnderFaults(t *testing.T) {
	for seed := uint64(1); seed <= *streamSeeds && !t.Failed(); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			members := 3 + 2*int(seed%4/3)
			w := newRelays(t, members, sim.Config{Seed: seed, TornWrite: 0.3, Overtaking: 0.2 * float64(seed%2)}, nil)
			for id := 1; id <= members; id++ {
				w.start(id)
			}
			w.settle()
			for range 8 {
				w.fault(rng)
			}
			w.settle()
			if w.apps[1].state.Records == 0 {
				t.Error("no record was applied")
			}
		})
	}
}

// fault injects a fault into one member for a while, under load. It then waits until that member
// votes again.
func (w *relays) fault(rng *rand.Rand) {
	load := func(steps int) {
		for range steps {
			if a := w.apps[1+rng.IntN(len(w.apps)-1)]; a != nil && a.due == 0 && rng.IntN(8) == 0 {
				a.due = 1 + rng.IntN(12)
			}
			w.step()
		}
	}
	load(rng.IntN(100))
	id, other := 1+rng.IntN(len(w.apps)-1), 1+rng.IntN(len(w.apps)-1)
	if leader := w.leader(); leader != 0 && rng.IntN(2) == 0 {
		id = leader
	}
	a, steps := w.apps[id], rng.IntN([]int{50, 500, 4000}[rng.IntN(3)])
	switch rng.IntN(7) {
	case 0:
		w.crash(id)
	case 1:
		w.paused[id] = true
	case 2:
		w.cutOff(id)
	case 3:
		if other != id && steps%2 == 0 {
			w.net.PartitionOneWay(rdmaio.NodeID(id), rdmaio.NodeID(other))
		} else if other != id {
			w.net.BlockRequests(rdmaio.NodeID(other), rdmaio.NodeID(id))
		}
	case 4:
		a.r.HandOver(other)
	case 5:
		a.r.Hold(true)
	case 6:
		a.unwanted = true
	}
	load(steps)
	if w.apps[id] == nil {
		w.start(id)
	}
	w.net.HealAll()
	a.r.Hold(false)
	w.paused[id], a.unwanted = false, false
	load(rng.IntN(100))
	w.until("the member votes", w.apps[id].r.node.Votes)
}

// The loop must not allocate for a record. It does allocate when it publishes its status, every 5
// ms, so the test keeps it from publishing.
func TestARecordAllocatesNothing(t *testing.T) {
	w := openRelays(t, nil)
	records := func() {
		for w.send(500); !w.apps[2].settled(); w.step() {
			for _, a := range w.apps[1:] {
				a.r.published = w.net.Now()
			}
		}
	}
	records() // lets the simulated network's queues grow to their final size
	if allocs := testing.AllocsPerRun(1, records); allocs != 0 {
		t.Errorf("%v allocations for 1,500 records", allocs)
	}
}
