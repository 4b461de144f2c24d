package book

import (
	"fmt"
	"testing"
)

// TestOneSessionLeavesIDsForOthers checks that one session gets half of the day's client order ids,
// and the next session half of the rest. A session that has used its share can still cancel, and
// gets a new share on the next day. Snapshots must preserve the shares.
func TestOneSessionLeavesIDsForOthers(t *testing.T) {
	l := Limits{Orders: 100, ClientIDs: 1000, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4}
	m, _ := openMarket(t, l, 3, 4)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: knownBehaviour, ClientID: name("DAY1")}, nil)
	ask := func(session uint16, c Command) Event {
		s := m.Session(session)
		c.Session, c.Epoch, c.InSeq = session, s.Epoch, s.NextIn
		return append(m.Apply(&c, nil), Event{})[0]
	}
	id := 0
	enter := func(session uint16, tif TimeInForce) Event {
		id++
		return ask(session, Command{Kind: Enter, Instrument: 1, Price: 100, Qty: 1, TIF: tif, ClientID: name(fmt.Sprint("id-", id))})
	}
	uses := func(session uint16) (orders int) {
		for {
			e := enter(session, ImmediateOrCancel)
			if e.Kind == Rejected {
				if e.Reason != ShareOfIDsFull {
					t.Fatalf("session %d is refused order %d because %q", session, orders+1, e.Reason)
				}
				return orders
			}
			orders++
			if orders%50 == 0 {
				m = restored(t, l, m)
			}
		}
	}
	if e := enter(1, GoodTillCancel); e.Kind != Accepted {
		t.Fatal(e)
	}
	open := name(fmt.Sprint("id-", id))
	for range 40 { // session messages must not count against the share
		ask(1, Command{Kind: SessionMessage})
	}
	for session, want := range []int{1: 499, 0, 250, 125} { // sessions 1 and 2 belong to one participant
		if session == 0 {
			continue
		}
		if got := uses(uint16(session)); got != want {
			t.Errorf("session %d enters %d orders, should be %d", session, got, want)
		}
	}
	if e := ask(1, Command{Kind: Cancel, OrigID: open, ClientID: name("cancels")}); e.Kind != Cancelled {
		t.Errorf("who has used its share cannot cancel: %v, %q", e.Kind, e.Reason)
	}
	m.Apply(&Command{Kind: NewDay, ClientID: name("DAY2")}, nil)
	if got := uses(1); got != 500 {
		t.Errorf("on the next day the first session enters %d orders", got)
	}
}
