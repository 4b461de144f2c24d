package state

import (
	"runtime"
	"runtime/debug"
	"testing"

	"exchange/book"
)

func TestLargeTablesTakeOneCollection(t *testing.T) {
	const percent = 2
	defer debug.SetGCPercent(debug.SetGCPercent(percent))
	var before, after runtime.MemStats
	var tables [][]byte
	Reserve(book.Limits{Orders: 1 << 23, ClientIDs: 1 << 25}, func() {
		runtime.ReadMemStats(&before)
		for range 8 {
			tables = append(tables, make([]byte, 32<<20))
		}
		runtime.ReadMemStats(&after)
	})
	if after.NumGC != before.NumGC {
		t.Errorf("%d collections while %d tables were made", after.NumGC-before.NumGC, len(tables))
	}
	runtime.ReadMemStats(&after)
	if after.NumForcedGC != before.NumForcedGC+1 || debug.SetGCPercent(percent) != percent {
		t.Errorf("%d collections followed, or the collector is not as it was", after.NumForcedGC-before.NumForcedGC)
	}
}
