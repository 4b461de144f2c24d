package export

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/export/table"
)

// With the default limits, a market's tables have gigabytes, and each further set of them would be
// filled with zeros.
func TestAFilterNeedsNoFurtherTables(t *testing.T) {
	v := threeDays(t)
	v.close()
	limits := testLimits
	limits.Orders, limits.ClientIDs = 1<<20, 1<<22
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

func TestAFilterExecutesNoOrderTwice(t *testing.T) {
	v := newVenue(t, t.TempDir())
	trade := func(from, to int) {
		for n := from; n < to; n++ {
			v.send(bob, order(name(fmt.Sprint("b", n)), book.Sell, abc, 1, 2000, book.Day))
			v.send(alice, order(name(fmt.Sprint("a", n)), book.Buy, abc, 1, 2000, book.Day))
		}
	}
	early := int64(v.at.Index)
	trade(0, 50)
	v.record(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "LATE"}})
	late := int64(v.at.Index)
	trade(50, 100)
	v.close()
	for s, most := range map[Selection]int64{{Symbol: "ABC"}: early, {Participant: "FIRM1"}: early,
		{From: "2021-03-01"}: early, {Participant: "LATE"}: late, {Participant: "LATTE"}: early + late} {
		var entries int64
		r, err := Open(Source{Places: []string{v.dir}, Limits: &testLimits, Progress: func(done, _ int64) { entries += done }})
		must(t, err)
		_, err = r.Query(t.Context(), s)
		if mistyped := s.Participant == "LATTE"; mistyped != strings.Contains(fmt.Sprint(err), "did you mean LATE?") ||
			!mistyped && err != nil || entries == 0 || entries > most {
			t.Errorf("%+v is checked with %d entries, and the limit is %d: %v", s, entries, most, err)
		}
	}
}
