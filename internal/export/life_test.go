package export

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

func (v *venue) tell(s Selection, id string) (string, []string) {
	v.t.Helper()
	lives, err := v.query(s).Lives(v.t.Context(), id)
	must(v.t, err)
	var words strings.Builder
	must(v.t, lives.Tell(&words))
	return words.String(), lives.Missing
}

func TestEachIDOfAnOrderTellsItsWholeLife(t *testing.T) {
	v := threeDays(t)
	for _, ask := range []struct{ id, day string }{{"a1", AllDays}, {"a2", AllDays}, {"a4", AllDays}, {"a1", "DAY1"}, {"a2", "DAY2"}, {"1", "today"}} {
		words, missing := v.tell(Selection{Day: ask.day}, ask.id)
		expect(t, words+strings.Join(missing, "\n"), `
Order 1 of FIRM1, session ALICE, account ACC-7
  day DAY1
    2021-03-01 09:30:01.000000  accepted as a1: buy 500 ABC at 20.05, limit, good till cancelled
    2021-03-01 09:30:02.000000  bought 100 at 20.05 in trade 1, as maker; 100 filled, 400 open
    2021-03-01 09:30:03.000000  replaced by a2, at the back of the queue: buy 600 ABC at 20.10, limit, good till cancelled; 500 open
  day DAY2
    2021-03-01 17:00:00.000000  carried over into the new day: 500 at 20.10
    2021-03-02 09:30:01.000000  bought 200 at 20.10 in trade 3, as maker; 300 filled, 300 open
  day DAY3
    2021-03-02 17:00:00.000000  carried over into the new day: 300 at 20.10
    2021-03-03 09:30:01.000000  bought 50 at 20.10 in trade 4, as maker; 350 filled, 250 open
    2021-03-03 09:30:02.000000  cancelled on request a3; 250 did not trade
    2021-03-03 09:30:03.000000  request a4 to cancel a2 was rejected (too late to cancel)
  It is cancelled: 350 of 600 traded, for 7030.00.

Times are in America/New_York.`)
	}
}

func TestAnIDMayNameSeveralOrders(t *testing.T) {
	v := threeDays(t)
	for id, want := range map[string]string{"same": "3 6", "mine": "4", "1": "1 4 5", `\x3db1`: "2"} {
		words, _ := v.tell(Selection{Day: AllDays}, id)
		var orders []string
		for line := range strings.Lines(words) {
			if strings.HasPrefix(line, "Order ") {
				orders = append(orders, strings.Fields(line)[1])
			}
		}
		expect(t, strings.Join(orders, " "), want)
	}
	if _, err := v.query(Selection{Day: AllDays}).Lives(t.Context(), "min"); !errors.As(err, new(*NotFoundError)) {
		t.Errorf("a part of an id: %v", err)
	}
}

func TestTheExchangesIDAloneNamesOneOrder(t *testing.T) {
	v := threeDays(t)
	all, err := Open(v.source())
	must(t, err)
	for order, want := range map[uint64]string{1: "1 9 [DAY1 DAY2 DAY3] []", 3: "1 3 [DAY1 DAY2] []", 6: "1 2 [DAY2 DAY3] []"} {
		lives, err := all.Life(t.Context(), order)
		must(t, err)
		expect(t, fmt.Sprint(len(lives.lives), len(lives.lives[0].events), lives.FeedSessions, lives.Missing), want)
	}
	if _, err := all.Life(t.Context(), 7); !errors.As(err, new(*NotFoundError)) {
		t.Errorf("an id that was not given: %v", err)
	}
}

func TestRejectedAndOpenOrdersAreToldWithinBounds(t *testing.T) {
	v := newVenue(t, t.TempDir())
	for range mostLives + 1 {
		v.send(bob, order(name("again\x1b"), book.Buy, abc, 5, 1000, book.Day))
	}
	words, missing := v.tell(Selection{}, "again\x1b")
	for _, want := range []string{
		fmt.Sprint(mostLives, " orders or requests have this id"), "more than 200 orders have this id",
		"It was still open at 2021-03-01 09:33:21.000000, with 5: 0 of 5 traded.",
		`Request again\x1b of FIRM2, session BOB`, "rejected (duplicate ClOrdID): buy 5 ABC at 10.00, limit, for the day",
	} {
		if !strings.Contains(words+strings.Join(missing, "\n"), want) {
			t.Errorf("%q is not in %.700s\nand %q", want, words, missing)
		}
	}
}

func TestALifeWithoutItsBeginningSaysSo(t *testing.T) {
	v := threeDays(t)
	v.damage("ACC-7")
	words, missing := v.tell(Selection{Day: "today"}, "a3")
	if !strings.Contains(words, "(its beginning is missing)") || !strings.Contains(words, "account ACC-7") ||
		!strings.Contains(strings.Join(missing, "\n"), "the beginning of order 1 is missing") {
		t.Errorf("%s%q", words, missing)
	}
}

func TestALifeHasTheTradeCancelsAfterTheSelectedTime(t *testing.T) {
	v := newVenue(t, t.TempDir())
	v.send(alice, order(name("a1"), book.Buy, abc, 10, 2000, book.Day))
	v.send(bob, order(name("b1"), book.Sell, abc, 10, 2000, book.Day))
	v.now = v.now.Add(15 * time.Hour) // the trading day goes on after midnight
	v.record(book.TradeCancel{Match: 1, Price: 20_0000, Qty: 4})
	for _, s := range []Selection{{To: "2021-03-01T10:00"}, {Day: "2021-03-01"}, {}} {
		words, missing := v.tell(s, "a1")
		if !strings.Contains(words, "It is filled: 4 of 4 traded, for 80.00.") || len(missing) > 0 {
			t.Errorf("%+v: %s%q", s, words, missing)
		}
	}
}

func TestALifeTellsAChangeOfAccount(t *testing.T) {
	v := newVenue(t, t.TempDir())
	replace := func(id, old string, lots int64) book.Command {
		return book.Command{Kind: book.Replace, ClientID: name(id), OrigID: name(old), Qty: lots, Price: 2000}
	}
	v.send(alice, order(name("a1"), book.Buy, abc, 10, 2000, book.Day), "1=OLD|")
	v.send(alice, replace("a2", "a1", 10), "1=NEW|")
	v.send(alice, replace("a3", "a2", 20))
	v.send(alice, replace("a4", "a3", 30), "1=OLD|")
	words, _ := v.tell(Selection{}, "a1")
	var accounts []string
	for line := range strings.Lines(words) {
		if _, account, changes := strings.Cut(line, "; its account is now "); changes {
			accounts = append(accounts, strings.TrimSpace(account))
		}
	}
	expect(t, strings.Join(accounts, " "), "NEW OLD")
}
