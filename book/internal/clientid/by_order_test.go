package clientid

import (
	"fmt"
	"slices"
	"testing"
	"unsafe"

	"exchange/book/internal/state"
	"exchange/book/internal/table"
)

// endOrders adds count orders to the store, and ends each one. Their order ids and client order ids
// count up from first.
func endOrders(s *Store, first, count int) {
	for n := first; n < first+count; n++ {
		id := idOf(fmt.Sprint(n))
		number := s.AddOrder(s.Look(1, &id))
		*s.End(number) = Outcome{ID: uint64(n), Number: number}
		s.Ended()
	}
}

func TestNoSearchIndexesALargeDay(t *testing.T) {
	const orders = 3*indexedFrom + 100
	check := func(when string, s *Store, first int) {
		if behind := len(s.present.outcomes) - s.present.byOrder.next; behind > indexedAtOnce {
			t.Errorf("%s: a search has to index %d outcomes", when, behind)
		}
		for n := 1; n <= 2*orders; n++ {
			if r := s.OfOrder(uint64(n)); (r != nil) != (n >= first && n < first+orders) || r != nil && r.ID != uint64(n) {
				t.Fatalf("%s: order %d has the outcome %+v", when, n, r)
			}
		}
	}
	s, restored := NewStore(orders, new(Store)), NewStore(orders, new(Store))
	endOrders(&s, 1, orders)
	check("on the first day", &s, 1)

	c := state.Codec{Format: pastFormat}
	s.present.code(&c)
	c.Reading = true
	restored.present.code(&c)
	check("after a snapshot", &restored, 1)

	s.NewDay()
	endOrders(&s, orders+1, orders)
	check("on the next day", &s, orders+1)
}

// A full-size table of client order ids reserves gigabytes, so tables must be reused. The test runs
// several days with so many ids that each day needs such a table. Three tables must be enough:
// today's, yesterday's and a spare.
func TestLargeDaysGoOnWithThreeTables(t *testing.T) {
	const size = smallDays + 10
	s, past, tables := NewStore(size, new(Store)), new(Past), map[*Table]bool{}
	for day := range uint64(5) {
		if s.NeedsSpare() {
			s.Spare(NewTable(size, nil))
		}
		tables[s.present] = true
		s.Seal(day+1, 0, 0)
		s.Forget(day + 1)
		tables[s.present] = true
		endOrders(&s, 1, smallDays+1)
		s.EndDay(past, 0)
		s.NewDay()
	}
	if len(tables) != 3 {
		t.Errorf("five days have used %d tables", len(tables))
	}
}

func TestBytesEndAtTheFirstNUL(t *testing.T) {
	for _, filler := range []byte{1, 'a', 0x80, 0xff} {
		for length := range Len + 1 {
			var id ID
			for i := range id {
				if i != length {
					id[i] = filler
				}
			}
			if got := len(Bytes(&id)); got != length {
				t.Errorf("%q has %d bytes, want %d", id, got, length)
			}
		}
	}
}

func TestALargeDayWritesOnlyToMemoryThatWasNamedAhead(t *testing.T) {
	const size, atOnce = 1 << 20, 5000
	s := NewStore(size, new(Store))
	s.Spare(NewTable(size, nil))
	var ahead table.Ahead // all memory that Store.Ahead has listed so far, since it lists each range only once
	for first := 1; first < 30*atOnce; first += atOnce {
		ahead = s.Ahead(ahead)
		if first == 1+20*atOnce {
			s.Seal(1, 0, 0)
		}
		endOrders(&s, first, atOnce)
		now := s.present
		written := []unsafe.Pointer{unsafe.Pointer(&now.blocks[now.used]), unsafe.Pointer(&now.nextBlock[now.used]),
			unsafe.Pointer(&now.leads[now.count]), unsafe.Pointer(&now.outcomes[len(now.outcomes)-1])}
		if x := &now.byOrder; x.next != 0 {
			written = append(written, unsafe.Pointer(&x.heads[first]), unsafe.Pointer(&x.older[x.next-1]))
		}
		for i, at := range written {
			if !slices.ContainsFunc(ahead, func(s table.Span) bool { return uintptr(at)-uintptr(s.At) < s.Bytes }) {
				t.Fatalf("from id %d on, table %d is written where nobody was ahead", first, i)
			}
		}
	}
}
