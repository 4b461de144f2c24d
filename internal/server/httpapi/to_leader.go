package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"

	"github.com/valyala/fasthttp"
)

// JSON clients and the operator's web page may send changes to any replica. A follower passes such
// a change on to the leader, encoded as a plain form. No replica passes that form on again, so a
// request cannot travel in a circle. The command line also sends plain forms, and finds the leader
// itself. A follower refuses its changes, and names the leader's address.
//
// A frozen leader closes no connection. So the follower gives the request up when the leader
// changes, and the old leader will not execute it later (given_up.go). If the request is
// repeatable, it goes to the new leader. Otherwise the client learns that the outcome is unknown.

const (
	jsonType = "application/json"
	// leaderHeader carries the leader's address when a follower refuses a request.
	leaderHeader = "Exchange-Leader"
	// actionTimeout is how long a follower waits for the leader's answer to an action that it has
	// passed on.
	actionTimeout = 5 * time.Minute
	// successorTimeout is how long a follower tries to repeat an action at the next leader.
	successorTimeout = 3 * time.Second
	// leaderEvery is how often a waiting request checks which replica leads.
	leaderEvery = 10 * time.Millisecond
)

// otherLeader returns the leader. It returns false if no leader is known, or if this replica is the
// leader.
func (h *Server) otherLeader() (config.Member, bool) {
	id := h.r.leaderID()
	member, known := h.r.Config.Member(id)
	return member, known && id != h.r.Config.ID
}

// whileLeading returns a context that ends with replicaapi.ErrLeaderChanged once the given replica
// has not been the leader for the time grace.
func (h *Server) whileLeading(id int, grace time.Duration) (_ context.Context, stop func()) {
	return wait.While(leaderEvery, grace, replicaapi.ErrLeaderChanged, func() bool { return h.r.leaderID() == id })
}

// passOn sends an operator's request to the leader, and copies the leader's answer to the client.
func (h *Server) passOn(c *fasthttp.RequestCtx, to config.Member, o *admin.Operation, request url.Values) {
	err := h.askLeader(c, to, o, request)
	if err == nil || errors.Is(err, replicaapi.ErrLeaderChanged) && o.RepeatableUnnoticed() && h.repeat(c, o, request) {
		return
	}
	h.r.Log.Warn().Err(err).Int("leader", to.ID).Msg("the leader did not answer an operator's action")
	c.Error(fmt.Sprintf("the leader, replica %d, did not answer: %s. The action may have been carried out; "+
		"look at the audit log before you repeat it", to.ID, whyNoAnswer(err, h.r.Config.Inner(to))),
		fasthttp.StatusBadGateway)
}

// repeat has the next leader, which may be this replica, execute a repeatable request. It returns
// false if no leader has taken the request within successorTimeout.
func (h *Server) repeat(c *fasthttp.RequestCtx, o *admin.Operation, request url.Values) bool {
	for until := time.Now().Add(successorTimeout); time.Now().Before(until); time.Sleep(leaderEvery) {
		c.Response.ResetBody()
		c.SetStatusCode(fasthttp.StatusOK)
		if to, other := h.otherLeader(); !other {
			result, err := h.r.Operate(o, request, loginOf(c))
			answerOperation(c, result, err)
		} else if h.askLeader(c, to, o, request) != nil {
			continue
		}
		notLeader := bytes.Contains(c.Response.Body(), []byte(failure.NotLeader))
		if !notLeader && c.Response.StatusCode() != fasthttp.StatusServiceUnavailable {
			return true
		}
	}
	return false
}

// askLeader sends an operator's request to a leader once. If an answer comes, it copies the answer
// to the client, and returns nil.
func (h *Server) askLeader(c *fasthttp.RequestCtx, to config.Member, o *admin.Operation, request url.Values) error {
	q := fasthttp.AcquireRequest()
	defer fasthttp.ReleaseRequest(q)
	q.Header.SetMethod(fasthttp.MethodPost)
	// The parameters go into the body, because they may include a password and URLs may be logged.
	query, body := url.Values{"operator": request["operator"]}, request.Encode()
	if o.Takes(admin.FileKey) {
		query, body = maps.Clone(request), request.Get(admin.FileKey)
		query.Del(admin.FileKey)
	}
	q.SetRequestURI(replicaapi.URL(h.r.Config.Inner(to)) + o.Path() + "?" + query.Encode())
	if login := loginOf(c); login.Name != "" {
		q.Header.Set(credentialsHeader, strconv.FormatUint(login.Credentials, 10))
	}
	q.SetBodyString(body)
	ctx, stop := h.whileLeading(to.ID, o.AnswerGrace())
	defer stop()
	a, err := h.members.SendOnce(ctx, q, actionTimeout)
	if err != nil {
		return err
	}
	c.SetStatusCode(a.StatusCode())
	c.SetContentTypeBytes(a.Header.ContentType())
	c.SetBody(a.Body())
	if v := a.Header.Peek(failure.UnconfirmedHeader); len(v) > 0 {
		c.Response.Header.SetBytesV(failure.UnconfirmedHeader, v)
	}
	return nil
}

// nameLeader adds the leader's id and address to a refusal, if another replica is the leader. The
// address is for the same kind of port at which the request arrived.
func (h *Server) nameLeader(c *fasthttp.RequestCtx) {
	member, other := h.otherLeader()
	if !other {
		return
	}
	address := replicaapi.URL(h.addressOf(c)(member))
	c.Response.AppendBodyString(fmt.Sprintf("; the leader is replica %d, at %s", member.ID, address))
	c.Response.Header.Set(leaderHeader, address)
}

func hasJSONType(header []byte) bool { return bytes.Contains(bytes.ToLower(header), []byte(jsonType)) }

// errorAsJSON turns a plain-text error into a JSON object, if the client has sent JSON or accepts
// JSON.
func errorAsJSON(c *fasthttp.RequestCtx) {
	asked, answer := &c.Request.Header, &c.Response
	if answer.StatusCode() < fasthttp.StatusBadRequest || hasJSONType(answer.Header.ContentType()) ||
		!hasJSONType(asked.ContentType()) && !hasJSONType(asked.Peek(fasthttp.HeaderAccept)) {
		return
	}
	text, _ := json.Marshal(struct { // encoding two strings cannot fail
		Message string `json:"message"`
		Leader  string `json:"leader,omitempty"`
	}{strings.TrimSpace(string(answer.Body())), string(answer.Header.Peek(leaderHeader))})
	c.SetContentType(jsonType)
	c.SetBody(text)
}
