package book

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"exchange/book/internal/levels"
	"exchange/internal/testnet"
)

// alikeRequest returns a random line of a story in which long levels of all-or-none orders arise.
func alikeRequest(r *rand.Rand, n, prices int) string {
	session, price := "A", 10+r.IntN(prices)
	if r.IntN(12) == 0 {
		session = oneOf(r, "B", "C")
	}
	earlier := fmt.Sprint("o", max(n-1-r.IntN(60), 0))
	switch kind := r.IntN(100); {
	case kind < 55:
		return fmt.Sprintf("%s enter o%d sell %d@%d ABC aon", session, n, 6+r.IntN(6), price)
	case kind < 57:
		return fmt.Sprintf("%s enter o%d sell %d@%d ABC aon %s", session, n, 1+r.IntN(9), price,
			oneOf(r, "", "stp=newest", "stp=oldest", fmt.Sprint("gtd=", n+40)))
	case kind < 78:
		return fmt.Sprintf("%s enter o%d buy %d@%d ABC %s", oneOf(r, "A", "B", "C"), n, 1+r.IntN(3), 9+r.IntN(prices+2),
			oneOf(r, "", "aon", "aon", "ioc", "fok", "hidden", "stp=decrement", fmt.Sprint("gtd=", n+9)))
	case kind < 82:
		return fmt.Sprintf("%s reduce %s %d", session, earlier, 1+r.IntN(6))
	case kind < 92:
		return fmt.Sprintf("%s cancel c%d %s", session, n, earlier)
	case kind < 93 && r.IntN(4) == 0:
		return fmt.Sprintf("%s mass-cancel m%d session", oneOf(r, "A", "B", "C"), n)
	}
	return "tick"
}

// A market that passes whole levels must have the events, the budget and the charges of a market
// that examines each order.
func TestPassingAlikeOrdersChangesNoResult(t *testing.T) {
	passed := 0
	for seed := range uint64(testnet.Share(200)) {
		r := rand.New(rand.NewPCG(seed, 125))
		s := sharesStory(t)
		each := restored(t, s.limits, s.m)
		sizes := workSizes{command: 4 + r.IntN(200), saved: 200 + r.IntN(400), fill: 8, look: 1, atOnce: 20, retry: 1 + r.IntN(60)}
		s.m.shares.alike, s.m.shares.charged = 1+r.IntN(8), 1+r.IntN(400)
		s.m.work.workSizes, s.m.work.left = sizes, 0
		each.shares, each.work = s.m.shares, s.m.work
		each.shares.alike = endless
		prices, mirror := oneOf(r, 1, 2, 6, 40), r.IntN(2) == 0
		for n := range 600 {
			line := alikeRequest(r, n, prices)
			c := s.command(strings.Fields(line))
			if mirror && c.Kind == Enter {
				c.Side, c.Price = 1-c.Side, 100-c.Price
			}
			s.now += 1 + int64(r.IntN(40)/39)*retryPause
			c.Time = s.now
			if c.Expire != 0 {
				c.Expire += s.now - int64(n)
			}
			same := c
			if !slices.Equal(s.m.Apply(&c, nil), each.Apply(&same, nil)) || s.m.work != each.work {
				t.Fatalf("seed %d, %s: the events or the budgets differ: %+v and %+v", seed, line, s.m.work, each.work)
			}
			if n%10 == 0 && s.m.Hash() != each.Hash() {
				t.Fatalf("seed %d, up to %s: the states differ", seed, line)
			}
			if s.m.matching.alike != [2]alikeOrders{} {
				passed++
			}
		}
	}
	if passed < testnet.Share(200)*20 {
		t.Errorf("orders were known to be alike after only %d commands", passed)
	}
}

// The test damages all orders but the first, so that an order which is examined trades.
func TestAnOrderIsNotComparedWithEachAllOrNoneOrderOfItsFirm(t *testing.T) {
	s := sharesStory(t)
	s.many(250, "A enter a# sell 3@10 ABC aon; C enter c# sell 4@1# ABC aon")
	s.many(1, "A enter first buy 1@9000 ABC aon")
	s.ticks(1)
	first := s.m.orders.First(&s.m.orders.Of(1)[levels.AllOrNones+Sell])
	for slot := s.m.orders.After(first); slot != 0; slot = s.m.orders.After(slot) {
		s.m.order(slot).Open = 1
	}
	s.many(1, "A enter second buy 1@9000 ABC aon")
	s.ticks(1)
	if s.m.Trades() != 0 {
		t.Error("the market has examined the orders behind the first")
	}
}

func TestNoPieceIsPutOffUntilRequestsAreRejected(t *testing.T) {
	s := sharesStory(t)
	s.many(1, "A enter s sell 1000@9 ABC show=1; A enter b buy 1000@9 ABC")
	s.many(19, "C enter o# buy 1@5 ABC")
	if !s.m.OnlyWaiting([]uint16{1}) {
		t.Error("the piece may not wait behind 19 of 80 requests")
	}
	s.many(1, "C enter last buy 1@5 ABC")
	if s.m.OnlyWaiting([]uint16{1}) {
		t.Error("the piece may wait behind 20 of 80 requests")
	}
}

// The first order is being matched, and the others wait for it.
func TestNoImmediateOrderTradesAfterItsMassCancel(t *testing.T) {
	for _, order := range []string{"600@9 ABC ioc", "600@market ABC"} {
		s := sharesStory(t)
		s.many(1, "B enter s sell 1000@9 ABC show=1; A enter b buy "+order+"; A enter waits buy 300@9 ABC fok; "+
			"A enter rests buy 1@9 ABC; A mass-cancel own session")
		before := s.m.Trades()
		s.many(200, "tick")
		if before >= 600 || s.m.Trades() != before || s.m.Resting() != 1 {
			t.Errorf("%s: %d trades before the answer, %d in the end; %d orders are open", order, before,
				s.m.Trades(), s.m.Resting())
		}
	}
}

// A market maker that pulls its quotes must not thereby lift the deferral of its large order.
func TestAMassCancelOfOtherOrdersKeepsADeferral(t *testing.T) {
	for _, c := range []struct{ order, massCancel string }{
		{"A enter b buy 600@9 ABC ioc", "A mass-cancel own session XYZ"},
		{"A enter b buy 600@9 ABC", "A mass-cancel own session XYZ"},
		{"A enter b buy 600@9 ABC", "A mass-cancel own session ABC sell"},
	} {
		s := sharesStory(t)
		s.many(1, "B enter s sell 1000@9 ABC show=1; "+c.order+"; "+c.massCancel)
		if !s.m.OnlyWaiting([]uint16{1}) {
			t.Errorf("%+v: the piece may not wait", c)
		}
	}
}

// The order waits behind an earlier mass cancel, so its instrument is not busy yet.
func TestAMassCancelEndsAnImmediateOrderThatWaitsForAnother(t *testing.T) {
	s := sharesStory(t)
	s.many(2000, "A enter q# buy 1@5 XYZ")
	s.many(1, "B enter s sell 1000@9 ABC show=1; A mass-cancel own session XYZ; A enter b buy 1000@9 ABC ioc")
	if s.m.waiting.len != 1 || s.m.busy(1) {
		t.Fatal("the order does not wait for the mass cancel")
	}
	s.many(1, "A mass-cancel second session ABC")
	s.many(200, "tick")
	if s.m.Trades() != 0 || s.m.Unfinished() != 0 {
		t.Errorf("%d trades; unfinished: %d", s.m.Trades(), s.m.Unfinished())
	}
}
