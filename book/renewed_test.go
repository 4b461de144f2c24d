package book

import "testing"

// A market that reuses the memory of an old market behaves like a new market, whatever the old
// market contained.
func TestRenewed(t *testing.T) {
	l := Limits{Orders: 1 << 15, ClientIDs: 1 << 18, PriceNodes: 1 << 15, Instruments: 4, Participants: 4, Sessions: 8}
	old, n := openMarket(t, l, 3, 4)
	play := func(m *Market, seed uint64) {
		f := newFlow(seed, n)
		for range 5000 {
			c := f.command()
			n.apply(&c)
			m.Apply(&c, nil)
		}
	}
	play(old, 1)
	again := old.Renewed()
	if again.orders.At(0) != old.orders.At(0) {
		t.Fatal("it has other memory")
	}
	fresh, naive := openMarket(t, l, 3, 4)
	for _, c := range openingCommands(3, 4) {
		again.Apply(&c, nil)
	}
	again.details.limit = fresh.details.limit
	for f := newFlow(2, naive); naive.index < 5000; {
		c := f.command()
		want := naive.apply(&c)
		if got := again.Apply(&c, nil); len(got) != len(want) {
			t.Fatalf("command %d: %d events, should be %d", naive.index, len(got), len(want))
		}
		fresh.Apply(&c, nil)
	}
	if again.Hash() != fresh.Hash() || again.Resting() == 0 {
		t.Fatalf("%d orders rest; the hash is %x, of a new one %x", again.Resting(), again.Hash(), fresh.Hash())
	}
	if err := again.check(); err != nil {
		t.Fatal(err)
	}
}
