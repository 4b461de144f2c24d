package book

import (
	"fmt"
	"testing"
)

// One trade may move all trailing stops of an instrument, so the number of such stops is limited
// for each participant. Stops in another instrument do not count, and neither does a cancelled
// stop. The limit still holds after the market is restored from a snapshot.
func TestShareOfTrailingStops(t *testing.T) {
	l := Limits{Orders: 2 * mostTrailing, ClientIDs: 8 * mostTrailing, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4}
	m, _ := openMarket(t, l, 3, 4)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion, ClientID: name("DAY1")}, nil)
	ask := func(session uint16, c Command) Event {
		s := m.Session(session)
		c.Session, c.Epoch, c.InSeq = session, s.Epoch, s.NextIn
		return append(m.Apply(&c, nil), Event{})[0]
	}
	id := 0
	enter := func(session, instrument uint16) Event {
		id++
		return ask(session, Command{Kind: Enter, Type: TrailingStop, Side: Sell, Instrument: instrument, StopPrice: 100, Trail: 10, Qty: 1,
			ClientID: name(fmt.Sprint("id-", id))})
	}
	for n := range mostTrailing / 2 {
		if e := enter(1, 1); e.Kind != Accepted {
			t.Fatalf("order %d: %q", n+1, e.Reason)
		}
	}
	full := func(what string) {
		t.Helper()
		if e := enter(1, 1); e.Reason != ShareOfTrailingFull {
			t.Errorf("%s: %v %q", what, e.Kind, e.Reason)
		}
	}
	full("one more than the share")
	m = restored(t, l, m)
	full("after a restart")
	for _, other := range [...][2]uint16{{1, 2}, {3, 1}} {
		if e := enter(other[0], other[1]); e.Kind != Accepted {
			t.Errorf("session %d in instrument %d: %q", other[0], other[1], e.Reason)
		}
	}
	// Cancelled stops no longer count against the firm's share.
	for _, cancelled := range []string{"id-1", "id-2"} {
		ask(1, Command{Kind: Cancel, OrigID: name(cancelled), ClientID: name("c" + cancelled)})
	}
	if e := enter(1, 1); e.Kind != Accepted {
		t.Errorf("with a place given back: %q", e.Reason)
	}
}
