//go:build long

package ledger

import (
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
)

const pageItems = 100

var manyCustomers, manyDays = sized(4000, 40), sized(30, 12)

// pageCost is what one page takes.
type pageCost struct{ read, allocated int64 }

// costOfPages builds a venue at the default limits, in which customer 0 makes 20 trades a day and
// the others make the rest. They read statements while they trade. It returns the cost of a page of
// each list of customer 0, from the middle of the month.
func costOfPages(t *testing.T, trades int) map[string]pageCost {
	cfg := config.Default()
	if raceDetector { // The detector would multiply the gigabytes of the default tables.
		cfg.Limits.Orders, cfg.Limits.ClientIDs = 5000, 100_000
	}
	defer debug.SetGCPercent(debug.SetGCPercent(cfg.CollectorPercent(0))) // as a replica does
	v := newVenue(t, cfg, 16<<20)
	v.open(manyCustomers)
	v.start(largestMemtable)
	var done atomic.Bool
	var pages atomic.Int64
	var readers sync.WaitGroup
	readers.Go(func() {
		for n := 0; !done.Load(); n++ {
			page, err := v.reader.List(v.look, Query{Participant: customer(n % manyCustomers), Currency: "USD", Limit: pageItems})
			if err != nil && err != ErrMaking || page.Missing != "" {
				t.Error(err, page.Missing)
			}
			checkBalances(t, page.Rows)
			pages.Add(1)
			time.Sleep(5 * time.Millisecond)
		}
	})
	random := rand.New(rand.NewPCG(1, 2))
	var middle int64
	for day := range manyDays {
		perDay := trades/manyDays + 1
		for i := range perDay {
			seller, buyer := 1+random.IntN(manyCustomers-1), 1+random.IntN(manyCustomers-1)
			if i%(perDay/20) == 0 {
				buyer = 0
			}
			v.decide(v.order(seller, book.Sell, 1, 1, 1000), v.order(buyer, book.Buy, 1, 1, 1000))
			if i%512 == 0 {
				v.sync()
			}
		}
		if day == manyDays/2 {
			middle = v.now.UnixNano()
		}
		v.newDay()
	}
	done.Store(true)
	readers.Wait()
	web := v.webQuery(0)
	web.To, web.Limit = middle, pageItems
	v.fills(web) // the builder is done after it
	v.stop()
	var onDisk int64
	for _, path := range v.files() {
		info, err := os.Stat(path)
		must(t, err)
		onDisk += info.Size()
	}
	t.Logf("%d trades: %d files with %d MiB; %d pages were read meanwhile", v.market.Trades(), len(v.files()), onDisk>>20, pages.Load())
	if v.market.Trades() < uint64(trades) {
		t.Fatal("orders have not traded")
	}
	costs := map[string]pageCost{}
	for name, read := range map[string]func() bool{
		"ledger": func() bool {
			return len(v.list(Query{Participant: customer(0), Currency: "USD", To: middle, Limit: pageItems}).Rows) == pageItems
		},
		"transfers": func() bool {
			return len(v.list(Query{Participant: customer(0), Transfers: true, Limit: pageItems}).Rows) == 3
		},
		"fills":  func() bool { return len(v.fills(web).Items) == pageItems },
		"orders": func() bool { return len(v.endedOrders(web).Items) == pageItems },
	} {
		const times = 100
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		bytesBefore, began := v.reader.store.catalog.bytesRead.Load(), time.Now()
		for range times {
			if !read() {
				t.Fatalf("the page of %s is not whole", name)
			}
		}
		took := time.Since(began) / times
		runtime.ReadMemStats(&after)
		cost := pageCost{(v.reader.store.catalog.bytesRead.Load() - bytesBefore) / times, int64(after.TotalAlloc-before.TotalAlloc) / times}
		t.Logf("a page of %s reads %d bytes, allocates %d, and takes %v", name, cost.read, cost.allocated, took)
		costs[name] = cost
	}
	return costs
}

// checkBalances expects that each row follows from the one before it, so that none is missing.
func checkBalances(t *testing.T, newestFirst []Row) {
	for i := 1; i < len(newestFirst); i++ {
		if r := newestFirst[i-1]; newestFirst[i].Balance.Add(r.Amount) != r.Balance {
			t.Errorf("row %v does not follow row %v", r.ID(), newestFirst[i].ID())
		}
	}
}

func TestAPageCostsTheSameAtTenTimesTheTrades(t *testing.T) {
	var small, large map[string]pageCost
	t.Run("few trades", func(t *testing.T) { small = costOfPages(t, sized(100_000, 1200)) })
	t.Run("many trades", func(t *testing.T) { large = costOfPages(t, sized(1_000_000, 12_000)) })
	// The search in a day's index has a step or two more if all customers have traded on that day.
	for name, cost := range large {
		if cost.read > small[name].read*6/5 || cost.allocated > small[name].allocated*6/5 {
			t.Errorf("a page of %s costs %+v, and %+v at a tenth of the trades", name, cost, small[name])
		}
	}
}
