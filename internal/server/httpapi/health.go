package httpapi

import (
	"cmp"
	"fmt"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/logon"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// What load balancers and service managers ask, on the ports http and admin, without a login: the
// answers say nothing that the feed does not show.
const (
	healthPath = web.HealthPath
	readyPath  = web.ReadyPath
)

// stuckAfter is how long the loop may stand still before the process counts as broken. On a busy
// host it may wait long for a processor.
const stuckAfter = 10 * time.Second

// answerHealth answers questions about the process itself; false: it is none of them. Without
// roles, the text does not say who leads.
func (h *Server) answerHealth(c *fasthttp.RequestCtx, roles bool) bool {
	var problem, fine string
	role, byRole := string(c.QueryArgs().Peek("role")), c.QueryArgs().Has("role")
	switch string(c.Path()) {
	case healthPath:
		problem, fine = h.r.stuck(replica.Now()), "ok"
	case readyPath:
		problem, fine = h.r.ready(role == "leader")
		if role == "gateway" {
			problem, fine = h.r.takesConnections(problem), "takes FIX and OUCH connections"
		} else if !roles {
			fine = "ready"
		}
		if problem == "" && !h.r.Opening.IsOpen() {
			problem = notOpenYet
		}
		if !roles && problem != "" {
			problem = "not ready"
		}
	default:
		return false
	}
	c.SetContentType("text/plain; charset=utf-8")
	c.Response.Header.Set(fasthttp.HeaderCacheControl, "no-store")
	switch {
	case !c.IsGet() && !c.IsHead():
		c.Error("GET or HEAD is needed", fasthttp.StatusMethodNotAllowed)
		c.Response.Header.Set(fasthttp.HeaderAllow, "GET, HEAD")
	case byRole && (role != "leader" && role != "gateway" || string(c.Path()) != readyPath):
		c.Error("a role can be asked for only as "+readyPath+"?role=leader or ?role=gateway", fasthttp.StatusBadRequest)
	case problem != "":
		c.SetStatusCode(fasthttp.StatusServiceUnavailable)
		fmt.Fprintln(c, problem)
	default:
		fmt.Fprintln(c, fine)
	}
	return true
}

// stuck says that the loop stands still; empty: it turns, or the replica waits for others.
func (r *Replica) stuck(now int64) string {
	if last := r.Published(); last != 0 && now-last > int64(stuckAfter) && r.loop.Running() {
		return fmt.Sprintf("the replica's loop has been stalled for %v", time.Duration(now-last).Round(time.Second))
	}
	return ""
}

// takesConnections says why the order ports refuse connections; empty: they do not, also while the
// leader changes. unready is what ready has said.
func (r *Replica) takesConnections(unready string) (problem string) {
	if r.Entry.Serving() {
		return r.stuck(replica.Now())
	}
	return cmp.Or(unready, "follower: only the leader takes FIX and OUCH connections")
}

// ready says why this replica cannot serve, or with asLeader lead; otherwise its role, and
// the last entry applied. The reasons name no other replica's address: everybody may ask.
func (r *Replica) ready(asLeader bool) (problem, fine string) {
	s, on := r.Status(), r.loop.Status()
	switch {
	case r.loop.Waits() != "":
		return "waits for other replicas to join the cluster", ""
	case s == nil:
		return "starting", ""
	case r.stuck(replica.Now()) != "":
		return r.stuck(replica.Now()), ""
	case !on.State:
		return "waits for the state of another replica", ""
	case !on.Majority || r.Feed.OutOfDate() != nil:
		return "no quorum: a majority of the replicas is not reachable", ""
	case on.Leader == 0:
		return "no leader", ""
	case on.Role == "leader" && !s.Serving:
		return "becomes the leader, and takes no orders yet", ""
	case on.Held != "":
		return "waits for disks, as the durability policy says", ""
	case on.Role == "learner":
		return "joins the cluster, and is catching up", ""
	case on.Role != "leader" && on.Role != "follower":
		return "joins the cluster as a " + on.Role, ""
	case s.Serve == logon.ServeAll && s.Behaviour >= book.GatewayBehaviour && (!s.Serving || !r.Entry.Serving()):
		// The status is a moment older than the ports.
		return "takes no FIX and OUCH connections: " + cmp.Or(s.ServeWhy, "its stream has ended"), ""
	case asLeader && on.Role != "leader":
		return fmt.Sprintf("follower: replica %d leads", on.Leader), ""
	}
	return "", fmt.Sprintf("%s, applied index %d", on.Role, on.Applied)
}

// Ready reports what /readyz says.
func (h *Server) Ready() bool {
	problem, _ := h.r.ready(false)
	return problem == ""
}
