package book

import (
	"runtime"
	"testing"
)

// The table of order details has a hash index. Rebuilding that index would make one command
// allocate a lot: 4 MiB at 262,144 entries. The test checks that neither a batch of 64 orders nor
// a change of day allocates more than 256 KiB, however many entries the table has. The map's parts
// grow at random moments, each by about 19 KB, so a larger batch could pass that bound by chance.
func TestNoCommandRebuildsTheIndexOfDetails(t *testing.T) {
	const details, step, mostBytes = 300_000, 64, 256 << 10
	table := newDetailsTable(2 * details)
	allocated := func(f func()) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	for first := 1; first <= details; first += step {
		if n := allocated(func() {
			for i := first; i < first+step; i++ {
				table.number(&Details{Expire: int64(i)}, nil)
			}
		}); n > mostBytes {
			t.Fatalf("the details from %d on allocate %d bytes", first, n)
		}
	}
	if n := allocated(func() { table.endDay(table.beginDay(), table.next) }); n > mostBytes {
		t.Errorf("the change of day allocates %d bytes", n)
	}
	for i := 1; i <= details; i++ { // Among so many details, some have the same hash.
		if n := table.number(&Details{Expire: int64(i)}, nil); n != uint32(i) {
			t.Fatalf("details %d have the number %d", i, n)
		}
	}
}
