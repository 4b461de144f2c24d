package httpapi

import (
	"errors"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/internal/marketdata/web"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// A replica checks an operator's password against the state that it has applied, which may be out
// of date. So the leader checks the login again:
//
//  1. Before the replica answers a request, it asks the leader whether the login is still valid.
//  2. The leader checks the login once more when it queues the request's first command. It uses its
//     state, and also the changes of operators that it has already queued. So the check follows the
//     order of the log.

const (
	// loginKey is the key of the leader.Login among a request's user values.
	loginKey = "login"
	// credentialsHeader carries Login.Credentials when a replica passes an operator's request to
	// the leader. The header grants no rights. It can only make the leader refuse the request.
	credentialsHeader = "Exchange-Operator-Credentials"
	// loginTimeout is how long a request waits for the leader to confirm its login. urgentTimeout
	// is the shorter wait of a request that continues without a confirmation (mustGetThrough).
	loginTimeout  = 3 * time.Second
	urgentTimeout = 300 * time.Millisecond
	loginRetry    = 10 * time.Millisecond
)

var (
	errUnconfirmed = errors.New("the leader has not confirmed the login; try again, or ask another replica")
	errStarting    = errors.New("this replica is starting, and cannot check the login yet; " +
		"try again, or ask another replica")
)

// loginOf returns the login of the operator who made the request, either at this replica or at the
// replica that passed the request on. It returns the zero Login if there is none.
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

// requestWithOperator returns the request's path and query. If an operator has logged in, it sets
// the query parameter "operator" to that operator's name. The audit log needs the true name, for
// example when an operator asks to skip a command that crashes the replicas.
func requestWithOperator(c *fasthttp.RequestCtx) string {
	login := loginOf(c)
	if login.Name == "" {
		return string(c.RequestURI())
	}
	path, text, _ := strings.Cut(string(c.RequestURI()), "?")
	query, _ := url.ParseQuery(text) // skip malformed parameters, as consensus/replica does
	query.Set("operator", login.Name)
	return path + "?" + query.Encode()
}

// mustGetThrough reports whether a request continues even if the leader does not confirm its login
// in time. Operators need the status, the metrics and their page most when the leader fails. A
// change may continue too, because the leader checks the login again when it queues the change.
func mustGetThrough(c *fasthttp.RequestCtx) bool {
	path := string(c.Path())
	return c.IsPost() || path == replicaapi.StatusPath || path == web.MetricsPath || !web.IsInner(c.Path())
}

// admitLogin returns an error unless an operator's request may be answered now. While a replica
// replays its journal, it knows only the operators of an early state, but its disk already has all
// later orders. So until it is running, it refuses the requests that could show orders.
func (h *Server) admitLogin(c *fasthttp.RequestCtx) error {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name != "" && h.r.Status() == nil && !mustGetThrough(c) && string(c.Path()) != replicaapi.MembersPath {
		return errStarting
	}
	return h.confirmLogin(login, mustGetThrough(c))
}

// confirmLogin asks the leader whether the login is still valid. It returns leader.ErrRevoked if
// the login is not, and errUnconfirmed if no answer comes in time. It returns nil without a
// confirmation in these cases:
//
//   - The login is empty, because the caller needs no password. A replica is such a caller.
//   - The request is urgent, and no answer has come in time.
//   - This replica has not joined its cluster, or has no contact with a majority. It then has only
//     its last state, which the operator was allowed to read.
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
		case err == nil, late && urgent:
			return nil
		case late:
			return errUnconfirmed
		}
		time.Sleep(loginRetry)
	}
	return nil
}

// expectsLeader reports whether this replica is in contact with a majority, so that a leader exists
// or is about to be elected.
func (r *Replica) expectsLeader() bool {
	return r.Status() != nil && r.loop.Waits() == "" && r.loop.Status().Majority
}
