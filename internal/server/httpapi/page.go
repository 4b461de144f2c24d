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

// PageReplica is what a replica's page shows of a replica, at /page/replica. Other hosts than the
// members' get the id alone.
type PageReplica struct {
	ID           int    `json:"id"`
	Role         string `json:"role,omitempty"` // as in /v1/status, or waiting: it is part of no cluster yet
	Serving      bool   `json:"serving,omitempty"`
	AppliedIndex uint64 `json:"applied_index,omitempty"`
	LagEntries   uint64 `json:"lag_entries,omitempty"`
	// EqualAt is the last command at which this replica had the same state as all that answered;
	// Differ lists those that had another state, or another feed, at the last comparison: an alarm.
	EqualAt uint64 `json:"equal_at,omitempty"`
	Differ  []int  `json:"differ,omitempty"`
}

// public is the handler of a port that has none of the replica's own routes.
func (h *Server) public(port ports.Page) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) { h.answerPublic(c, port) }
}

// answerPublic answers everybody's questions: for the page, and about the market.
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

// allowPages lets the pages of this cluster's replicas read an answer, and those in web.origins.
// It reports whether the request is from one of them, or from a program.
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
	p := PageReplica{ID: h.r.Config.ID}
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

// pageCluster returns what a page of this replica has to know. A visitor who has come by the
// replica's own address learns where the others are, and goes on there when this one dies. Any
// other visitor has come through a proxy, and stays with it: the proxy chooses the replica.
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

// isOrigin reports whether the header Host names the host and the port of an origin.
func isOrigin(host, origin string) bool {
	_, address, _ := strings.Cut(origin, "://")
	if own, err := netip.ParseAddrPort(address); err == nil && own.Addr().IsLoopback() &&
		strings.EqualFold(host, fmt.Sprint("localhost:", own.Port())) {
		return true
	}
	return strings.EqualFold(host, address)
}
