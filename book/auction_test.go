package book

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// venueStory returns a market with the newest cluster version, the instrument ABC, and the
// sessions A and B of two different firms.
func venueStory(t *testing.T, orders int) *story { return venueStoryFor(t, orders, 2) }

func venueStoryFor(t *testing.T, orders, participants int) *story {
	return venueStoryUnder(t, NewestVersion, orders, participants)
}

func venueStoryUnder(t *testing.T, version, orders, participants int) *story {
	s := &story{t: t, limits: Limits{Orders: orders, ClientIDs: 1 << 14, PriceNodes: 4000, Instruments: 3,
		Participants: participants, Sessions: 4}}
	s.m = InitialMarket(s.limits)
	s.say(fmt.Sprint("behaviour ", version))
	s.say("list ABC tick=1 lot=1", "participant FIRM", "participant OTHER", "session A of=FIRM",
		"session B of=OTHER", "system Q", "A logon", "B logon")
	return s
}

func (s *story) say(lines ...string) (events []Event) {
	for _, line := range lines {
		events = append(events, s.play(strings.Fields(line))...)
	}
	return events
}

func TestPublishedAuctions(t *testing.T) {
	var file struct {
		Cases []struct {
			ID, Tick, Reference string
			Orders              []struct {
				Side, Limit string
				Qty         int64
			}
			Published struct {
				Price           string
				Volume, Surplus *int64
				Trades          [][3]int64
			}
		}
	}
	if b, err := os.ReadFile("testdata/auction_cases.json"); err != nil || json.Unmarshal(b, &file) != nil || len(file.Cases) != 30 {
		t.Fatalf("%d cases: %v", len(file.Cases), err)
	}
	units := func(text string) int64 {
		f, _ := strconv.ParseFloat(text, 64) // a missing value gives 0
		return int64(math.Round(f * 1e4))
	}
	for _, c := range file.Cases {
		s, tick := venueStory(t, 64), units(c.Tick)
		s.say(fmt.Sprintf("put instrument ABC tick=%d lot=1 reference=%d", tick, units(c.Reference)), "phase ABC opening")
		for i, o := range c.Orders {
			price := "market"
			if o.Limit != "" {
				price = fmt.Sprint(units(o.Limit) / tick)
			}
			s.say(fmt.Sprintf("A enter o%d %s %d@%s ABC", i, o.Side, o.Qty, price))
		}
		var trades [][3]int64
		got, events := Indication{Price: -1}, s.say("phase ABC continuous")
		for i, e := range events {
			if e.Kind == Filled && e.Resting {
				trades = append(trades, [3]int64{int64(e.OrderID - 1), int64(events[i+1].OrderID - 1), e.LastQty})
			} else if e.Kind == Uncrossed {
				got = e.Indication()
			}
		}
		if p := c.Published; got.Price*tick != units(p.Price) || p.Volume != nil && *p.Volume != got.Volume ||
			p.Surplus != nil && *p.Surplus != got.Surplus || p.Trades != nil && !slices.Equal(p.Trades, trades) {
			t.Errorf("%s: %+v in ticks of %d, trades %v; published is %+v", c.ID, got, tick, trades, p)
		}
	}
}

func TestCalendarFollowsTheClocksOfItsZone(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const hour, workdays = 3600, 0b0111110
	day := Calendar{OpeningCall: 8 * hour, Continuous: 9 * hour, ClosingCall: 17 * hour, Close: 18 * hour, Weekdays: workdays, Holidays: "2027-03-26"}
	night := Calendar{OpeningCall: 22 * hour, Continuous: 22 * hour, ClosingCall: 26 * hour, Close: 26 * hour, Weekdays: workdays}
	for _, c := range []struct {
		calendar   Calendar
		now, since string // in UTC; summer time begins on 2027-03-28
		phase      TradingPhase
	}{
		{day, "2027-03-25 07:00:00", "2027-03-25 07:00:00", PhaseOpeningCall},
		{day, "2027-03-25 16:59:59", "2027-03-25 16:00:00", PhaseClosingCall},
		{day, "2027-03-26 12:00:00", "2027-03-25 17:00:00", PhaseClosed},
		{day, "2027-03-29 05:59:59", "2027-03-25 17:00:00", PhaseClosed},
		{day, "2027-03-29 07:00:00", "2027-03-29 07:00:00", PhaseContinuous},
		{night, "2027-03-20 00:30:00", "2027-03-19 21:00:00", PhaseContinuous},
		{night, "2027-03-20 22:00:00", "2027-03-20 01:00:00", PhaseClosed},
	} {
		now, _ := time.Parse(time.DateTime, c.now)
		phase, at := c.calendar.PhaseAt(now.UnixNano(), berlin)
		if since := time.Unix(0, at).UTC().Format(time.DateTime); !c.calendar.valid() || phase != c.phase || since != c.since {
			t.Errorf("at %s: %v since %s, want %v since %s", c.now, phase, since, c.phase, c.since)
		}
	}
}

// When a change of summer time skips or repeats a time of day, an instrument's calendar and the
// schedule of trading days interpret that time in the same way.
func TestCalendarAtAChangeOfSummerTime(t *testing.T) {
	night := Calendar{OpeningCall: 22 * 3600, Continuous: 22 * 3600, ClosingCall: 25*3600 + 55*60, Close: 26 * 3600}
	for _, c := range []struct{ zone, closes string }{ // in UTC
		{"America/New_York", "2027-03-14 07:00:00"},
		{"America/New_York", "2027-11-07 07:00:00"},
		{"Europe/Berlin", "2027-03-28 01:00:00"},
		{"Europe/Berlin", "2027-10-31 00:00:00"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		closes, _ := time.Parse(time.DateTime, c.closes)
		before, _ := night.PhaseAt(closes.UnixNano()-1, zone)
		if after, since := night.PhaseAt(closes.UnixNano(), zone); before != PhaseClosingCall || after != PhaseClosed || since != closes.UnixNano() {
			t.Errorf("%s at %s: %v, then %v", c.zone, c.closes, before, after)
		}
	}
}

// The day has more trades than the market keeps in memory. The oldest trade can then be cancelled
// only if the request supplies the trade's data, and the day's statistics must be right afterwards.
// The test also checks that entering an order allocates no memory while risk limits and price bands
// are set.
func TestATradeThatIsNoLongerKept(t *testing.T) {
	s := venueStory(t, 64)
	s.say("B enter first sell 1@200", "A enter high buy 1@200", "B enter big sell 1000000@100",
		"rules ABC collar=9000 max_qty=1000000 max_value=1000000000 dynamic_corridor=9000 static_corridor=9000",
		"limits FIRM max_open_orders=9 max_open_value=1000000000 max_day_value=1000000000 max_position=1000000 max_orders_per_second=1000000")
	s.say("session O of=FIRM ouch", "O logon")
	session, _ := s.m.SessionByName("O")
	c := Command{Kind: Enter, Protocol: OUCH, Session: session, Epoch: s.m.Session(session).Epoch, Instrument: 1, Price: 100, Qty: 1}
	out := make([]Event, 0, 8)
	allocs := testing.AllocsPerRun(KeptTrades, func() {
		c.InSeq++
		c.ClientID = NumberID(uint32(c.InSeq))
		out = s.m.Apply(&c, out[:0])
	})
	kept, whole := s.m.TradesFrom(nil, 0, 1)
	if allocs != 0 || whole || kept[0].Match != 3 || s.m.Statistics(1).High != 200 {
		t.Fatalf("%v allocations; kept from %+v, whole %v; %+v", allocs, kept, whole, s.m.Statistics(1))
	}
	if why := s.m.Preview(TradeCancel{Match: 1}).Reason; why != TradeNotKept {
		t.Fatalf("without the trade: %q", why)
	}
	s.say("cancel-trade 5")
	if day := s.m.Statistics(1); day.High != 200 || day.Open != 200 {
		t.Errorf("the prices of the oldest trades are lost: %+v", day)
	}
	s.say("cancel-trade 1 instrument=1 trade_price=200 trade_qty=1 buy_order=2 sell_order=1 buy_session=1 sell_session=2 " +
		"through=4 open=100 high=100 low=100 last=100 last_qty=1")
	want := Statistics{Last: 100, LastQty: 1, Open: 100, High: 100, Low: 100, Trades: KeptTrades, Volume: KeptTrades, NotionalLo: 100 * KeptTrades}
	if got := s.m.Statistics(1); got != want || s.m.Position(2, 1).Net != -KeptTrades {
		t.Errorf("%+v, and the seller has %+v", got, s.m.Position(2, 1))
	}
	restored, err := RestoreMarket(s.limits, s.m.AppendSnapshot(nil))
	if err != nil || restored.Hash() != s.m.Hash() || restored.Preview(TradeCancel{Match: 1}).Reason != TradeCancelledAlready {
		t.Errorf("restored: %v", err)
	}
}
