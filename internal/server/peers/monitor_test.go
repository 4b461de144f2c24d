package peers

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/testnet"

	"github.com/rs/zerolog"
)

// hashServer starts a fake replica that has the given state hash after command 100. It answers the
// first request as if it had not applied that command yet.
func hashServer(t *testing.T, id int, cluster, hash string) config.Member {
	t.Helper()
	var asked atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path+"?index="+r.URL.Query().Get("index") != "/v1/hash?index=100" {
			t.Errorf("asked for %s", r.URL)
		}
		if asked.Add(1) == 1 {
			http.Error(w, "not applied yet", http.StatusNotFound)
			return
		}
		fmt.Fprintf(w, `{"cluster":%q,"index":100,"epoch_id":1,"hash":"%016s"}`, cluster, hash)
	}))
	t.Cleanup(s.Close)
	return config.Member{ID: id, HTTP: strings.TrimPrefix(s.URL, "http://")}
}

func TestStatesThatDiffer(t *testing.T) {
	cases := []struct {
		name    string
		others  []string // the hashes of replicas 2, 3, …; "" if a replica does not answer
		differ  []int
		equalAt uint64
		stops   bool
	}{
		{"all equal", []string{"a", "a"}, nil, 100, false},
		{"one is down", []string{"", "a"}, nil, 100, false},
		{"nobody answers", []string{"", ""}, nil, 0, false},
		{"another one differs", []string{"b", "a"}, []int{2}, 0, false},
		{"one against one", []string{"b", ""}, []int{2}, 0, false},
		{"all differ", []string{"b", "c"}, []int{2, 3}, 0, false},
		{"this one differs from the majority", []string{"b", "b"}, []int{2, 3}, 0, true},
		{"two of five against two", []string{"a", "b", "b", ""}, []int{3, 4}, 0, false},
		{"two of five against three", []string{"a", "b", "b", "b"}, []int{3, 4, 5}, 0, true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			cfg := config.Default()
			cfg.ID, cfg.Members = 1, []config.Member{{ID: 1, HTTP: "127.0.0.1:1"}}
			for i, hash := range c.others {
				m := config.Member{ID: i + 2, HTTP: "127.0.0.1:1"}
				if hash != "" {
					m = hashServer(t, i+2, cfg.Cluster, hash)
				}
				cfg.Members = append(cfg.Members, m)
			}
			var log bytes.Buffer
			var stopped error
			s := monitorOf(&cfg, func(err error) { stopped = err })
			s.log = zerolog.New(&log)
			s.compare()
			s.compare()
			equalAt, differ, mismatches := s.States()
			if equalAt != c.equalAt || !slices.Equal(differ, c.differ) || (mismatches == 2) != (len(c.differ) > 0) {
				t.Errorf("equal at %d, %v differ, %d mismatches", equalAt, differ, mismatches)
			}
			if lines := strings.Count(log.String(), "\n"); lines != min(1, len(c.differ)) {
				t.Errorf("%d lines in the log: %s", lines, &log)
			}
			if (stopped != nil) != c.stops {
				t.Errorf("stops: %v", stopped)
			}
		})
	}
}

// A replica of another cluster may listen at a member's former port. It must not count as a member
// whose state differs.
func TestStateOfAnotherClusterIsNotCompared(t *testing.T) {
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, hashServer(t, 2, "another", "b"), hashServer(t, 3, "another", "b")}
	s := monitorOf(&cfg, func(err error) { t.Error(err) })
	s.compare()
	if _, differ, _ := s.States(); differ != nil {
		t.Errorf("%v differ", differ)
	}
}

// A replica that was cut off may have applied an entry that the next epoch has replaced.
func TestStatesAreComparedOnlyWithinAnEpoch(t *testing.T) {
	for epochs, alarm := range map[[2]uint64]bool{{2, 2}: true, {1, 2}: false, {2, 1}: false, {0, 2}: false, {0, 0}: false} {
		cfg := config.Default()
		other := monitorOf(&cfg, nil)
		other.r.Hashes, other.r.EpochID = NewHashes(1), func() uint64 { return epochs[1] }
		other.r.Hashes.Store(100, 0xb)
		other.r.Hashes.Publish()
		answer, _ := other.Answer(100, "")
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = json.NewEncoder(w).Encode(answer)
		}))
		cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, {ID: 2, HTTP: server.Listener.Addr().String()}}
		s := monitorOf(&cfg, nil)
		s.r.EpochID = func() uint64 { return epochs[0] }
		if _, compared := s.ask(2, cfg.Members[1].HTTP, 100, time.Now().Add(time.Minute)); compared != alarm {
			t.Errorf("epochs %v: compared %v", epochs, compared)
		}
		server.Close()
	}
}

func TestTheDifferencesOfAStoppedReplicaAreForgotten(t *testing.T) {
	stopped := httptest.NewServer(nil)
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, {ID: 2, HTTP: stopped.Listener.Addr().String()}}
	stopped.Close()
	s := monitorOf(&cfg, nil)
	s.otherSettings[2], s.clocks[2] = []string{"durability"}, time.Hour
	s.compare()
	if differ, peer := s.SettingsDiffer(), s.Peers()[0]; len(differ) > 0 || peer.ClockKnown {
		t.Errorf("the settings differ in %v, and the peer is %+v", differ, peer)
	}
}

// monitorOf returns the Monitor of a replica that has the hash "a" after command 100.
func monitorOf(cfg *config.Config, fail func(error)) *Monitor {
	hashes := NewHashes(1)
	hashes.Store(100, 0xa)
	hashes.Publish()
	status := &replicaapi.Status{Commands: 100, StateHash: replicaapi.HashText(0xa)}
	return New(Replica{Config: cfg, Log: zerolog.Nop(), Plan: PlanOf(cfg), Fail: fail, Hashes: hashes,
		Status: func() *replicaapi.Status { return status }})
}

// Under load, the other replicas no longer keep the hash of the last command in the status.
func TestStatesAreComparedAfterTheNewestCommand(t *testing.T) {
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, hashServer(t, 2, cfg.Cluster, "a")}
	s := monitorOf(&cfg, nil)
	s.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Commands: 7, StateHash: "c"} }
	s.compare()
	if equalAt, differ, _ := s.States(); equalAt != 100 {
		t.Errorf("equal at %d, and %v differ", equalAt, differ)
	}
}

// A replica that does not answer may return with an older program, as in a rollback. So the cluster
// version must not be raised meanwhile.
func TestRulesWaitForAReplicaThatDoesNotAnswer(t *testing.T) {
	newest := book.NewestVersion
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, {ID: 2, HTTP: testnet.Address(t, "127.0.0.1")}}
	s := monitorOf(&cfg, nil)
	s.noteVersion(2, newest)
	if s.KnownByAll() != newest {
		t.Fatalf("all know version %d, want %d", s.KnownByAll(), newest)
	}
	s.compare()
	if s.KnownByAll() != 0 {
		t.Errorf("version %d may come into effect", s.KnownByAll())
	}
}

// When another site has taken over the cluster, the old site has other commands at the same indexes
// until it learns of that. The two sites' state hashes must not be compared.
func TestStateOfAnotherHistoryIsNotCompared(t *testing.T) {
	for history, want := range map[int64][]int{0: nil, 7: {2}} {
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"cluster":%q,"index":100,"epoch_id":1,"hash":"b","history_ns":%d}`, config.Default().Cluster, history)
		}))
		defer other.Close()
		cfg := config.Default()
		cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, {ID: 2, Site: "far", HTTP: other.Listener.Addr().String()}}
		s := monitorOf(&cfg, func(err error) { t.Error(err) })
		s.r.HistoryAt = func(uint64) time.Time { return time.Unix(0, 7) }
		s.compare()
		if _, differ, _ := s.States(); !slices.Equal(differ, want) {
			t.Errorf("with the history %d, %v differ", history, differ)
		}
	}
}

// After the voters have moved to a distant site, their answers may be too slow to read their
// clocks. The replica must not log that as a wrong clock.
func TestUnknownClocksAreNoAlarm(t *testing.T) {
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{config.Member{ID: 1}.WithoutVote(), {ID: 2}}
	var log bytes.Buffer
	s := monitorOf(&cfg, nil)
	s.log, s.r.Clock = zerolog.New(&log), NewClock(0)
	s.r.Clock.set(OwnClock(&cfg), agreed)
	s.followClocks()
	if log.Len() > 0 {
		t.Errorf("without a clock of a voter: %s", &log)
	}
	s.ahead[2] = OwnClock(&cfg) + 10*clocksAgree
	s.followClocks()
	if !strings.Contains(log.String(), "clock differs") {
		t.Errorf("with a voter's clock that is 10 s ahead: %s", &log)
	}
}
