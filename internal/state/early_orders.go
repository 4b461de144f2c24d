package state

import (
	"fmt"
	"slices"

	"exchange/book"
)

// earlyOrders guards the replay of a journal that an older program began. That program took orders
// before the bounds were in the log, so a lower limit would now reject orders that were accepted.
type earlyOrders struct {
	rejected bool // this replica's own limits have rejected an order
}

// check follows each replayed command. It panics with book.ErrTables if the first bounds in the log
// show that the cluster had more room than this replica, and the difference has mattered.
func (o *earlyOrders) check(m *book.Market, limits *book.Limits, events []book.Event) {
	inForce, decided := m.Bounds()
	if !decided {
		o.rejected = o.rejected || slices.ContainsFunc(events, lacksRoom)
		return
	}
	if !o.rejected {
		return
	}
	o.rejected = false
	if own := limits.Bounds(); own.Orders < inForce.Orders {
		panic(fmt.Errorf("%w: raise limits.orders", book.ErrTables))
	} else if own.ClientIDs < inForce.ClientIDs {
		panic(fmt.Errorf("%w: raise limits.client_ids", book.ErrTables))
	}
}

func lacksRoom(e book.Event) bool {
	return e.Reason == book.BookFull || e.Reason == book.ClientIDsFull
}
