package state

import (
	"sync/atomic"

	"exchange/book"
)

// Rejections counts rejected requests by book.Reason. The outbox counts, and any goroutine reads.
type Rejections struct {
	// Orders counts new orders, and Changes cancels and replacements.
	Orders, Changes [256]atomic.Uint64
}

func (r *Rejections) add(e *book.Event) {
	if e.Kind == book.Rejected {
		r.Orders[e.Reason].Add(1)
	} else {
		r.Changes[e.Reason].Add(1)
	}
}
