package httpapi

import (
	"errors"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// A replica checks an operator's password against the state that it has applied, which may be old.
// So the leader checks the login again:
//
//  1. Before any answer, the replica asks the leader whether the login still holds.
//  2. The leader checks it once more at the moment when it queues the request's first command,
//     against its state and against the changes of operators that it has queued before. That is the
//     order of the log.

const (
	// loginKey names the leader.Login among a request's values.
	loginKey = "login"
	// credentialsHeader carries a login's credentials when a replica passes an operator's request
	// to the leader. It gives no right: the leader can only refuse the request because of it.
	credentialsHeader = "Exchange-Operator-Credentials"
	// loginTimeout bounds step 1, and urgentTimeout does for a request that must get through.
	loginTimeout  = 3 * time.Second
	urgentTimeout = 300 * time.Millisecond
	loginRetry    = 10 * time.Millisecond
)

var (
	errUnconfirmed = errors.New("the leader has not confirmed the login; try again, or ask another replica")
	errStarting    = errors.New("this replica is starting, and cannot check the login yet; try again, or ask another replica")
)

// loginOf returns the login on whose behalf a request is made.
func loginOf(c *fasthttp.RequestCtx) leader.Login {
	if login, _ := c.UserValue(loginKey).(leader.Login); login.Name != "" {
		return login
	}
	credentials, err := strconv.ParseUint(string(c.Request.Header.Peek(credentialsHeader)), 10, 64)
	if err != nil {
		return leader.Login{}
	}
	return leader.Login{Name: string(c.QueryArgs().Peek("operator")), Credentials: credentials}
}

// inOwnName returns a request's path and query. An operator's order to set a command aside goes on
// record, so it gets the name of the login.
func inOwnName(c *fasthttp.RequestCtx) string {
	login := loginOf(c)
	if login.Name == "" {
		return string(c.RequestURI())
	}
	path, text, _ := strings.Cut(string(c.RequestURI()), "?")
	query, _ := url.ParseQuery(text) // as the replica reads it
	query.Set("operator", login.Name)
	return path + "?" + query.Encode()
}

// mustGetThrough reports whether a request goes on if the leader does not answer in step 1.
// Operators need the status and their page just then, and a change still has to pass step 2.
func mustGetThrough(c *fasthttp.RequestCtx) bool {
	path := string(c.Path())
	return c.IsPost() || path == replicaapi.StatusPath || path == web.MetricsPath || !web.IsInner(c.Path())
}

// admitLogin returns an error unless an operator's request may be answered now. While a replica
// loads its journal, it has the operators of an early state, and on disk all that came later. So it
// shows no orders until it runs.
func (h *Server) admitLogin(c *fasthttp.RequestCtx) error {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name != "" && h.r.Status() == nil && !mustGetThrough(c) && string(c.Path()) != replicaapi.MembersPath {
		return errStarting
	}
	return h.confirmLogin(login, mustGetThrough(c))
}

// confirmLogin takes step 1. A replica without a leader goes by the last state that it has, which
// the operator was allowed to read.
func (h *Server) confirmLogin(login leader.Login, urgent bool) error {
	until := time.Now().Add(loginTimeout)
	if urgent {
		until = time.Now().Add(urgentTimeout)
	}
	for login.Name != "" && h.r.expectsLeader() {
		a, err := h.readIndex(login, min(time.Until(until), readIndexTimeout))
		switch late := time.Now().After(until); {
		case err == nil && a.Revoked:
			return leader.ErrRevoked
		case err == nil, errors.Is(err, errOldLeader), late && urgent:
			return nil
		case late:
			return errUnconfirmed
		}
		time.Sleep(loginRetry)
	}
	return nil
}

// expectsLeader reports whether this replica is part of a cluster with a majority, which has a
// leader or is about to elect one.
func (r *Replica) expectsLeader() bool {
	return r.Status() != nil && r.loop.Waits() == "" && r.loop.Status().Majority
}
