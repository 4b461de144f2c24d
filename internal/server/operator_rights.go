package server

import (
	"errors"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/admin"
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
	// loginPatience bounds step 1, and briefPatience does for a request that must get through.
	loginPatience = 3 * time.Second
	briefPatience = 300 * time.Millisecond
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

// mustGetThrough tells whether a request goes on if the leader does not answer in step 1. Operators
// need the status and their page just then, and a change still has to pass step 2.
func mustGetThrough(c *fasthttp.RequestCtx) bool {
	path := string(c.Path())
	return c.IsPost() || path == replicaapi.StatusPath || path == web.MetricsPath || !web.IsInner(c.Path())
}

// admitLogin returns an error unless an operator's request may be answered now. While a replica
// loads its journal, it has the operators of an early state, and on disk all that came later. So it
// shows no orders until it runs.
func (h *httpServer) admitLogin(c *fasthttp.RequestCtx) error {
	login, _ := c.UserValue(loginKey).(leader.Login)
	if login.Name != "" && h.r.status.Load() == nil && !mustGetThrough(c) && string(c.Path()) != replicaapi.MembersPath {
		return errStarting
	}
	return h.confirmLogin(login, mustGetThrough(c))
}

// confirmLogin takes step 1. A replica without a leader goes by the last state that it has, which
// the operator was allowed to read.
func (h *httpServer) confirmLogin(login leader.Login, urgent bool) error {
	until := time.Now().Add(loginPatience)
	if urgent {
		until = time.Now().Add(briefPatience)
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

// expectsLeader tells whether this replica is part of a cluster with a majority, which has a leader
// or is about to elect one.
func (r *Replica) expectsLeader() bool {
	return r.status.Load() != nil && r.loop.Waits() == "" && r.loop.Status().Majority
}

// mandate is the admin.Replica of one request. It takes step 2.
type mandate struct {
	operated
	login leader.Login
	// begun: the request has a place in the log. It may then put its result on record, even if it
	// has changed its own operator. The loop's.
	begun bool
}

// serve carries an operation out. A change of members is no command of the leader's queue, so it
// keeps the operators from being changed meanwhile.
func (m *mandate) serve(o *admin.Operation, request url.Values) (any, error) {
	if o.ChangesMembers() && m.login.Name != "" {
		defer m.r.leader.BlockEditors()()
		if err := m.begin(); err != nil {
			return nil, err
		}
	}
	return o.Serve(m, request)
}

func (m *mandate) holds() bool { return m.begun || !m.r.leader.Revokes(m.login) }

// begin returns leader.ErrRevoked unless the request may take effect from now on.
func (m *mandate) begin() error {
	holds := false
	switch running := m.r.do(func() { holds = m.holds(); m.begun = holds }); {
	case !running:
		return admin.ErrStopping
	case !holds:
		return leader.ErrRevoked
	}
	return nil
}

func (m *mandate) Propose(f func(*book.Market) ([]book.Command, error)) error {
	return m.operated.Propose(func(market *book.Market) ([]book.Command, error) {
		if !m.holds() {
			return nil, leader.ErrRevoked
		}
		commands, err := f(market)
		m.begun = m.begun || err == nil
		return commands, err
	})
}

// Edit checks the login once it has the editor: nobody else can change operators then.
func (m *mandate) Edit() (admin.Editor, error) {
	editor, err := m.operated.Edit()
	if err != nil {
		return nil, err
	}
	if err := m.begin(); err != nil {
		editor.Close()
		return nil, err
	}
	return editor, nil
}

func (m *mandate) HandOver(to int) (*admin.Handover, error) {
	if err := m.begin(); err != nil {
		return nil, err
	}
	return m.operated.HandOver(to)
}
