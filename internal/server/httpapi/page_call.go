package httpapi

import (
	"strings"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/schedule"

	"github.com/valyala/fasthttp"
)

// The feed does not say when a call phase ends, so the public page requests that from /page/call.
// The request names the instrument by its symbol, or by its product id if the page does not know
// the symbol.

// callPause is the shortest time between two /page/call requests that are passed to the replica's
// main loop. Anybody may send these requests, so they must not take much time from orders.
const callPause = 2 * time.Millisecond

// pageCall is the answer of /page/call. It has the earliest and the latest end of the call phase,
// in ms since the Unix epoch. Both are left out if there is no call phase, or if only an operator
// can end it.
type pageCall struct {
	InCall   bool  `json:"in_call"`
	Earliest int64 `json:"earliest_end_ms,omitempty"`
	Latest   int64 `json:"latest_end_ms,omitempty"`
	// The field Now is the replica's time, so that a browser with a wrong clock can show a correct
	// countdown.
	Now int64 `json:"now_ms"`
}

// pacer lets callers pass one at a time, at least callPause apart.
type pacer struct {
	mu   sync.Mutex
	next time.Time
}

func (p *pacer) wait() {
	p.mu.Lock()
	defer p.mu.Unlock()
	time.Sleep(time.Until(p.next))
	p.next = time.Now().Add(callPause)
}

func (h *Server) pageCall(c *fasthttp.RequestCtx) {
	h.allowPages(c)
	product := string(c.QueryArgs().Peek("product"))
	symbols := []string{string(c.QueryArgs().Peek("symbol")),
		strings.TrimSuffix(product, "-"+h.r.Config.Web.Quote), product}
	var call pageCall
	listed := false
	h.calls.wait()
	ran := h.r.Status() != nil && h.r.loop.Do(func() { call, listed = callOf(h.r.Market(), symbols) })
	switch {
	case !ran:
		c.Error("this replica has no market now; ask another one", fasthttp.StatusServiceUnavailable)
	case !listed:
		c.Error("no such instrument; give symbol or product, as /products lists them", fasthttp.StatusNotFound)
	default:
		call.Now = time.Now().UnixMilli()
		answer(c, call)
	}
}

// callOf describes the call phase of the first listed instrument among symbols. It returns false if
// none of them is listed.
func callOf(m *book.Market, symbols []string) (call pageCall, listed bool) {
	for _, symbol := range symbols {
		if number, listed := m.InstrumentBySymbol(symbol); listed {
			earliest, latest := book.CallEnd(m, number, schedule.Zone(m))
			return pageCall{InCall: m.PhaseStatus(number).Phase.IsCall(), Earliest: earliest / 1e6, Latest: latest / 1e6}, true
		}
	}
	return pageCall{}, false
}
