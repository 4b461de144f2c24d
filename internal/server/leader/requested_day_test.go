package leader

import (
	"testing"

	"exchange/book"
	"exchange/internal/admin"
)

// request gives the leader an operator's command.
func (a *alone) request(t *testing.T, c book.Command) {
	t.Helper()
	if err := a.Propose(func(*book.Market) ([]book.Command, error) { return []book.Command{c}, nil }); err != nil {
		t.Fatal(err)
	}
}

// holdsClientsUntil fails if a client's command could be proposed before a day has opened.
func (a *alone) holdsClientsUntil(t *testing.T, day string) {
	t.Helper()
	a.await(t, "the day begins", func() bool {
		begun := a.market.FeedSession() == day && !a.market.Opening()
		if !begun && a.Ready() && a.Queued() == 0 && !a.AwaitsDay(a.market) {
			t.Fatalf("an order is taken in the phase %c, with %d open orders", a.market.Phase(), a.market.Resting())
		}
		return begun
	})
	if a.AwaitsDay(a.market) {
		t.Error("orders wait in the new day")
	}
}

func TestClientsWaitDuringARequestedRollover(t *testing.T) {
	a := withOrders(t)
	a.request(t, admin.ScheduledDay("NEXTDAY"))
	a.holdsClientsUntil(t, "NEXTDAY")
}

func TestClientsWaitForARolloverThatTheLastLeaderBegan(t *testing.T) {
	a := withOrders(t)
	a.apply(admin.NewDay("NEXTDAY", false))
	if a.market.NextDay() == "" {
		t.Fatal("the day has changed with one command")
	}
	a.Begin()
	a.holdsClientsUntil(t, "NEXTDAY")
}

// The auction has to wait for other orders to expire, and must not lose its orders meanwhile.
func TestAClosingAuctionComesBeforeARequestedEndOfTheDay(t *testing.T) {
	for _, c := range []book.Command{admin.ScheduledDay("NEXTDAY"), {Kind: book.SystemEvent, Code: book.EndOfMarketHours}} {
		a := newAlone(func(l *book.Limits) { l.Orders, l.ClientIDs = 4000, 4000 })
		a.await(t, "the market opens", a.Ready)
		a.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseClosingCall)})
		a.enter(1, book.Command{Side: book.Buy, TIF: book.OnClose, Price: 1000, Qty: 1})
		a.enter(2, book.Command{Side: book.Sell, Price: 1000, Qty: 1})
		for range 500 {
			a.enter(1, book.Command{Side: book.Buy, TIF: book.GoodTillDate, Expire: a.now + 5, Price: 900, Qty: 1})
		}
		a.now += 5
		a.apply(book.Command{Kind: book.Tick})
		if a.market.Unfinished() == 0 {
			t.Fatal("all orders have expired at once")
		}
		a.request(t, c)
		if c.Kind == book.NewDay {
			a.holdsClientsUntil(t, "NEXTDAY")
		} else {
			a.await(t, "the day ends", func() bool { return a.market.Phase() == book.EndOfMessages })
		}
		if a.market.Trades() != 1 {
			t.Errorf("%v: %d trades", c.Kind, a.market.Trades())
		}
	}
}
