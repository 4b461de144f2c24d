package book

import (
	"fmt"
	"testing"
)

// TestOneSessionLeavesIDsForOthers checks that one participant gets half of the day's client order
// ids, and the next participant half of the rest. A session that has used its share can still
// cancel, and gets a new share on the next day. Snapshots must preserve the shares.
func TestOneSessionLeavesIDsForOthers(t *testing.T) {
	l := Limits{Orders: 100, ClientIDs: 1000, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4}
	m, _ := openMarket(t, l, 3, 4)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion, ClientID: name("DAY1")}, nil)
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

// Open orders are carried into each new table of client order ids or of optional order fields
// (details), and take room there. A firm may use half of a table. If it keeps its orders open, it
// must not get half of the remaining room again in each new table.
func TestCarriedOrdersCountAgainstTheShare(t *testing.T) {
	const places = 128
	newDay := func(round int) Command { return Command{Kind: NewDay, ClientID: name(fmt.Sprint("DAY", round+2))} }
	seal := func(int) Command { return Command{Kind: SealIDs} }
	for _, test := range []struct {
		name  string
		ids   int
		renew func(round int) Command
	}{{"ids at a new day", places, newDay}, {"ids at a seal", places, seal}, {"details", 100 * places, newDay}} {
		t.Run(test.name, func(t *testing.T) {
			l := Limits{Orders: 8 * places, ClientIDs: test.ids, PriceNodes: 1000,
				Instruments: 3, Participants: 3, Sessions: 4}
			m, _ := openMarket(t, l, 3, 4)
			version := byte(NewestVersion)
			if test.name == "details" { // Later versions have no share of the details.
				version = TurnsVersion
			}
			m.Apply(&Command{Kind: RaiseBehaviour, Code: version, ClientID: name("DAY1")}, nil)
			id := int64(0)
			// This function enters icebergs until one is rejected or the given number is reached.
			// Their display sizes differ, so that each needs its own entry in the table of optional
			// order fields.
			uses := func(session uint16, tif TimeInForce, most int) (orders int) {
				for ; orders < most; orders++ {
					id++
					s := m.Session(session)
					c := Command{Kind: Enter, Session: session, Epoch: s.Epoch, InSeq: s.NextIn, Instrument: 1,
						Price: 100, Qty: 2 * id, Display: id, TIF: tif, ClientID: name(fmt.Sprint("id-", id))}
					if m.Apply(&c, nil)[0].Kind == Rejected {
						break
					}
				}
				return orders
			}
			for round := range 6 {
				m.details.limit = places // limits the table of optional order fields, also when ids are plentiful
				uses(1, GoodTillCancel, places)
				left := m.ids.Left()
				if !m.details.spills {
					left = min(left, m.details.left())
				}
				if left < places/2-2 {
					t.Fatalf("round %d: one firm leaves %d of %d places, want half", round, left, places)
				}
				renew := test.renew(round)
				m.Apply(&renew, nil)
				for m.Unfinished() != 0 {
					m.Apply(&Command{Kind: Tick}, nil)
				}
				m = restored(t, l, m)
			}
			if got := uses(3, Day, 10); got != 10 {
				t.Errorf("another firm enters %d orders, want 10", got)
			}
		})
	}
}
