package web

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
)

var (
	countedMethods  = [...]string{"GET", "POST", "PATCH", "DELETE"}
	countedStatuses = [...]int{200, 400, 401, 404, 413, 429, 503}
)

// counts holds the number and the total duration of the responses, by HTTP method and status.
type counts [len(countedMethods)][len(countedStatuses)]struct{ answers, nanoseconds atomic.Int64 }

func (all *counts) add(c *fasthttp.RequestCtx) {
	method := slices.Index(countedMethods[:], string(c.Method()))
	if status := slices.Index(countedStatuses[:], c.Response.StatusCode()); method >= 0 && status >= 0 {
		all[method][status].answers.Add(1)
		all[method][status].nanoseconds.Add(int64(time.Since(c.Time())))
	}
}

// EachCount calls visit for each HTTP method and status, with the number of such responses and
// their total duration.
func (g *Gateway) EachCount(visit func(method string, status int, answers int64, took time.Duration)) {
	for m, method := range countedMethods {
		for s, status := range countedStatuses {
			count := &g.counts[m][s]
			visit(method, status, count.answers.Load(), time.Duration(count.nanoseconds.Load()))
		}
	}
}
