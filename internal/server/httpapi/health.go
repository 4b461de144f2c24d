package httpapi

import (
	"cmp"
	"fmt"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/logon"
	"exchange/internal/marketdata/web"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// Load balancers and service managers use these routes. They need no login, because the answers
// reveal no orders and no addresses.
const (
	healthPath = web.HealthPath
	readyPath  = web.ReadyPath
)

// stuckAfter is how long the replica's main loop may be stalled before /healthz and /readyz fail.
// It is long, because on a busy host the loop may have to wait for a processor.
const stuckAfter = 10 * time.Second

// answerHealth answers /healthz and /readyz. It returns false if the request is for another route.
// If the parameter roles is false, the answer of /readyz reveals neither the replica's role nor the
// reason for a failure.
func (h *Server) answerHealth(c *fasthttp.RequestCtx, roles bool) bool {
	var problem, fine string
	role, byRole := string(c.QueryArgs().Peek("role")), c.QueryArgs().Has("role")
	switch string(c.Path()) {
	case healthPath:
		problem, fine = h.r.stuck(replica.Now()), "ok"
	case readyPath:
		problem, fine = h.r.ready(role == "leader")
		if problem == "" && !byRole {
			problem = h.r.listsProblem()
		}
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

// stuck returns a message if the loop has been stalled for longer than stuckAfter. It returns "" if
// the loop is running normally, or if the replica is waiting to join its cluster.
func (r *Replica) stuck(now int64) string {
	if last := r.Published(); last != 0 && now-last > int64(stuckAfter) && r.loop.Running() {
		return fmt.Sprintf("the replica's loop has been stalled for %v", time.Duration(now-last).Round(time.Second))
	}
	return ""
}

// diskProblem says why clients should leave this replica because of its disk, or returns "". Load
// balancers close the connections of a replica that is not ready. So a hung disk is no reason while
// the other disks do not meet the durability policy either: no replica would answer sooner.
func diskProblem(on replica.Status) string {
	if on.Durable < on.Applied && on.HeldFor >= time.Second {
		on.DiskHung = 0
	}
	return replicaapi.FailedDiskText(on.DiskHung, on.JournalDamage)
}

// listsProblem says why clients should use another replica for their REST lists, or returns "". If
// only the leader serves REST, there is no other replica to use.
func (r *Replica) listsProblem() string {
	if r.Status().Serve != logon.ServeAll || !r.Peers.OthersHaveStatements() {
		return ""
	}
	return "is still making its statements from the records, and another replica has them"
}

// takesConnections returns why the replica cannot serve FIX and OUCH connections, or "" if it can.
// If followers accept such connections too, a replica can serve them even during a change of
// leader. The argument is the problem that Replica.ready has found, or "".
func (r *Replica) takesConnections(unready string) (problem string) {
	if r.Entry.Serving() {
		return cmp.Or(r.stuck(replica.Now()), diskProblem(r.loop.Status()))
	}
	return cmp.Or(unready, "follower: only the leader takes FIX and OUCH connections")
}

// ready returns a problem if this replica cannot serve, or if asLeader is set and it is not the
// leader. Otherwise the second result names the replica's role and its last applied entry. The
// texts contain no addresses of other replicas, because anybody may ask.
func (r *Replica) ready(asLeader bool) (problem, fine string) {
	s, on := r.Status(), r.loop.Status()
	switch {
	case r.loop.Waits() != "":
		return "waits for other replicas or for an operator; exchange status says why", ""
	case s == nil:
		return "starting", ""
	case r.stuck(replica.Now()) != "":
		return r.stuck(replica.Now()), ""
	case diskProblem(on) != "":
		return diskProblem(on), ""
	case !on.State:
		return "waits for the state of another replica", ""
	case !on.Majority || r.Feed.OutOfDate() != nil:
		return "no quorum: a majority of the replicas is not reachable", ""
	case on.Leader == 0:
		return "no leader", ""
	case on.Role == "leader" && !s.Serving:
		return "becomes the leader, and takes no orders yet", ""
	case on.Role == "learner":
		return "joins the cluster, and is catching up", ""
	case on.Role != "leader" && on.Role != "follower":
		return "joins the cluster as a " + on.Role, ""
	case s.Serve == logon.ServeAll && (!s.Serving || !r.Entry.Serving()):
		// The status may be slightly out of date, so the condition also asks the gateway itself.
		return "takes no FIX and OUCH connections: " + cmp.Or(s.ServeWhy, "its stream has ended"), ""
	case asLeader && on.Role != "leader":
		return fmt.Sprintf("follower: replica %d leads", on.Leader), ""
	}
	return "", fmt.Sprintf("%s, applied index %d", on.Role, on.Applied)
}

// Ready reports whether the replica can serve, by the checks of /readyz. Unlike that route, it does
// not wait for a demo to build its market.
func (h *Server) Ready() bool {
	problem, _ := h.r.ready(false)
	return problem == "" && h.r.listsProblem() == ""
}
