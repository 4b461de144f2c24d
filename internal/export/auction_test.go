package export

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
)

func (v *venue) record(r book.Record) {
	parts, err := v.market.AppendRecord(nil, r, 1)
	must(v.t, err)
	v.decide(parts...)
}

func (v *venue) phase(p book.TradingPhase) {
	v.decide(book.Command{Kind: book.SetPhase, Instrument: abc, Code: byte(p)})
}

// auctionDay has both auctions, a refusal by a limit, a cancelled and a corrected trade.
func auctionDay(t *testing.T) *venue {
	v := newVenue(t, t.TempDir())
	v.record(book.InstrumentRules{Name: "ABC", InstrumentLimits: book.InstrumentLimits{MaxValue: 50_000_0000}})
	v.phase(book.PhaseOpeningCall)
	v.send(alice, order(name("open"), book.Buy, abc, 150, 2000, book.OnOpen))
	v.send(bob, order(name("b1"), book.Sell, abc, 300, 2000, book.Day))
	v.send(bob, order(name("large"), book.Sell, abc, 3000, 2000, book.Day))
	v.send(alice, order(name("close"), book.Buy, abc, 70, 2010, book.OnClose))
	v.phase(book.PhaseContinuous)
	v.send(olga, order(ouchID(1, 'B', "", ""), book.Buy, abc, 100, 2005, book.Day))
	v.record(book.TradeCancel{Match: 1})
	v.record(book.TradeCancel{Match: 3, Price: 20_0500, Qty: 80})
	v.phase(book.PhaseClosingCall)
	v.phase(book.PhaseClosed)
	return v
}

func TestTotalsAreTheCorrectedStatistics(t *testing.T) {
	v := auctionDay(t)
	got, trades := v.trades(Selection{}, "event trade_id corrects auction aggressor price quantity value buy_participant sell_participant")
	expect(t, got, `
trade 1 - opening - 20.00 150 3000.00 FIRM1 FIRM2
trade 3 - - buy 20.00 100 2000.00 FIRM3 FIRM2
cancel 1 - - - 20.00 -150 -3000.00 FIRM1 FIRM2
cancel 3 - - - 20.00 -100 -2000.00 FIRM3 FIRM2
correction 5 3 - - 20.05 80 1604.00 FIRM3 FIRM2
trade 6 - closing - 20.10 50 1005.00 FIRM1 FIRM2`)
	s := v.market.Statistics(abc)
	expect(t, fmt.Sprint(trades.Totals, trades.Cancels, trades.Rows()),
		fmt.Sprintf("{ %d %d %s} 2 6", s.Trades, s.Volume, new(event).valueText(int64(s.NotionalLo)*100)))
	_, trades = v.trades(Selection{Participant: "FIRM1"}, "")
	expect(t, fmt.Sprint(trades.Totals), "{ 1 50 1005.00}")
}

func TestOrdersOfADayWithAuctions(t *testing.T) {
	v := auctionDay(t)
	got, _ := v.orders(Selection{Participant: "FIRM1"}, "event client_order_id time_in_force quantity filled open liquidity reason")
	expect(t, got, `
accepted open on-open 150 0 150 - -
accepted close on-close 70 0 70 - -
filled open on-open 150 150 0 auction -
trade-cancelled open on-open - 0 0 - -
rested close on-close 70 0 70 - -
filled close on-close 70 50 20 auction -
cancelled close on-close 70 50 0 - not filled in the auction`)
	got, _ = v.orders(Selection{Participant: "FIRM2"}, "reason")
	if want := "value is above the instrument's max_value of 50000.00"; !strings.Contains(got, want) {
		t.Errorf("%q is not among\n%s", want, got)
	}
	lives, err := v.query(Selection{}).Records().Life(t.Context(), 4)
	must(t, err)
	var words strings.Builder
	must(t, lives.Tell(&words))
	expect(t, words.String(), `
Order 4 of FIRM3, session OLGA
  day DAY1
    2021-03-01 09:30:05.000000  accepted as 1: buy 100 ABC at 20.05, limit, for the day
    2021-03-01 09:30:05.000000  bought 100 at 20.00 in trade 3, as taker; 100 filled, 0 open
    2021-03-01 09:30:05.000000  trade 3 of 100 at 20.00 was cancelled by the exchange; 0 filled, 0 open
    2021-03-01 09:30:05.000000  bought 80 at 20.05 in trade 5, as a correction; 80 filled, 0 open
  It is filled: 80 of 80 traded, for 1604.00.

Times are in America/New_York.`)
}

func TestASumMayBeNegative(t *testing.T) {
	var s sum
	s.add(5)
	s.add(-12)
	expect(t, s.decimal(1).String(), "-0.7")
}
