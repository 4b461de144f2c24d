package book

import (
	"bytes"
	"testing"

	"exchange/book/internal/state"
)

// HashUnless returns the same hashes as Hash and BookHash. It asks its stop function regularly, and
// gives up as soon as that returns true.
func TestHashUnless(t *testing.T) {
	m := tradedMarket(t)
	asked := 0
	whole, books, ok := m.HashUnless(func() bool {
		asked++
		return false
	})
	if !ok || whole != m.Hash() || books != m.BookHash() {
		t.Errorf("%x %x %v, not %x %x", whole, books, ok, m.Hash(), m.BookHash())
	}
	if orders := m.Resting(); asked < 2*orders/state.ReadAtOnce {
		t.Errorf("asked %d times in two readings of %d orders", asked, orders)
	}
	for _, last := range []int{0, 1, asked / 2, asked - 1} {
		n := 0
		if _, _, ok := m.HashUnless(func() bool {
			n++
			return n > last
		}); ok || n != last+1 {
			t.Fatalf("it goes on after it was stopped: asked %d times", n)
		}
	}
}

func TestCopyUnless(t *testing.T) {
	m := tradedMarket(t)
	asked := 0
	c, ok := m.CopyUnless(func() bool {
		asked++
		return false
	})
	if want := m.AppendSnapshot(nil); !ok || !bytes.Equal(c.Snapshot(), want) || !bytes.Equal(c.Snapshot(), want) {
		t.Error("the copy is not the snapshot")
	}
	if things := m.Resting() + m.ids.Noted() + (m.ids.SnapshotBytes()-8*m.ids.Noted())/64; asked < things/state.ReadAtOnce {
		t.Errorf("asked %d times for %d orders, ids and outcomes", asked, things)
	}
	for _, last := range []int{0, 1, asked / 2, asked - 1} {
		n := 0
		if _, ok := m.CopyUnless(func() bool {
			n++
			return n > last
		}); ok || n > last+3 {
			t.Fatalf("it goes on after it was stopped: asked %d times, %d wanted", n, last+1)
		}
	}
}

func TestEachResting(t *testing.T) {
	m := tradedMarket(t)
	for number := 1; number <= m.NumInstruments(); number++ {
		for _, side := range []Side{Buy, Sell} {
			all, n := m.RestingOrders(uint16(number), side, nil), 0
			if !m.EachResting(uint16(number), side, func(o RestingOrder) bool {
				n++
				return o == all[n-1]
			}) || n != len(all) {
				t.Errorf("order %d of %d is another", n, len(all))
			}
			n = 0
			if len(all) > 1 && (m.EachResting(uint16(number), side, func(RestingOrder) bool {
				n++
				return false
			}) || n != 1) {
				t.Errorf("it goes on after the first: %d", n)
			}
		}
	}
}

// tradedMarket returns a market that has applied a flow of 30,000 commands.
func tradedMarket(t *testing.T) *Market {
	m, commands := recorded(t, 3, 30_000, 0)
	var events []Event
	for i := range commands {
		events = m.Apply(&commands[i], events[:0])
	}
	return m
}
