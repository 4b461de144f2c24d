package ws

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/book"
	"exchange/marketdata/itch"
)

func encoded(t *testing.T, f *Figures) []byte {
	t.Helper()
	var b bytes.Buffer
	if n, err := f.WriteTo(&b); err != nil || n != int64(b.Len()) {
		t.Fatalf("%d of %d bytes: %v", n, b.Len(), err)
	}
	return b.Bytes()
}

// The type Figures computes trades from the market's events. They must equal the trades that the
// type Market reads from the feed. That includes the sides of hidden orders, which the feed does
// not reveal.
func TestFiguresOfEventsEqualThoseOfTheFeed(t *testing.T) {
	hidden := 0
	for seed := range uint64(30) {
		v, orders := openVenue(), flow{random: rand.New(rand.NewPCG(seed, 1))}
		for range 3000 {
			v.apply(orders.next())
			for _, e := range v.events {
				if e.Feed == itch.Trade {
					hidden++
				}
			}
		}
		m := v.newMarket(1)
		v.pump(t, m)
		if !bytes.Equal(encoded(t, m.Figures()), encoded(t, &v.figures)) {
			t.Fatalf("seed %d: the figures differ", seed)
		}
	}
	if hidden < 1000 {
		t.Errorf("only %d trades of hidden orders", hidden)
	}
}

func addTrade(f *Figures, t Trade) {
	f.Add([]book.Event{{Kind: book.Filled, Feed: itch.OrderExecuted, Instrument: 1, Side: book.Sell, Match: t.ID,
		LastPrice: int64(t.Price), LastQty: int64(t.Size), Time: t.Time}}, 0, itch.InstrumentInfo{Tick: 1, Lot: 1})
}

// candleOf computes one candle directly from the trades, as a reference for the stored candles. It
// includes the trades at or after the given time, which is in seconds since the Unix epoch.
func candleOf(trades []Trade, from int64) Candle {
	c := Candle{Low: math.MaxUint32}
	for _, t := range trades {
		if t.Time/nanosPerSecond < from {
			continue
		}
		if c.Volume == 0 {
			c.Open = t.Price
		}
		c.Low, c.High, c.Close, c.Volume = min(c.Low, t.Price), max(c.High, t.Price), t.Price, c.Volume+t.Size
	}
	return c
}

// This test ends feed sessions and reloads the trade statistics (Figures) at random moments, also
// in the middle of a minute. Each time, the statistics must match those computed from a plain list
// of all trades.
func TestFiguresSpanSessions(t *testing.T) {
	random, f, now := rand.New(rand.NewPCG(1, 2)), new(Figures), opening.UnixNano()
	var all []Trade
	for round := range 40 {
		for range []int{1, 30, 700, 6000}[random.IntN(4)] {
			now += random.Int64N([]int64{1, nanosPerMinute, 9 * nanosPerMinute, 400 * nanosPerMinute}[random.IntN(4)])
			all = append(all, Trade{ID: uint64(3*len(all) + 1), Price: 100_000 + 100*random.Uint32N(50),
				Size: 1 + random.Uint64N(500), Maker: 'S', Time: now})
			addTrade(f, all[len(all)-1])
		}
		if random.IntN(2) == 0 {
			f.NextSession()
		}
		if random.IntN(2) == 0 {
			loaded, rest, err := ReadFigures(append(encoded(t, f.Clone()), "rest"...))
			f = loaded
			if err != nil || string(rest) != "rest" {
				t.Fatalf("%q is left: %v", rest, err)
			}
		}
		h := *f.own(1)
		h.earlier = f.earlier.of(1)
		want := slices.Clone(all[max(0, len(all)-TradesKept):])
		slices.Reverse(want)
		if !slices.Equal(slices.Collect(h.newestTrades), want) {
			t.Fatalf("round %d: the trades differ", round)
		}
		for i, seconds := range Granularities {
			var want []Candle
			for end := len(all); end > 0 && len(want) < candlesKept(i); {
				first, start := end-1, all[end-1].Time/nanosPerSecond/seconds*seconds
				for first > 0 && all[first-1].Time/nanosPerSecond >= start {
					first--
				}
				c := candleOf(all[first:end], start)
				c.Start, end = start, first
				want = append(want, c)
			}
			if !slices.Equal(slices.Collect(h.newestCandles(i, h.open)), want) {
				t.Fatalf("round %d: the candles of %d s differ", round, seconds)
			}
		}
		for _, at := range []int64{now, now + 1439*nanosPerMinute, now + nanosPerDay, now + 30*nanosPerDay} {
			day, want := h.day(at), candleOf(all, (at/nanosPerMinute-1439)*60)
			day.Start = 0
			if day != want && (day != Candle{} || want.Volume != 0) {
				t.Fatalf("round %d: the 24 hours have %+v, want %+v", round, day, want)
			}
			if got, want := h.month(at), candleOf(all, (at/nanosPerDay-29)*86400).Volume; got != want {
				t.Fatalf("round %d: the 30 days have %d, want %d", round, got, want)
			}
		}
	}
	f.NextSession()
	if size := len(encoded(t, f)); size > 130_000 {
		t.Errorf("a full history takes %d bytes, more than the manual says", size)
	} else {
		t.Logf("a full history takes %d bytes", size)
	}
}

func TestACloneOfFiguresDoesNotChange(t *testing.T) {
	f := new(Figures)
	trade := func(n int) {
		for i := range n {
			addTrade(f, Trade{ID: uint64(i + 1), Price: uint32(n), Size: 1, Time: int64(n+i) * nanosPerMinute})
		}
	}
	trade(1500)
	clone := f.Clone()
	before := encoded(t, clone)
	trade(6000)
	f.NextSession()
	f.Earlier().Pack()
	if !bytes.Equal(before, encoded(t, clone)) {
		t.Error("the clone has changed")
	}
	for cut := range 200 {
		if _, _, err := ReadFigures(before[:cut*len(before)/200]); err == nil {
			t.Errorf("%d of %d bytes are taken for figures", cut*len(before)/200, len(before))
		}
	}
}

func TestCountingATradeAllocatesNothing(t *testing.T) {
	f, info := new(Figures), itch.InstrumentInfo{Tick: 1, Lot: 1}
	events := []book.Event{{Kind: book.Filled, Feed: itch.OrderExecuted, Instrument: 1, LastPrice: 1, LastQty: 1}}
	count := func() {
		for range 2 * TradesKept {
			f.Add(events, 0, info)
		}
	}
	if n := testing.AllocsPerRun(1, count); n != 0 { // AllocsPerRun's warm-up call fills the ring of trades
		t.Errorf("%v allocations", n)
	}
}
