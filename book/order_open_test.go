package book

import (
	"slices"
	"testing"
)

// After every command, the market must list the same open orders for a session as the naive market,
// the simple reference implementation.
func TestOpenOrders(t *testing.T) {
	for seed := range uint64(8) {
		o := newOracle(t, seed)
		o.naive.flow = &happened{times: map[string]int{}}
		for range 3000 {
			if _, err := o.step(); err != nil {
				t.Fatal(err)
			}
			session := uint16(1 + o.flow.r.IntN(len(o.market.sessions.All)-1))
			var got, want []uint64
			for _, slot := range o.market.ordersOf(nil, session) {
				got = append(got, o.market.orders.At(slot).ID)
			}
			for _, order := range o.naive.orders {
				if order.Session == session {
					want = append(want, order.id)
				}
			}
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d: session %d has the open orders %d, not %d", seed, session, want, got)
			}
		}
	}
}
