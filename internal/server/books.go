package server

import (
	"strconv"

	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// books answers with the text of replicaapi.AppendBooks.
func (h *httpServer) books(c *fasthttp.RequestCtx) {
	b, err := h.queries.books.Ask()
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	}
	c.SetContentType("text/plain; charset=utf-8")
	c.Response.Header.Set(replicaapi.FeedNumberHeader, strconv.FormatUint(b.feed, 10))
	c.Response.SetBodyRaw(b.text)
}
