package web

import (
	"fmt"
	"testing"

	"exchange/book"
)

func TestReadingOneAccountDoesNotGrowWithTheProducts(t *testing.T) {
	r := withFees(t)
	// The replica's market is small, so the directory gets its further products from another one.
	large := book.NewMarket(book.Limits{Instruments: 4000})
	list := func(spec book.InstrumentSpec) {
		commands, _ := large.AppendRecord(nil, book.InstrumentChange{InstrumentSpec: spec}, 0)
		for _, c := range commands {
			large.Apply(&c, nil)
		}
	}
	list(r.m.InstrumentEntry(1).InstrumentSpec)
	list(r.m.InstrumentEntry(2).InstrumentSpec)
	small := map[string]float64{}
	for _, products := range []int{200, 2000} {
		for n := large.NumInstruments(); n < products; n++ {
			list(book.InstrumentSpec{Name: fmt.Sprint("S", n), Tick: 100, Lot: 1})
		}
		r.directory.FollowInstruments(large)
		last, usd := fmt.Sprint("S", products-1), accountID("BOB", "USD")
		r.expect(r.bob, "GET /accounts/"+accountID("BOB", last), 200, `"currency":"`+last+`"`)
		for target, status := range map[string]int{"/accounts/" + usd: 200, "/accounts/USD": 200,
			"/accounts/" + usd + "/ledger": 200, "/accounts/" + accountID("ANN", "USD"): 404} {
			count := testing.AllocsPerRun(5, func() { r.expect(r.bob, "GET "+target, status) })
			if before, known := small[target]; known && count > 2*before {
				t.Errorf("%s: %v allocations with 2,000 products, %v with 200", target, count, before)
			}
			small[target] = count
		}
	}
}
