//go:build long

package replica

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"exchange/consensus"
)

func TestTheClusterGrowsAndShrinks(t *testing.T) {
	for provider, policy := range map[string]string{"tcp": DurabilityDisk, "shm": DurabilityNone} {
		t.Run(provider, func(t *testing.T) {
			g := newGrowing(t, provider, policy)
			g.start(1, 2, 3)
			g.execute(20)
			for id := 4; id <= 5; id++ {
				g.must(AddMember, g.elsewhere(id))
				g.start(id)
			}
			g.voters("1, 2, 3, 4, 5")
			for _, p := range g.services[4].Replica().MemberProgress() {
				if !p.Reachable || p.Applied == 0 || p.ID == 4 && p.Fetched == 0 {
					t.Errorf("%+v", p)
				}
			}
			g.stop(3) // it misses the removal of 1 and 2, the only other members in its configuration
			for id := 1; id <= 2; id++ {
				g.must(RemoveMember, Member{ID: id})
				g.leaves(id)
			}
			g.start(3)
			g.voters("3, 4, 5")
			g.start(1)
			g.wait("a removed member says why it waits", func() bool {
				return strings.Contains(g.services[1].Replica().Waits(), "replica 1 is not a member")
			})
			g.must(AddMember, g.members[0])
			g.voters("1, 3, 4, 5")
			if policy == DurabilityNone {
				return
			}
			before := g.text(1)
			for _, id := range []int{1, 3, 4, 5} {
				g.stop(id)
			}
			g.start(1, 4, 5)
			g.voters("1, 3, 4, 5")
			if commandsIn(g.text(4)) < commandsIn(before)+10 {
				t.Errorf("the state was %q, and is %q", before, g.text(4))
			}
		})
	}
}

// A voter is moved to another host while its old process still runs. The old process later starts
// again.
func TestAVoterMoves(t *testing.T) {
	g := newGrowing(t, "tcp", DurabilityMemory)
	g.start(1, 2, 3)
	moved := g.leader()
	g.through, g.ids[4] = moved%3+1, moved
	g.must(MoveMember, g.elsewhere(moved))
	g.leaves(moved)
	g.wait("the list is at the member that is asked", func() bool { return g.services[g.through].Replica().Members().Version == 2 })
	g.start(4)
	g.wait("the moved member votes", func() bool { return g.services[4].Replica().Status().Voter })
	g.start(moved)
	g.wait("the old process says why it waits", func() bool {
		return strings.Contains(g.services[moved].Replica().Waits(), "member move")
	})
	g.stop(moved)
	g.stop(g.through)
	g.must(MoveMember, Member{ID: moved, Replication: g.listed(moved).Replication, State: g.listed(moved).State, Details: "other ports"})
	if m := g.listed(moved); m.NonVoter {
		t.Errorf("other details have cost the vote: %+v", m)
	}
}

func TestChangesAreRefusedWithTheReason(t *testing.T) {
	g := newGrowing(t, "tcp", DurabilityNone)
	g.start(1, 2, 3)
	leader := g.leader()
	down, up := leader%3+1, (leader+1)%3+1
	g.must(AddMember, g.elsewhere(4))
	if err := g.services[up].Replica().CheckChange(Change{RemoveMember, Member{ID: 4}}); err != ErrNotLeader {
		t.Errorf("a follower: %v", err)
	}
	g.stop(down)
	g.wait("the leader misses a voter", func() (missed bool) {
		r := g.services[leader].Replica()
		r.Do(func() { missed = len(r.Node().Status().Confirmed) == 1 })
		return missed
	})
	taken := g.elsewhere(5)
	taken.State = g.members[0].State
	for _, c := range []struct {
		Change
		is   error
		says string
	}{
		{Change{RemoveMember, Member{ID: up}}, ErrRefused, "would lose its quorum"},
		{Change{DemoteMember, Member{ID: leader}}, ErrRefused, "would lose its quorum"},
		{Change{MoveMember, g.elsewhere(up)}, ErrRefused, "would lose its quorum"},
		{Change{PromoteMember, Member{ID: 4}}, ErrRefused, "replica 4 is not reachable"},
		{Change{PromoteMember, Member{ID: 9}}, ErrRefused, "is not a member"},
		{Change{AddMember, g.elsewhere(2)}, ErrRefused, "is a member at other addresses"},
		{Change{AddMember, g.elsewhere(17)}, ErrRefused, "ids are 1 to 16"},
		{Change{AddMember, taken}, ErrRefused, "is given to replica 1 and to replica 5"},
		{Change{AddMember, Member{ID: 5, State: "host", Replication: "host:1"}}, ErrRefused, "is not HOST:PORT"},
		{Change{AddMember, Member{ID: 5, State: "0.0.0.0:1", Replication: "host:1"}}, ErrRefused, "names no host"},
		{Change{"evict", Member{ID: 1}}, ErrRefused, "no kind of change"},
		{Change{RemoveMember, Member{ID: 9}}, ErrUnchanged, "is not a member"},
		{Change{PromoteMember, Member{ID: up}}, ErrUnchanged, "votes already"},
	} {
		if err := g.services[leader].Replica().CheckChange(c.Change); !errors.Is(err, c.is) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s %d: %v, want %q", c.Kind, c.Member.ID, err, c.says)
		}
	}
	g.must(RemoveMember, Member{ID: down})
	g.must(DemoteMember, Member{ID: up})
	if err := g.try(RemoveMember, Member{ID: leader}); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "no voter would be left") {
		t.Errorf("the last voter: %v", err)
	}
	g.must(PromoteMember, Member{ID: up})
	g.execute(3)
}

// The replicas have no journals, so their cluster ends when they all stop (see Config.Over). Its
// last members then start the next cluster, whatever their configuration files say.
func TestTheNextClusterHasTheSameMembers(t *testing.T) {
	g := newGrowing(t, "tcp", DurabilityNone)
	usual := g.change
	g.change = func(cfg *Config) {
		usual(cfg)
		cfg.Over = func() bool { return true }
	}
	g.start(1, 2, 3)
	g.must(RemoveMember, Member{ID: 1})
	g.leaves(1)
	g.voters("2, 3")
	g.stop(2)
	g.stop(3)
	g.start(2, 3)
	g.voters("2, 3")
	g.must(DemoteMember, Member{ID: 3})
	g.voters("2")
}

func TestChangesKeepTheMostVoters(t *testing.T) {
	from := Membership{Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4, NonVoter: true}, {ID: 6, NonVoter: true, Joining: true}}}
	var got []string
	for _, c := range Changes(from, []Member{{ID: 2, NonVoter: true}, {ID: 3, State: "new"}, {ID: 4}, {ID: 5}, {ID: 6}}) {
		got = append(got, string(c.Kind)+" "+string(rune('0'+c.Member.ID)))
	}
	if want := []string{"add 5", "promote 4", "move 3", "demote 2", "remove 1"}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestOnlyGrown(t *testing.T) {
	four := Member{ID: 4, State: "four:1"}
	grow := []Change{{AddMember, four}, {PromoteMember, four}, {AddMember, Member{ID: 5, NonVoter: true}}}
	for _, last := range []Change{{RemoveMember, Member{ID: 1}}, {RemoveMember, Member{ID: 5}}, {DemoteMember, four},
		{MoveMember, Member{ID: 4, State: "other:1"}}} {
		list := Membership{Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}}}
		for _, c := range append(grow, last) {
			if !list.OnlyGrown() {
				t.Errorf("%+v has only grown", list)
			}
			var err error
			if list, err = list.step(c); err != nil {
				t.Fatal(err)
			}
		}
		if list.OnlyGrown() {
			t.Errorf("%+v has not only grown", list)
		}
	}
}

func TestTheListRemembersWhoHasLeft(t *testing.T) {
	list := Membership{Members: []Member{{ID: 1}, {ID: 2, NonVoter: true}, {ID: 3, NonVoter: true, State: "old-site:1"}}}
	list.Succession = &Succession{Others: []string{"old-site:1"}}
	for _, step := range []struct {
		change Change
		left   consensus.Seats
	}{
		{Change{RemoveMember, Member{ID: 2}}, 0b10},
		{Change{RemoveMember, Member{ID: 3}}, 0b110}, // A takeover has replaced this one.
		{Change{AddMember, Member{ID: 4}}, 0b110},
		{Change{AddMember, Member{ID: 2}}, 0b100},
	} {
		next, err := list.step(step.change)
		if err != nil {
			t.Fatal(err)
		}
		if list, err = DecodeMembers(next.encode()); err != nil || list.Left != step.left {
			t.Fatalf("after %v, %v have left, want %v: %v", step.change, list.Left, step.left, err)
		}
	}
}
