// Package auction finds the price of a call auction from the quantities at each limit. It knows no
// orders: prices are ticks and quantities are lots.
package auction

import (
	"math"
	"slices"
)

// Level is the quantity of all orders of one side at one limit.
type Level struct{ Price, Qty int64 }

// Side has the quantity of its market orders, and its limits, best first.
type Side struct {
	Market int64
	Limits []Level
}

// AtLimit returns the side with its market orders as orders with a limit. It may change Limits.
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

// Result is what would trade. Surplus is the buys less the sells at the Price. All is 0 if nothing
// would trade.
type Result struct{ Price, Volume, Surplus int64 }

// Price chooses among the limits and the reference price (0: there is none):
//
//  1. Keep the prices with the most volume.
//  2. Of those, keep the prices with the least surplus.
//  3. If all have a buy surplus, take the highest; if all have a sell surplus, the lowest. If there
//     are both, keep the highest with a buy surplus and the lowest with a sell surplus.
//  4. Take the price nearest to the reference.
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

// beats compares a result with the best one at lower prices. The surplus never rises with the
// price, so all buy surpluses come before all sell surpluses.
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
