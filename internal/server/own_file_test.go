package server

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// A leader that stalls or is cut off closes no connection. A follower must stop waiting for its
// answer, because the follower may become the leader, and then takes no order until it has followed
// its own file.
func TestAnOfferedFileDoesNotWaitForAReplacedLeader(t *testing.T) {
	for name, next := range map[string]int{"no leader": 0, "this replica leads": 1, "a third replica leads": 3} {
		t.Run(name, func(t *testing.T) {
			r := &Replica{cfg: transferConfig()}
			silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				r.status.Store(&replicaapi.Status{Leader: next})
				<-t.Context().Done()
			}))
			t.Cleanup(silent.Close)
			r.cfg.ID = 1
			r.cfg.Members = []config.Member{{ID: 1}, {ID: 2, HTTP: silent.Listener.Addr().String()}, {ID: 3}}
			r.status.Store(&replicaapi.Status{Leader: 2})
			r.file.read(r.cfg)
			r.file.client = replicaapi.NewClient(replicaapi.Options{})

			if _, err := r.offerFile(r.file.file.Load(), 2); !errors.Is(err, errTryAgain) {
				t.Errorf("the offer ended with %q, want %q", err, errTryAgain)
			}
		})
	}
}
