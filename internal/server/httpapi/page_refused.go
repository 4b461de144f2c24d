package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/internal/server/ports"

	"github.com/valyala/fasthttp"
)

// refusedPageEvery is the shortest time between two lines about refused pages. Anybody can cause
// such a line, and a page usually tries again and again.
const refusedPageEvery = 5 * time.Second

// refusedPages remembers when a refused page was last logged.
type refusedPages struct {
	mu       sync.Mutex
	loggedAt time.Time
}

// mayLog reports whether it is time for another line, and counts that line.
func (p *refusedPages) mayLog() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.loggedAt) < refusedPageEvery {
		return false
	}
	p.loggedAt = time.Now()
	return true
}

// logRefusedPage logs a request from a web page whose origin may not use this port. A browser hides
// the answer from such a page, so the log is where its developer finds the reason. A demo finds the
// line by its message, and prints it (internal/demo/client_log.go).
//
// A page reads with GET, and its browser asks with OPTIONS before a signed request. Browsers send
// an origin with the other methods even from the replica's own page, so those prove nothing.
func (h *Server) logRefusedPage(c *fasthttp.RequestCtx) {
	origin := string(c.Request.Header.Peek("Origin"))
	if origin == "" || !c.IsGet() && !c.IsOptions() {
		return
	}
	_, host, _ := strings.Cut(origin, "://")
	known := ports.PageOrigins(h.r.Config)
	if strings.EqualFold(host, string(c.Host())) || slices.Contains(known, origin) || slices.Contains(known, "*") {
		return
	}
	if h.refusedPages.mayLog() {
		h.r.Log.Info().Str("reason", fmt.Sprintf("its origin %.100q is not in the setting web.origins", origin)).
			Msg("web page refused")
	}
}
