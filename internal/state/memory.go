package state

import (
	"sync/atomic"

	"exchange/book"
)

// Memory keeps the tables of a discarded market for reuse, because allocating large tables takes
// seconds. Any goroutine may use it. The zero value is ready for use.
type Memory struct {
	// The field spare is an empty market that is ready for reuse, or nil.
	spare atomic.Pointer[book.Market]
	// The field copies counts the Copy values that may still read the replica's market.
	copies atomic.Int32
}

// Copying reports whether a Copy may still read the replica's market.
func (m *Memory) Copying() bool { return m.copies.Load() != 0 }

// Retire recycles the replica's old market in the background, after another market has replaced it.
// It does nothing if the market is small, or if a Copy may still read it.
func (m *Memory) Retire(market *book.Market) {
	if !m.Copying() && market.Large() {
		go m.keep(market)
	}
}

// keep empties an unused market, and saves it for TakeSpare. It leaves a small market to the
// garbage collector.
func (m *Memory) keep(market *book.Market) {
	if market.Large() {
		m.spare.Store(market.Renewed())
	}
}

// TakeSpare removes and returns the recycled empty market, or returns nil if there is none.
func (m *Memory) TakeSpare() *book.Market { return m.spare.Swap(nil) }

// restoreMarket loads the market's section of a snapshot into the empty market spare. If spare is
// nil, it allocates a new market.
func restoreMarket(spare *book.Market, limits book.Limits, section []byte) (*book.Market, error) {
	if spare != nil {
		return book.RestoreInto(spare, section)
	}
	return book.RestoreMarket(limits, section)
}
