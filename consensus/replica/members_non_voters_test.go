//go:build long

package replica

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/consensus/epoch"
	"exchange/internal/testnet"
)

// Under every durability policy, a non-voter lets clients see an entry's results only when the
// voters would not lose the entry. The non-voter's own journal and disk do not count.
func TestANonVoterWaitsForTheVotersJournals(t *testing.T) {
	for _, policy := range []string{DurabilityMemory, DurabilityOneDisk, DurabilityDisk} {
		w := newGated(t, Config{Durability: policy, Members: []Member{{ID: 1}, {ID: 2, NonVoter: true}, {ID: 3, NonVoter: true}}})
		w.begin()
		w.run(100)
		w.disks = []int{2, 3}
		if policy == DurabilityMemory {
			w.journals[1].room = 0
		}
		w.submit("command")
		w.run(1000)
		if s := w.status(2); s.Applied != 2 || s.Released != 1 {
			t.Errorf("%s: it should apply and hold an entry that no voter's journal has: %+v", policy, s)
		}
		w.run(int(lateAfter) / 900)
		if !strings.Contains(w.status(2).Held, "the leader has not released entry 2") {
			t.Errorf("%s: %+v", policy, w.status(2))
		}
		w.journals[1].room = 10
		if policy != DurabilityMemory {
			w.disks = []int{1}
		}
		w.run(1000)
		if w.status(2).Released != 2 || w.status(2).Held != "" {
			t.Errorf("%s: %+v", policy, w.status(2))
		}
	}
}

// withNonVoter returns a cluster of three voters and the non-voter 4.
func withNonVoter(t *testing.T, policy string) *trio {
	c := newTrio(t, func(cfg *Config) {
		cfg.Durability = policy
		if policy == DurabilityNone {
			cfg.Journal = ""
		}
	})
	c.members = append(c.members, Member{ID: 4, NonVoter: true,
		Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")})
	return c
}

// The voters start and restart without a non-voter, even under the policy that needs all voters'
// journals. The non-voter joins late, returns after a stop, and keeps running while the voters
// restart.
func TestVotersRunWithoutANonVoter(t *testing.T) {
	c := withNonVoter(t, DurabilityMemory)
	restartVoters := func() {
		for id := 1; id <= 3; id++ {
			c.stop(id)
		}
		c.start(1, 2, 3)
		c.execute(3)
		c.equal()
	}
	c.start(1, 2, 3)
	c.execute(3)
	c.start(4)
	c.execute(3)
	c.equal()
	if first := c.services[4].Replica().storage.journal.First(); first.Index != 0 {
		t.Errorf("its journal begins behind entry %d, although the voters have all", first.Index)
	}
	restartVoters()
	c.stop(4)
	restartVoters()
	c.start(4)
	c.execute(3)
	c.equal()
	if s := c.services[4].Replica().Status(); s.Voter || !s.NonVoter || s.Role != "follower" {
		t.Errorf("%+v", s)
	}
	c.stop(4)
	c.members = c.members[:3] // the non-voter is removed from the configurations
	restartVoters()
}

// A non-voter that starts together with the voters must get all entries from the first one on,
// although it may see the leader before any disk has an entry. The cases also let one request fail:
// a voter has no snapshot or no entries yet, or lacks the first entries because it joined late
// itself.
func TestANonVoterOfANewClusterHasAllEntries(t *testing.T) {
	for _, tc := range []struct {
		name, request string // if status is not 0, one request with the text in request is refused
		status        int
	}{
		{name: "all answer"},
		{"no snapshot yet", "saved=0", http.StatusServiceUnavailable},
		{"no entries yet", "entries?after=0&chain", http.StatusServiceUnavailable},
		{"one voter begins later", "entries?after=0&chain", http.StatusGone},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := withNonVoter(t, DurabilityMemory)
			var armed atomic.Bool
			c.refuses = func(w http.ResponseWriter, q *http.Request) bool {
				if !strings.Contains(q.URL.String(), tc.request) || !armed.Swap(false) {
					return false
				}
				http.Error(w, tc.name, tc.status)
				return true
			}
			if tc.status != 0 {
				c.start(1, 2, 3)
				c.execute(3)
				c.equal()
				armed.Store(true)
				c.start(4)
			} else {
				c.start(1, 2, 3, 4)
			}
			c.execute(3)
			c.equal()
			c.haveAllEntries(1, 2, 3, 4)
			if armed.Load() {
				t.Errorf("no request had %q", tc.request)
			}
		})
	}
}

// The voters commit more entries while a new non-voter fetches the log from its beginning. The
// non-voter must keep the fetched entries, even though the voters then refuse its requests to
// compare journals.
func TestANonVoterKeepsTheFirstEntries(t *testing.T) {
	c := withNonVoter(t, DurabilityMemory)
	goOn := make(chan struct{})
	var armed, held atomic.Bool
	c.refuses = func(w http.ResponseWriter, q *http.Request) bool {
		if strings.Contains(q.URL.String(), "entries?after=0&chain") && armed.Swap(false) {
			held.Store(true)
			<-goOn
		}
		if !held.Load() || !q.URL.Query().Has("one") {
			return false
		}
		http.Error(w, "busy", http.StatusServiceUnavailable)
		return true
	}
	c.start(1, 2, 3)
	c.execute(3)
	c.equal()
	leader := c.services[c.leader()]
	armed.Store(true)
	c.start(4)
	c.wait("it asks for the first entries", held.Load)
	_, _ = leader.Execute(nil, []byte("command"))
	time.Sleep(20 * tickEvery) // lets the non-voter learn that the voters' journals have grown
	close(goOn)
	c.equal()
	c.haveAllEntries(4)
}

// The voters may have all entries, but no longer the snapshot of the state before the first entry.
// A new member must not apply the entries to its own initial state, which may differ because the
// configuration has changed.
func TestANonVoterNeedsTheVotersFirstState(t *testing.T) {
	c := withNonVoter(t, DurabilityMemory)
	c.refuses = func(w http.ResponseWriter, q *http.Request) bool {
		if q.URL.Query().Get("saved") != "0" {
			return false
		}
		http.Error(w, "pruned", http.StatusGone)
		return true
	}
	c.start(1, 2, 3)
	c.execute(3)
	c.start(4)
	c.execute(3)
	c.equal()
	if c.services[4].Replica().storage.journal.First().Index == 0 {
		t.Error("its journal begins with the first entry")
	}
}

// A majority begins a new cluster as soon as it has accepted the first epoch. The third voter may
// learn of that only when the cluster has entries, and must still get all of them.
func TestALateFounderHasAllEntries(t *testing.T) {
	c := newTrio(t, nil)
	var late atomic.Int64 // the id of the first member that is asked to accept
	c.refuses = func(w http.ResponseWriter, q *http.Request) bool {
		var m epoch.Message
		if json.Unmarshal([]byte(q.URL.Query().Get("message")), &m) != nil || m.Kind != epoch.Accept {
			return false
		}
		late.CompareAndSwap(0, int64(m.To))
		if late.Load() != int64(m.To) {
			return false
		}
		http.Error(w, "lost", http.StatusServiceUnavailable)
		return true
	}
	c.start(1, 2, 3)
	c.execute(3)
	c.equal()
	c.haveAllEntries(1, 2, 3)
	if late.Load() == 0 {
		t.Error("no request to accept was lost")
	}
}

func (c *trio) haveAllEntries(ids ...int) {
	c.t.Helper()
	c.leader() // waits until every running replica has caught up and its journal is complete
	for _, id := range ids {
		if first := c.services[id].Replica().storage.journal.First(); first.Index != 0 {
			c.t.Errorf("the journal of replica %d begins after entry %d", id, first.Index)
		}
	}
}

// A non-voter without a journal may be the first replica to start. If the voters later lose their
// data and begin a new cluster, the non-voter must stop, because its state is from the old cluster.
// It can join again after a restart.
func TestANonVoterWithoutAJournal(t *testing.T) {
	c := withNonVoter(t, DurabilityNone)
	c.start(4, 1, 2, 3)
	c.execute(3)
	c.equal()
	old := c.services[4].Replica()
	c.wait("it has noted that it has entries", func() bool { return old.firstEntryAt.Load() != 0 })
	for id := 1; id <= 3; id++ {
		c.stop(id)
		if err := os.RemoveAll(filepath.Join(c.dir, string(rune('0'+id)))); err != nil {
			t.Fatal(err)
		}
	}
	c.start(1, 2, 3)
	c.wait("it stops", old.Stopping)
	if err := <-c.ended[4]; err == nil || !strings.Contains(err.Error(), "the voters have begun a new cluster") {
		t.Errorf("it ended with %v", err)
	}
	c.services[4], _ = nil, c.servers[4].Close()
	c.execute(3)
	c.start(4)
	c.execute(3)
	c.equal()
}

// onlyVoter returns the members with all but one of them changed to non-voters, as an operator
// might edit them.
func onlyVoter(members []Member, id int) []Member {
	members = slices.Clone(members)
	for i := range members {
		members[i].NonVoter = members[i].ID != id
	}
	return members
}

func TestNoClusterBeginsBesideOtherVoters(t *testing.T) {
	c := withNonVoter(t, DurabilityDisk)
	c.start(1, 2, 3)
	c.execute(1)
	c.members = onlyVoter(c.members, 4)
	c.start(4)
	r := c.services[4].Replica()
	c.wait("it waits or runs", func() bool { return strings.Contains(r.Waits(), "the voters of") || r.running.Load() })
	if !strings.Contains(r.Waits(), "the voters of replica 1 are 1, 2, 3, and this replica's are 4") {
		t.Errorf("replica 4 has begun a cluster of its own: %+v", r.Status())
	}
}

func TestAJournalKeepsItsVoters(t *testing.T) {
	c := withNonVoter(t, DurabilityDisk)
	c.start(1, 2, 3, 4)
	c.execute(1)
	for id := 1; id <= 4; id++ {
		c.stop(id)
	}
	all := slices.Clone(c.members)
	all[3].NonVoter = false
	for _, slip := range []struct {
		id      int
		members []Member
		says    string
	}{
		{1, onlyVoter(c.members, 1), "replica 2 votes in this cluster, and the configuration makes it a non-voter"},
		{4, append(all, Member{ID: 5}), "replica 4 is a non-voter in this cluster, and the configuration makes it a voter"},
	} {
		_, err := OpenMachine(Config{Cluster: "trio", ID: slip.id, Members: slip.members, Dir: t.TempDir(), Journal: c.journal(slip.id),
			Provider: Provider{Name: "tcp"}}, new(history))
		if err == nil || !strings.Contains(err.Error(), slip.says) {
			t.Errorf("replica %d: %v", slip.id, err)
		}
	}
}
