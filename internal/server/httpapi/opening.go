package httpapi

import (
	"time"

	"github.com/valyala/fasthttp"
)

// openingTimeout bounds a request's wait for a demo's market. It is far below the age at which a
// signed request expires, so that a request that has waited is not refused for its timestamp.
const openingTimeout = 5 * time.Second

const notOpenYet = "the demo is still opening its market"

// awaitOpening holds a client's request until a demo's market is whole. If that takes too long, it
// answers the request with status 503 and returns false.
func (h *Server) awaitOpening(c *fasthttp.RequestCtx) bool {
	if h.r.Opening.IsOpen() {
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
