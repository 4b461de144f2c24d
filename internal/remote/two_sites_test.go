package remote

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"exchange/internal/replicaapi"
)

// An operator may reach both sites while they cannot reach each other. Each has a leader then.
func TestCommandsGoToTheSiteThatHasTakenOver(t *testing.T) {
	var oldAsked atomic.Int64
	leader := func(s replicaapi.Status) string {
		s.Role, s.Serving = "leader", true
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if s.ID == 1 {
				oldAsked.Add(1)
			}
			_ = json.NewEncoder(w).Encode(s)
		}))
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}
	addresses := map[int]string{
		1: leader(replicaapi.Status{ID: 1, Epoch: 9}),
		4: leader(replicaapi.Status{ID: 4, Epoch: 1, ContinuedAt: 7}),
	}
	c := NewClient()
	c.meant.voters = c.meant.voters.With(4)
	if s := c.lookForLeader(addresses); s.Leader != 4 || oldAsked.Load() > 0 {
		t.Errorf("replica %d leads, and the old site was asked %d times", s.Leader, oldAsked.Load())
	}
	if s := c.Look(addresses, false); s.Leader != 4 {
		t.Errorf("replica %d leads, which has the higher term in the history before", s.Leader)
	}
}
