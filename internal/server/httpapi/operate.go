package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cli/textfile"
	"exchange/internal/failure"
	"exchange/internal/ledger"
	"exchange/internal/membership"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// operate answers a request for an operation of package admin. A follower passes changes from JSON
// clients and from the operator's page on to the leader (to_leader.go).
func (h *Server) operate(c *fasthttp.RequestCtx, o *admin.Operation) {
	var result any
	request, isJSON, err := requestOf(c, o)
	if err == nil && !o.ReadOnly {
		_, password, _ := basicLogin(c)
		err = admin.CheckSecrets(request, h.r.Entry.Directory().Keys(), password)
	}
	if err == nil && !o.ReadOnly && h.refuseGivenUp(c) {
		return
	}
	if to, other := h.otherLeader(); err == nil && other && !o.ReadOnly && (isJSON || c.UserValue(pageKey) != nil) {
		h.passOn(c, to, o, request)
		return
	}
	if err == nil && o.ReadOnly && !h.prepareRead(c) {
		return
	}
	if err == nil {
		result, err = h.r.Operate(o, request, loginOf(c))
	}
	answerOperation(c, result, err)
	if status := c.Response.StatusCode(); !o.ReadOnly &&
		(status == fasthttp.StatusConflict || status == fasthttp.StatusServiceUnavailable) {
		h.nameLeader(c)
	}
}

// answerOperation answers with an operation's result, or with its error.
func answerOperation(c *fasthttp.RequestCtx, result any, err error) {
	status := fasthttp.StatusConflict
	switch {
	case err == nil:
		answer(c, result)
		return
	case errors.Is(err, leader.ErrRevoked):
		refuseLogin(c, leader.ErrRevoked)
		return
	case errors.As(err, new(admin.BadRequest)):
		status = fasthttp.StatusBadRequest
	case errors.Is(err, admin.ErrStopping), errors.Is(err, admin.ErrUndecided), errors.Is(err, membership.ErrAgain),
		errors.Is(err, ledger.ErrGap):
		status = fasthttp.StatusServiceUnavailable
	}
	c.Error(textfile.Shortened(err.Error()), status)
	if status == fasthttp.StatusConflict && errors.As(err, new(failure.Unconfirmed)) {
		c.Response.Header.Set(failure.UnconfirmedHeader, "true")
	}
}

// bodyTimeout is how long a client may take to send a request's body.
const bodyTimeout = time.Minute

// bodyOf reads a request's body. It keeps at most most+1 bytes, so that the caller can detect a
// body that is too large.
func bodyOf(c *fasthttp.RequestCtx, most int) ([]byte, error) {
	stream := c.RequestBodyStream()
	if stream == nil {
		return c.PostBody(), nil
	}
	_ = c.Conn().SetReadDeadline(time.Now().Add(bodyTimeout)) // if this fails, the read fails too
	stream = io.LimitReader(stream, admin.MaxBody+1)
	body, err := io.ReadAll(io.LimitReader(stream, int64(most)+1))
	if err == nil { // Most clients read the refusal only when they have sent everything.
		_, err = io.Copy(io.Discard, stream)
	}
	return body, err
}

// requestOf reads an operation's parameters from the query and the body. The body is a JSON object,
// a form, or a file if the operation takes one. If the query names the operator, a name in the body
// is ignored, because the handler of the port "admin" puts the authenticated name into the query.
func requestOf(c *fasthttp.RequestCtx, o *admin.Operation) (request url.Values, isJSON bool, err error) {
	body, err := bodyOf(c, o.BodyLimit())
	text, typed := bytes.TrimSpace(body), hasJSONType(c.Request.Header.ContentType())
	// The content type alone is not reliable: curl labels every body as a form, and some clients
	// label a form as JSON.
	looksLikeJSON := bytes.HasPrefix(text, []byte("{"))
	isJSON = !o.ReadOnly && (typed && len(text) == 0 || looksLikeJSON && (typed || !o.Takes(admin.FileKey)))
	switch {
	case err != nil:
	case len(body) > admin.MaxBody:
		err = fmt.Errorf("it has more than the limit of %d MB", admin.MaxBody>>20)
	case len(body) > o.BodyLimit():
		err = fmt.Errorf("it has more than the limit of %d KB; give each parameter one value, not a file",
			o.BodyLimit()>>10)
	case isJSON && len(text) > 0:
		request, err = o.ReadJSON(text)
	case o.Takes(admin.FileKey):
		request = url.Values{admin.FileKey: {string(body)}}
	case typed && len(text) > 0 && (json.Valid(text) || !bytes.Contains(text, []byte("="))):
		err = errors.New("it is not a JSON object")
	default:
		if request, err = url.ParseQuery(string(body)); err != nil {
			err = errors.New("it is not a valid form; join name=value with &, and write % as %25 and ; as %3B")
		}
	}
	if err != nil {
		return nil, isJSON, admin.BadRequest{Err: fmt.Errorf("the request's body: %w", err)}
	}
	if c.QueryArgs().Has("operator") {
		request.Del("operator")
	}
	for key, value := range c.QueryArgs().All() {
		request.Add(string(key), string(value))
	}
	if err = o.CheckLengths(request); err == nil && isJSON && len(text) > 0 {
		err = o.CompleteJSON(request)
	}
	return request, isJSON, err
}

// forLog returns a request's route and the names of its known parameters, for the server log. It
// includes no text that the client has chosen, because a client may put a secret in the wrong
// place.
func forLog(c *fasthttp.RequestCtx) string {
	o := admin.At(string(c.Path()))
	if o == nil {
		return "an unknown route"
	}
	var given []string
	for _, p := range o.Parameters {
		if c.QueryArgs().Has(p.Key) {
			given = append(given, p.Key)
		}
	}
	return strings.TrimSuffix(o.Path()+"?"+strings.Join(given, "&"), "?")
}
