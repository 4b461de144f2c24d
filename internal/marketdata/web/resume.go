package web

import (
	"fmt"

	"exchange/internal/marketdata/ws"
)

// checkResume refuses a request whose from_sequence may belong to another feed session or to
// another product.
func (w *market) checkResume(q *ws.Request, entries []entry) *refusal {
	if q.Resume && q.Session != "" && q.Session != w.Session {
		return &refusal{"other_session", fmt.Sprintf("this is session %s, not %s: take a snapshot", w.Session,
			q.Session)}
	}
	if q.Resume && q.Session == "" && q.After > 0 && w.NeedsSession {
		return &refusal{"other_session", fmt.Sprintf("another site has taken over or the market was reset, "+
			"and this is session %s: name the session of from_sequence, or take a snapshot", w.Session)}
	}
	if q.Resume && q.After > 0 && resumesSeveral(entries) {
		return &refusal{"too many products", "each product has its own sequence: " +
			"send one request with from_sequence for each product"}
	}
	return nil
}

// resumesSeveral reports whether more than one product has a channel that can resume. Each product
// numbers its own events, so one sequence number would skip or repeat events of the other products.
func resumesSeveral(entries []entry) bool {
	products := 0
	for _, e := range entries {
		if e.channels&resumable != 0 {
			products++
		}
	}
	return products > 1
}
