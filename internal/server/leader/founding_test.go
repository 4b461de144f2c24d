package leader

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

func TestANewMarketRequiresCoverBeforeItOpens(t *testing.T) {
	m := foundWithLateMember(t, func(c *config.Config) { c.Funds.RequireCover = true })
	if !book.AccountsOf(m).CoverRequired() {
		t.Error("the market has opened without requiring cover")
	}
}

func TestANewMarketWaitsForItsRules(t *testing.T) {
	m := foundWithLateMember(t, func(*config.Config) {})
	if m.SessionEntry(1).Settings == "" {
		t.Error("the market has opened without the settings of its sessions")
	}
}

// foundWithLateMember checks that a new market stays closed until its second member has answered,
// and returns the open market.
func foundWithLateMember(t *testing.T, configure func(*config.Config)) *book.Market {
	away := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer away.Close()
	a := newAlone(func(*book.Limits) {})
	a.now = dayEvery // so that watchRules runs at once
	cfg := a.r.Config
	cfg.ID, cfg.Dir = 1, t.TempDir()
	configure(cfg)
	cfg.Members = []config.Member{{ID: 1}, {ID: 2, HTTP: away.Listener.Addr().String()}}
	monitor := peers.New(peers.Replica{Config: cfg, Log: a.r.Log, Plan: peers.PlanOf(cfg),
		Status: func() *replicaapi.Status { return nil }, MembersChanged: func() bool { return false }})
	a.r.NewestRules, a.r.Peers = false, func() *peers.Monitor { return monitor }
	for leadership := range 2 {
		for a.Begin(); !a.founding.warned; time.Sleep(time.Millisecond) {
			a.turn()
			if a.Ready() {
				t.Fatalf("leader %d opens the market under the rules %d", leadership, a.market.ClusterVersion())
			}
		}
	}
	monitor.Learn(2, &replicaapi.StateHash{ClusterVersion: book.NewestVersion, Wall: time.Now().UnixNano()}, time.Now())
	a.await(t, "the market opens", a.Ready)
	return a.market
}
