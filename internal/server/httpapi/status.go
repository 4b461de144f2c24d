package httpapi

import (
	"errors"
	"strconv"

	"exchange/internal/failure"
	"exchange/internal/replicaapi"
	"exchange/marketdata/feed"

	"github.com/valyala/fasthttp"
)

func (h *Server) status(c *fasthttp.RequestCtx) {
	if why := h.r.loop.Waits(); why != "" {
		c.Error(why, fasthttp.StatusServiceUnavailable)
		c.Response.Header.Set(replicaapi.WaitsHeader, "1")
		return
	}
	if h.r.Status() == nil {
		c.Error(failure.Starting, fasthttp.StatusServiceUnavailable)
		return
	}
	s := *h.r.FreshStatus()
	if c.QueryArgs().GetBool("full") {
		full, err := h.queries.full.Ask()
		if err != nil {
			c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
			return
		}
		s = *full
	}
	h.r.Complete(&s)
	answer(c, s)
}

func (h *Server) hash(c *fasthttp.RequestCtx) {
	index, err := c.QueryArgs().GetUint("index")
	if err != nil || index < 1 {
		c.Error("index: give a number, at least 1", fasthttp.StatusBadRequest)
		return
	}
	hash, ok := h.r.Peers.Answer(uint64(index), string(c.QueryArgs().Peek("schedule")))
	if !ok {
		c.Error("not applied yet, or no longer kept", fasthttp.StatusNotFound)
		return
	}
	if c.UserValue(loginKey) != nil {
		hash.Secret = "" // It protects the digests of passwords, and only other replicas need it.
	}
	answer(c, hash)
}

// feedHash answers with the feed's hash after the requested feed number. If this replica has not
// reached that number, it uses its last feed number.
func (h *Server) feedHash(c *fasthttp.RequestCtx) {
	number, err := c.QueryArgs().GetUint("number")
	if err != nil || number < 1 {
		c.Error("number: give a feed number, at least 1", fasthttp.StatusBadRequest)
		return
	}
	hash, err := h.r.Feed.Hash(uint64(number))
	switch {
	case err == nil:
		answer(c, hash)
	case errors.Is(err, feed.ErrDropped):
		c.Error("no longer kept", fasthttp.StatusGone)
	default:
		c.Error(err.Error(), fasthttp.StatusNotFound)
	}
}

// books answers with all order books, in the text format of replicaapi.AppendBooks. A replica that
// is behind says so, but does not refuse, because tools compare each replica's own books.
func (h *Server) books(c *fasthttp.RequestCtx) {
	markIfStale(c, h.catchUpForRead())
	b, err := h.queries.books.Ask()
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	}
	c.SetContentType("text/plain; charset=utf-8")
	c.Response.Header.Set(replicaapi.FeedNumberHeader, strconv.FormatUint(b.feed, 10))
	c.Response.SetBodyRaw(b.text)
}
