package book

import (
	"fmt"
	"testing"
)

// The first participant gets half of the table of open orders, however many sessions it has. The
// next participant gets half of the rest, and so on. So no participant can fill the table alone.
// The shares are the same after a restore from a snapshot.
func TestOneParticipantLeavesPlacesForOthers(t *testing.T) {
	const places = 1000
	l := Limits{Orders: places, ClientIDs: 10_000, PriceNodes: 2000, Instruments: 1, Participants: 3, Sessions: 4}
	m := InitialMarket(l)
	out := m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion}, nil)
	for _, c := range openingCommands(1, 4) {
		out = m.Apply(&c, out[:0])
	}
	ids := 0
	enter := func(session uint16) Reason {
		ids++
		s := m.Session(session)
		c := Command{Kind: Enter, Session: session, Epoch: s.Epoch, InSeq: s.NextIn, Instrument: 1, Price: 1 + int64(ids%50), Qty: 1, ClientID: name(fmt.Sprint("o", ids))}
		out = m.Apply(&c, out[:0])
		return out[0].Reason
	}
	for _, of := range []struct {
		session uint16
		gets    int
	}{{1, 500}, {2, 0}, {3, 250}, {4, 125}, {1, 0}} {
		got := 0
		for enter(of.session) == NoReason {
			got++
		}
		if why := enter(of.session); got != of.gets || why != ShareOfOrdersFull {
			t.Errorf("session %d gets %d places, then %q; want %d", of.session, got, why, of.gets)
		}
		m = restored(t, l, m)
	}
}
