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

func TestANewMarketThatRequiresCoverWaitsForItsRules(t *testing.T) {
	away := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer away.Close()
	a := newAlone(func(*book.Limits) {})
	a.now = dayEvery // so that watchRules runs at once
	cfg := a.r.Config
	cfg.ID, cfg.Dir, cfg.Funds.RequireCover = 1, t.TempDir(), true
	cfg.Members = []config.Member{{ID: 1}, {ID: 2, HTTP: away.Listener.Addr().String()}}
	monitor := peers.New(peers.Replica{Config: cfg, Log: a.r.Log, Plan: peers.PlanOf(cfg),
		Status: func() *replicaapi.Status { return nil }, MembersChanged: func() bool { return false }})
	a.r.NewestRules, a.r.Peers = false, func() *peers.Monitor { return monitor }
	for leadership := range 2 {
		for a.Begin(); !a.founding.warned; time.Sleep(time.Millisecond) {
			a.turn()
			if a.Ready() {
				t.Fatalf("leader %d opens the market under the rules %d", leadership, a.market.Behaviour())
			}
		}
	}
	monitor.Learn(2, &replicaapi.StateHash{Behaviour: int(book.KnownBehaviour()), Wall: time.Now().UnixNano()}, time.Now())
	a.await(t, "the market opens", a.Ready)
	if !book.AccountsOf(a.market).CoverRequired() {
		t.Error("the market has opened without requiring cover")
	}
}
