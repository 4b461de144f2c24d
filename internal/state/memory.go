package state

import (
	"sync/atomic"

	"exchange/book"
)

// Memory keeps the memory of a market that is no longer needed, for the next one: to allocate as
// much anew takes seconds. Any goroutine may use it. The zero value is ready for use.
type Memory struct {
	spare atomic.Pointer[book.Market] // an empty one; nil: there is none
	// copies counts the copies that may still read the replica's market.
	copies atomic.Int32
}

// Copying reports whether a Copy may still read the replica's market.
func (m *Memory) Copying() bool { return m.copies.Load() != 0 }

// Retire takes the replica's market when another one has replaced it.
func (m *Memory) Retire(market *book.Market) {
	if !m.Copying() && market.Large() {
		go m.keep(market)
	}
}

// keep takes a market that nobody uses. A small one is left to the garbage collector.
func (m *Memory) keep(market *book.Market) {
	if market.Large() {
		m.spare.Store(market.Renewed())
	}
}

// TakeSpare returns an empty market, or nil.
func (m *Memory) TakeSpare() *book.Market { return m.spare.Swap(nil) }

// restoreMarket loads a market into an empty one, or into new memory if spare is nil.
func restoreMarket(spare *book.Market, limits book.Limits, section []byte) (*book.Market, error) {
	if spare != nil {
		return book.RestoreInto(spare, section)
	}
	return book.RestoreMarket(limits, section)
}
