package book

import (
	"fmt"
	"slices"
	"testing"
	"unsafe"

	"exchange/internal/testnet"
)

// A new event may reuse the memory of an earlier event. No field of the earlier event may remain in
// it.
func TestEventsAreWrittenWhole(t *testing.T) {
	for seed := range testnet.Share(uint64(8)) {
		clean, commands := recorded(t, seed, 3000, 60)
		used, _ := recorded(t, seed, 0, 0)
		var dirty []Event
		for i := range commands {
			dirty = soil(slices.Grow(dirty[:0], 8))
			want := clean.Apply(&commands[i], nil)
			dirty = used.Apply(&commands[i], dirty)
			if !slices.Equal(dirty, want) {
				t.Fatalf("seed %d, command %d, %+v: %+v, and in empty memory %+v", seed, i, commands[i], dirty, want)
			}
		}
	}
}

// soil fills the whole capacity of an event slice with garbage, and returns the slice with length
// 0.
func soil(events []Event) []Event {
	whole := events[:cap(events)]
	bytes := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(whole))), len(whole)*int(unsafe.Sizeof(Event{})))
	for k := range bytes {
		bytes[k] = 0xa5
	}
	for k := range whole {
		whole[k].Resting = false // 0xa5 is not a valid value of a bool
	}
	return events[:0]
}

// An order's trade moves a trailing stop to a new price. The new price level takes the last free
// nodes of the price tree. The order's remainder then has no room to rest, and is cancelled.
func TestTrailingStopsTakeTheRoom(t *testing.T) {
	m, _ := openMarket(t, oracleLimits, 3, 4)
	seq := uint64(1)
	play := func(c Command) []Event {
		seq++
		c.Kind, c.Session, c.Epoch, c.InSeq, c.Instrument, c.ClientID = Enter, 1, 1, seq, 1, name(fmt.Sprint("o", seq))
		return m.Apply(&c, nil)
	}
	play(Command{Side: Sell, Price: 1000, Qty: 10})
	play(Command{Side: Buy, Price: 1000, Qty: 10})
	play(Command{Side: Sell, Price: 100_000, Qty: 5})
	// This order rests next to the previous one, so filling that order frees no nodes of the price
	// tree.
	play(Command{Side: Sell, Price: 100_001, Qty: 5})
	play(Command{Side: Sell, Type: Stop, StopPrice: 990, Qty: 5})
	play(Command{Side: Sell, Type: TrailingStop, Trail: 10, Qty: 5})
	for kept := oracleLimits.PriceNodes; ; kept-- { // leave just enough nodes for one more level
		m.orders.KeepNodes(kept)
		if m.orders.HasRoom() {
			break
		}
	}
	out := play(Command{Side: Buy, Price: 100_000, Qty: 10})
	if e := &out[len(out)-1]; len(out) != 4 || e.Kind != Cancelled || e.Reason != BookFull || e.Leaves != 0 || e.Cum != 5 {
		t.Errorf("%+v", out)
	}
	if id := name(fmt.Sprint("o", seq)); m.orders.Find(1, id.raw()) != 0 || m.Resting() != 3 || m.orders.Len() != 3 {
		t.Errorf("%d rest, in %d slots", m.Resting(), m.orders.Len())
	}
}
