package httpapi

import (
	"encoding/json"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/ports"

	"github.com/valyala/fasthttp"
)

// backOffice returns the server of a leader that has an operator of each role. The second result
// points to the parameters of the last operation that the server has executed.
func backOffice() (*Server, *url.Values) {
	h, served, hash := startingServer(), new(url.Values), logon.HashPassword("right", logon.PassingHashCost)
	all := []config.Operator{{Name: "old", PasswordHash: hash}}
	for _, role := range []logon.Role{logon.Viewer, logon.Market, logon.Treasury, logon.Admin} {
		all = append(all, config.Operator{Name: string(role), PasswordHash: hash, Role: role})
	}
	h.r.Operators.Admit(nil, all)
	h.r.loop = inMajority{}
	h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Leader: h.r.Config.ID} }
	h.r.ReadIndex = func(leader.Login, time.Duration) *replicaapi.ReadIndex { return new(replicaapi.ReadIndex) }
	h.r.AwaitApplied = func(uint64, time.Duration) bool { return true }
	h.r.Operate = func(_ *admin.Operation, request url.Values, _ leader.Login) (any, error) {
		*served = request
		return struct{}{}, nil
	}
	return h, served
}

func postJSON(h *Server, path, body, operator string) *fasthttp.Response {
	c := asked("POST", path, "office.example", "127.0.0.1", operator+":right")
	c.Request.Header.SetContentType("application/json; charset=utf-8")
	c.Request.SetBodyString(body)
	h.adminHandler(c)
	return &c.Response
}

// The server must accept every parameter that its OpenAPI description lists for a POST operation.
// It must allow the operation only to the role that the description names, to an admin, and to an
// operator without a role.
func TestTheServerKeepsToItsDescription(t *testing.T) {
	h, _ := backOffice()
	c := asked("GET", admin.OpenAPIPath, "localhost", "127.0.0.1")
	h.handle(c)
	var d struct {
		Paths map[string]map[string]struct {
			Role        string `json:"x-role"`
			RequestBody struct {
				Content map[string]struct {
					Schema struct{ Properties map[string]any }
				}
			}
		}
	}
	if err := json.Unmarshal(c.Response.Body(), &d); err != nil || len(d.Paths) != len(admin.Operations) {
		t.Fatalf("%d paths: %v", len(d.Paths), err)
	}
	for path, methods := range d.Paths {
		post, changes := methods["post"]
		if !changes {
			c := asked("GET", path, "localhost", "127.0.0.1")
			h.handle(c)
			if c.Response.StatusCode() != 200 || string(roleFor([]byte(path))) != methods["get"].Role {
				t.Errorf("GET %s: %d", path, c.Response.StatusCode())
			}
			continue
		}
		for key := range post.RequestBody.Content[jsonType].Schema.Properties {
			if _, err := admin.At(path).ReadJSON([]byte(`{"` + key + `":"1"}`)); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
		for _, operator := range []string{"viewer", "market", "treasury", "admin", "old"} {
			want := fasthttp.StatusForbidden
			if operator == post.Role || operator == "admin" || operator == "old" {
				want = fasthttp.StatusBadRequest
			}
			a := postJSON(h, path, `{"mistyped":1}`, operator)
			if a.StatusCode() != want || !strings.HasPrefix(string(a.Body()), `{"message":`) {
				t.Errorf("%s by %s: %d %s", path, operator, a.StatusCode(), a.Body())
			}
		}
	}
}

func TestJSONRequests(t *testing.T) {
	h, served := backOffice()
	for request, want := range map[string]string{
		`deposit {"participant":"A","currency":"USD","amount":123456789012.345678,"transfer_id":"t","operator":"eve"}`: "amount=123456789012.345678&currency=USD&operator=admin&participant=A&transfer_id=t",
		`session/add {"name":"S","networks":["10.0.0.1","10.0.0.2"],"may_reset":true,"version":null}`:                  "may_reset=true&name=S&networks=10.0.0.1%2C10.0.0.2&operator=admin",
		`apply {"file":"x","dry_run":true}`:         "dry_run=true&file=x&operator=admin",
		`new-day {"reset":"keep","request_id":"a"}`: "operator=admin&request_id=a&reset=false",
		`halt {}`:         "operator=admin",
		`halt symbol=ABC`: "operator=admin&symbol=ABC",
		// The following requests are refused.
		`deposit {"participant":"A","currency":"USD","amount":"1"}`: "", `halt {"symbl":"ABC"}`: "", `halt ["ABC"]`: "",
		`halt {"symbol":"ABC"`: "", `halt {"symbol":{}}`: "", `halt {"symbol":"ABC","symbol":null}`: "",
		`cancel-orders {"participant":"","symbol":"ABC"}`: "", `cancel-orders {"session":[],"symbol":"ABC"}`: "",
	} {
		*served = nil
		path, body, _ := strings.Cut(request, " ")
		if a := postJSON(h, "/v1/"+path, body, "admin"); served.Encode() != want || (a.StatusCode() == 400) != (want == "") {
			t.Errorf("%s: %d %s, served with %s", request, a.StatusCode(), a.Body(), served.Encode())
		}
	}
}

func TestTheTreasuryExemptsFromBuyingPower(t *testing.T) {
	h, served := backOffice()
	for request, allowed := range map[string]bool{
		`admin participant/change {"name":"A","without_cover":true}`:    true,
		`treasury participant/change {"name":"A","without_cover":true}`: true,
		`treasury participant/add name=A&without_cover=true`:            true,
		`market participant/change {"name":"A","without_cover":true}`:   false,
	} {
		*served = nil
		words := strings.Fields(request)
		a := postJSON(h, "/v1/"+words[1], words[2], words[0])
		if (*served != nil) != allowed || (a.StatusCode() == fasthttp.StatusForbidden) == allowed {
			t.Errorf("%s: %d %s", request, a.StatusCode(), a.Body())
		}
	}
}

func TestOnlyAnAdminReadsHashesOrRecovers(t *testing.T) {
	for _, path := range []string{replicaapi.StatePath, replicaapi.StoresPath, replicaapi.EntriesPath, replicaapi.MembersPath,
		replicaapi.RecordsPath, replicaapi.LogPath, "/v1/export", "/v1/settings", "/v1/later"} {
		if role := roleFor([]byte(path)); role != logon.Admin {
			t.Errorf("%s needs %s", path, role)
		}
	}
}

func TestAFollowerNamesTheLeader(t *testing.T) {
	h, _ := backOffice()
	h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Leader: 2} }
	h.r.Operate = func(*admin.Operation, url.Values, leader.Login) (any, error) { return nil, leader.ErrNotLeader }
	c := asked("POST", "/v1/halt?symbol=ABC", "localhost", "127.0.0.1")
	c.Request.Header.Set("Accept", jsonType)
	h.handle(c)
	if want := `"leader":"http://` + h.r.Config.Members[1].HTTP; !strings.Contains(string(c.Response.Body()), want) {
		t.Errorf("%d %s", c.Response.StatusCode(), c.Response.Body())
	}
}

func TestThePageBehindAProxyLearnsNoAddress(t *testing.T) {
	cfg := startingServer().r.Config
	own := cfg.Members[0].HTTP
	for host, want := range map[string]int{own: 3, strings.Replace(own, "127.0.0.1", "localhost", 1): 3,
		"venue.example": 0, "localhost:8080": 0, strings.Replace(own, "127.0.0.1", "venue.example", 1): 0} {
		text, _ := json.Marshal(pageCluster(cfg, ports.PlainPage, asked("GET", "/page/cluster", host, "127.0.0.1")))
		if strings.Count(string(text), "http://") != want || !strings.Contains(string(text), `"id":1`) {
			t.Errorf("%s: %s", host, text)
		}
	}
}

// inMajority is the loop of a replica that is in contact with a majority, and so expects a leader.
type inMajority struct{ Loop }

func (inMajority) Waits() string          { return "" }
func (inMajority) Status() replica.Status { return replica.Status{Majority: true} }

func TestALaggingReplicaGivesNoOldBalances(t *testing.T) {
	h, _ := backOffice()
	leading := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(replicaapi.ReadIndex{Cluster: h.r.Config.Cluster, Index: 7})
	}))
	defer leading.Close()
	h.r.Config.Members[1].HTTP = leading.Listener.Addr().String()
	h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Leader: 2} }
	for applied, want := range map[uint64]int{6: 503, 7: 200} {
		h.r.AwaitApplied = func(index uint64, _ time.Duration) bool { return applied >= index }
		c := asked("GET", "/v1/balances", "localhost", "127.0.0.1")
		h.handle(c)
		if a := &c.Response; a.StatusCode() != want || want == 503 && string(a.Header.Peek(leaderHeader)) != leading.URL {
			t.Errorf("at entry %d: %d %s", applied, a.StatusCode(), a.Body())
		}
		wantBooks(t, h, want != 200)
	}
}

// A leader that was paused still believes that it leads, but no majority confirms that.
func TestAReadIsCurrentOrSaysThatItMayBeOld(t *testing.T) {
	for _, c := range []struct {
		name     string
		leader   int
		refusals int // how often no majority confirms the leader
		stale    bool
	}{
		{"a leader", 1, 0, false},
		{"a leader after an election", 1, 2, false},
		{"a deposed leader", 1, math.MaxInt, true},
		{"no leader", 0, 0, true},
	} {
		h, _ := backOffice()
		awaited := uint64(0)
		h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Leader: c.leader} }
		h.r.ReadIndex = func(leader.Login, time.Duration) *replicaapi.ReadIndex {
			c.refusals--
			if c.refusals >= 0 {
				return nil
			}
			return &replicaapi.ReadIndex{Index: 7}
		}
		h.r.AwaitApplied = func(index uint64, _ time.Duration) bool {
			awaited = index
			return true
		}
		q := asked("GET", "/v1/balances", "localhost", "127.0.0.1")
		synctest.Test(t, func(*testing.T) { h.handle(q) })
		stale := len(q.Response.Header.Peek(replicaapi.StaleHeader)) > 0
		if q.Response.StatusCode() != 200 || stale != c.stale || !stale && awaited != 7 {
			t.Errorf("%s: status %d, stale %v, after entry %d", c.name, q.Response.StatusCode(), stale, awaited)
		}
		synctest.Test(t, func(t *testing.T) { wantBooks(t, h, c.stale) })
	}
}

// wantBooks checks that the replica gives its books, and whether it says that they may be old.
func wantBooks(t *testing.T, h *Server, stale bool) {
	t.Helper()
	h.queries = new(queries)
	h.queries.books.Make = func() (*booksText, error) { return new(booksText), nil }
	c := asked("GET", replicaapi.BooksPath, "localhost", "127.0.0.1")
	h.handle(c)
	why := c.Response.Header.Peek(replicaapi.StaleHeader)
	if c.Response.StatusCode() != 200 || (len(why) > 0) != stale {
		t.Errorf("the books have status %d and the warning %q; want a warning: %v", c.Response.StatusCode(), why, stale)
	}
}

func TestThePageLearnsWhatARoleMayNotDo(t *testing.T) {
	h, _ := backOffice()
	for operator, want := range map[string][3]bool{
		"viewer": {true, true, true}, "market": {false, true, true}, "treasury": {true, false, true}, "admin": {},
	} {
		c := asked("GET", "/operator/operations", "office.example", "127.0.0.1", operator+":right")
		h.adminHandler(c)
		var all map[string]pageOperation
		err := json.Unmarshal(c.Response.Body(), &all)
		got := [3]bool{all["/v1/halt"].Forbidden, all["/v1/deposit"].Forbidden, all["/v1/instrument/add"].Forbidden}
		if err != nil || got != want {
			t.Errorf("%s: halt, deposit and instrument add are forbidden: %v, want %v (%v)", operator, got, want, err)
		}
	}
}
