package state

import (
	"sync/atomic"

	"exchange/book"
)

// Rejections counts rejected requests by book.Reason. The outbox updates the counters, and any
// goroutine may read them.
type Rejections struct {
	// Orders counts rejected new orders. Changes counts rejected cancels and replacements.
	Orders, Changes [256]atomic.Uint64
}

func (r *Rejections) add(e *book.Event) {
	if e.Kind == book.Rejected {
		r.Orders[e.Reason].Add(1)
	} else {
		r.Changes[e.Reason].Add(1)
	}
}
