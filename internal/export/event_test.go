package export

import (
	"math"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

func TestAnOrderKeepsItsAccountAndIDsOverDays(t *testing.T) {
	got, _ := threeDays(t).orders(Selection{Day: AllDays, Participant: "FIRM1"},
		"feed_session event session account order_id client_order_id orig_client_order_id price quantity filled open filled_value")
	expect(t, got, `
DAY1 accepted ALICE ACC-7 1 a1 - 20.05 500 0 500 0.00
DAY1 filled ALICE ACC-7 1 a1 - 20.05 500 100 400 2005.00
DAY1 replaced ALICE ACC-7 1 a2 a1 20.10 600 100 500 2005.00
DAY2 carried-over ALICE ACC-7 1 a2 - 20.10 600 100 500 2005.00
DAY2 filled ALICE ACC-7 1 a2 - 20.10 600 300 300 6025.00
DAY3 carried-over ALICE ACC-7 1 a2 - 20.10 600 300 300 6025.00
DAY3 filled ALICE ACC-7 1 a2 - 20.10 600 350 250 7030.00
DAY3 cancelled ALICE ACC-7 1 a3 a2 20.10 600 350 0 7030.00
DAY3 cancel-rejected ALICE ACC-7 1 a4 a2 20.10 600 350 0 7030.00`)
}

func TestARejectedRequestHasItsOrdersAccount(t *testing.T) {
	v := newVenue(t, t.TempDir())
	replace := func(id, orig book.ClientID) book.Command {
		return book.Command{Kind: book.Replace, ClientID: id, OrigID: orig, Qty: 20, Price: 1000}
	}
	v.send(alice, order(name("open"), book.Sell, abc, 10, 1000, book.Day), "1=OWN|54=5|")
	v.send(alice, order(name("bare"), book.Sell, abc, 10, 1000, book.Day))
	v.send(alice, order(name("ended"), book.Sell, abc, 10, 1000, book.ImmediateOrCancel), "1=PAST|")
	v.send(olga, order(ouchID(1, 'T', "", "ACME"), book.Sell, abc, 10, 1000, book.Day))
	v.decide(book.Command{Kind: book.TradingAction, Instrument: abc, Code: 'H'})
	for _, orig := range []string{"open", "bare", "ended", "none"} {
		v.send(alice, replace(name(orig+"1"), name(orig)), "1=ASKED|")
		v.send(alice, replace(name(orig+"2"), name(orig)))
	}
	v.send(alice, book.Command{Kind: book.Cancel, ClientID: name("late"), OrigID: name("ended")}, "1=ASKED|")
	v.send(olga, replace(book.NumberID(2), book.NumberID(1)))
	got, _ := v.orders(Selection{}, "event client_order_id account side")
	expect(t, got, `
accepted open OWN sell_short
accepted bare - sell
accepted ended PAST sell
cancelled ended PAST sell
accepted 1 ACME sell_short
replace-rejected open1 OWN sell_short
replace-rejected open2 OWN sell_short
replace-rejected bare1 - sell
replace-rejected bare2 - sell
replace-rejected ended1 PAST sell
replace-rejected ended2 PAST sell
replace-rejected none1 ASKED -
replace-rejected none2 - -
cancel-rejected late PAST sell
replace-rejected 2 ACME sell_short`)
}

func TestShortSalesKeepTheirSide(t *testing.T) {
	v := newVenue(t, t.TempDir())
	v.send(alice, order(name("long"), book.Sell, 1, 10, 1000, book.Day))
	v.send(alice, order(name("exempt"), book.Sell, 1, 10, 1000, book.Day), "54=6|")
	v.send(olga, order(ouchID(1, 'T', "", "ACME"), book.Sell, 1, 10, 1000, book.Day))
	got, _ := v.orders(Selection{}, "client_order_id side")
	expect(t, got, `
long sell
exempt sell_short_exempt
1 sell_short`)
}

func TestEveryKindOfEventHasARow(t *testing.T) {
	v := newVenue(t, t.TempDir())
	with := func(c book.Command, change func(*book.Command)) book.Command {
		change(&c)
		return c
	}
	buy := func(id string) book.Command { return order(name(id), book.Buy, abc, 10, 1000, book.Day) }
	v.send(alice, with(buy("ice"), func(c *book.Command) { c.Display = 4 }))
	v.send(bob, with(buy("stop"), func(c *book.Command) { c.Type, c.StopPrice, c.Price = book.StopLimit, 1000, 900 }))
	v.send(olga, order(ouchID(1, 'S', "", ""), book.Sell, abc, 4, 1000, book.Day))
	v.send(alice, book.Command{Kind: book.Replace, ClientID: name("less"), OrigID: name("ice"), Qty: 8, Price: 1000})
	v.send(alice, book.Command{Kind: book.Replace, ClientID: name("r"), OrigID: name("none"), Instrument: abc, Qty: 8, Price: 1000})
	v.send(alice, book.Command{Kind: book.MassCancel, ClientID: name("all"), Code: 'S'})
	v.send(alice, book.Command{Kind: book.MassCancel, ClientID: name("all"), Code: 'S'})
	v.send(alice, book.Command{Kind: book.Status, OrigID: name("ice"), Code: 'H'})
	v.send(alice, with(buy("what"), func(c *book.Command) { c.Instrument, c.Reason, c.OrigID = 0, book.UnknownInstrument, name("@NO\xff") }))
	v.send(alice, with(buy("short"), func(c *book.Command) { c.Reason, c.OrigID = book.UnsupportedOrder, name("field 54=9") }))
	v.send(alice, with(buy("huge"), func(c *book.Command) { c.Price = math.MaxInt64 / 50 }))
	v.send(alice, with(buy("sum"), func(c *book.Command) { c.Instrument, c.Type, c.TIF = xyz, book.Budget, book.FillOrKill }))
	v.send(alice, with(buy("gtd"), func(c *book.Command) {
		c.TIF, c.Expire, c.Conditions = book.GoodTillDate, v.now.Add(2*time.Second).UnixNano(), book.Hidden
	}))
	v.send(olga, order(ouchID(2, 'B', "", ""), book.Buy, xyz, 1, 1000, book.Day))
	v.decide(book.Command{Kind: book.TradingAction, Instrument: xyz, Code: 'H'})
	v.send(olga, book.Command{Kind: book.Replace, ClientID: book.NumberID(3), OrigID: book.NumberID(2), Qty: 200, Price: 5000})
	v.newDay("DAY2")
	got, _ := v.orders(Selection{Day: "DAY1"}, "event symbol session order_id client_order_id side type price quantity open reason")
	expect(t, got, `
accepted ABC ALICE 1 ice buy limit 10.00 10 10 -
accepted ABC BOB 2 stop buy stop-limit 9.00 10 10 -
accepted ABC OLGA 3 1 sell limit 10.00 4 4 -
filled ABC ALICE 1 ice buy limit 10.00 10 6 -
filled ABC OLGA 3 1 sell limit 10.00 4 0 -
refreshed ABC ALICE 1 ice buy limit 10.00 10 6 -
triggered ABC BOB 2 stop buy stop-limit 9.00 10 10 -
rested ABC BOB 2 stop buy stop-limit 9.00 10 10 -
reduced ABC ALICE 1 less buy limit 10.00 8 4 -
replace-rejected ABC ALICE - r - - - - - unknown order
cancelled ABC ALICE 1 less buy limit 10.00 8 0 cancelled on request
mass-cancelled - ALICE - all - - - - - orders cancelled: 1
request-rejected - ALICE - all - - - - - duplicate ClOrdID
rejected '@NO\xff ALICE - what buy limit 0.10 10 - unknown instrument
rejected ABC ALICE - short - limit 10.00 10 - unsupported order characteristic: field 54=9
rejected ABC ALICE - huge buy limit - 10 - price out of range
accepted XYZ ALICE 4 sum buy budget - 1000 1000 -
cancelled XYZ ALICE 4 sum buy budget - 1000 0 fill or kill
accepted ABC ALICE 5 gtd buy limit 10.00 10 10 -
rested ABC ALICE 5 gtd buy limit 10.00 10 10 -
expired ABC ALICE 5 gtd buy limit 10.00 10 0 expired
accepted XYZ OLGA 6 2 buy limit 0.50 100 100 -
replace-rejected XYZ OLGA 6 3 buy limit 0.50 100 100 instrument is halted
expired ABC BOB 2 stop buy stop-limit 9.00 10 0 day ended
expired XYZ OLGA 6 2 buy limit 0.50 100 0 day ended`)
	terms, _ := v.orders(Selection{Day: "DAY1"}, "event client_order_id stop_price budget display_quantity conditions expires")
	for _, want := range []string{
		"accepted ice - - 4 - -", "accepted stop 10.00 - - - -", "accepted sum - 50.00 - - -",
		"accepted gtd - - - hidden 2021-03-01T14:30:14.000000000Z",
	} {
		if !strings.Contains(terms, want+"\n") {
			t.Errorf("%q is not in\n%s", want, terms)
		}
	}
}

func TestEachRowHasItsOwnerAndNoFactIsWrittenTwice(t *testing.T) {
	v := randomDays(t)
	got, events := v.orders(Selection{Day: AllDays}, "order_id session")
	owners := map[string]string{}
	for line := range strings.Lines(got) {
		order, session, _ := strings.Cut(strings.TrimSpace(line), " ")
		if known := owners[order]; session == "-" || session == "COPY" || order != "-" && known != "" && known != session {
			t.Fatalf("order %s of %s has a row of session %s", order, known, session)
		}
		owners[order] = session
	}
	_, totals := feedTrades(t, v)
	trades := totals["DAY1"].Trades + totals["DAY2"].Trades + totals["DAY3"].Trades
	if k := events.Kinds; k[accepted] != int64(v.market.Orders()) || k[filled] != 2*trades || k[carriedOver] == 0 {
		t.Errorf("%v; the market had %d orders and %d trades", k, v.market.Orders(), trades)
	}
}

// A request that has waited for its turn is answered in the command of a piece.
func TestRejectsAtTheirTurnKeepTheirKind(t *testing.T) {
	v := newVenue(t, t.TempDir())
	iceberg := order(name("ice"), book.Sell, abc, 1000, 1000, book.Day)
	iceberg.Display = 1
	v.send(alice, iceberg)
	v.send(olga, order(ouchID(1, 'B', "", ""), book.Buy, abc, 1, 900, book.Day))
	v.send(alice, order(name("large"), book.Buy, abc, 1000, 1000, book.Day))
	v.send(bob, order(name("b"), book.Buy, abc, 1, 900, book.Day))
	v.send(olga, order(ouchID(2, 'B', "", ""), book.Buy, abc, 1, 900, book.Day))
	v.send(olga, book.Command{Kind: book.Replace, ClientID: book.NumberID(3), OrigID: book.NumberID(1), Qty: 2, Price: 90000})
	v.decide(book.Command{Kind: book.TradingAction, Instrument: abc, Code: 'H'}, book.Command{Kind: book.Tick})
	v.newDay("DAY2")
	got, _ := v.orders(Selection{Day: "DAY1"}, "event symbol session client_order_id reason")
	if want := `
rejected ABC BOB b instrument is halted
rejected ABC OLGA 2 instrument is halted
replace-rejected ABC OLGA 3 instrument is halted
`; !strings.Contains(got, want) {
		t.Errorf("the last rows are\n%s", got[max(len(got)-500, 0):])
	}
}

func TestRowsOfCancelRequestsHaveTheAccount(t *testing.T) {
	v := newVenue(t, t.TempDir())
	var key book.APIKeyChange
	key.ID, key.Participant, key.Settings = "k", "FIRM2", "{}"
	commands, err := v.market.AppendRecord(nil, key, 2)
	must(t, err)
	v.decide(commands...)
	web := uint16(v.market.NumSessions())
	enter := order(name("a"), book.Buy, abc, 1, 900, book.Day)
	enter.SetAccount(name("ann"))
	pull := book.Command{Kind: book.MassCancel, Code: book.CancelOfSession}
	pull.SetAccount(name("ann"))
	v.send(web, enter)
	v.send(web, book.Command{Kind: book.Cancel, OrigID: name("a"), Instrument: xyz})
	v.send(web, pull)
	v.send(web, book.Command{Kind: book.Cancel, OrigID: name("a")})
	v.send(alice, pull)
	got, _ := v.orders(Selection{Day: "DAY1"}, "event symbol order_id account")
	expect(t, got, `
accepted ABC 1 ann
cancel-rejected ABC 1 ann
cancelled ABC 1 ann
mass-cancelled - - ann
cancel-rejected ABC 1 ann
mass-cancelled - - ann`)
}

func TestAnAccountSelectsRows(t *testing.T) {
	v := newVenue(t, t.TempDir())
	v.send(alice, order(name("a1"), book.Sell, abc, 1, 1000, book.Day), "1=ann|")
	v.send(alice, order(name("a2"), book.Sell, abc, 1, 1000, book.Day), "1=eve|")
	v.send(bob, order(name("b"), book.Buy, abc, 2, 1000, book.Day), "1=eve|")
	got, _ := v.trades(Selection{Account: "eve"}, "trade_id")
	expect(t, got, "1\n2")
	got, _ = v.trades(Selection{Participant: "FIRM1", Account: "eve"}, "trade_id")
	expect(t, got, "2")
	got, _ = v.orders(Selection{Account: "ann"}, "event client_order_id")
	expect(t, got, "accepted a1\nfilled a1")
}

func TestAnOrderForAnAmountHasItsFunds(t *testing.T) {
	v := newVenue(t, t.TempDir())
	key, err := v.market.AppendRecord(nil, book.APIKeyChange{APIKey: book.APIKey{ID: "k", Participant: "FIRM2", Settings: "{}"}}, 2)
	must(t, err)
	v.decide(key...)
	v.send(alice, order(name("a"), book.Sell, abc, 100, 1000, book.Day))
	for _, funds := range []uint64{9_9900, 123_4500} {
		c := order(name("w"), book.Buy, abc, 0, 0, book.ImmediateOrCancel)
		c.Type = book.MarketOrder
		c.SetFunds(funds)
		v.send(uint16(v.market.NumSessions()), c)
	}
	got, _ := v.orders(Selection{}, "event client_order_id quantity funds")
	expect(t, got, `
accepted a 100 -
rejected w - 9.99
accepted w 12 123.45
filled a 100 -
filled w 12 123.45`)
}
