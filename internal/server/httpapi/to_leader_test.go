package httpapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// followerOfFrozen returns replica 1, whose leader is replica 2. That leader freezes when it gets a
// request, and the replica next then leads. The counter has the requests that replicas 1 and 3 have
// executed.
func followerOfFrozen(t *testing.T, next int) (*Server, *atomic.Int32) {
	leads, executed := new(atomic.Int32), new(atomic.Int32)
	leads.Store(2)
	frozen := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		leads.Store(int32(next))
		<-t.Context().Done()
	}))
	t.Cleanup(frozen.Close)
	third := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		executed.Add(1)
		_, _ = io.WriteString(w, `{"cluster":"test","index":7}`)
	}))
	t.Cleanup(third.Close)
	h := startingServer()
	h.r.Config.ID, h.r.Config.Cluster = 1, "test"
	h.r.Config.Members = []config.Member{{ID: 1}, {ID: 2, HTTP: frozen.Listener.Addr().String()},
		{ID: 3, HTTP: third.Listener.Addr().String()}}
	h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Leader: int(leads.Load())} }
	h.r.Operate = func(*admin.Operation, url.Values, leader.Login) (any, error) {
		executed.Add(1)
		return struct{}{}, nil
	}
	return h, executed
}

func TestAnActionDoesNotWaitForAReplacedLeader(t *testing.T) {
	const deposit = `{"participant":"FIRM","currency":"USD","amount":"1","transfer_id":"a"}`
	for name, test := range map[string]struct {
		path, body string
		next       int
		status     int
		executed   int32
	}{
		"a halt is not repeated":            {"/v1/halt", "{}", 3, fasthttp.StatusBadGateway, 0},
		"a new participant is not repeated": {"/v1/participant/add", `{"name":"ANN"}`, 3, fasthttp.StatusBadGateway, 0},
		"a deposit goes to the successor":   {"/v1/deposit", deposit, 3, fasthttp.StatusOK, 1},
		"the follower is the successor":     {"/v1/deposit", deposit, 1, fasthttp.StatusOK, 1},
	} {
		t.Run(name, func(t *testing.T) {
			h, executed := followerOfFrozen(t, test.next)
			c := asked("POST", test.path, "localhost", "127.0.0.1")
			c.Request.SetBodyString(test.body)
			h.handle(c)
			status, body := c.Response.StatusCode(), string(c.Response.Body())
			unknown := strings.Contains(body, "no longer the leader") && strings.Contains(body, "may have been")
			if status != test.status || executed.Load() != test.executed || unknown != (test.executed == 0) {
				t.Errorf("executed %d times; the answer is %d %s", executed.Load(), status, body)
			}
		})
	}
}

func TestTheReadIndexComesFromTheNewLeader(t *testing.T) {
	h, _ := followerOfFrozen(t, 3)
	if a, err := h.readIndex(leader.Login{}, time.Minute); err != nil || a.Index != 7 {
		t.Errorf("the read index is %d: %v", a.Index, err)
	}
}
