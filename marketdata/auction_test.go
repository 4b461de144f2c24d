package marketdata_test

import (
	"math/rand/v2"
	"testing"

	"exchange/book"
	"exchange/marketdata/depth"
	"exchange/marketdata/itch"
	"exchange/marketdata/tape"
)

func (v *venue) record(t *testing.T, r book.Record) {
	t.Helper()
	commands, err := v.market.AppendRecord(nil, r, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range commands {
		v.apply(t, c)
	}
}

// stepOfDay applies a random command to a market with phases. Sometimes it first cancels a trade,
// or applies the phase commands that are due. Some of its orders have random conditions.
func (v *venue) stepOfDay(t *testing.T, f *flow) {
	c := f.next()
	f.time += 50_000_000
	switch k := f.random.IntN(200); {
	case k < 4:
		phases := []book.TradingPhase{book.PhaseContinuous, book.PhaseContinuous, book.PhaseContinuous, book.PhaseClosed,
			book.PhaseOpeningCall, book.PhaseClosingCall, book.PhaseIntradayCall}
		c = book.Command{Kind: book.SetPhase, Instrument: c.Instrument, Code: byte(phases[f.random.IntN(len(phases))])}
	case k < 7:
		c = book.Command{Kind: book.TradingAction, Instrument: c.Instrument, Code: "HTTT"[f.random.IntN(4)]}
	case k < 10:
		v.record(t, book.TradeCancel{Match: 1 + f.random.Uint64N(v.market.Trades()+1), Price: 100_000 * f.random.Int64N(2)})
	case k < 30:
		for _, due := range v.market.AppendPhaseCommands(nil, c.Time, nil, 1) {
			due.Time = c.Time
			v.apply(t, due)
		}
	case c.Kind != book.Enter || c.TIF != book.Day:
	case k < 50:
		c.Display = 1 + c.Qty/4
	case k < 60:
		c.Conditions = book.Hidden
	case k < 70:
		c.Type, c.Price = book.MarketOrder, 0
	case k < 80:
		c.TIF = book.OnClose
	}
	v.apply(t, c)
}

func copyOf(t *testing.T, b *depth.Builder) *depth.Builder {
	twin := depth.NewBuilder()
	for m := range b.Messages {
		if _, err := twin.ApplyBytes(itch.Append(nil, m)); err != nil {
			t.Fatal(err)
		}
	}
	return twin
}

// A subscriber's book, phase and indicative price must match the market's through call phases,
// auctions, halts and trade cancels. The same must hold for a subscriber that starts from a
// snapshot in the middle of an auction.
func TestTheFeedRebuildsADayWithAuctions(t *testing.T) {
	limits := book.Limits{Orders: 1 << 12, ClientIDs: 1 << 15, PriceNodes: 1 << 12, Instruments: 4, Participants: 8, Sessions: 8}
	v, f := newVenue(book.InitialMarket(limits)), flow{random: rand.New(rand.NewPCG(1, 13))}
	v.open(t)
	v.record(t, book.InstrumentRules{Name: "ABC", InstrumentLimits: book.InstrumentLimits{DynamicCorridor: 50, CallSeconds: 2}})
	early, late, reader := depth.NewBuilder(), depth.NewBuilder(), v.store.NewReader(1)
	seen, lots := map[byte]int{}, uint64(0)
	for range 8000 {
		for v.stepOfDay(t, &f); v.market.Unfinished() != 0; {
			v.apply(t, book.Command{Kind: book.Tick})
		}
		for previous := byte(0); reader.Number() < v.store.Next(); {
			message, _ := reader.Next()
			seen[message[0]]++
			// A corrected Cross Trade is no new trade, and no snapshot ends right before it.
			corrected := message[0] == itch.CrossTrade && previous == itch.BrokenTrade
			previous = message[0]
			if message[0] == itch.ExecutedWithPrice || message[0] == itch.CrossTrade && !corrected {
				late = copyOf(t, early)
			}
			c, err := early.ApplyBytes(message)
			if _, errLate := late.ApplyBytes(message); err != nil || errLate != nil {
				t.Fatal(err, errLate)
			}
			if c.Traded() && !corrected {
				lots += c.Shares / uint64(v.infos[c.Book.Locate].Lot)
			}
			if c.Book != nil && c.Book.State == 'T' && c.Book.Crossed() {
				t.Fatalf("crossed in continuous trading: %s", tape.AppendLine(nil, reader.Number()-1, &c))
			}
		}
		for _, b := range []*depth.Builder{early, late, copyOf(t, late)} {
			agree(t, v.market, v.infos, b)
			agreeOnCalls(t, v, b)
		}
	}
	if lots != v.market.Volume() {
		t.Errorf("the feed has a volume of %d, the market %d", lots, v.market.Volume())
	}
	for _, letter := range []byte("HIJCQBP") {
		if seen[letter] < 10 {
			t.Errorf("only %d messages %c", seen[letter], letter)
		}
	}
}

func agreeOnCalls(t *testing.T, v *venue, b *depth.Builder) {
	t.Helper()
	for _, k := range b.Books() {
		phase, halted := k.Phase()
		want, info := v.market.PhaseStatus(k.Locate).Phase, v.infos[k.Locate]
		if halted != (v.market.Instrument(k.Locate).State == 'H') || !halted && phase != want {
			t.Fatalf("%s: the feed has %v, halted %v; the market has %v", k.Symbol, phase, halted, want)
		}
		in, _ := k.Indication()
		got := book.Indication{Price: int64(in.Price) / info.Tick, Volume: int64(in.Paired) / info.Lot,
			Surplus: int64(in.Imbalance) / info.Lot}
		if in.Side == 'S' {
			got.Surplus = -got.Surplus
		}
		if want := v.market.Indication(k.Locate); !halted && got != want {
			t.Fatalf("%s: the feed indicates %+v, the market %+v", k.Symbol, got, want)
		}
	}
}
