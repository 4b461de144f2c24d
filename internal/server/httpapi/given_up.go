package httpapi

import (
	"exchange/internal/tcpstate"

	"github.com/valyala/fasthttp"
)

// refuseGivenUp refuses an operator's change whose client no longer waits for it, and reports
// whether it did. Such a request has typically been in the socket of a frozen replica. Its operator
// has since been told that the outcome is unknown, and may have done something else.
//
// Replicas and commands reset the connection when they give up. Other clients just close it.
func (h *Server) refuseGivenUp(c *fasthttp.RequestCtx) bool {
	s := tcpstate.Of(c.Conn())
	givenUp := s.Reset || s.LeftWhileWaiting(c.Time())
	if givenUp {
		h.r.Log.Warn().Str("request", forLog(c)).Msg("an action was not carried out, because its client had given up")
		c.Error("the action was not carried out, because the client closed the connection while the request "+
			"waited; keep the connection open until the answer has come", fasthttp.StatusServiceUnavailable)
	}
	return givenUp
}
