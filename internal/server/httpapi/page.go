package httpapi

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"exchange/internal/config"
	"exchange/internal/page"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ports"

	"github.com/fasthttp/websocket"
	"github.com/valyala/fasthttp"
)

// PageReplica is the answer of /page/replica, which the public page shows about a replica. Most
// clients get only the ID and the Problem. The other fields are for clients that may also use
// routes such as /v1/status on the port "http". The port "http_public" never sends these fields.
type PageReplica struct {
	ID int `json:"id"`
	// Problem says why the replica is not ready, by the checks of /readyz. The page says that
	// trading has stopped if each replica that answers has a problem.
	Problem      string `json:"problem,omitempty"`
	Role         string `json:"role,omitempty"` // as in /v1/status, or "waiting" before it joins
	Serving      bool   `json:"serving,omitempty"`
	AppliedIndex uint64 `json:"applied_index,omitempty"`
	LagEntries   uint64 `json:"lag_entries,omitempty"`
	// EqualAt is the index of the last command at which all replicas that answered had the same
	// state. Differ lists the replicas whose state or feed differs from this replica's, which is an
	// alarm.
	EqualAt uint64 `json:"equal_at,omitempty"`
	Differ  []int  `json:"differ,omitempty"`
}

// public returns the handler for a port that serves only the public page and the market's API, and
// no routes such as /v1/status.
func (h *Server) public(port ports.Page) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) { h.answerPublic(c, port) }
}

// answerPublic answers the requests that anybody may send: those for the public page, and those for
// the market.
func (h *Server) answerPublic(c *fasthttp.RequestCtx, port ports.Page) {
	switch reads := (c.IsGet() || c.IsHead()) && !websocket.FastHTTPIsWebSocketUpgrade(c); {
	case reads && string(c.Path()) == page.Path+"replica":
		h.pageReplica(c, port)
	case reads && string(c.Path()) == page.Path+"call":
		h.pageCall(c)
	case !page.Answer(c, func() page.Cluster { return pageCluster(h.r.Config, port, c) }):
		h.market(c, port.Roles)
	}
}

// allowPages sets the CORS headers that let a web page read the answer, if the page comes from a
// member or from an origin in the setting web.origins. It reports whether the request comes from
// such a page or has no Origin header.
func (h *Server) allowPages(c *fasthttp.RequestCtx) bool {
	origin := string(c.Request.Header.Peek("Origin"))
	known := origin == "" || slices.Contains(ports.PageOrigins(h.r.Config), origin)
	if known && origin != "" {
		c.Response.Header.Set("Access-Control-Allow-Origin", origin)
	}
	c.Response.Header.Set("Vary", "Origin")
	c.Response.Header.Set("Cache-Control", "no-store")
	return known
}

func (h *Server) pageReplica(c *fasthttp.RequestCtx, port ports.Page) {
	p := PageReplica{ID: h.r.Config.ID, Problem: h.problemFor(port)}
	if h.allowPages(c) && port.Roles && h.access.atPlainPort(c) == nil {
		if s := h.r.Status(); s == nil || h.r.loop.Waits() != "" {
			p.Role = "waiting"
		} else {
			p.Role, p.Serving, p.AppliedIndex, p.LagEntries = s.Role, s.Serving, s.AppliedIndex, s.LagEntries
			p.EqualAt, p.Differ, _ = h.r.Peers.States()
			p.Differ = append(slices.Clone(p.Differ), h.r.Feed.Status().Differ...)
		}
	}
	answer(c, p)
}

// problemFor returns why the replica is not ready, or "" if it is. A port that hides the roles
// gives no other reason than the one that its market data reveals anyway.
func (h *Server) problemFor(port ports.Page) string {
	if h.r.Status() == nil {
		return "not ready"
	}
	problem, _ := h.r.ready(false)
	if problem == "" || port.Roles {
		return problem
	}
	if err := h.r.Feed.OutOfDate(); err != nil {
		return err.Error()
	}
	return "not ready"
}

// pageCluster returns the replicas that the public page may connect to. A visitor who used the
// replica's own address gets the addresses of all members, so that the page can fail over when this
// replica dies. Any other visitor came through a proxy, and keeps using the proxy, which chooses
// the replica.
func pageCluster(cfg *config.Config, port ports.Page, c *fasthttp.RequestCtx) page.Cluster {
	p := page.Cluster{Name: cfg.Cluster, Replica: cfg.ID, Replicas: []page.Replica{}}
	if own, _ := cfg.Member(cfg.ID); !isOrigin(string(c.Host()), port.Origin(own)) || replicaapi.CheckDirect(c) != nil {
		p.Replicas = append(p.Replicas, page.Replica{ID: cfg.ID})
		return p
	}
	for _, m := range cfg.Current() {
		if url := port.Origin(m); url != "" {
			p.Replicas = append(p.Replicas, page.Replica{ID: m.ID, URL: url})
		}
	}
	return p
}

// isOrigin reports whether host, the value of a Host header, has the host and the port of origin.
// The name localhost matches a loopback address.
func isOrigin(host, origin string) bool {
	_, address, _ := strings.Cut(origin, "://")
	if own, err := netip.ParseAddrPort(address); err == nil && own.Addr().IsLoopback() &&
		strings.EqualFold(host, fmt.Sprint("localhost:", own.Port())) {
		return true
	}
	return strings.EqualFold(host, address)
}
