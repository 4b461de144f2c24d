package play

import (
	"errors"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// The sample class has these prices, and a static price band of 4 %.
func TestEachSideAlwaysHasABackstopNearTheQuotes(t *testing.T) {
	const quantity = 999_999
	in := Instrument{Tick: 100, Lot: 1}
	enough := errors.New("enough")
	for _, price := range []int64{25_0000, 100_0000} {
		open := map[book.Side]step{}
		err := GenerateWithBackstops(in, price, 1, quantity).read(func(s step) error {
			switch {
			case s.time > 2*time.Hour:
				return enough
			case s.op == opBackstop && s.qty == quantity:
				open[s.side] = s
			case s.op == orderflow.IOC:
				checkBackstops(t, open, s, price)
			}
			if s.time > 0 && len(open) != 2 {
				t.Fatalf("the backstops are %+v", open)
			}
			return nil
		})
		if err != enough {
			t.Fatal(err)
		}
	}
}

// checkBackstops compares the open backstops with an order that takes liquidity.
func checkBackstops(t *testing.T, open map[book.Side]step, taker step, start int64) {
	var prices [2]int64
	for _, s := range open {
		prices[s.side] = s.price
	}
	low, high := prices[book.Buy], prices[book.Sell]
	if taker.price <= low || taker.price >= high || high-low != 42*100 || low < start*96/100 || high > start*104/100 {
		t.Fatalf("the backstops are at %d and %d, beside %+v", low, high, taker)
	}
}
