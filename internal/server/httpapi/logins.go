package httpapi

import (
	"errors"
	"net/url"
	"slices"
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
//     Without that confirmation, the operator may have been removed, and gets only the status.
//  2. The leader checks the login once more when it queues the request's first command. It uses its
//     state, and also the changes of operators that it has already queued. So the check follows the
//     order of the log.

const (
	// loginKey is the key of the leader.Login among a request's user values.
	loginKey = "login"
	// credentialsHeader carries Login.Credentials when a replica passes an operator's request to
	// the leader. The header grants no rights. It can only make the leader refuse the request.
	credentialsHeader = "Exchange-Operator-Credentials"
	// loginTimeout is how long a request waits for the leader to confirm its login. statusTimeout
	// is the shorter wait of a request for the status, which needs no confirmation.
	loginTimeout  = 3 * time.Second
	statusTimeout = 300 * time.Millisecond
	loginRetry    = 10 * time.Millisecond
)

var errUnconfirmed = errors.New("no leader has confirmed the login, so this replica gives out only its status; " +
	"try again, or ask another replica. To diagnose or recover the cluster, use -c FILE on a replica's host")

// statusPaths lists the routes that say only how the replica is doing.
var statusPaths = []string{replicaapi.StatusPath, replicaapi.HashPath, replicaapi.LastHourPath, web.MetricsPath}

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

// asksForStatus reports whether a request is for the replica's status or metrics, for the
// operator's page, which shows them, or for a public route. Operators need these most when the
// leader fails. The page gets everything else from the routes below /v1/.
func asksForStatus(c *fasthttp.RequestCtx) bool {
	return slices.Contains(statusPaths, string(c.Path())) || !web.IsInner(c.Path())
}

// admitLogin returns an error unless an operator's request may be answered now. A change needs the
// leader's confirmation too, because its dry run and its refusals describe the market. A caller
// without a login, such as a replica, needs none.
func (h *Server) admitLogin(c *fasthttp.RequestCtx) error {
	login, _ := c.UserValue(loginKey).(leader.Login)
	switch {
	case login.Name == "":
		return nil
	case !asksForStatus(c):
		return h.confirmLogin(login, loginTimeout)
	}
	if err := h.confirmLogin(login, statusTimeout); !errors.Is(err, errUnconfirmed) {
		return err
	}
	return nil
}

// confirmLogin asks the leader whether the login is still valid. It returns leader.ErrRevoked if
// the login is not. It returns errUnconfirmed if no answer comes in time, and at once if this
// replica has not joined its cluster, or has no contact with a majority.
func (h *Server) confirmLogin(login leader.Login, timeout time.Duration) error {
	for until := time.Now().Add(timeout); h.r.expectsLeader() && time.Now().Before(until); {
		a, err := h.readIndex(login, min(time.Until(until), readIndexTimeout))
		switch {
		case err == nil && a.Revoked:
			return leader.ErrRevoked
		case err == nil:
			return nil
		}
		time.Sleep(loginRetry)
	}
	return errUnconfirmed
}

// expectsLeader reports whether this replica is in contact with a majority, so that a leader exists
// or is about to be elected.
func (r *Replica) expectsLeader() bool {
	return r.Status() != nil && r.loop.Waits() == "" && r.loop.Status().Majority
}
