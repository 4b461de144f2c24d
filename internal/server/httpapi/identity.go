package httpapi

import (
	"exchange/consensus/replica"
	"exchange/internal/planted"
	"exchange/internal/replicaapi"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// Requests of replicas and commands name the cluster that they are meant for, and another cluster
// refuses them. A host that is in no list of this replica may still be a member: it was added while
// this replica was away, or removed without being told. It may compare lists if it proves that.

// forCluster puts both rules before the handler of the port http or admin.
func (h *Server) forCluster(port string, next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) {
		if !web.IsInner(c.Path()) {
			next(c)
			return
		}
		if h.refuseOther(c, c.Request.Header.Peek(replica.ClusterHeader)) {
			return
		}
		next(c)
		status := c.Response.StatusCode()
		if string(c.Path()) != replicaapi.MembersPath || status != fasthttp.StatusForbidden && status != fasthttp.StatusUnauthorized {
			return
		}
		if c.IsGet() && h.mayProve(port, c) && h.r.loop.Admits(string(c.RequestURI())) {
			c.Response.Reset()
			h.state(c)
			return
		}
		h.refuseOther(c, c.QueryArgs().Peek("cluster_id")) // so that the caller can name this cluster
	}
}

// refuseOther answers a request that is meant for another cluster.
func (h *Server) refuseOther(c *fasthttp.RequestCtx, meant []byte) (refused bool) {
	if len(meant) == 0 {
		return false
	}
	err := h.r.loop.CheckCluster(string(meant))
	if err == nil || planted.Bug("a command for another cluster is carried out") {
		return false
	}
	c.Error(err.Error(), fasthttp.StatusConflict)
	return true
}

// mayProve reports whether a request has come as those of members do: with the certificate of a
// replica of this cluster if members have one, and otherwise to the port http.
func (h *Server) mayProve(port string, c *fasthttp.RequestCtx) bool {
	cfg := h.r.Config
	if replicaapi.CheckDirect(c) != nil {
		return false
	}
	if own, _ := cfg.Member(cfg.ID); cfg.Inner(own) == own.HTTP {
		return port == "http" && !cfg.Access.Closed()
	}
	state := web.TLSState(c)
	return state != nil && len(state.VerifiedChains) > 0 && cfg.IsReplica(state.PeerCertificates[0])
}
