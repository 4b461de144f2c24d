package clientid

import (
	"fmt"
	"testing"
)

// A client sends many requests about two ended orders in the previous table of ids, which Seal has
// set aside. Their order ids fall into the same hash chain. Each request copies its order's final
// state (an Outcome), but the chain must keep only one Outcome for each order.
func TestRequestsAboutOldOrdersMakeNoChainLonger(t *testing.T) {
	const requests = indexedFrom + 1000
	orders := [2]int{7, 7 + searchedOutcomes}
	s := NewStore(requests, new(Store))
	for _, order := range orders {
		endOrders(&s, order, 1)
	}
	s.Seal(1, 0, 0)
	for n := range requests {
		named, own := idOf(fmt.Sprint(orders[n%2])), idOf(fmt.Sprint("request ", n))
		_, over := s.Lead(1, &named)
		s.AddOver(s.Look(1, &own), over)
	}
	now := s.present
	for i, order := range orders {
		if newest := &now.outcomes[requests-1+i]; s.OfOrder(uint64(order)) != newest {
			t.Errorf("order %d has not its newest outcome", order)
		}
	}
	x, length := &now.byOrder, 0
	for at := x.heads[orders[0]]; at != 0; at = x.older[at] {
		length++
	}
	if length != len(orders) {
		t.Errorf("a search for a third order reads %d outcomes, want %d", length, len(orders))
	}
}
