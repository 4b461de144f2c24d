package replica

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"strings"
	"testing"

	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// history is a Machine whose state is the number of applied commands, and a hash over all of them.
type history struct{ text string }

func (h *history) Apply(command []byte) []byte {
	sum := fnv.New64a()
	fmt.Fprintf(sum, "%s %d %s", h.text, len(command), command)
	var n int
	fmt.Sscan(h.text, &n)
	h.text = fmt.Sprintf("%d %x", n+1, sum.Sum64())
	return []byte(fmt.Sprint(n + 1))
}

func (h *history) Snapshot(w io.Writer) error {
	_, err := io.WriteString(w, h.text)
	return err
}

func (h *history) Restore(r io.Reader) error {
	text, err := io.ReadAll(r)
	h.text = string(text)
	return err
}

// world runs three replicas on simulated memory, in virtual time.
type world struct {
	t        *testing.T
	net      *sim.Network
	starts   [4]uint64
	services [4]*Service
	machines [4]*history
	wants    [4]bool // indexed by id; true if the replica has needed a state transfer since its start
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, net: sim.New(sim.Config{Seed: 7, MinLatency: 500, MaxLatency: 1500, MinNotice: 20_000, MaxNotice: 40_000})}
	for id := 1; id <= 3; id++ {
		w.start(id)
	}
	return w
}

func (w *world) start(id int) {
	w.t.Helper()
	w.starts[id]++
	var provider *sim.Provider
	if w.starts[id] == 1 {
		provider = w.net.Provider(rdmaio.NodeID(id), 1)
	} else {
		provider = w.net.Restart(rdmaio.NodeID(id), w.starts[id])
	}
	w.machines[id] = new(history)
	s := NewService(w.machines[id])
	var err error
	s.replica, err = Embed(Config{
		Cluster: "test", ID: id, Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}}, LogBytes: 1 << 16, MaxPayload: 1 << 10, HeartbeatInterval: 50_000,
		Durability: DurabilityNone,
	}, s, provider, w.starts[id], w.starts[id] > 1, func() { w.wants[id] = true })
	if err != nil {
		w.t.Fatal(err)
	}
	w.services[id], w.wants[id] = s, w.starts[id] > 1
}

func (w *world) crash(id int) {
	w.net.Crash(rdmaio.NodeID(id))
	w.services[id] = nil
}

func (w *world) run(microseconds int) {
	for range microseconds {
		for _, s := range w.services {
			if s != nil {
				s.replica.Turn(w.net.Now())
			}
		}
		w.net.RunUntil(w.net.Now() + 1000)
	}
}

// leader runs the simulation until a leader is ready to serve, and returns that leader.
func (w *world) leader() (int, *Service) {
	w.t.Helper()
	for range 1000 {
		for id, s := range w.services {
			if s != nil && s.leads {
				return id, s
			}
		}
		w.run(10)
	}
	w.t.Fatal("nobody leads")
	return 0, nil
}

// submit queues a command at the leader, and does not wait for its answer.
func (w *world) submit(command string) *call {
	w.t.Helper()
	_, s := w.leader()
	c := &call{command: []byte(command), done: make(chan struct{}, 1)}
	if !s.put(c) {
		w.t.Fatal("the leader takes no command")
	}
	return c
}

// execute submits a command, runs the simulation until the answer arrives, and checks the answer.
func (w *world) execute(command, answer string) {
	w.t.Helper()
	c := w.submit(command)
	for range 1000 {
		w.run(10)
		select {
		case <-c.done:
			if c.err != nil || string(c.answer) != answer {
				w.t.Fatalf("%.20s: %q, %v; want %q", command, c.answer, c.err, answer)
			}
			return
		default:
		}
	}
	w.t.Fatalf("%.20s: no answer", command)
}

// equal runs the simulation briefly. It then checks that all running replicas have the same state,
// with the given number of commands.
func (w *world) equal(commands int) {
	w.t.Helper()
	w.run(200)
	for id, s := range w.services {
		if s == nil {
			continue
		}
		if m := w.machines[id]; !strings.HasPrefix(m.text, fmt.Sprint(commands)+" ") || m.text != w.machines[w.any()].text {
			w.t.Fatalf("after %d commands replica %d has %q, replica %d %q", commands, id, m.text, w.any(), w.machines[w.any()].text)
		}
	}
}

func (w *world) any() int {
	for id, s := range w.services {
		if s != nil {
			return id
		}
	}
	return 0
}

// ask returns the function with which another replica sends requests to the replica with this id.
func (w *world) ask(id int) Ask {
	return func(request string) (io.ReadCloser, error) {
		a, err := w.services[id].replica.Answer(request)
		if err != nil {
			return nil, err
		}
		var b bytes.Buffer
		_, err = a.WriteTo(&b)
		return io.NopCloser(&b), err
	}
}

func TestCommandsAreAppliedEverywhere(t *testing.T) {
	w := newWorld(t)
	w.execute("one", "1")
	w.execute("", "2")
	w.execute(strings.Repeat("longer than three entries ", 200), "3")
	var calls []*call
	for i := range 100 {
		calls = append(calls, w.submit(strings.Repeat("x", i*7)))
	}
	w.run(2000)
	for i, c := range calls {
		<-c.done
		if c.err != nil || string(c.answer) != fmt.Sprint(i+4) {
			t.Fatalf("command %d: %q, %v", i, c.answer, c.err)
		}
	}
	w.equal(103)
}

func TestCommandsOfALeadThatEnds(t *testing.T) {
	w := newWorld(t)
	w.execute("first", "1")
	id, s := w.leader()
	other := id%3 + 1
	w.net.Partition(rdmaio.NodeID(id), rdmaio.NodeID(other))
	w.net.Partition(rdmaio.NodeID(id), rdmaio.NodeID(other%3+1))
	under := w.submit("proposed and not decided")
	long := w.submit(strings.Repeat("in part", 1<<15))
	w.run(20)
	waiting := &call{command: []byte("never proposed"), done: make(chan struct{}, 1)}
	if !s.put(waiting) {
		t.Fatal("no command is taken")
	}
	for range 1000 {
		w.run(10)
		if !s.leads {
			break
		}
	}
	for _, c := range []struct {
		*call
		want error
	}{{under, ErrUnknown}, {long, ErrUnknown}, {waiting, ErrNotLeader}} {
		select {
		case <-c.done:
			if !errors.Is(c.err, c.want) {
				t.Errorf("%.20s: %v, want %v", c.command, c.err, c.want)
			}
		default:
			t.Errorf("%.20s: it still waits", c.command)
		}
	}
	if s.put(&call{}) {
		t.Error("a follower takes a command")
	}
	// The proposed entries may still be committed, including a part of the long command. The next
	// leader's commands must not be mixed with that part.
	w.net.HealAll()
	w.run(1000)
	var before int
	fmt.Sscan(w.machines[1].text, &before)
	w.execute("second", fmt.Sprint(before+1))
	w.equal(before + 1)
	var want history
	for _, command := range []string{"first", "proposed and not decided", "second"} {
		if before == 1 && command == "proposed and not decided" {
			continue
		}
		want.Apply([]byte(command))
	}
	if w.machines[1].text != want.text {
		t.Errorf("the replicas applied something else than the commands: %q, want %q", w.machines[1].text, want.text)
	}
}

// A returning replica fetches a state that was copied in the middle of a command which is split
// over several entries.
func TestStateInTheMiddleOfACommand(t *testing.T) {
	w := newWorld(t)
	w.execute("before", "1")
	dead, _ := w.leader()
	w.crash(dead)
	w.execute("meanwhile", "2")
	w.start(dead)
	long := w.submit(strings.Repeat("part", 1<<13))
	source := 0
	for range 1000 {
		w.run(1)
		for id, s := range w.services {
			if id != 0 && id != dead && len(s.partial) > 0 {
				source = id
			}
		}
		if source != 0 {
			break
		}
	}
	if source == 0 || !w.wants[dead] {
		t.Fatal("no replica has a part of a command")
	}
	var taken error
	asked := 0
	ask := w.ask(source)
	taken = w.services[dead].replica.TakeState(func(request string) (io.ReadCloser, error) {
		asked++
		if asked > 1 {
			w.run(30) // the other replicas continue meanwhile
		}
		return ask(request)
	})
	if taken != nil {
		t.Fatal(taken)
	}
	w.run(2000)
	<-long.done
	if long.err != nil || string(long.answer) != "3" {
		t.Fatalf("%q, %v", long.answer, long.err)
	}
	w.execute("behind", "4")
	w.equal(4)
	if s := w.services[dead].replica.Status(); !s.Voter || !s.State {
		t.Fatalf("the replica is back and says %+v", s)
	}
}

// Replica A fetches a state, and then the entries after it, from replica B. Between those two
// requests, B installs a newer state itself, and so skips some entries. B must refuse the second
// request, rather than send entries with a gap.
func TestSourceThatTakesAStateItself(t *testing.T) {
	w := newWorld(t)
	w.execute("before", "1")
	dead, _ := w.leader()
	w.crash(dead)
	other, _ := w.leader() // the source is the third replica, which is a follower
	source := 6 - dead - other
	w.start(dead)
	took := false
	ask := w.ask(source)
	err := w.services[dead].replica.TakeState(func(request string) (io.ReadCloser, error) {
		if strings.HasPrefix(request, entriesRequest) && !took {
			took = true
			w.execute("both apply this", "2")
			w.run(100)
			s := w.services[source].replica
			if err := s.Freeze(); err != nil {
				t.Fatal(err)
			}
			w.execute("the source does not apply this", "3")
			if err := s.TakeState(w.ask(other)); err != nil {
				t.Fatalf("the source takes a state: %v", err)
			}
			s.Thaw()
			w.execute("both apply this again", "4")
			w.run(100)
		}
		return ask(request)
	})
	if !errors.Is(err, ErrGone) {
		t.Errorf("entries from before and behind a gap: %v", err)
	}
	if err := w.services[dead].replica.TakeState(w.ask(source)); err != nil {
		t.Fatal(err)
	}
	w.equal(4)
}

func TestDamagedStateIsRefused(t *testing.T) {
	w := newWorld(t)
	w.execute("one", "1")
	dead, _ := w.leader()
	w.crash(dead)
	w.execute("two", "2")
	source, _ := w.leader()
	a, err := w.services[source].replica.Answer("/v1/state?has=")
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if _, err := a.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	read := func(b []byte) error {
		c, _, err := openChunks(bytes.NewReader(b), stateMagic)
		if err == nil {
			_, err = io.Copy(io.Discard, c)
		}
		return err
	}
	whole := b.Bytes()
	if err := read(whole); err != nil {
		t.Fatal(err)
	}
	for i := range whole {
		if read(whole[:i]) == nil {
			t.Errorf("%d of %d bytes are taken for a state", i, len(whole))
		}
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0x10
		if read(damaged) == nil {
			t.Errorf("byte %d was changed, and it is taken for a state", i)
		}
	}
	for request, want := range map[string]error{"/v1/state/entries?after=x": ErrRequest, "/v1/other": ErrRequest, "/v1/state/entries?after=0": ErrGone} {
		if _, err := w.services[source].replica.Answer(request); !errors.Is(err, want) {
			t.Errorf("%s: %v", request, err)
		}
	}
}

// While a follower's state is being copied, the other replicas continue, even if they commit more
// than the log holds. The follower applies those entries after the copy.
func TestACopiedStateHoldsUpNobody(t *testing.T) {
	w := newWorld(t)
	w.execute("first", "1")
	id, _ := w.leader()
	follower := w.services[id%3+1].replica
	if err := follower.Freeze(); err != nil {
		t.Fatal(err)
	}
	const commands = 300 // at 900 bytes each, four times the size of the log
	for i := range commands {
		w.execute(strings.Repeat("x", 900), fmt.Sprint(i+2))
	}
	if at := follower.Status().Applied; at > 10 {
		t.Fatalf("the state changed while it was copied: entry %d", at)
	}
	follower.Thaw()
	w.run(1000)
	w.equal(commands + 1)
	if s := follower.Status(); !s.State || !s.Voter {
		t.Fatalf("the follower was dropped: %+v", s)
	}
}
