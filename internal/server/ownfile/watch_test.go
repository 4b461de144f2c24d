package ownfile

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
)

// A leader that stalls or is cut off closes no connection. A follower must stop waiting for its
// answer, because the follower may become the leader, and then takes no order until it has followed
// its own file.
func TestAnOfferedFileDoesNotWaitForAReplacedLeader(t *testing.T) {
	for name, next := range map[string]int{"no leader": 0, "this replica leads": 1, "a third replica leads": 3} {
		t.Run(name, func(t *testing.T) {
			var status atomic.Pointer[replicaapi.Status]
			cfg := config.Default()
			silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				status.Store(&replicaapi.Status{Leader: next})
				<-t.Context().Done()
			}))
			t.Cleanup(silent.Close)
			cfg.ID = 1
			cfg.Members = []config.Member{{ID: 1}, {ID: 2, HTTP: silent.Listener.Addr().String()}, {ID: 3}}
			status.Store(&replicaapi.Status{Leader: 2})
			f := New(Replica{Config: &cfg, Status: status.Load})
			f.client = replicaapi.NewClient(replicaapi.Options{})

			if _, err := f.offerFile(f.file.Load(), 2); !errors.Is(err, errTryAgain) {
				t.Errorf("the offer ended with %q, want %q", err, errTryAgain)
			}
		})
	}
}

// The leader has followed a reload, and its answer was lost.
func TestAReloadIsFollowedOnlyOnce(t *testing.T) {
	f := New(Replica{Config: new(config.Default())})
	started, edited := f.file.Load().Data, reference.NewData()
	f.replace(edited)
	first := f.offer(f.file.Load(), "")
	if first.Before != started {
		t.Fatal("the offer lacks the edits")
	}
	if again := f.offer(f.file.Load(), first.Reload); again.Before != nil {
		t.Error("the edits are offered again")
	}

	f.replace(started)
	if f.offer(f.file.Load(), first.Reload) != nil {
		t.Error("a second reload is offered as if the first had had no effect")
	}
	if second := f.offer(f.file.Load(), first.Reload); second.Before != edited || second.Data != started {
		t.Error("the second reload does not take the edits of the first back")
	}
}
