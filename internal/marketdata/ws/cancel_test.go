package ws

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/book"
	"exchange/marketdata/itch"
)

// reloaded writes the trades and candles in f and reads them back, as a replica does across a
// restart.
func reloaded(t *testing.T, f *Figures) *Figures {
	t.Helper()
	copied := f.Clone()
	b := bytes.NewBuffer(encoded(t, copied))
	if err := copied.WriteCancels(b); err != nil {
		t.Fatal(err)
	}
	loaded, rest, err := ReadFigures(b.Bytes())
	if err == nil {
		rest, err = loaded.ReadCancels(rest)
	}
	if err != nil || len(rest) > 0 {
		t.Fatalf("%d bytes are left: %v", len(rest), err)
	}
	loaded.ShowMakers()
	loaded.Succeed(f)
	return loaded
}

// This test runs call phases, trade cancels and corrections of trades of any age, with restarts in
// between. Clients must end with the engine's book, and the trades and candles must match the
// engine's remaining trades.
func TestADayWithAuctionsAndCancelledTrades(t *testing.T) {
	v, random := openVenue(), rand.New(rand.NewPCG(2, 13))
	v.figures.LogTrades()
	m, f := v.newMarket(1<<12), flow{random: random}
	v.pump(t, m)
	byOrder, byPrice := map[string]*orders{}, map[string]*levels{}
	for _, p := range m.Products() {
		m.Want(p, Full, true)
		m.Want(p, Level2, true)
		byOrder[p.ID], byPrice[p.ID] = &orders{sequence: 1, received: map[string]bool{}}, &levels{}
		byPrice[p.ID].take(t, read(t, contents(t, m.Snapshot(p))[0]))
	}
	for step := range 14_000 {
		c := f.next()
		switch k := random.IntN(300); {
		case k < 4:
			c = book.Command{Kind: book.SetPhase, Instrument: c.Instrument, Code: byte(book.PhaseIntradayCall) * byte(k/3)}
		case k < 12:
			v.record(t, book.TradeCancel{Match: 1 + random.Uint64N(v.market.Trades()+1), Price: 90_000 * random.Int64N(2)})
		case step%1000 == 0:
			v.figures = *reloaded(t, &v.figures)
		}
		for v.apply(c); v.market.Unfinished() != 0; {
			v.apply(book.Command{Kind: book.Tick})
		}
		v.pump(t, m)
		m.Take(func(p *Product, c Channel, frames []byte) {
			for _, text := range contents(t, frames) {
				if c == Full {
					byOrder[p.ID].take(t, read(t, text))
				} else {
					byPrice[p.ID].take(t, read(t, text))
				}
			}
		})
		if step%100 == 0 {
			agree(t, v, m, byOrder, byPrice)
		}
	}
	all, _ := v.market.TradesFrom(nil, 0, book.KeptTrades)
	for i, p := range m.Products() {
		var left []Trade
		for _, e := range all {
			if info := v.infos[i+1]; int(e.Instrument) == i+1 && !e.Cancelled {
				left = append(left, Trade{Price: uint32(e.Price * info.Tick), Size: uint64(e.Qty * info.Lot), Time: e.Time})
			}
		}
		if len(left) < 3*TradesKept/2 {
			t.Errorf("only %d trades", len(left))
		}
		wantCandles(t, &p.history, left)
	}
	fills := slices.DeleteFunc(slices.Clone(v.figures.cancels.all()), func(c tradeCancel) bool { return !c.trade.Auction })
	if len(fills) < 10 {
		t.Errorf("only %d fills of auctions were cancelled", len(fills))
	}
	if !bytes.Equal(encoded(t, m.Figures()), encoded(t, &v.figures)) {
		t.Error("the figures of the events and those of the feed differ")
	}
}

func TestACorrectionKeepsThePlaceOfItsTrade(t *testing.T) {
	v := openVenue()
	m := v.newMarket(1 << 8)
	for i, ticks := range []int64{1000, 1050, 1100, 1100, 1200, 1300} { // two buyers allow a higher price
		v.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: uint64(2 + i), Instrument: 1,
			Side: book.Side(1 - i%2), Price: ticks, Qty: 5, ClientID: book.ClientID{byte('a' + i)}})
	}
	for _, step := range []struct {
		book.TradeCancel
		last uint32
	}{{book.TradeCancel{Match: 1, Price: 105_000}, 120_000}, {book.TradeCancel{Match: 3, Price: 130_000}, 130_000},
		{book.TradeCancel{Match: 4, Qty: 1}, 130_000}, {book.TradeCancel{Match: 5}, 110_000}, {book.TradeCancel{Match: 2}, 105_000}} {
		v.record(t, step.TradeCancel)
		v.pump(t, m)
		p, stored := m.Products()[0], reloaded(t, func() *Figures {
			f := v.figures.Clone()
			f.LogTrades()
			return f
		}())
		got := []uint32{p.trade.Price, p.Candles(nil, 60, 0, 1<<40)[0].Close, stored.own(1).lastTrade().Price}
		if slices.Min(got) != step.last || slices.Max(got) != step.last {
			t.Errorf("%+v: the ticker, the close and the stored price are %v", step, got)
		}
	}
}

func wantCandles(t *testing.T, h *history, trades []Trade) {
	t.Helper()
	for i, seconds := range Granularities {
		var want []Candle
		for end := len(trades); end > 0; {
			start := trades[end-1].Time / nanosPerSecond / seconds * seconds
			first := slices.IndexFunc(trades, func(t Trade) bool { return t.Time/nanosPerSecond >= start })
			c := candleOf(trades[first:end], start)
			c.Start, end = start, first
			want = append(want, c)
		}
		if got := slices.Collect(h.newestCandles(i, h.open)); !slices.Equal(got, want) {
			t.Fatalf("the candles of %d s are\n%v, want\n%v", seconds, got, want)
		}
	}
}

// Figures remembers only about TradesLogged trades. If an older trade is cancelled, the candle's
// volume is corrected, but its prices stay.
func TestACancelBeyondTheLog(t *testing.T) {
	f, start := new(Figures), opening.UnixNano()
	f.LogTrades()
	for id := range uint64(TradesLogged + 3*pieceTrades) {
		trade := Trade{ID: id + 1, Price: 100, Size: 1, Time: start + int64(id/pieceTrades)*nanosPerMinute}
		if id == 5 || id == 5*pieceTrades {
			trade.Price = 900
		}
		addTrade(f, trade)
	}
	f = reloaded(t, f)
	for _, id := range []uint64{6, 5*pieceTrades + 1} {
		f.Add([]book.Event{{Kind: book.TradeCancelled, Instrument: 1, Match: id, LastPrice: 900, LastQty: 1}}, 0,
			itch.InstrumentInfo{Tick: 1, Lot: 1})
	}
	first, sixth := f.present[1].candles[0][0], f.present[1].candles[0][5]
	if first.Volume != pieceTrades-1 || first.High != 900 || sixth.Volume != pieceTrades-1 || sixth.High != 100 {
		t.Errorf("the candles are %+v and %+v", first, sixth)
	}
	if f.log.logged > TradesLogged+pieceTrades {
		t.Errorf("the log has %d trades", f.log.logged)
	}
}

func TestAMarketOfTheFeedAloneCancelsItsLastTrades(t *testing.T) {
	v := openVenue()
	for i, price := range []int64{1000, 1000, 1500, 1500} {
		v.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: 1, Instrument: 1, ClientID: name(string(rune('a' + i))),
			Side: book.Side(i % 2), Qty: 3, Price: price})
	}
	v.record(t, book.TradeCancel{Match: 2})
	m := NewMarket(Config{Day: midnight(), Tick: ticks})
	v.pump(t, m)
	const want = `{"open":"10.00","high":"10.00","low":"10.00","last":"10.00","volume":"3","volume_30day":"3"}`
	if got := string(m.AppendStats(nil, m.Product("ABC-USD"))); got != want {
		t.Errorf("got %s", got)
	}
}
