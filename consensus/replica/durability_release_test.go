package replica

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/consensus/journal"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// testJournal is a journal for which the test decides when entries are synced.
type testJournal struct {
	t       *testing.T
	last    uint64 // the index of the last appended record
	stored  uint64
	room    uint64 // how many records may wait for the disk
	failure error

	versions  []uint32 // the cluster version of each record
	unhurried uint64   // the index of the last record with Record.Unhurried
}

func (j *testJournal) Append(r journal.Record) bool {
	if j.failure != nil || j.last-j.stored >= j.room {
		return false
	}
	j.versions = append(j.versions, r.Version)
	if r.After.Index != j.last+1 {
		j.t.Errorf("entry %d is appended behind entry %d", r.After.Index, j.last)
	}
	j.last = r.After.Index
	if r.Unhurried {
		j.unhurried = j.last
	}
	return true
}

func (j *testJournal) Stored() uint64   { return j.stored }
func (j *testJournal) Answerable() bool { return true }
func (j *testJournal) Err() error       { return j.failure }
func (j *testJournal) HalfFull() bool   { return 2*(j.last-j.stored) >= j.room }

func (j *testJournal) Synced() (uint64, bool) { return j.stored, j.last > j.stored }

// gated is a simulated cluster whose replicas have journals. The field disks lists the replicas
// whose disks work.
type gated struct {
	*world
	journals [4]*testJournal
	disks    []int
}

func newGated(t *testing.T, cfg Config) *gated {
	w := &gated{world: &world{t: t, net: sim.New(sim.Config{Seed: 7, MinLatency: 500, MaxLatency: 1500, MinNotice: 20_000, MaxNotice: 40_000})}}
	for id := 1; id <= 3; id++ {
		c := cfg
		c.Cluster, c.ID, c.Journal = "test", id, "in memory"
		if c.Members == nil {
			c.Members = []Member{{ID: 1}, {ID: 2}, {ID: 3}}
		}
		c.LogBytes, c.MaxPayload = cmp.Or(c.LogBytes, 1<<16), cmp.Or(c.MaxPayload, 1<<10)
		c.HeartbeatInterval = cmp.Or(c.HeartbeatInterval, 50_000)
		if err := c.completeDurability(); err != nil {
			t.Fatal(err)
		}
		w.machines[id], w.journals[id] = new(history), &testJournal{t: t, room: 1 << 20}
		s := NewService(w.machines[id])
		s.replica = newReplica(c, s)
		s.replica.start.number, s.replica.provider, s.replica.embedded = 1, w.net.Provider(rdmaio.NodeID(id), 1), true
		s.replica.gate.journal = w.journals[id]
		if err := s.replica.join(); err != nil {
			t.Fatal(err)
		}
		w.services[id], w.starts[id] = s, 1
	}
	w.disks = []int{1, 2, 3}
	return w
}

// run advances the simulation like world.run, and syncs the working disks every 10 µs.
func (w *gated) run(microseconds int) {
	for range microseconds/10 + 1 {
		for _, id := range w.disks {
			w.journals[id].stored = w.journals[id].last
		}
		w.world.run(10)
	}
}

// begin runs the simulation until replica 1 leads and accepts commands.
func (w *gated) begin() {
	w.t.Helper()
	for range 100 {
		w.run(100)
		if w.services[1].leads {
			return
		}
	}
	w.t.Fatalf("replica 1 does not lead: %+v", w.status(1))
}

// status publishes and returns the current status of a replica.
func (w *gated) status(id int) Status {
	w.services[id].replica.publish()
	return w.services[id].replica.Status()
}

func ended(c *call) bool { return len(c.done) > 0 }

// A follower sleeps longer while clients reconnect to a new leader, unless answers wait for its
// disk.
func TestFollowersMakeRoomForANewLeader(t *testing.T) {
	const usual = 400 * time.Microsecond
	for policy, want := range map[string]time.Duration{DurabilityMemory: crowdedNap, DurabilityDisk: releaseNap} {
		w := newGated(t, Config{Durability: policy, FollowerNap: usual})
		w.begin()
		w.run(100)
		nap := func(id int) time.Duration {
			r := w.services[id].replica
			return r.nap(r.longestNap())
		}
		if nap(1) > leaderNap || nap(2) != want {
			t.Errorf("%s: the new leader sleeps %v, a follower %v, want %v", policy, nap(1), nap(2), want)
		}
		w.run(int(crowdedFor / 1000))
		if nap(2) > usual {
			t.Errorf("%s: later a follower sleeps %v", policy, nap(2))
		}
	}
}

// attended is an application that knows whether it has clients.
type attended struct {
	Application
	extension
	clients bool
}

func (a attended) HasClients() bool { return a.clients }

func TestAFollowerThatNobodyWaitsForSleepsLonger(t *testing.T) {
	for _, c := range []struct {
		policy    string
		clients   bool
		set, want time.Duration
	}{
		{DurabilityMemory, false, defaultFollowerNap, unattendedNap},
		{DurabilityMemory, false, 20 * time.Microsecond, 50 * time.Microsecond},
		{DurabilityMemory, false, crowdedNap, crowdedNap},
		{DurabilityMemory, true, defaultFollowerNap, defaultFollowerNap},
		{DurabilityDisk, false, defaultFollowerNap, defaultFollowerNap},
	} {
		w := newGated(t, Config{Durability: c.policy, FollowerNap: c.set})
		w.begin()
		w.run(100)
		r := w.services[2].replica
		r.extended, r.now = attended{Application: r.app, clients: c.clients}, r.now+2*streamNapsFor
		if got := r.longestNap(); got != c.want {
			t.Errorf("%+v: it sleeps for %v", c, got)
		}
		r.electionUntil = r.now
		if r.longestNap() != c.set {
			t.Errorf("%+v: after an election it sleeps for %v", c, r.longestNap())
		}
	}
}

// After a change of leader, followers sleep longer for a while, to leave the processors to
// reconnecting clients. That must end when the next election begins, because the election waits for
// the followers.
func TestFollowersMakeNoRoomInAnElection(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityMemory})
	w.begin()
	w.run(100)
	r := w.services[3].replica
	r.crowdedUntil = math.MaxInt64
	w.crash(1)
	for range 10_000 {
		w.run(1)
		if r.crowdedUntil != math.MaxInt64 {
			break
		}
	}
	if r.crowdedUntil != 0 {
		t.Errorf("after the leader's death it sleeps longer until %d", r.crowdedUntil)
	}
}

// Each durability policy needs certain disks to work before a command is answered.
func TestAnswersWaitForDisks(t *testing.T) {
	for _, c := range []struct {
		policy   string
		disks    []int
		answered bool
	}{
		{DurabilityMemory, nil, true},
		{DurabilityOneDisk, nil, false},
		{DurabilityOneDisk, []int{1}, true},
		{DurabilityOneDisk, []int{3}, true},
		{DurabilityDisk, []int{1}, false},
		{DurabilityDisk, []int{2}, false},
		{DurabilityDisk, []int{1, 3}, true},
		{DurabilityDisk, []int{2, 3}, true},
	} {
		t.Run(fmt.Sprint(c.policy, c.disks), func(t *testing.T) {
			w := newGated(t, Config{Durability: c.policy})
			w.begin()
			w.disks = c.disks
			command := w.submit("command")
			w.run(1000)
			if ended(command) != c.answered {
				t.Errorf("answered: %v, want %v; %+v", ended(command), c.answered, w.status(1))
			}
			for id := 1; id <= 3; id++ {
				s := w.status(id)
				if released := s.Released == s.Applied; released != c.answered || s.Applied < 2 || s.Durability != c.policy {
					t.Errorf("replica %d: %+v", id, s)
				}
			}
			w.disks = []int{1, 2, 3}
			w.run(1000)
			if !ended(command) || command.err != nil || string(command.answer) != "1" {
				t.Errorf("with all disks: %v %q %v", ended(command), command.answer, command.err)
			}
		})
	}
}

// With DurabilityMemory, the disks may lag by a limited number of entries and a limited time.
// Beyond either limit no command is answered, and the status gives the reason.
func TestTheJournalMayBeBehind(t *testing.T) {
	for name, cfg := range map[string]Config{
		"entries": {Durability: DurabilityMemory, MaxBehindEntries: 10, MaxBehind: time.Hour},
		"time":    {Durability: DurabilityMemory, MaxBehindEntries: 1 << 40, MaxBehind: 10 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGated(t, cfg)
			w.begin()
			w.disks = nil
			var calls []*call
			for range 30 {
				calls = append(calls, w.submit("command"))
				w.run(500)
			}
			w.run(1000)
			answered := slices.IndexFunc(calls, func(c *call) bool { return !ended(c) })
			if name == "entries" && answered != 10 || answered < 10 || answered > 25 {
				t.Errorf("%d commands are answered", answered)
			}
			s := w.status(1)
			if s.Applied < 31 || s.Released != uint64(answered)+1 || !strings.Contains(s.Held, "the journals are") {
				t.Errorf("%+v", s)
			}
			w.disks = []int{2}
			w.run(6000) // replicas report their synced index every 5 ms
			for i, c := range calls {
				if !ended(c) || string(c.answer) != fmt.Sprint(i+1) {
					t.Fatalf("command %d: %v %q", i, ended(c), c.answer)
				}
			}
			if s := w.status(1); s.Held != "" || s.Released != s.Applied {
				t.Errorf("%+v", s)
			}
		})
	}
}

// With DurabilityDisk, no command is answered until a majority of the disks has it, and the status
// says which disk lags.
func TestTheStatusSaysWhichDiskIsBehind(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityDisk})
	w.begin()
	w.execute("command", "1")
	w.disks = []int{3}
	w.submit("another")
	w.run(int(lateAfter)/1000 + 20_000)
	if s := w.status(1); !strings.Contains(s.Held, "entry 3 must be on 2 disks: replica 1 has entry 2, replica 2 has entry 2, replica 3 has entry 3") {
		t.Errorf("%+v", s)
	}
	if s := w.status(2); !strings.Contains(s.Held, "this replica has entry 2") {
		t.Errorf("%+v", s)
	}
}

func (w *gated) execute(command, answer string) {
	w.t.Helper()
	c := w.submit(command)
	w.run(1000)
	if !ended(c) || c.err != nil || string(c.answer) != answer {
		w.t.Fatalf("%s: %v %q %v; want %q", command, ended(c), c.answer, c.err, answer)
	}
}

// A replica whose journal is full stops applying entries, and no entry is missing from the journal
// afterwards.
func TestAFullJournal(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityOneDisk})
	w.begin()
	w.journals[1].room, w.disks = 5, []int{2, 3}
	var calls []*call
	for range 20 {
		calls = append(calls, w.submit("command"))
		w.run(100)
	}
	if got := w.journals[1].last; got != 6 {
		t.Errorf("the journal has %d entries, with room for 5 behind the first", got)
	}
	if ended(calls[5]) || !ended(calls[4]) {
		t.Error("the leader answers what it has not applied")
	}
	w.disks = []int{1}
	w.run(2000)
	for i, c := range calls {
		if !ended(c) || string(c.answer) != fmt.Sprint(i+1) {
			t.Fatalf("command %d: %v %q", i, ended(c), c.answer)
		}
	}
	w.equal(20)
}

// The leader's disk stalls without reporting an error. That stops only this replica, and another
// replica becomes the leader.
func TestALeaderWhoseDiskStandsStill(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityMemory})
	w.begin()
	w.journals[1].room, w.disks = 5, []int{2, 3}
	for range 10 {
		w.submit("command")
		w.run(100)
	}
	for until := w.net.Now() + 2*int64(stuckAfter); w.services[1].leads && w.net.Now() < until; {
		w.run(1000)
	}
	if id, _ := w.leader(); id == 1 {
		t.Fatalf("replica 1 still leads: %+v", w.status(1))
	}
	w.execute("another", "11")
	w.disks = []int{1, 2, 3}
	w.run(2000)
	w.equal(11)
}

// A replica whose disk fails stops and gives the reason. The other replicas continue.
func TestADiskFails(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityDisk})
	w.begin()
	w.execute("before", "1")
	w.journals[1].failure = errors.New("sync: no space left on device")
	c := w.submit("not answered")
	w.run(100)
	if err := w.services[1].replica.Err(); err == nil || !strings.Contains(err.Error(), "replica 1 stops, and the others continue without it: sync: no space") || ended(c) {
		t.Fatalf("%v; answered: %v", err, ended(c))
	}
	w.crash(1)
	w.disks = []int{2, 3}
	w.run(5000)
	if _, s := w.leader(); s == w.services[1] {
		t.Fatal("replica 1 leads")
	}
	w.submit("behind")
	w.run(1000)
	if w.machines[2].text != w.machines[3].text || !strings.HasPrefix(w.machines[2].text, "3 ") {
		t.Errorf("%q, %q", w.machines[2].text, w.machines[3].text)
	}
}

// A new leader accepts commands only when its own first entry meets the durability policy. By then,
// all entries in its state meet that policy too.
func TestANewLeaderWaitsForDisks(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityDisk})
	w.begin()
	w.disks = []int{1}
	c := w.submit("on one disk")
	w.run(100)
	w.disks = nil
	w.crash(1)
	w.run(20_000)
	leads := 2
	if w.services[3].replica.node.Leading() {
		leads = 3
	}
	if s := w.services[leads]; !s.replica.node.Leading() || s.leads || w.status(leads).Current {
		t.Fatalf("replica %d leads with a state that is not on disk: %+v", leads, w.status(leads))
	}
	if ended(c) {
		t.Error("a command was answered that one disk had")
	}
	w.disks = []int{2, 3}
	w.run(1000)
	if s := w.services[leads]; !s.leads {
		t.Errorf("%+v", w.status(leads))
	}
	w.execute("behind", "2")
}

// releases is an application that records the calls of Released.
type releases struct {
	*Service
	t        *testing.T
	applied  uint64
	released []uint64
}

func (a *releases) Apply(payload []byte) {
	a.applied = a.replica.Progress().Applied.Index
	a.Service.Apply(payload)
}

func (a *releases) Released(index uint64) {
	if n := len(a.released); n > 0 && index <= a.released[n-1] || index > a.applied+1 {
		a.t.Errorf("released up to %d after %v, with entry %d applied", index, a.released, a.applied)
	}
	a.released = append(a.released, index)
	a.Service.Released(index)
}

// Under every durability policy with a journal, the application's method Released is called with
// rising indexes. An index is at most one above the last applied entry, because an entry that need
// not wait for disks may be released just before it is applied.
func TestReleasedIsCalledInOrder(t *testing.T) {
	for _, policy := range []string{DurabilityMemory, DurabilityOneDisk, DurabilityDisk} {
		w := newGated(t, Config{Durability: policy, MaxBehindEntries: 7})
		apps := [4]*releases{}
		for id := 1; id <= 3; id++ {
			apps[id] = &releases{Service: w.services[id], t: t}
			w.services[id].replica.app, w.services[id].replica.gate.app = apps[id], apps[id]
		}
		w.begin()
		for i := range 60 {
			w.disks = []int{1, 2, 3}
			if i%3 > 0 {
				w.disks = nil
			}
			w.submit("command")
			w.run(i * 7 % 40)
		}
		w.disks = []int{1, 2, 3}
		w.run(1000)
		for id, a := range apps[1:] {
			if last := a.released[len(a.released)-1]; last != a.applied || last < 10 {
				t.Errorf("%s, replica %d: released %d, applied %d", policy, id+1, last, a.applied)
			}
		}
	}
}

// newRules is an application whose cluster version changes with each command.
type newRules struct {
	*Service
	extension
}

func (a newRules) ClusterVersion() uint32 {
	var n uint32
	fmt.Sscan(a.machine.(*history).text, &n)
	return n + 1
}

// The journal records the cluster version under which an entry was applied, not the version that
// the entry introduced.
func TestRecordsHaveTheVersionOfTheRules(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityDisk})
	for _, s := range w.services[1:] {
		s.replica.gate.rules = newRules{Service: s}
	}
	w.begin()
	w.execute("two", "1")
	w.execute("three", "2")
	if got := w.journals[2].versions; !slices.Equal(got, []uint32{1, 1, 2}) {
		t.Errorf("versions %v", got)
	}
}

// The Service drops answered calls even if there is always another call waiting for the disks.
func TestEndedCallsAreForgotten(t *testing.T) {
	w := newGated(t, Config{Durability: DurabilityDisk})
	w.begin()
	s := w.services[1]
	var calls []*call
	for i := range 5 * maxEnded {
		calls = append(calls, w.submit("command"))
		if i%10 == 0 {
			w.world.run(5)
			for id := range 3 {
				w.journals[id+1].stored = max(w.journals[id+1].last, 3) - 3
			}
		}
	}
	if len(s.proposed) > 2*maxEnded || len(s.proposed) == 0 {
		t.Errorf("%d calls are kept", len(s.proposed))
	}
	w.run(1000)
	for i, c := range calls {
		if !ended(c) || c.err != nil || string(c.answer) != fmt.Sprint(i+1) {
			t.Fatalf("command %d: %v %q %v", i, ended(c), c.answer, c.err)
		}
	}
}

func TestDurabilityIsChecked(t *testing.T) {
	for _, c := range []struct{ journal, policy, want, says string }{
		{"", "", "", "set Durability to none"},
		{"", DurabilityNone, DurabilityNone, ""},
		{"dir", "", DurabilityDisk, ""},
		{"dir", DurabilityDisk, DurabilityDisk, ""},
		{"", DurabilityDisk, "", "needs a journal"},
		{"dir", DurabilityNone, "", "keeps no journal"},
		{"dir", "disks", "", "unknown"},
	} {
		cfg := Config{Cluster: "test", ID: 1, Dir: "dir", Members: []Member{{ID: 1}}, Journal: c.journal, Durability: c.policy}
		err := cfg.complete()
		if c.says == "" && (err != nil || cfg.Durability != c.want) || c.says != "" && (err == nil || !strings.Contains(err.Error(), c.says)) {
			t.Errorf("%+v: %q, %v", c, cfg.Durability, err)
		}
	}
}
