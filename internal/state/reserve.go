package state

import (
	"runtime"
	"runtime/debug"
	"sync"

	"exchange/book"
)

// reservedQuietly is from how many bytes on the tables of a market outweigh the rest of the heap.
const reservedQuietly = 1 << 30

var reserving sync.Mutex

// Reserve calls a function that makes tables for the limits. Each large table would start a
// collection that is behind from its beginning, so that the loop had to help with it. Here there is
// one collection for all of them, and it has time.
func Reserve(l book.Limits, makeTables func()) {
	if book.Memory(l.Orders, l.ClientIDs) < reservedQuietly {
		makeTables()
		return
	}
	reserving.Lock()
	defer reserving.Unlock()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	makeTables()
	runtime.GC()
}
