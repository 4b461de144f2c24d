package replica

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func withoutJournals(cfg *Config) { cfg.Journal, cfg.Durability = "", DurabilityNone }

// forBothKinds runs a test for clusters with journals and without.
func forBothKinds(t *testing.T, test func(*testing.T, func(*Config))) {
	for name, change := range map[string]func(*Config){"journals": func(*Config) {}, "none": withoutJournals} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, change)
		})
	}
}

// clusterID waits until all running replicas have the same cluster id, in memory and in their
// directories, and returns that id.
func (c *trio) clusterID() (id string) {
	c.t.Helper()
	c.wait("one id", func() bool {
		id = c.services[c.leader()].Replica().ClusterID()
		for member, s := range c.services {
			dir := &Config{ID: member, Dir: filepath.Join(c.dir, fmt.Sprint(member))}
			if s != nil && (s.Replica().Status().ClusterID != id || StoredClusterID(dir) != id) {
				return false
			}
		}
		return len(id) == 16
	})
	return id
}

func (c *trio) wipe(id int) {
	c.stop(id)
	if err := errors.Join(os.RemoveAll(c.journal(id)), os.RemoveAll(filepath.Join(c.dir, fmt.Sprint(id)))); err != nil {
		c.t.Fatal(err)
	}
}

// Another cluster with the same name takes the addresses of a stopped member. Both clusters
// continue, and each keeps its id and its list of members. A command-line tool that has only the
// addresses cannot tell which cluster is meant.
func TestAnotherClusterAtAMembersAddress(t *testing.T) {
	forBothKinds(t, func(t *testing.T, change func(*Config)) {
		c, other := newTrio(t, change), newTrio(t, change)
		other.members = []Member{{ID: 4, Replication: c.members[2].Replication, State: c.members[2].State}}
		c.start(1, 2, 3)
		own := c.clusterID()
		c.stop(3)
		other.start(4)
		theirs := other.clusterID()
		if theirs == own {
			t.Fatalf("both have the id %s", own)
		}
		_, refusal := c.services[1].Replica().askMember(c.services[1].Replica().cfg.httpClient(probeTimeout), c.members[2])
		if refusal == nil || refusedBy(refusal) != theirs {
			t.Fatalf("the other cluster does not refuse a request: %v", refusal)
		}
		c.wait("the other cluster is named", func() bool {
			return strings.Contains(fmt.Sprint(c.services[1].Replica().Status().Foreign), theirs)
		})
		c.execute(1)
		other.execute(1)
		tool := Config{Cluster: "trio", ID: 1, Members: c.members}
		if _, id, err := FindCluster(context.Background(), &tool); !errors.Is(err, ErrOtherCluster) {
			t.Errorf("without a directory: id %q, %v", id, err)
		}
		named := Config{Cluster: "other", Members: c.members[:1]}
		if s := Survey(context.Background(), &named); !strings.Contains(s[0].Error, `it has the name "trio"`) {
			t.Errorf("with another name: %+v", s)
		}
		tool.Dir = filepath.Join(c.dir, "1")
		if list, id, err := FindCluster(context.Background(), &tool); id != own || len(list.Members) != 3 || err != nil {
			t.Errorf("with a directory: id %q, %+v, %v", id, list, err)
		}
		other.stop(4)
		c.wipe(3)
		c.start(3)
		c.equal()
		if c.clusterID() != own || other.machines[4].text == "" {
			t.Errorf("the id was %s, and is %s", own, c.clusterID())
		}
	})
}

// Replica 1 has begun the cluster alone, so its configuration names no other member. When it starts
// with empty directories, it must still join the two members that were added since.
func TestAFounderWithANewDisk(t *testing.T) {
	forBothKinds(t, func(t *testing.T, change func(*Config)) {
		var c *trio
		c = newTrio(t, func(cfg *Config) {
			change(cfg)
			if cfg.ID == 1 {
				cfg.Members = c.members[:1]
			} else {
				cfg.Members, cfg.Join = nil, c.members[0].State
			}
		})
		c.start(1)
		c.execute(3)
		id := c.clusterID()
		for _, m := range c.members[1:] {
			if _, err := c.services[1].Replica().ChangeMembers(t.Context(), Change{AddMember, m}); err != nil {
				t.Fatal(err)
			}
			c.start(m.ID)
			c.wait("it votes", func() bool {
				return c.services[m.ID].Replica().Status().Voter && c.services[1].Replica().Members().votes(m.ID)
			})
		}
		c.execute(1)
		c.wipe(1)
		c.start(1)
		r := c.services[1].Replica()
		c.wait("it has a cluster", func() bool { return r.Status().State && r.ClusterID() != "" })
		if r.ClusterID() != id {
			t.Fatalf("it has founded the cluster %s beside %s", r.ClusterID(), id)
		}
		c.equal()
	})
}

func TestNoListOfAnotherClusterIsTaken(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.clusterID()
	r := c.services[1].Replica()
	for _, founded := range []uint64{r.identity.number.Load() - 1, r.identity.number.Load() + 1} {
		r.Hear(Membership{Version: 9, Founded: founded, Epoch: 9, Members: c.members[:1]})
		if len(r.Members().Members) != 3 {
			t.Fatalf("it has taken the list %+v", r.Members())
		}
	}
}

// A host that is not in the list of members may ask for that list if it has the cluster's secret
// number. It may ask for nothing else.
func TestProofOfAMember(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	id, r := c.clusterID(), c.services[1].Replica()
	number := r.identity.number.Load()
	for request, want := range map[string]bool{
		"/v1/state/members?list" + proof(number): true,
		// a host that has only a stored list of members sends the secret number in this form
		fmt.Sprintf(`/v1/state/members?list&has={"version":1,"founded":%d}`, number): true,
		"/v1/state/members?list":                            false,
		"/v1/state/members?list&proof=" + id:                false,
		"/v1/state/members?list" + proof(number+1):          false,
		"/v1/state/members?list&message={}" + proof(number): false,
		"/v1/state/members?continue=1" + proof(number):      false,
		"/v1/state?list" + proof(number):                    false,
	} {
		if r.Admits(request) != want {
			t.Errorf("%s: admitted %v, want %v", request, !want, want)
		}
	}
}

// A removed member may still serve clients after its takeover was given up.
func TestAnOutsiderOfATakeoverRaisesAWarning(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.clusterID()
	r := c.services[1].Replica()
	c.wait("the cluster runs", r.lives)
	request := "/v1/state/members?list&at=site2:9204" + proof(r.identity.number.Load())
	r.Admits(request + `&has={"version":1}`)
	if text := r.describeRival(); text != "" {
		t.Errorf("a host without a takeover gets the warning %q", text)
	}
	c.wait("the warning names the host", func() bool {
		r.Admits(request + `&has={"version":2,"took_over":5}`)
		return strings.Contains(r.describeRival(), `"site2:9204" belongs to a site failover`)
	})
}

// A service manager restarts a replica that has lost the disk with its journal. Command-line tools
// and a restore must still find the cluster id in its Config.Dir afterwards.
func TestTheIDOutlastsAStartWithoutTheJournal(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	id := c.clusterID()
	for member := 1; member <= 3; member++ {
		c.stop(member)
	}
	if err := os.RemoveAll(c.journal(1)); err != nil {
		t.Fatal(err)
	}
	c.start(1)
	c.wait("it waits", func() bool { return c.services[1].Replica().Waits() != "" })
	c.stop(1)
	for _, journal := range []string{"", c.journal(1)} {
		if got := StoredClusterID(&Config{ID: 1, Dir: filepath.Join(c.dir, "1"), Journal: journal}); got != id {
			t.Errorf("with the journal %q the directories have the id %q, not %s", journal, got, id)
		}
	}
}

// A command-line tool reads a configuration file whose cluster is down. The tool cannot read that
// cluster's id, because the cluster's directories are on other hosts. The only answer comes from
// another cluster with the same name, and the tool must not mistake it for the file's cluster.
func TestALoneAnswerOfAnotherCluster(t *testing.T) {
	t.Parallel()
	c, other := newTrio(t, nil), newTrio(t, nil)
	other.members = c.members[2:]
	other.start(3)
	theirs := other.clusterID()
	tool := Config{Cluster: "trio", ID: 1, Members: c.members}
	c.wait("the other cluster is named", func() bool {
		_, id, err := FindCluster(t.Context(), &tool)
		if id != "" {
			t.Fatalf("the file is taken for that of the cluster %s", id)
		}
		return errors.Is(err, ErrOtherCluster) && strings.Contains(err.Error(), theirs)
	})
	tool.Members = other.members
	c.wait("its own file finds it", func() bool {
		_, id, _ := FindCluster(t.Context(), &tool)
		return id == theirs
	})
}
