package export

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/marketdata/itch"
)

func TestTradesNameBothSidesOnEveryDay(t *testing.T) {
	v, all := threeDays(t), Selection{Day: AllDays}
	got, trades := v.trades(all, "time feed_session trade_id symbol price quantity value aggressor")
	expect(t, got, `
2021-03-01T14:30:02.000000000Z DAY1 1 ABC 20.05 100 2005.00 sell
2021-03-01T14:30:05.000000000Z DAY1 2 XYZ 10.0005 200 2000.10 buy
2021-03-02T14:30:01.000000000Z DAY2 3 ABC 20.10 200 4020.00 sell
2021-03-03T14:30:01.000000000Z DAY3 4 ABC 20.10 50 1005.00 sell`)
	expect(t, fmt.Sprint(trades.Totals, trades.Symbols, trades.FeedSessions, trades.Missing, trades.Open),
		"{ 4 550 9030.10} [{ABC 3 350 7030.00} {XYZ 1 200 2000.10}] [DAY1 DAY2 DAY3] [] true")
	const party = "_participant _session _account _order_id _client_order_id _ouch_cl_ord_id _details"
	got, _ = v.trades(all, strings.ReplaceAll(" "+party, " _", " buy_"))
	expect(t, got, `
FIRM1 ALICE ACC-7 1 a1 - 528=A
FIRM3 OLGA ACME 4 1 mine Side=B|Capacity=A
FIRM1 ALICE ACC-7 1 a2 - 528=A
FIRM1 ALICE ACC-7 1 a2 - 528=A`)
	got, _ = v.trades(all, strings.ReplaceAll(" "+party, " _", " sell_"))
	expect(t, got, `
FIRM2 BOB - 2 '=b1 - -
FIRM2 BOB - 3 same - -
FIRM3 OLGA - 5 1 - Side=T|Capacity=A
FIRM2 BOB - 6 same - -`)
	// This replay begins at a snapshot, long after the order was entered.
	got, _ = v.trades(Selection{Day: "DAY3"}, "buy_account buy_order_id buy_client_order_id")
	expect(t, got, "ACC-7 1 a2")
}

func TestIDsAfterARestoreAreThoseThatClientsSaw(t *testing.T) {
	v := newVenue(t, t.TempDir())
	v.send(alice, order(name("a"), book.Buy, abc, 2, 1000, book.Day))
	v.send(bob, order(name("b"), book.Sell, abc, 1, 1000, book.Day))
	history := time.Date(2026, 12, 28, 9, 31, 12, 345_000_001, time.UTC)
	v.decide(book.Command{Kind: book.Tick, Code: 'H', InSeq: uint64(history.UnixNano())})
	v.send(bob, order(name("c"), book.Sell, abc, 1, 1000, book.Day))
	got, trades := v.trades(Selection{}, "feed_session buy_exec_id sell_exec_id")
	served := trades.FeedSessions[len(trades.FeedSessions)-1]
	last := v.market.Index()
	expect(t, got, fmt.Sprintf("DAY1 %[1]d-1-3 %[1]d-2-3\n%[2]s %[3]d-1-4-dnw9exc882td %[3]d-2-5-dnw9exc882td", last-2, served, last))
	if _, byServedID := v.trades(Selection{Day: served}, ""); len(served) != 10 || byServedID.Trades != 2 {
		t.Errorf("the day %s has %d trades", served, byServedID.Trades)
	}
}

// randomDays trades in every way for three days.
func randomDays(t *testing.T) *venue {
	v, random := newVenue(t, t.TempDir()), rand.New(rand.NewPCG(1, 2))
	for n := 1; n <= 6000; n++ {
		session, id := uint16(1+random.IntN(3)), name(fmt.Sprint("n", n))
		if session == olga {
			id = ouchID(uint32(n), 'B', "", "")
		}
		c := order(id, book.Side(random.IntN(2)), uint16(1+random.IntN(2)), 1+random.Int64N(500), 990+random.Int64N(21), book.Day)
		switch kind := random.IntN(12); {
		case kind == 0:
			c.Display = 1 + c.Qty/4
		case kind == 1:
			c.Conditions = book.Hidden
		case kind == 2:
			c.Conditions = book.AllOrNone
		case kind == 3:
			c.Type, c.StopPrice = book.StopLimit, 990+random.Int64N(21)
		case kind == 4:
			c.SelfTrade = book.SelfTrade(1 + random.IntN(4))
		case kind == 5:
			c.TIF = book.GoodTillCancel
		case kind < 9 && session != olga:
			c = book.Command{Kind: book.Replace, ClientID: id, OrigID: name(fmt.Sprint("n", n-random.IntN(20))), Qty: c.Qty, Price: c.Price}
		}
		v.send(session, c)
		if n%2000 == 0 && n < 6000 {
			v.newDay(fmt.Sprint("DAY", 1+n/2000))
		} else if n%700 == 0 {
			v.snapshot()
		}
	}
	return v
}

// feedTrades reads each session's feed as a subscriber does: the price of an execution is that of
// the order in its own book.
func feedTrades(t *testing.T, v *venue) (lines map[string]string, totals map[string]Totals) {
	lines, totals = map[string]string{}, map[string]Totals{}
	sums := map[string][3]int64{}
	session, prices, symbols := "DAY1", map[uint64]uint32{}, map[uint16]string{}
	for i := range v.events {
		e := &v.events[i]
		if e.FeedSeq == 0 {
			continue
		}
		var info itch.InstrumentInfo
		if e.Instrument != 0 {
			in := v.market.Instrument(e.Instrument)
			info = itch.InstrumentInfo{Symbol: itch.MakeSymbol(in.Symbol), Tick: in.Tick, Lot: in.Lot}
		} else if e.ClientID[0] != 0 {
			session = strings.TrimRight(string(e.ClientID[:]), "\x00")
		}
		var m itch.Message
		must(t, itch.Decode(itch.AppendEvent(nil, e, info), &m))
		switch m.Type {
		case 'R':
			symbols[m.Locate] = m.Stock.String()
		case 'A':
			prices[m.Ref] = m.Price
		case 'U':
			prices[m.NewRef] = m.Price
		case 'E', 'P':
			if m.Type == 'E' {
				m.Price = prices[m.Ref]
			}
			lines[session] += fmt.Sprintln(e.FeedSeq, m.Match, symbols[m.Locate], new(event).priceText(int64(m.Price)), m.Shares)
			n := sums[session]
			n = [3]int64{n[0] + 1, n[1] + int64(m.Shares), n[2] + int64(m.Shares)*int64(m.Price)}
			sums[session], totals[session] = n, Totals{"", n[0], json.Number(fmt.Sprint(n[1])), new(event).valueText(n[2])}
		}
	}
	return lines, totals
}

func TestTradesAndTotalsEqualTheFeeds(t *testing.T) {
	v := randomDays(t)
	lines, totals := feedTrades(t, v)
	for _, day := range []string{"DAY1", "DAY2", "DAY3"} {
		got, trades := v.trades(Selection{Day: day}, "feed_seq trade_id symbol price quantity")
		if got != lines[day] || trades.Totals != totals[day] || trades.Trades < 500 || len(trades.Missing) > 0 {
			t.Errorf("%s: %v, missing %q; the feed has %v, equal rows: %t", day, trades.Totals, trades.Missing, totals[day], got == lines[day])
		}
	}
}

func TestASumDoesNotOverflow(t *testing.T) {
	var s sum
	for range 3 {
		s.add(math.MaxInt64)
	}
	expect(t, s.decimal(4).String(), "2767011611056432.7421")
}
