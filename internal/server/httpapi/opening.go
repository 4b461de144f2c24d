package httpapi

import (
	"time"

	"github.com/valyala/fasthttp"
)

// openingTimeout is how long a request waits for a demo to build its market. It is far shorter than
// the lifetime of a request's signature, so the wait cannot make the signature expire.
const openingTimeout = 5 * time.Second

const notOpenYet = "the demo is still opening its market"

// awaitOpening delays a client's request until a demo has built its market. If that takes too long,
// it answers the request with status 503 and returns false. A request with the key that
// builds the opening book does not wait.
func (h *Server) awaitOpening(c *fasthttp.RequestCtx) bool {
	if h.r.Opening.IsOpen() || !h.r.Opening.Holds(string(c.Request.Header.Peek("CB-ACCESS-KEY"))) {
		return true
	}
	deadline := time.Now().Add(openingTimeout)
	if h.r.Opening.Await(func() bool { return time.Now().After(deadline) }) {
		return true
	}
	h.allowPages(c)
	answer(c, map[string]string{"message": notOpenYet + "; try again, or wait with exchange demo wait"})
	c.SetStatusCode(fasthttp.StatusServiceUnavailable)
	c.Response.Header.Set(fasthttp.HeaderRetryAfter, "1")
	return false
}
