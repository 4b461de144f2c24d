package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"exchange/internal/cli"
	"exchange/internal/replicaapi"
)

func TestTheStatusOfOneReplicaWithoutAToken(t *testing.T) {
	for _, c := range []struct {
		status replicaapi.Status
		exit   int
		says   string
	}{
		{replicaapi.Status{Role: "leader", Leader: 1, Serving: true}, 0, "could not compare all state hashes"},
		{replicaapi.Status{Role: "leader", Leader: 1, Serving: true, StateDiffer: []int{2}}, 3, "ALARM"},
		{replicaapi.Status{Role: "follower", Leader: 2, Majority: true}, 0, "leader: replica 2, according to"},
		{replicaapi.Status{Role: "follower", Leader: 2}, 1, "leader: none"},
		{replicaapi.Status{Role: "follower", Majority: true}, 1, "leader: none"},
		{replicaapi.Status{Role: "learner", Leader: 2, Majority: true}, 1, "catching up"},
	} {
		c.status.ID, c.status.Commands = 1, 7
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if q.URL.Path != replicaapi.StatusPath {
				http.Error(w, "no right", http.StatusForbidden)
				return
			}
			_ = json.NewEncoder(w).Encode(c.status)
		}))
		t.Cleanup(server.Close)
		var out strings.Builder
		command := statusCommand()
		command.SilenceUsage = true
		command.SetOut(&out)
		command.SetErr(&out)
		command.SetArgs([]string{"--http", server.Listener.Addr().String()})
		exit := 0
		if err := command.Execute(); err != nil {
			exit = cli.StatusOf(err)
		}
		if exit != c.exit || !strings.Contains(out.String(), c.says) {
			t.Errorf("got status %d, want %d and %q:\n%s", exit, c.exit, c.says, &out)
		}
	}
}
