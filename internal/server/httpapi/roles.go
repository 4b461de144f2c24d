package httpapi

import (
	"fmt"
	"slices"

	"exchange/internal/admin"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// viewed are the replica's own routes that every role may read. The others give the whole state,
// with the hashes of passwords, or steer a recovery.
var viewed = []string{replicaapi.StatusPath, replicaapi.HashPath, replicaapi.FeedHashPath, replicaapi.BooksPath,
	replicaapi.LastHourPath, web.MetricsPath, admin.OpenAPIPath}

// roleFor returns the role that a route of the port admin needs.
func roleFor(path []byte) logon.Role {
	if o := admin.At(string(path)); o != nil {
		return o.Role()
	} else if !web.IsInner(path) || slices.Contains(viewed, string(path)) {
		return logon.Viewer
	}
	return logon.Admin
}

// admitRole refuses an operator's request that the role does not allow, and reports whether it may
// go on. A login's credentials cover the role, so the leader's check of them holds for it too.
func (h *Server) admitRole(c *fasthttp.RequestCtx) bool {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name == "" { // a replica
		return true
	}
	role, holds := h.r.Operators.Role(login.Name, login.Credentials)
	needed := roleFor(c.Path())
	readsState := needed != logon.Viewer && !c.IsPost() && admin.At(string(c.Path())) == nil
	switch {
	case !holds:
		refuseLogin(c, leader.ErrRevoked)
	case readsState && !h.r.loop.Status().State:
		// Its file may still have operators that were removed. The leader checks those of an
		// operation.
		c.Error("this replica has no state yet, so it cannot check an operator's rights", fasthttp.StatusServiceUnavailable)
	case !role.Includes(needed):
		h.r.Log.Warn().Str("operator", login.Name).Str("request", forLog(c)).Msg("an operator's role does not allow a request")
		c.Error(fmt.Sprintf("this needs the role %s, and %s has the role %s; an admin can change that with "+
			"exchange admin operator change", needed, login.Name, role), fasthttp.StatusForbidden)
	default:
		return true
	}
	return false
}

// allows reports whether the login of an admitted request has a role.
func (h *Server) allows(c *fasthttp.RequestCtx, needed logon.Role) bool {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name == "" {
		return true
	}
	role, holds := h.r.Operators.Role(login.Name, login.Credentials)
	return holds && role.Includes(needed)
}
