package book

import (
	"fmt"
	"testing"
)

// A firm logs on, enters an order and disconnects, faster than its orders are cancelled. So one of
// its cancels on disconnect is always in progress. The auction must still take place.
func TestDisconnectsDoNotHoldAnAuction(t *testing.T) {
	for _, end := range []string{"phase ABC continuous", "leader 500"} {
		// In this version, even the cancel of one order scans all books, and so takes many Ticks.
		c := &cell{story: venueStoryUnder(t, IsolationVersion, 64, 2)}
		c.trade(100)
		c.do("list DEF tick=1 lot=1", "rules ABC call_seconds=5", "halt ABC", "resume ABC", "B enter x sell 9@100")
		for i := range 6 {
			c.other(fmt.Sprint("buy 1@", 90+i))
		}
		c.other("buy 2@100")
		c.do("A enter gone buy 5@100")
		pieces := sizes{piece: 2, look: 1, end: 1}
		for round := 0; c.fills() == ""; round++ {
			if round == 100 {
				t.Fatalf("%s: there is no auction: %+v", end, c.m.PhaseStatus(1))
			}
			c.m.sweeps.sizes = pieces
			c.do(fmt.Sprintf("A enter a%d buy 1@50 DEF", round), "A disconnect", "A cancel-session", "A logon")
			if round == 0 {
				c.do(end)
			}
			c.do("tick", "tick", "tick", "tick", "tick", "tick", "tick", "tick")
			if c.m.Unfinished() == 0 {
				t.Fatalf("%s: no cancel is under way in round %d", end, round)
			}
			c.m = restored(t, c.limits, c.m)
		}
		if c.fills() != "2@100" {
			t.Errorf("%s: %s", end, c.fills())
		}
	}
}
