package remote

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/replicaapi"
)

func TestAnAnswerThatMayBeOldGivesAWarning(t *testing.T) {
	for why, want := range map[string]string{
		"":                   "",
		"there is no leader": "warning: this answer may be out of date, because there is no leader\n",
	} {
		replica := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(replicaapi.StaleHeader, why)
			_, _ = io.WriteString(w, "{}")
		}))
		var warnings strings.Builder
		address := replica.Listener.Addr().String()
		_, _, err := NewClient().requestOnce(&warnings, map[int]string{1: address}, address, admin.At("/v1/balances"), url.Values{})
		replica.Close()
		if err != nil || warnings.String() != want {
			t.Errorf("the warning is %q, want %q: %v", &warnings, want, err)
		}
	}
}

func TestAReadWithoutALeaderGoesToTheFurthestReplica(t *testing.T) {
	var s Survey
	s.Replicas = []ReplicaStatus{{ID: 1}}
	if id := furthestReplica(s); id != 0 {
		t.Errorf("no replica has answered, and replica %d is asked", id)
	}
	for i, applied := range []uint64{7, 9, 8} {
		s.Replicas = append(s.Replicas, ReplicaStatus{ID: i + 2, Status: &replicaapi.Status{AppliedIndex: applied}})
	}
	if id := furthestReplica(s); id != 3 {
		t.Errorf("replica %d is asked, want 3", id)
	}
}
