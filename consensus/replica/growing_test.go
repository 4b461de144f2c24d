package replica

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// growing is a test cluster of three replicas (a trio) to which hosts can be added. A new host
// knows the address of only one member.
type growing struct {
	*trio
	through int         // the member whose address new hosts use for Config.Join
	ids     map[int]int // the member id of each host whose id differs from its host number
}

func newGrowing(t *testing.T, provider, policy string) *growing {
	if err := CanRun(provider); err != nil {
		t.Skip(err)
	}
	g := &growing{through: 3, ids: map[int]int{}}
	g.trio = newTrio(t, func(cfg *Config) {
		cfg.Durability, cfg.Provider.Name, cfg.SnapshotEntries = policy, provider, 8
		if policy == DurabilityNone {
			cfg.Journal = ""
		}
		if provider == "shm" {
			cfg.Dir = filepath.Join(g.dir, "shared")
		}
		if host := cfg.ID; host > 3 {
			cfg.Members, cfg.Join = nil, g.members[g.through-1].State
			if id := g.ids[host]; id != 0 {
				cfg.ID = id
			}
		}
	})
	return g
}

func (g *growing) elsewhere(id int) Member {
	return Member{ID: id, Replication: testnet.Address(g.t, "127.0.0.1"), State: testnet.Address(g.t, "127.0.0.1")}
}

// try makes a change of members at whichever replica leads, and returns its error.
func (g *growing) try(kind ChangeKind, m Member) (err error) {
	g.t.Helper()
	again := false
	g.wait("a leader", func() bool {
		for _, s := range g.services {
			if s != nil && s.Replica().Status().Current {
				_, err = s.Replica().ChangeMembers(context.Background(), Change{kind, m})
				if again && errors.Is(err, ErrUnchanged) {
					err = nil
				}
				again = true
				return !errors.Is(err, ErrNotLeader)
			}
		}
		return false
	})
	return err
}

func (g *growing) must(kind ChangeKind, m Member) {
	g.t.Helper()
	if err := g.try(kind, m); err != nil {
		g.t.Fatalf("%s %d: %v", kind, m.ID, err)
	}
}

// voters waits until all running hosts have the given voters in their lists of members. It then
// executes ten commands, and waits until the hosts have the same state.
func (g *growing) voters(want string) {
	g.t.Helper()
	g.wait("the voters "+want, func() bool {
		return !slices.ContainsFunc(g.services[:], func(s *Service) bool {
			if s == nil {
				return false
			}
			list := s.Replica().Members()
			return list.Seats().String() != want || s.Replica().Status().MembersVersion != list.Version
		})
	})
	g.execute(10)
	g.equal()
}

// leaves waits until a host stops by itself, because it was removed from the members.
func (g *growing) leaves(host int) {
	g.t.Helper()
	select {
	case err := <-g.ended[host]:
		if !errors.Is(err, ErrRemoved) {
			g.t.Fatalf("host %d ends with %v", host, err)
		}
	case <-time.After(time.Minute):
		g.t.Fatalf("host %d runs on", host)
	}
	_ = g.servers[host].Close()
	g.services[host] = nil
}

func commandsIn(state string) (n int) {
	_, _ = fmt.Sscan(state, &n)
	return n
}

func (g *growing) listed(id int) Member {
	m, _ := g.services[4].Replica().Members().Member(id)
	return m
}
