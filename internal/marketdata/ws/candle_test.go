package ws

import (
	"slices"
	"testing"
	"time"

	"exchange/book"
)

// TestEveryCandleIsWhole makes one trade of size 1 in each minute of 40 days, so that most
// one-minute candles are dropped. Every candle that is returned must still include all trades of
// its period.
func TestEveryCandleIsWhole(t *testing.T) {
	const days = 40
	p := &Product{}
	for minute := int64(0); minute < days*minutesOfDay; minute++ {
		p.history.add(Trade{ID: uint64(minute + 1), Price: 100 + uint32(minute%7), Size: 1, Time: minute * nanosPerMinute})
	}
	for _, granularity := range Granularities {
		all := p.Candles(nil, granularity, 0, 1<<40)
		if want := min(CandlesGiven, days*86400/int(granularity)); len(all) != want {
			t.Errorf("%d s: %d candles, want %d", granularity, len(all), want)
		}
		for i, c := range all {
			first := uint32(c.Start / 60)
			want := Candle{Start: int64(days)*86400 - int64(i+1)*granularity, Low: 100, High: 106, Open: 100 + first%7, Close: 100 + (first+uint32(granularity/60)-1)%7, Volume: uint64(granularity / 60)}
			if granularity < 7*60 {
				want.Low, want.High = c.Low, c.High
			}
			if c != want {
				t.Fatalf("%d s: %+v, want %+v", granularity, c, want)
			}
		}
	}
	if volume := p.history.month(days*nanosPerDay - 1); volume != 30*minutesOfDay {
		t.Errorf("volume of 30 days: %d, want %d", volume, 30*minutesOfDay)
	}
}

// TestAQuietWeek lets two replicas read a feed with a trade on Monday and an order on Friday. One
// replica reads the feed as it grows, and the other reads it at the end. Both must give the
// messages the same dates. The trade must leave the 24-hour statistics as the timestamps advance,
// without a further trade.
func TestAQuietWeek(t *testing.T) {
	v := openVenue()
	for side, price := range map[book.Side]int64{book.Buy: 1000, book.Sell: 1000} {
		v.apply(book.Command{Kind: book.Enter, Epoch: 1, Instrument: 1, Session: 1 + uint16(side), Side: side, Qty: 10, Price: price, ClientID: name("m" + string(rune('a'+side))), Time: opening.UnixNano()})
	}
	early := v.newMarket(64)
	v.pump(t, early)
	stats := func(m *Market) string { return string(m.AppendStats(nil, m.Product("ABC-USD"))) }
	monday := stats(early)
	friday := opening.Add(4*24*time.Hour + time.Hour)
	early.Pass(friday.Add(-time.Second).UnixNano())
	if quiet := stats(early); quiet == monday || quiet != `{"open":"0.00","high":"0.00","low":"0.00","last":"10.00","volume":"0","volume_30day":"10"}` {
		t.Errorf("on Monday %s; on Friday, with nothing between, %s", monday, quiet)
	}
	v.apply(book.Command{Kind: book.Enter, Epoch: 1, Instrument: 1, Session: 1, Side: book.Buy, Qty: 10, Price: 900, ClientID: name("t"), Time: friday.UnixNano()})
	late := v.newMarket(64)
	for _, m := range []*Market{early, late} {
		v.pump(t, m)
		if at := time.Unix(0, m.time).UTC(); !at.Equal(friday) {
			t.Errorf("the last order came at %v, the market says %v", friday, at)
		}
	}
}

func TestCandlesAfterTheTimeWasSetBack(t *testing.T) {
	const today, wrong = 100 * secondsPerDay, 130 * secondsPerDay
	trades := []Trade{
		{ID: 1, Price: 10, Size: 1, Time: today * nanosPerSecond},
		{ID: 2, Price: 11, Size: 2, Time: wrong * nanosPerSecond},
		{ID: 3, Price: 12, Size: 4, Time: today * nanosPerSecond},
		{ID: 4, Price: 13, Size: 8, Time: (today + 60) * nanosPerSecond},
	}
	want := []Candle{
		{Start: wrong, Low: 11, High: 11, Open: 11, Close: 11, Volume: 2},
		{Start: today, Low: 10, High: 13, Open: 10, Close: 13, Volume: 13},
	}
	for sessionEnds := range len(trades) + 1 {
		p := &Product{}
		for i, trade := range trades {
			p.history.add(trade)
			if i == sessionEnds {
				p.history = history{earlier: p.history.pack()}
			}
		}
		got := p.Candles(nil, secondsPerDay, 0, 1<<40)
		if !slices.Equal(got, want) {
			t.Errorf("the session ends after trade %d: the candles are %+v", sessionEnds+1, got)
		}
		now := trades[3].Time
		if p.history.day(now).Volume != 13 || p.history.month(now) != 13 {
			t.Errorf("the session ends after trade %d: the statistics count the future", sessionEnds+1)
		}
	}
}
