package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// This file tests cases in which two rules interact, against expected values. table_test.go defines
// the type cell, a small market with one order under test, called x.

// fills lists the fills of the order x as quantity@price, followed by the reason if x was cancelled
// or rejected.
func (c *cell) fills() string {
	var all []string
	for _, e := range c.events {
		if e.Kind == Filled {
			all = append(all, fmt.Sprintf("%d@%d", e.LastQty, e.LastPrice))
		} else if e.Kind == Cancelled || e.Kind == Rejected {
			all = append(all, fmt.Sprint(e.Kind, ": ", e.Reason))
		}
	}
	return strings.Join(all, ", ")
}

// playLines executes script lines that are separated by "; ". The line "trade N" makes a trade at
// the price N. So does "sold N", with a seller whose limit allows any lower price. A line that
// begins with "buy" or "sell" is an order of the session B, and a line that begins with "x" enters
// the order under test. The market is restored from a snapshot after each line.
func (c *cell) playLines(lines string) *cell {
	for line := range strings.SplitSeq(lines, "; ") {
		switch word, rest, _ := strings.Cut(line, " "); word {
		case "trade":
			c.trade(c.number(rest))
		case "sold":
			c.other("buy 2@" + rest)
			c.other("sell 2@1")
		case "buy", "sell":
			c.other(line)
		case "x":
			c.do("A enter x " + rest)
		default:
			c.do(line)
		}
		c.m = restored(c.t, c.limits, c.m)
	}
	return c
}

func TestTheLastPrice(t *testing.T) {
	const priced = "put instrument ABC tick=1 reference=100; "
	for lines, want := range map[string]string{
		"trade 110; trade 120; cancel-trade 1 qty=1":                                "120: 100 120 100 120",
		"trade 110; trade 120; cancel-trade 1 price=90":                             "120: 90 120 90 120",
		"sold 110; cancel-trade 2 price=105":                                        "105: 100 105 100 105",
		"trade 110; cancel-trade 1 price=90; cancel-trade 3 price=95":               "110: 95 110 95 110",
		"trade 110; cancel-trade 1 price=90; cancel-trade 2":                        "90: 90 90 90 90",
		"trade 110; cancel-trade 1 price=90; new-day DAY2":                          "110: 0 0 0 110",
		"cancel-trade 1 price=90; cancel-trade 2":                                   "0: 0 0 0 0",
		priced + "put instrument ABC tick=1 reference=50":                           "50: 100 100 100 100",
		priced + "put instrument ABC tick=1 reference=50; new-day DAY2":             "50: 0 0 0 100",
		priced + "put instrument ABC tick=1 reference=50; cancel-trade 1 price=93":  "50: 93 93 93 93",
		priced + "put instrument ABC tick=1 reference=50; trade 52":                 "52: 100 100 52 52",
		priced + "put instrument ABC tick=1 reference=50; trade 52; cancel-trade 2": "50: 100 100 100 100",
		"remove instrument ABC; add instrument ABC tick=1 reference=5":              "5: 0 0 0 0",
	} {
		c := (&cell{story: venueStory(t, 64)}).playLines("sold 100; " + lines)
		number := c.instrument("ABC")
		d := c.m.Statistics(number)
		if got := fmt.Sprintf("%d: %d %d %d %d", c.m.Bands(number).Reference, d.Open, d.High, d.Low, d.Last); got != want {
			t.Errorf("%s: the reference, open, high, low and last are %s, want %s", lines, got, want)
		}
	}
}

func TestTrailingStopsForgetAWrongPrice(t *testing.T) {
	const stop = "x sell 5@market trail=10 gtc"
	for lines, want := range map[string]int64{
		stop + "; trade 200; cancel-trade 2":                                    90,
		stop + "; trade 105; trade 200; cancel-trade 3":                         95,
		stop + "; buy 2@200; sell 2@100; cancel-trade 2 price=102":              92,
		stop + "; sell 2@101; buy 2@110; cancel-trade 2 price=108":              98,
		"trade 200; " + stop + "; cancel-trade 2":                               90,
		"trade 120; trade 100; " + stop + "; trade 200; cancel-trade 4":         90,
		stop + " stop=97; trade 200; cancel-trade 2":                            97,
		stop + "; trade 105; trade 99; new-day DAY2; trade 200; cancel-trade 4": 95,
	} {
		if o, _ := newCell(t).playLines(lines).order(); o.StopPrice != want {
			t.Errorf("%s: the stop price is %d, want %d", lines, o.StopPrice, want)
		}
	}
}

func TestProtectionsHoldForEveryOrder(t *testing.T) {
	const (
		collar, value, day = "rules ABC collar=1000; ", "rules ABC max_value=1000; ", "limits FIRM max_day_value=1000; "
		call, auction      = "phase ABC opening; ", "; phase ABC continuous"
		open               = "limits FIRM max_open_value=1000; "
		calendar           = "calendar K opening_call=10 continuous=20 closing_call=30 close=40 every=50; rules ABC calendar=K; "
	)
	cancelled := func(why Reason) string { return fmt.Sprint(Cancelled, ": ", why) }
	rejected := func(why Reason) string { return fmt.Sprint(Rejected, ": ", why) }
	for _, test := range []struct{ lines, want string }{
		{collar + "buy 10@1; " + call + "x sell 10@market" + auction, cancelled(AuctionEnded)},
		{collar + "buy 10@1; buy 4@95; " + call + "x sell 10@market" + auction, "4@90, " + cancelled(AuctionEnded)},
		{collar + call + "sell 9@100; x buy 10@market" + auction, "9@100, " + cancelled(AuctionEnded)},
		{value + "sell 20@100; x buy 20@market stop=1", rejected(AboveMaxValue)},
		{value + "buy 10@100; buy 10@100; x sell 20@1 ioc", rejected(AboveMaxValue)},
		{value + "x sell 20@market budget=1 fok", rejected(AboveMaxValue)},
		{value + "sell 3@300; sell 3@300; x buy 6@market", "3@300, " + cancelled(AboveMaxValue)},
		{value + "sell 3@300; sell 3@300; x buy 6@market fok", cancelled(AboveMaxValue)},
		{value + "buy 5@200 hidden; x sell 8@100", "2@200, " + cancelled(AboveMaxValue)},
		{value + call + "buy 4@250; buy 4@250; buy 4@250; x sell 8@market" + auction, "4@250, " + cancelled(AboveMaxValue)},
		{day + "A enter y buy 6@99; x buy 6@99", rejected(AboveMaxDayValue)},
		{day + "A enter y buy 6@50; sell 9@200; x buy 5@market", "3@200, " + cancelled(AboveMaxDayValue)},
		{"limits FIRM max_open_value=1000; " + call + "A enter y sell 6@1; x sell 6@1", rejected(AboveMaxOpenValue)},
		{"limits FIRM max_open_value=1000; A enter y sell 6@1 stop=99; x sell 6@1 stop=99", rejected(AboveMaxOpenValue)},
		{open + "x sell 20@1 stop=1 trail=1; trade 101; trade 90", cancelled(AboveMaxOpenValue)},
		{open + "x sell 10@1 stop=1 trail=1; trade 101; trade 90; buy 10@100", "10@100"},
		{open + call + "x buy 10@best; sell 1@200" + auction, "1@200, " + cancelled(AboveMaxOpenValue)},
		{open + call + "x buy 6@best; sell 1@200" + auction + "; sell 5@200", "1@200, 5@200"},
		{"rules ABC dynamic_corridor=500; A enter y sell 3@market stop=99; x sell 3@market stop=98; buy 9@90; trade 98" + auction, "3@90"},
		{calendar + "leader 10; x buy 2@market on-open; halt ABC; leader 20; leader 30; resume ABC; sell 2@100; leader 40", cancelled(NoAuction)},
		{calendar + "leader 20; x buy 2@100 on-close; sell 2@100; leader 40", "2@100"},
		{"phase ABC closing; x buy 2@100 on-close; sell 2@100" + auction, cancelled(NoAuction)},
		{calendar + "leader 30; x sell 2@100; buy 3@market on-close; leader 40; new-day DAY2", "2@100"},
		{calendar + "leader 30; x sell 5@100; buy 6@market on-close; leader 40; leader 60; leader 60", "5@100"},
		{"x buy 2@99 gtc; exchange-cancel", cancelled(CancelledByExchange)},
	} {
		if got := newCell(t).playLines(test.lines).fills(); got != test.want {
			t.Errorf("%s:\n%s, want %s", test.lines, got, test.want)
		}
	}
}

func TestOrdersDoNotTradeAfterTheirEnd(t *testing.T) {
	for _, end := range []string{"expiry", "disconnect"} {
		for _, phase := range []string{"continuous", "opening"} {
			c := newCell(t)
			c.m.sweeps.sizes = sizes{piece: 1, end: 1}
			c.do("phase ABC " + phase)
			c.other("buy 1@99")
			for i := range 20 {
				c.do(fmt.Sprintf("A enter a%d buy 1@101 gtd=%d", i, 5*second))
			}
			if end == "expiry" {
				c.now = 5 * second
			} else {
				c.do("A disconnect", "A cancel-session")
			}
			c.do("B enter x sell 30@99")
			c.finish("phase ABC continuous")
			if c.fills() != "1@99" || c.m.Session(1).OpenOrders != 0 {
				t.Errorf("%s, %s: %s, and %d orders are left", end, phase, c.fills(), c.m.Session(1).OpenOrders)
			}
		}
	}
}

func TestAnOutageHoldsAnAuction(t *testing.T) {
	c := newCell(t).playLines("calendar K opening_call=10 continuous=20 closing_call=60 close=70 every=90; " +
		"rules ABC calendar=K; leader 10; x buy 2@100; sell 2@100")
	c.apply(HoldCalls(35 * second))
	c.playLines("leader 25; leader 34")
	if c.fills() != "" || c.m.PhaseStatus(1).EndsAt != 35*second {
		t.Errorf("%q; %+v", c.fills(), c.m.PhaseStatus(1))
	}
	c.playLines("leader 35")
	if c.fills() != "2@100" {
		t.Errorf("after the wait: %q", c.fills())
	}
}

// A subscriber that counts volume by Nasdaq's rules gets the correct volume after trades of an
// auction are cancelled or corrected.
func TestTheFeedHasTheVolumeThatStands(t *testing.T) {
	c, printed := newCell(t), map[uint64]int64{1: 2}
	for _, line := range []string{"phase ABC opening", "A enter a buy 100@100", "B enter b sell 70@100", "B enter h sell 30@100 hidden",
		"phase ABC continuous", "cancel-trade 2 qty=40", "cancel-trade 3", "cancel-trade 5"} {
		for _, e := range c.do(line) {
			switch e.Feed {
			case feedExecuted, feedTrade:
				printed[e.Match] = e.LastQty
			case feedCross:
				printed[e.Match] = e.Indication().Volume
			case feedBrokenTrade:
				delete(printed, e.Match)
			}
		}
		sum := int64(0)
		for _, qty := range printed {
			sum += qty
		}
		if want := int64(c.m.Statistics(1).Volume); sum != want {
			t.Errorf("after %s the reader has %d, want %d", line, sum, want)
		}
	}
	if left := c.m.Statistics(1).Volume; left != 2 {
		t.Errorf("%d are left", left)
	}
}

func TestChangesKeepTheTimeOfTheirTrade(t *testing.T) {
	c := newCell(t)
	at := c.m.Time()
	c.playLines("at 9000000000; cancel-trade 1 qty=1; cancel-trade 2")
	for _, report := range []TradeReport{{Match: 2, Code: Correction}, {Match: 2, Cancel: true}} {
		command := Command{Kind: CaptureTrades, Code: CaptureReports, Session: 1, Epoch: c.m.Session(1).Epoch}
		report.Time = c.m.Time()
		command.SetTradeReport(new(name("r")), FirstPosition, &report)
		if got := c.apply(command)[0]; got.TradeTime() != at {
			t.Errorf("%+v has the trade's time %d, want %d", report, got.TradeTime(), at)
		}
	}
}

func TestPhasesKeepTheirOrderOverSummerTime(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const minute, hour = 60, 3600
	night := time.Date(2027, 3, 28, 0, 0, 0, 0, time.UTC) // at 01:00 UTC the clocks skip from 02:00 to 03:00
	for _, k := range []Calendar{
		{OpeningCall: 17 * hour, Continuous: 18 * hour, ClosingCall: 26*hour + 55*minute, Close: 27 * hour},
		{OpeningCall: 2*hour + 50*minute, Continuous: 3 * hour, ClosingCall: 3*hour + 10*minute, Close: 3*hour + 20*minute},
		{OpeningCall: 3*hour + 5*minute, Continuous: 3*hour + 10*minute, ClosingCall: 26*hour + 20*minute, Close: 26*hour + 30*minute},
	} {
		var seen []TradingPhase
		for at := night; at.Before(night.Add(3 * time.Hour)); at = at.Add(time.Minute) {
			phase, _ := k.PhaseAt(at.UnixNano(), zone)
			seen = append(seen, phase)
		}
		seen = slices.Compact(seen)
		day := fmt.Sprint([]TradingPhase{PhaseContinuous, PhaseClosingCall, PhaseClosed, PhaseOpeningCall})
		day = strings.Trim(day, "[]") + " "
		if len(seen) < 3 || !strings.Contains(day+day, strings.Trim(fmt.Sprint(seen), "[]")) {
			t.Errorf("%+v has %v", k, seen)
		}
	}
}
