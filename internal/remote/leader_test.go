package remote

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/replicaapi"
	"exchange/internal/testnet"
)

// freezingLeader starts three replicas. Replica 1 leads until it gets an operation, and then
// freezes. Replica 2 leads after that. The counter has the operations that replica 2 has executed.
func freezingLeader(t *testing.T) (addresses map[int]string, executed *atomic.Int32) {
	var frozen atomic.Bool
	addresses, executed = map[int]string{}, new(atomic.Int32)
	for id := 1; id <= 3; id++ {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			operation := q.URL.Path != replicaapi.StatusPath
			s := replicaapi.Status{ID: id, Role: "follower", Serving: true}
			switch {
			case id == 1 && (operation || frozen.Load()):
				frozen.Store(true)
				<-t.Context().Done()
				return
			case operation:
				executed.Add(1)
				_, _ = io.WriteString(w, "{}")
				return
			case id == 1, id == 2 && frozen.Load():
				s.Role = "leader"
			}
			_ = json.NewEncoder(w).Encode(s)
		}))
		t.Cleanup(server.Close)
		addresses[id] = server.Listener.Addr().String()
	}
	return addresses, executed
}

func TestACommandGoesToTheSuccessorOfAFrozenLeader(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	for _, path := range []string{"/v1/deposit", "/v1/balances", "/v1/member/list"} {
		addresses, executed := freezingLeader(t)
		if _, err := NewClient().Perform(addresses, admin.At(path), url.Values{}); err != nil || executed.Load() != 1 {
			t.Errorf("%s was executed %d times: %v", path, executed.Load(), err)
		}
	}
}

func TestACommandThatIsNotRepeatableEndsWithItsLeader(t *testing.T) {
	addresses, executed := freezingLeader(t)
	_, err := NewClient().Perform(addresses, admin.At("/v1/halt"), url.Values{})
	if !errors.Is(err, replicaapi.ErrLeaderChanged) || !strings.Contains(err.Error(), "may have been done") ||
		executed.Load() != 0 {
		t.Errorf("the successor has executed it %d times: %v", executed.Load(), err)
	}
}

// A leader of release 1.5.0 would end a day with good-till orders without asking for a yes.
func TestALeaderOfARefusedReleaseGetsNoChange(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.URL.Path != replicaapi.StatusPath {
			asked.Add(1)
		}
		_ = json.NewEncoder(w).Encode(replicaapi.Status{ID: 1, Role: "leader", Leader: 1, Serving: true,
			Build: replicaapi.Build{ClusterVersion: 19}})
	}))
	t.Cleanup(server.Close)
	addresses := map[int]string{1: server.Listener.Addr().String()}
	_, ended := NewClient().Perform(addresses, admin.At("/v1/end-day"), url.Values{})
	_, removed := NewClient().ChangeMembers(t.Context(), addresses, admin.At("/v1/member/remove"),
		url.Values{"id": {"2"}}, func(string) {})
	for _, err := range []error{ended, removed} {
		if err == nil || !strings.Contains(err.Error(), "older than 2.0.0") || asked.Load() > 0 {
			t.Errorf("the leader has got %d requests: %v", asked.Load(), err)
		}
	}
}

func TestASwitchoverNeedsOnlyTheLeadersAddress(t *testing.T) {
	for _, to := range []string{"", "2"} {
		var handedOver atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			var answer any = replicaapi.Status{ID: 1, Role: "leader", Leader: 1, Serving: true}
			if q.URL.Path == admin.Switchover.Path() {
				handedOver.Store(true)
				answer = admin.Handover{From: 1, To: 2}
			} else if handedOver.Load() {
				answer = replicaapi.Status{ID: 1, Role: "follower", Leader: 2}
			}
			_ = json.NewEncoder(w).Encode(answer)
		}))
		t.Cleanup(server.Close)
		addresses := map[int]string{1: server.Listener.Addr().String()}
		answer, err := NewClient().Perform(addresses, admin.Switchover, url.Values{"to": {to}})
		if change, _ := answer.(*admin.LeaderChange); err != nil || change.To != 2 {
			t.Errorf("to %q: got %v, %v", to, answer, err)
		}
	}
}
