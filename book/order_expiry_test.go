package book

import (
	"math"
	"testing"
)

// NextDue returns the earliest expiry time, and a Tick at that time ends the order.
func TestNextDue(t *testing.T) {
	m, _ := openMarket(t, oracleLimits, 1, 1)
	enter := func(id string, expire int64) {
		m.Apply(&Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: m.Session(1).NextIn, Instrument: 1, Price: 10, Qty: 1, TIF: GoodTillDate, Expire: expire, ClientID: name(id)}, nil)
	}
	if due := m.NextDue(); due != math.MaxInt64 {
		t.Fatalf("nothing expires, and %d is due", due)
	}
	enter("late", 3000)
	enter("early", 2000)
	for _, want := range []struct {
		due int64
		id  string
	}{{2000, "early"}, {3000, "late"}} {
		if due := m.NextDue(); due != want.due {
			t.Fatalf("%d is due, want %d", due, want.due)
		}
		if events := m.Apply(&Command{Kind: Tick, Time: want.due - 1}, nil); len(events) != 0 {
			t.Fatalf("one nanosecond early: %+v", events)
		}
		events := m.Apply(&Command{Kind: Tick, Time: want.due}, nil)
		if len(events) != 1 || events[0].Reason != Expired || events[0].ClientID != name(want.id) || events[0].Time != want.due {
			t.Fatalf("%s is due: %+v", want.id, events)
		}
	}
	if due := m.NextDue(); due != math.MaxInt64 {
		t.Fatalf("all have expired, and %d is due", due)
	}
}
