package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// A new market has memory for so many open orders and ids of a day. Prefault gets the memory for
// later ones shortly before they need it, so a start pays for no more than its first orders.
const (
	touchedOrders = 1 << 12
	touchedIDs    = 1 << 14
)

// Touch writes once to memory for so many open orders and ids, all that there may be if they are as
// many as the Limits have. It is for a market that was not used.
func (m *Market) Touch(orders, ids int) {
	if m.counters.index != 0 {
		panic("book: the tables of a market that was used are not touched again")
	}
	m.orders.Touch(orders)
	m.ids.Touch(ids)
}

// Prefault returns work for another goroutine, which may run beside the market. It has the system
// give the memory that the next some thousand orders take, so that no command waits for a page.
// Each page is in the work of one call only.
func Prefault(m *Market) func() {
	pages := m.ids.Ahead(m.orders.Ahead(nil))
	if len(pages) == 0 {
		return func() {} // most calls, which so allocate nothing
	}
	return pages.Fault
}

// Large reports whether a market's tables are worth being used again.
func (m *Market) Large() bool { return Memory(m.limits.Orders, m.limits.ClientIDs) > 64<<20 }

// Memory returns what a market takes that has had so many orders open at one time and so many ids
// of a day, in bytes. Ids without any order among them take most.
func Memory(orders, ids int) int64 {
	return int64(orders)*levels.OrderBytes + int64(ids)*clientid.IDBytes
}

// SnapshotBytes returns how long the snapshot of such a market is at most, but for the orders'
// optional fields.
func SnapshotBytes(orders, ids int) int64 {
	return int64(orders)*(levels.StoredBytes+levels.StoredTermsBytes) + int64(ids)*clientid.StoredBytes
}
