package peers

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"

	"github.com/rs/zerolog"
)

// program is a member that knows one cluster version and has another in effect. The zero value has
// not joined yet.
type program struct{ knows, inEffect int }

// beside returns the configuration of replica 1 in a cluster with the given other voters.
func beside(t *testing.T, others ...program) *config.Config {
	cfg := config.Default()
	cfg.ID, cfg.Dir, cfg.Members = 1, t.TempDir(), []config.Member{{ID: 1}}
	for i, p := range others {
		member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if p == (program{}) {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			_ = json.NewEncoder(w).Encode(replicaapi.Status{Cluster: cfg.Cluster, ID: i + 2, ClusterVersion: p.inEffect,
				Build: replicaapi.Build{ClusterVersion: p.knows}})
		}))
		t.Cleanup(member.Close)
		cfg.Members = append(cfg.Members, config.Member{ID: i + 2, HTTP: member.Listener.Addr().String()})
	}
	return &cfg
}

// monitorAt returns the Monitor of a replica that has a cluster version in effect, and the error
// with which that Monitor stops the replica.
func monitorAt(cfg *config.Config, version int) (s *Monitor, failure *error) {
	failure = new(error)
	return New(Replica{Config: cfg, Log: zerolog.Nop(), Plan: PlanOf(cfg), Fail: func(err error) { *failure = err },
		Status: func() *replicaapi.Status { return &replicaapi.Status{ClusterVersion: version} }}), failure
}

func TestAReplicaDoesNotStartBesideAnOlderMember(t *testing.T) {
	for name, c := range map[string]struct {
		second, third program
		refused       bool
	}{
		"both run 1.5.0":                     {program{19, 19}, program{19, 19}, true},
		"one runs 1.5.0":                     {program{20, 19}, program{19, 19}, true},
		"one runs 2.0.0, and one is down":    {program{20, 19}, program{}, false},
		"both are down":                      {program{}, program{}, false},
		"1.5.0 has returned after the raise": {program{19, 19}, program{21, 20}, false},
	} {
		if err := CheckMembers(beside(t, c.second, c.third)); errors.Is(err, ErrOlderMember) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnOlderMemberThatStartsLaterStopsAReplicaOnlyBeforeTheRaise(t *testing.T) {
	for inEffect, stops := range map[int]bool{19: true, LowestVersion: false} {
		s, failure := monitorAt(beside(t, program{}), inEffect)
		s.noteVersion(2, 19)
		if errors.Is(*failure, ErrOlderMember) != stops {
			t.Errorf("with version %d in effect: %v", inEffect, *failure)
		}
	}
}

func TestTheFirstVersion(t *testing.T) {
	const newest = book.NewestVersion
	for name, c := range map[string]struct {
		second, third  program
		isNew, refused bool
		want           int
	}{
		"all run this program":           {program{newest, 9}, program{newest, 9}, false, false, newest},
		"one runs 2.0.0":                 {program{newest, 1}, program{20, 1}, true, false, 20},
		"one runs 1.5.0":                 {program{newest, 19}, program{19, 19}, false, true, 0},
		"one is down":                    {program{newest, 18}, program{}, false, false, 20},
		"one is down, in a new cluster":  {program{newest, 1}, program{}, true, false, newest},
		"the majority does not say what": {program{}, program{}, false, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, failure := monitorAt(beside(t, c.second, c.third), 1)
			if got := s.FirstVersion(c.isNew); got != c.want || errors.Is(*failure, ErrOlderMember) != c.refused {
				t.Errorf("version %d, want %d; error %v", got, c.want, *failure)
			}
		})
	}
}

func TestAClusterWithoutJournalsIsNotToldToStop(t *testing.T) {
	for durability, mayStop := range map[string]bool{"none": false, "memory": true, "disk": true} {
		cfg := beside(t, program{19, 19})
		cfg.Durability = durability
		advice := CheckMembers(cfg).Error()
		if strings.Contains(advice, "stop all replicas") != mayStop || !strings.Contains(advice, "to 2.0.0 by a rolling restart") {
			t.Errorf("durability %s: %s", durability, advice)
		}
	}
}
