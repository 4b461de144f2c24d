//go:build long

package simple

import (
	"flag"
	"math/rand/v2"
	"testing"

	"exchange/book"
)

var orders = flag.Int("orders", 2_000_000, "how many orders the test of the memory enters")

func TestMillionsOfOrdersKeepMemoryLevel(t *testing.T) {
	tenth := *orders / 10
	var open [1000]ID
	b, random := newBook(t, len(open)+1), rand.New(rand.NewPCG(1, 2))
	oldest := mustAdd(t, b, Buy, 1, "0.01").ID
	var level uint64
	fills := 0
	for n := 1; n <= *orders; n++ {
		price := (Price(1000+n/1000+random.IntN(50)) * cent).String()
		if n%8 == 0 {
			_, _ = b.Replace(open[random.IntN(len(open))], 5, price) // The order may be filled.
		}
		_ = b.Cancel(open[n%len(open)])
		r := mustAdd(t, b, book.Side(random.IntN(2)), 1+random.Int64N(9), price)
		open[n%len(open)] = r.ID
		fills += len(r.Fills)
		if n == tenth {
			level = liveBytes()
		} else if n%tenth == 0 && liveBytes() > level+256<<10 {
			t.Fatalf("%d bytes after a tenth of the orders, and %d after %d", level, liveBytes(), n)
		}
	}
	t.Logf("%d fills; %d bytes after a tenth of the orders, and %d at the end", fills, level, liveBytes())
	if err := b.Cancel(oldest); err != nil || fills < tenth {
		t.Errorf("%d fills; the cancel of the oldest order: %v", fills, err)
	}
}
