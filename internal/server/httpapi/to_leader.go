package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// A back office and the operator's page may ask any replica. That replica passes their changes to
// the leader, as a form, which is not passed on again. The command line finds the leader itself, so
// its forms are refused with the leader's address.

const (
	jsonType = "application/json"
	// leaderHeader has the leader's address in a refusal of another replica.
	leaderHeader = "Exchange-Leader"
	// actionTimeout bounds the wait for the leader's answer to an action.
	actionTimeout = 5 * time.Minute
)

// otherLeader returns the leader, if that is known and is another replica.
func (h *Server) otherLeader() (config.Member, bool) {
	id := h.r.leaderID()
	member, known := h.r.Config.Member(id)
	return member, known && id != h.r.Config.ID
}

// passOn has the leader carry out a request, and gives its answer.
func (h *Server) passOn(c *fasthttp.RequestCtx, to config.Member, o *admin.Operation, request url.Values) {
	q := fasthttp.AcquireRequest()
	defer fasthttp.ReleaseRequest(q)
	q.Header.SetMethod(fasthttp.MethodPost)
	query, body := url.Values{"operator": request["operator"]}, request.Encode() // no log may get a password
	if o.Takes(admin.FileKey) {
		query, body = maps.Clone(request), request.Get(admin.FileKey)
		query.Del(admin.FileKey)
	}
	q.SetRequestURI(replicaapi.URL(h.r.Config.Inner(to)) + o.Path() + "?" + query.Encode())
	if login := loginOf(c); login.Name != "" {
		q.Header.Set(credentialsHeader, strconv.FormatUint(login.Credentials, 10))
	}
	q.SetBodyString(body)
	q.SetConnectionClose() // a kept connection may be one to a leader that has restarted
	a, err := h.members.Send(q, actionTimeout)
	if err != nil {
		h.r.Log.Warn().Err(err).Int("leader", to.ID).Msg("the leader did not answer an operator's action")
		c.Error(fmt.Sprintf("the leader, replica %d, did not answer: %s. The action may have been carried out; "+
			"look at the audit log before you repeat it", to.ID, whyNoAnswer(err, h.r.Config.Inner(to))),
			fasthttp.StatusBadGateway)
		return
	}
	c.SetStatusCode(a.StatusCode())
	c.SetContentTypeBytes(a.Header.ContentType())
	c.SetBody(a.Body())
}

// nameLeader adds the leader to the refusal of a change, at the kind of port that was asked.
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

// errorAsJSON turns the text of a refusal into an object, for a client that sends or accepts JSON.
func errorAsJSON(c *fasthttp.RequestCtx) {
	asked, answer := &c.Request.Header, &c.Response
	if answer.StatusCode() < fasthttp.StatusBadRequest || hasJSONType(answer.Header.ContentType()) ||
		!hasJSONType(asked.ContentType()) && !hasJSONType(asked.Peek(fasthttp.HeaderAccept)) {
		return
	}
	text, _ := json.Marshal(struct { // it never fails
		Message string `json:"message"`
		Leader  string `json:"leader,omitempty"`
	}{strings.TrimSpace(string(answer.Body())), string(answer.Header.Peek(leaderHeader))})
	c.SetContentType(jsonType)
	c.SetBody(text)
}
