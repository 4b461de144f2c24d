// Package auction computes the price of a call auction from the total quantity at each limit price.
// It does not see individual orders. Prices are in ticks, and quantities are in lots.
package auction

import (
	"math"
	"slices"
)

// Level is the total quantity of one side's orders at one limit price.
type Level struct{ Price, Qty int64 }

// Side is one side of the book. Market is the total quantity of its market orders. Limits has the
// quantity at each limit price, with the best price first.
type Side struct {
	Market int64
	Limits []Level
}

// AtLimit returns the side with its market orders turned into limit orders at the given price. The
// parameter buys is true for the buy side. AtLimit may overwrite the elements of s.Limits.
func (s Side) AtLimit(price int64, buys bool) Side {
	at := 0
	for at < len(s.Limits) && s.Limits[at].Price != price && s.Limits[at].Price > price == buys {
		at++
	}
	switch {
	case s.Market == 0:
	case at < len(s.Limits) && s.Limits[at].Price == price:
		s.Limits[at].Qty += s.Market
	default:
		s.Limits = slices.Insert(s.Limits, at, Level{price, s.Market})
	}
	return Side{Limits: s.Limits}
}

// Result is the price and the volume of an auction. Surplus is the imbalance: the demand minus the
// supply at that price. All fields are 0 if nothing can trade.
type Result struct{ Price, Volume, Surplus int64 }

// Price returns the auction price, with its volume and imbalance. reference is the reference price,
// or 0 if there is none. The candidates are all limit prices and the reference price, and Price
// chooses among them in four steps:
//
//  1. Keep the prices with the largest volume.
//  2. Of these, keep the prices with the smallest imbalance.
//  3. If all have a buy imbalance, take the highest price. If all have a sell imbalance, take the
//     lowest. If both kinds remain, keep the highest price with a buy imbalance and the lowest
//     price with a sell imbalance.
//  4. Take the price that is nearest to the reference price. Of two equally near prices, take the
//     lower.
func Price(buys, sells Side, reference int64) (best Result) {
	demand, supply := buys.Market, sells.Market
	for _, l := range buys.Limits {
		demand += l.Qty
	}
	b, s := len(buys.Limits)-1, 0
	for price := int64(0); ; {
		next := int64(math.MaxInt64)
		if reference > price {
			next = reference
		}
		if b >= 0 {
			next = min(next, buys.Limits[b].Price)
		}
		if s < len(sells.Limits) {
			next = min(next, sells.Limits[s].Price)
		}
		price = next
		if price == math.MaxInt64 {
			return best
		}
		if s < len(sells.Limits) && sells.Limits[s].Price == price {
			supply += sells.Limits[s].Qty
			s++
		}
		if r := (Result{price, min(demand, supply), demand - supply}); r.Volume > 0 && r.beats(best, reference) {
			best = r
		}
		if b >= 0 && buys.Limits[b].Price == price {
			demand -= buys.Limits[b].Qty
			b--
		}
	}
}

// beats reports whether r is a better auction result than the parameter lower, which is the best
// result at any lower price. It relies on the fact that Surplus never rises with the price, so all
// prices with a buy imbalance are below all prices with a sell imbalance.
func (r Result) beats(lower Result, reference int64) bool {
	switch {
	case r.Volume != lower.Volume:
		return r.Volume > lower.Volume
	case abs(r.Surplus) != abs(lower.Surplus):
		return abs(r.Surplus) < abs(lower.Surplus)
	case r.Surplus > 0:
		return true
	case lower.Surplus < 0:
		return false
	}
	return abs(r.Price-reference) < abs(lower.Price-reference)
}

func abs(n int64) int64 { return max(n, -n) }
