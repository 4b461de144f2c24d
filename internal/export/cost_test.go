package export

import (
	"io"
	"runtime"
	"testing"

	"exchange/internal/export/table"
)

// With the default limits, a market's tables have gigabytes, and each further set of them would be
// filled with zeros.
func TestAFilterNeedsNoFurtherTables(t *testing.T) {
	v := threeDays(t)
	v.close()
	limits := testLimits
	limits.Orders, limits.ClientIDs = 1<<18, 1<<20
	allocated := func(export func(*Records) error) uint64 {
		r, err := Open(Source{Places: []string{v.dir}, Limits: &limits})
		must(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		must(t, export(r))
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	trades := func(s Selection) uint64 {
		return allocated(func(r *Records) error {
			q, err := r.Query(t.Context(), s)
			if err == nil {
				_, err = q.WriteTrades(t.Context(), table.CSV, io.Discard)
			}
			return err
		})
	}
	most := trades(Selection{}) * 3 / 2
	for _, s := range []Selection{{Symbol: "ABC"}, {Participant: "FIRM1"}, {From: "2021-03-01"}, {Day: "2021-03-02"}} {
		if got := trades(s); got > most {
			t.Errorf("%+v allocates %d bytes, and the limit is %d", s, got, most)
		}
	}
	life := allocated(func(r *Records) error {
		_, err := r.Life(t.Context(), 1)
		return err
	})
	if life > most {
		t.Errorf("the life of an order allocates %d bytes, and the limit is %d", life, most)
	}
}
