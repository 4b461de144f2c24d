package httpapi

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// clientStatePause delays each request for the state from a client that is not a replica. It slows
// down a client that repeats a refused request immediately.
const clientStatePause = 100 * time.Millisecond

// state sends what another replica needs to catch up: the replicated state, log entries, the list
// of members, or stored data (Replica.StoredParts). It also sends the state to clients that are not
// replicas, at a limited rate.
func (h *Server) state(c *fasthttp.RequestCtx) {
	person := string(c.RequestURI()) == replicaapi.StatePath // a replica's request always has a query
	if person {
		time.Sleep(clientStatePause)
	}
	places := h.queries.places(string(c.Path()))
	if !take(places) {
		c.Error(fmt.Sprintf("%d transfers to other replicas are in progress, the maximum; try again", cap(places)),
			fasthttp.StatusServiceUnavailable)
		return
	}
	a, err := h.stateAnswer(c, person)
	if err != nil {
		leave(places)
	}
	switch {
	case err == nil:
		c.SetContentType("application/octet-stream")
		c.SetBodyStreamWriter(func(w *bufio.Writer) {
			defer leave(places)
			if _, err := a.WriteTo(&pacedWriter{w: w, began: time.Now(), bulk: person}); err != nil {
				h.r.Log.Warn().Err(err).Msg("state transfer was interrupted")
			}
		})
	case errors.Is(err, replica.ErrRequest):
		c.Error(err.Error(), fasthttp.StatusBadRequest)
	case errors.Is(err, replica.ErrGone):
		c.Error(err.Error(), fasthttp.StatusGone)
	default:
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
	}
}

func (h *Server) stateAnswer(c *fasthttp.RequestCtx, person bool) (io.WriterTo, error) {
	if person {
		return h.queries.state()
	}
	if part := h.r.StoredParts[string(c.Path())]; part != nil {
		return part(c.QueryArgs())
	}
	return h.r.loop.Answer(requestWithOperator(c))
}

// settings sends the cluster's settings to a host that joins the cluster.
func (h *Server) settings(c *fasthttp.RequestCtx) {
	text, err := h.r.Settings()
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusInternalServerError)
		return
	}
	c.SetContentType("application/toml")
	c.SetBody(text)
}
