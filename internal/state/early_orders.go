package state

import (
	"fmt"
	"slices"

	"exchange/book"
)

// earlyOrders guards the replay of a journal that an older release began. That release accepted
// orders before the log recorded the market's capacity. A replica with lower limits could therefore
// reject orders in the replay that were originally accepted.
type earlyOrders struct {
	// The field rejected is true if the replay has rejected an order for lack of capacity before
	// the log recorded the capacity.
	rejected bool
}

// check is called after each replayed command. It panics with book.ErrTables if this replica has
// rejected an order for lack of capacity, and the first capacity recorded in the log is larger than
// the replica's own.
func (o *earlyOrders) check(m *book.Market, limits *book.Limits, events []book.Event) {
	inEffect, decided := m.Bounds()
	if !decided {
		o.rejected = o.rejected || slices.ContainsFunc(events, lacksRoom)
		return
	}
	if !o.rejected {
		return
	}
	o.rejected = false
	if own := limits.Bounds(); own.Orders < inEffect.Orders {
		panic(fmt.Errorf("%w: raise limits.orders", book.ErrTables))
	} else if own.ClientIDs < inEffect.ClientIDs {
		panic(fmt.Errorf("%w: raise limits.client_ids", book.ErrTables))
	}
}

func lacksRoom(e book.Event) bool {
	return e.Reason == book.BookFull || e.Reason == book.ClientIDsFull
}
