package book

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// After a day with many client order ids, the market keeps that day's whole table of ids. The day's
// orders can be found for up to seven days, as long as the later days together have few ids. When
// the next day with many ids ends, the market forgets all earlier days.
func TestLargeDaysTakeTurnsWithTheirTables(t *testing.T) {
	const large = 70_000
	s, play := afterResets(t, 2)
	s.limits.ClientIDs = 4 * large
	s.m = restored(t, s.limits, s.m)
	trade := func(day, orders int) {
		for i := range orders {
			c := s.command(strings.Fields(fmt.Sprintf("A enter d%d-%d buy %d@1000 ioc", day, i, day)))
			s.m.Apply(&c, nil)
		}
		if needs := s.m.NewDayNeedsSpare(); needs != (day == 1) {
			t.Errorf("day %d needs another table: %v", day, needs)
		}
		play(fmt.Sprintf("new-day NEXT%d", day))
	}
	known := func(want ...bool) {
		t.Helper()
		for _, m := range []*Market{restored(t, s.limits, s.m), s.m} {
			s.m = m
			for i, known := range want {
				if e := play(fmt.Sprintf("A status - d%d-7", i+1))[0]; known != (e.OrderID != 0 && e.Qty == int64(i+1)) {
					t.Errorf("day %d of %d: %s", i+1, len(want), s.event(&e))
				}
			}
		}
	}
	trade(1, large)
	trade(2, 10)
	known(true, true)
	trade(3, large)
	known(false, false, true)
	trade(4, large)
	known(false, false, false, true)
}

func TestYesterdaysSealedIDsStayKnown(t *testing.T) {
	s, play := afterResets(t, 2)
	play("A enter a buy 3@1000; A enter b buy 1@1000 ioc")
	s.apply(Command{Kind: SealIDs})
	play("A replace c a 4@1000; new-day DAY2")
	s.m = restored(t, s.limits, s.m)
	for id, qty := range map[string]int64{"a": 4, "b": 1, "c": 4} {
		if e := play("A status - " + id)[0]; e.OrderID == 0 || e.Qty != qty {
			t.Errorf("%s: %s", id, s.event(&e))
		}
	}
}

func TestDetailsGoWhenNoReportCanHaveThem(t *testing.T) {
	s, play := afterResets(t, 2)
	number := play("A enter a buy 3@1000 ioc stp=both")[0].Details()
	leave := s.command([]string{"A", "disconnect"})
	leave.Confirm(Receipt{From: 1, To: 3})
	s.apply(leave)
	for day := range 12 {
		play(fmt.Sprintf("new-day NEXT%d", day))
	}
	if _, kept := s.m.Details().Get(number); !kept {
		t.Error("the details of a report that can be asked for are gone")
	}
	play("new-day LAST reset")
	if _, kept := s.m.Details().Get(number); kept {
		t.Error("the details outlive the reset")
	}
}

func TestOlderDetailsAreBounded(t *testing.T) {
	const each = 1 << 15
	table, fields := newDetailsTable(1<<20), make([]byte, each)
	for range maxOlderDetailsBytes/each + 10 {
		table.add(fields)
	}
	table.beginDay()
	table.endDay(table.beginDay(), 0)
	if _, kept := table.Get(10); kept {
		t.Error("details beyond the bound are kept")
	}
	if _, kept := table.Get(11); !kept {
		t.Error("details within the bound are gone")
	}
}

// The stored snapshot has a session that waits for its first Logon after a reset, undelivered
// reports, and the ids of a past day. Run the test with KEEP_RESETS=1 to write the file again.
func TestReadsStoredResets(t *testing.T) {
	const file = "testdata/v11/resets"
	s, play := afterResets(t, 2)
	if os.Getenv("KEEP_RESETS") != "" {
		play("A enter a buy 3@1000 stp=both; B enter b sell 1@1000; A disconnect; new-day DAY2 reset")
		play("B logon; B enter c buy 2@1000 gtc; B disconnect; new-day DAY3")
		if err := os.WriteFile(file, s.m.AppendSnapshot(nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(file)
	if err == nil {
		s.m, err = RestoreMarket(s.limits, stored)
	}
	if err != nil {
		t.Fatal(err)
	}
	if e := play("A logon seq=3")[0]; e.Code != '5' || e.OutSeq != 0 {
		t.Errorf("old numbers get %s", s.event(&e))
	}
	events := play("A logon")
	if len(events) != 3 || events[1].Original().Kind != Filled || events[1].Flags != PossResend ||
		events[2].Original().Reason != DayEnded || events[2].Flags != 0 {
		t.Errorf("new numbers get %+v", events)
	}
	e := play("A status - a")[0]
	if d, _ := s.m.Details().Get(e.Details()); e.Cum != 1 || e.Ended() != DayEnded || d.SelfTrade != CancelBoth {
		t.Errorf("the status is %s", s.event(&e))
	}
}

// A client that resends yesterday's order must get that order's status, even if the tick size, lot
// size or decimals have changed. An order with a different price or quantity is treated as a new
// order.
func TestARepeatedOrderIsKnownUnderOtherTerms(t *testing.T) {
	change := func(op Op, d Decimals, tick, lot int64) InstrumentChange {
		return InstrumentChange{InstrumentSpec{Name: "ABC", Decimals: d, Tick: tick, Lot: lot}, op}
	}
	relisted := []InstrumentChange{change(OpRemove, 0, 0, 0), change(OpPut, MakeDecimals(2, 1), 1, 1)}
	for i, c := range []struct {
		changes    []InstrumentChange
		qty, price int64 // the resent order in the new lots and ticks, or 0 where a gateway cannot convert it
		reason     Reason
		want       EventKind
	}{
		{[]InstrumentChange{change(OpPut, 0, 500, 1)}, 7, 0, PriceOffTick, Told},
		{[]InstrumentChange{change(OpPut, 0, 500, 10)}, 0, 0, PriceOffTick, Told},
		{[]InstrumentChange{change(OpPut, 0, 500, 1)}, 8, 0, PriceOffTick, Rejected},
		{[]InstrumentChange{change(OpPut, 0, 200, 1)}, 7, 0, PriceOffTick, Rejected},
		{relisted, 70, 1002, NoReason, Told},
		{relisted, 7, 1002, NoReason, Accepted},
	} {
		s, play := afterResets(t, 2)
		s.apply(Command{Kind: RaiseBehaviour, Code: KnownBehaviour()})
		play("A enter a buy 7@1002 ioc; new-day DAY2")
		for _, change := range c.changes {
			parts, _ := s.m.AppendRecord(nil, change, 0)
			for _, part := range parts {
				s.apply(part)
			}
		}
		again := s.command(strings.Fields("A enter a buy 7@1002 ioc possresend"))
		again.Instrument, _ = s.m.InstrumentBySymbol("ABC")
		again.Qty, again.Price, again.Reason = c.qty, c.price, c.reason
		if e := s.m.Apply(&again, nil)[0]; e.Kind != c.want {
			t.Errorf("case %d: %s", i, s.event(&e))
		}
	}
}

// playAtNewest is like afterResets, but at the newest cluster version.
func playAtNewest(t *testing.T) (*story, func(lines string) []Event) {
	s, play := afterResets(t, 2)
	s.apply(Command{Kind: RaiseBehaviour, Code: KnownBehaviour()})
	return s, play
}

func cancelTrade(s *story, r TradeCancel) {
	parts, _ := s.m.AppendRecord(nil, r, 0)
	for _, part := range parts {
		s.apply(part)
	}
}

// The status of an ended order includes its trade cancels and corrections for as long as the market
// knows the order.
func TestPastOrdersKeepTheirTradeCancels(t *testing.T) {
	s, play := playAtNewest(t)
	play("B enter s sell 20@1000; A enter a buy 10@1000; A enter b buy 10@1005")
	cancelTrade(s, TradeCancel{Match: 1})
	cancelTrade(s, TradeCancel{Match: 2, Qty: 4, Price: 100_200})
	for day := range 7 {
		play(fmt.Sprintf("new-day NEXT%d", day))
		s.m = restored(t, s.limits, s.m)
		for id, want := range map[string][2]int64{"a": {0, 0}, "b": {4, 4008}} {
			e := play("A status - " + id)[0]
			if e.OrderID == 0 || e.Qty != want[0] || e.Cum != want[0] || e.Notional != want[1] {
				t.Errorf("after %d days: %s", day+1, s.event(&e))
			}
		}
	}
	play("new-day LAST")
	if !s.m.venue.trades.EarlierSection().Empty {
		t.Error("the adjustments outlive their orders")
	}
}

// The status of an ended order includes a trade cancel even if the order's final state has already
// moved to disk.
func TestRecalledOrdersHaveTheirTradeCancels(t *testing.T) {
	s, play := playAtNewest(t)
	play("B enter s sell 10@1000; A enter a buy 10@1000")
	status := s.command(strings.Fields("A status - a"))
	_, over := s.m.lookUpClientID(status.Session, &status.OrigID)
	stored := *over
	s.apply(Command{Kind: SealIDs})
	s.apply(Command{Kind: ForgetIDs, InSeq: s.m.Sealed().Mark()})
	if s.m.ids.OfOrder(stored.ID) != nil {
		t.Fatal("the outcome is still in memory")
	}
	cancelTrade(s, TradeCancel{Match: 1, Qty: 4})
	var e Event
	s.m.venue.aboutEnded(&e, &stored)
	if e.Qty != 4 || e.Cum != 4 || e.Notional != 4000 {
		t.Errorf("the status is %s", s.event(&e))
	}
}

// A resent order of yesterday is not entered again, even if the exchange has lowered its quantity.
func TestARepeatedOrderIsKnownAfterItWasResized(t *testing.T) {
	for name, lines := range map[string]string{
		"trade cancel":        "A enter a buy 10@1000; B enter s sell 4@1000",
		"resting self-trade":  "A enter a buy 10@1000; A enter s sell 4@1000 stp=decrement",
		"incoming self-trade": "A enter s sell 4@1000; A enter a buy 10@1000 stp=decrement",
	} {
		for _, seals := range []bool{false, true} {
			s, play := playAtNewest(t)
			play(lines)
			if name == "trade cancel" {
				cancelTrade(s, TradeCancel{Match: 1})
			}
			if seals {
				s.apply(Command{Kind: SealIDs})
			}
			s.m = restored(t, s.limits, s.m)
			play("A cancel c a; new-day DAY2")
			s.m = restored(t, s.limits, s.m)
			if e := play("A enter a buy 10@1000 possresend")[0]; e.Kind != Told || e.Qty != 6 {
				t.Errorf("%s, sealed %v: %s", name, seals, s.event(&e))
			}
		}
	}
}
