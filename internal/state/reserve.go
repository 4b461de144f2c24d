package state

import (
	"runtime"
	"runtime/debug"
	"sync"

	"exchange/book"
)

// largeTablesBytes is the size of a market's tables from which Reserve suspends garbage collection.
// Tables of that size outweigh the rest of the heap.
const largeTablesBytes = 1 << 30

var reserving sync.Mutex

// Reserve calls makeTables, which allocates a market's tables for the given limits. If the tables
// are large, it suspends garbage collection meanwhile, and collects once at the end. Otherwise each
// large table would trigger an urgent collection, which the replica's loop would be forced to
// assist.
func Reserve(l book.Limits, makeTables func()) {
	if book.Memory(l.Orders, l.ClientIDs) < largeTablesBytes {
		makeTables()
		return
	}
	reserving.Lock()
	defer reserving.Unlock()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	makeTables()
	runtime.GC()
}
