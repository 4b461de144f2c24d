package httpapi

import (
	"encoding/base64"
	"net"
	"net/http"
	"net/netip"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/server/ports"

	"github.com/valyala/fasthttp"
)

// asked builds a request that a test can pass to a handler. The parameter from is the client's IP
// address. The optional login has the form "name:password". The request has the server's token.
func asked(method, uri, host, from string, login ...string) *fasthttp.RequestCtx {
	var q fasthttp.Request
	q.Header.SetMethod(method)
	q.SetRequestURI(uri)
	q.Header.SetHost(host)
	q.Header.Set(config.TokenHeader, withToken().Token())
	if len(login) > 0 {
		q.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login[0])))
	}
	c := new(fasthttp.RequestCtx)
	c.Init(&q, &net.TCPAddr{IP: net.ParseIP(from), Port: 1}, nil)
	return c
}

// accessTable reads the table of ports in docs/reference/access.md. It returns the names in the
// first column of each row.
func accessTable(t *testing.T) (rows [][]string) {
	text, err := os.ReadFile("../../../docs/reference/access.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "| port, file or socket |")
	for line := range strings.Lines(table) {
		if line == "\n" {
			break
		}
		first := strings.Split(line, "|")[1]
		if names := regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(first, -1); strings.HasPrefix(line, "|") && names != nil {
			var row []string
			for _, n := range names {
				row = append(row, n[1])
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// The table in docs/reference/access.md must list every port of a member, and what it says about
// each port must be true.
func TestAccessTable(t *testing.T) {
	h := startingServer()
	cfg := h.r.Config
	cfg.Operators = []config.Operator{{Name: "ann", PasswordHash: logon.HashPassword("secret", logon.PassingHashCost)}}
	cfg.Members[1].HTTP, cfg.Members[1].Replication = "192.0.2.2:9152", "192.0.2.2:9172"
	cfg.Members[2].HTTP = "replica-3.example:9153"
	h.r.Operators.Admit(nil, cfg.Operators)
	status := func(handle fasthttp.RequestHandler, c *fasthttp.RequestCtx) int {
		handle(c)
		return c.Response.StatusCode()
	}
	want := func(what string, got, want int) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %d, want %d", what, got, want)
		}
	}
	plain := func(change func(*config.Config)) bool { // reports whether the changed configuration is valid
		c := config.Default()
		change(&c)
		return c.Check() == nil
	}
	const away = "192.0.2.1:9999"
	tries := map[string]func(t *testing.T){
		"fix": func(t *testing.T) {
			if plain(func(c *config.Config) { c.Members[0].FIX = away }) {
				t.Error("without TLS on the network")
			}
		},
		"gateway.rings": func(t *testing.T) {
			// The tests of internal/ringlink and TestSessionsOverRings check who may access a
			// client's shared memory.
			if !plain(func(c *config.Config) { c.Gateway.Rings = "/run/exchange" }) {
				t.Error("rings are refused")
			}
			c := config.Default()
			c.Gateway.Rings, c.Gateway.TLSClientAuthority = "/run/exchange", "clients.pem"
			if err := c.Check(); err == nil || !strings.Contains(err.Error(), "a shared-memory connection cannot show") {
				t.Errorf("where clients need a certificate: %v", err)
			}
		},
		"itch": func(t *testing.T) {
			if plain(func(c *config.Config) { c.Members[0].ITCH = away }) {
				t.Error("without TLS on the network")
			}
		},
		"http": func(t *testing.T) {
			const stranger, member = "198.51.100.7", "192.0.2.2"
			for _, path := range []string{"/v1/hash?index=1", "/v1/state", "/v1/books", "/v1/status?full=1", "/metrics"} {
				want(path+" for a stranger", status(h.handle, asked("GET", path, "192.0.2.1", stranger)), 403)
				want(path+" by a name that leads here", status(h.handle, asked("GET", path, "evil.example:9151", "127.0.0.1")), 403)
			}
			want("a switchover by a stranger", status(h.handle, asked("POST", "/v1/switchover", "192.0.2.1", stranger)), 403)
			for _, host := range []string{"127.0.0.1:9151", "localhost:9151", "[::1]:9151", "replica-3.example"} {
				want("a hash on this host by "+host, status(h.handle, asked("GET", "/v1/hash?index=99999", host, "127.0.0.1")), 404)
			}
			want("a hash for a member", status(h.handle, asked("GET", "/v1/hash?index=99999", "192.0.2.1", member)), 404)
			for from, told := range map[string]bool{stranger: false, member: true} {
				c := asked("GET", "/page/replica", "192.0.2.1", from)
				h.handle(c)
				if strings.Contains(string(c.Response.Body()), "role") != told {
					t.Errorf("the page of %s gets %s", from, c.Response.Body())
				}
			}
		},
		"http_public": func(t *testing.T) {
			// TestAdministrationClosedOnHTTP in internal/endtoend checks the routes of this port.
			c := asked("GET", "/page/replica", "127.0.0.1", "127.0.0.1")
			h.public(ports.PublicPage)(c)
			if strings.TrimSpace(string(c.Response.Body())) != `{"id":1,"problem":"not ready"}` {
				t.Errorf("the page gets %s", c.Response.Body())
			}
			if plain(func(c *config.Config) { c.Members[0].HTTPPublic = away }) {
				t.Error("without TLS on the network")
			}
		},
		"/orders": func(t *testing.T) {
			// TestRefusedRequests in internal/gateway/web checks API keys and their rights.
			c := asked("GET", "/orders", "192.0.2.1", "198.51.100.7")
			h.handle(c)
			if !strings.Contains(string(c.Response.Body()), "TLS is required") {
				t.Errorf("another host gets %s", c.Response.Body())
			}
		},
		"admin": func(t *testing.T) {
			const path = "/v1/balances"
			want("without a login", status(h.adminHandler, asked("GET", path, "192.0.2.1", "127.0.0.1")), 401)
			want("with a wrong password", status(h.adminHandler, asked("GET", path, "192.0.2.1", "198.51.100.7", "ann:wrong")), 401)
			want("with a wrong name", status(h.adminHandler, asked("GET", path, "192.0.2.1", "198.51.100.7", "bob:secret")), 401)
			want("with a login, before the replica runs", status(h.adminHandler, asked("GET", path, "192.0.2.1", "198.51.100.7", "ann:secret")), 503)
			want("a change with a login, before the replica runs", status(h.adminHandler, asked("POST", "/v1/none", "192.0.2.1", "198.51.100.7", "ann:secret")), 503)
			if plain(func(c *config.Config) { c.Members[0].Admin = away }) {
				t.Error("without TLS on the network")
			}
		},
		"replication": func(t *testing.T) {
			set := func(allow bool) func(*config.Config) {
				return func(c *config.Config) {
					c.Members = c.Members[:1]
					c.Provider, c.Members[0].Replication, c.Replication.AllowPlain = "tcp", away, allow
				}
			}
			if c := config.Default(); true {
				set(false)(&c)
				if err := c.Check(); err == nil || !strings.Contains(err.Error(), "take a replica's place") {
					t.Errorf("without TLS on the network: %v", err)
				}
				set(true)(&c)
				if c.Check() != nil {
					t.Error("allow_plain allows it")
				}
			}
		},
		// The tests of shm and of the cluster check these two rows: SO_PEERCRED, and files of other
		// users.
		"@exchange-shm-*": func(*testing.T) {}, "replica-*": func(*testing.T) {},
		// TestPage in internal/endtoend checks the demo's page.
		"exchange demo": func(*testing.T) {},
		// TestResetGivesTheSameMarket and TestClass check the demo's other routes and its public
		// page.
		"/demo/ready": func(*testing.T) {}, "demo --listen": func(*testing.T) {},
	}
	var named []string
	for _, row := range accessTable(t) {
		named = append(named, row...)
		if try := tries[row[0]]; try == nil {
			t.Errorf("nothing tries what the table says of %s", row[0])
		} else {
			t.Run(row[0], try)
		}
	}
	// Every string field except Site is an address.
	for _, f := range reflect.VisibleFields(reflect.TypeFor[config.Member]()) {
		if key := f.Tag.Get("toml"); f.Type.Kind() == reflect.String && f.Name != "Site" && !slices.Contains(named, key) {
			t.Errorf("the table does not say who reaches %s", key)
		}
	}
}

// innerPaths lists routes that are not public. It includes unusual spellings of such routes.
var innerPaths = strings.Fields(`/v1/status /v1/hash?index=1 /v1/books /v1/actions /v1/state /v1/state/members?standing
	/v1/state/archive /v1/state/ids /v1/feed/hash /metrics /products/../v1/state /%76%31/state`)

func TestWhatIsNotPublic(t *testing.T) {
	const here, prometheus, stranger = "127.0.0.1", "198.51.100.9", "203.0.113.7"
	h := startingServer()
	cfg := h.r.Config
	cfg.Access.MetricsNetworks = []string{"198.51.100.0/24"}
	ask := func(handle fasthttp.RequestHandler, method, path, from, header string) (int, string) {
		c := asked(method, path, "127.0.0.1", from)
		if header != "" {
			c.Request.Header.Set(header, stranger)
		}
		handle(c)
		return c.Response.StatusCode(), string(c.Response.Body())
	}
	refused := func(from, header, says string) {
		t.Helper()
		for _, path := range innerPaths {
			if status, body := ask(h.handle, "GET", path, from, header); status != 403 {
				t.Errorf("%s from %s with %q: %d %.80s", path, from, header, status, body)
			}
		}
		if status, body := ask(h.handle, "POST", "/v1/end-day", from, header); status != 403 || !strings.Contains(body, says) {
			t.Errorf("end-day from %s with %q: %d %s", from, header, status, body)
		}
		for _, handle := range []fasthttp.RequestHandler{h.handle, h.public(ports.TLSPage)} {
			if status, body := ask(handle, "GET", "/page/replica", from, header); status != 200 || strings.Contains(body, "role") {
				t.Errorf("the page of %s with %q: %d %s", from, header, status, body)
			}
		}
	}
	for _, header := range []string{"Forwarded", "X-Forwarded-For", "x-real-ip", "Via"} {
		refused(here, header, "through a proxy")
		refused(prometheus, header, "through a proxy")
	}
	refused(stranger, "", "use the port admin")
	for _, cfg.Access.HTTPAdministration = range []string{config.AdministrationMembers, config.AdministrationNone} {
		for refusal, handle := range map[int]fasthttp.RequestHandler{403: h.handle, 401: h.adminHandler} {
			for _, c := range []struct {
				path, from, header string
				want               int
			}{
				{"/metrics", prometheus, "", 200}, {"/metrics", prometheus, "Via", refusal},
				{"/v1/status", prometheus, "", refusal}, {"/metrics", stranger, "", refusal},
			} {
				if status, body := ask(handle, "GET", c.path, c.from, c.header); status != c.want {
					t.Errorf("%+v: %d %s", c, status, body)
				}
			}
		}
	}
	refused(here, "", "access.http_administration")
}

func TestProfilerRefusesAProxy(t *testing.T) {
	l, err := ServeProfiler("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for header, want := range map[string]int{"Accept": 200, "X-Forwarded-For": 403} {
		q, _ := http.NewRequest("GET", "http://"+l.Addr().String()+"/debug/pprof/cmdline", nil)
		q.Header.Set(header, "203.0.113.7")
		answer, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != want {
			t.Errorf("with %s: %s", header, answer.Status)
		}
	}
}

// When a member's host name resolves to a new address, the right to administer moves to that
// address.
func TestMembersHostsFollowTheirNames(t *testing.T) { synctest.Test(t, membersHostsFollowTheirNames) }

func membersHostsFollowTheirNames(t *testing.T) {
	cfg, names := config.Default(), new(nameServer)
	cfg.Members = []config.Member{config.MemberAt("r1.example", 9100, 1), config.MemberAt("r2.example", 9100, 2)}
	hangs := make(chan struct{})
	defer close(hangs)
	names.set("r1.example", hangs)
	a := newAccess(&cfg, names.lookup)
	for _, step := range []struct {
		what   string
		answer any
		member string
	}{
		{"away", nil, ""},
		{"started", "192.0.2.2", "192.0.2.2"},
		{"moved", "::ffff:192.0.2.3", "192.0.2.3"},
		{"the name server fails", &net.DNSError{IsTimeout: true}, "192.0.2.3"},
		{"away again", nil, ""},
	} {
		names.set("r2.example", step.answer)
		time.Sleep(2 * time.Second) // let the cached lookup expire
		for _, from := range []string{"192.0.2.2", "192.0.2.3"} {
			if is := a.member(netip.MustParseAddr(from)); is != (from == step.member) {
				t.Errorf("%s: %s is a member: %v", step.what, from, is)
			}
		}
	}
}
