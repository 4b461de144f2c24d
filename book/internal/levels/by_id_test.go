package levels

import (
	"fmt"
	"testing"
)

// However many orders are open, the first searches by order id must not have to add more than
// indexedFrom orders to the index.
func TestNoSearchIndexesALargeBook(t *testing.T) {
	for _, orders := range []int{indexedFrom - 1, 3 * indexedFrom} {
		s := NewStore(orders, 0, 0, new(Store))
		slots := map[uint64]uint32{}
		enter := func(id uint64) {
			name := name(fmt.Sprint(id))
			slot, o := s.Take(uint16(1+id%2), &name)
			s.SetID(slot, o, o.Session, id)
			slots[id] = slot
		}
		for id := range uint64(orders) {
			enter(id + 1)
			if id%100 == 0 {
				s.Release(slots[id+1])
				slots[id+1] = 0
			}
		}
		unindexed := 0
		for _, slot := range slots {
			if slot != 0 && s.byID.next[slot] == 0 {
				unindexed++
			}
		}
		if unindexed > indexedFrom {
			t.Errorf("%d orders: the first searches have to index %d", orders, unindexed)
		}
		for id, want := range slots {
			if own, other := s.FindID(uint16(1+id%2), id), s.FindID(uint16(2-id%2), id); own != want || other != 0 {
				t.Fatalf("%d orders: order %d is in slot %d, for another session in %d, want %d", orders, id, own, other, want)
			}
		}
	}
}
