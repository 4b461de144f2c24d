package httpapi

import (
	"fmt"
	"slices"

	"exchange/internal/admin"
	"exchange/internal/logon"
	"exchange/internal/marketdata/web"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// viewed lists the non-public routes that every role may read. Each operation of package admin
// names its own role. All other non-public routes need the role admin, because they reveal the
// whole state with its password hashes, or control a recovery.
var viewed = []string{replicaapi.StatusPath, replicaapi.HashPath, replicaapi.FeedHashPath, replicaapi.BooksPath,
	replicaapi.LastHourPath, web.MetricsPath, admin.OpenAPIPath}

// roleFor returns the role that a route of the admin port needs.
func roleFor(path []byte) logon.Role {
	if o := admin.At(string(path)); o != nil {
		return o.Role()
	} else if !web.IsInner(path) || slices.Contains(viewed, string(path)) {
		return logon.Viewer
	}
	return logon.Admin
}

// admitRole reports whether the operator's role includes the needed role. If not, it writes the
// refusal. The role comes from this replica's state, which may be out of date. But
// Login.Credentials changes with the role, so the leader's check of the credentials also detects an
// outdated role.
func (h *Server) admitRole(c *fasthttp.RequestCtx, needed logon.Role) bool {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name == "" { // the caller is a replica, which needs no role
		return true
	}
	role, holds := h.r.Operators.Role(login.Name, login.Credentials)
	switch {
	case !holds:
		refuseLogin(c, leader.ErrRevoked)
	case !role.Includes(needed):
		h.r.Log.Warn().Str("operator", login.Name).Str("request", forLog(c)).
			Msg("an operator's role does not allow a request")
		c.Error(fmt.Sprintf("this needs the role %s, and %s has the role %s; an admin can change that with "+
			"exchange admin operator change", needed, login.Name, role), fasthttp.StatusForbidden)
	default:
		return true
	}
	return false
}

// allows reports whether the caller of an authenticated request has the rights of the given role. A
// replica has all rights.
func (h *Server) allows(c *fasthttp.RequestCtx, needed logon.Role) bool {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name == "" {
		return true
	}
	role, holds := h.r.Operators.Role(login.Name, login.Credentials)
	return holds && role.Includes(needed)
}
