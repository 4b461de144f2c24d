package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// ReplayDay executes all commands again, and gives those of the session.
func (r *oneMarket) ReplayDay(session string, visit func(*book.Market, []book.Event)) error {
	m := book.InitialMarket(r.cfg.BookLimits())
	var events []book.Event
	for i := range r.log {
		events = m.Apply(&r.log[i], events[:0])
		if m.FeedSession() == session {
			visit(m, events)
		}
	}
	return nil
}

func TestTradesThatTheStateHasDropped(t *testing.T) {
	r := emptyMarket(book.KnownBehaviour())
	r.cfg.Limits.ClientIDs = 1 << 19
	r.Market = book.InitialMarket(r.cfg.BookLimits())
	begun := r.log
	r.log = nil
	r.apply(begun...)
	if _, err := Follow(r, reference.File{Replica: 1, Data: reference.OfConfig(new(config.Default()))}); err != nil {
		t.Fatal(err)
	}
	s := &story{t: t, r: r}
	s.step("open", nil)
	trade := func(symbol string, ticks, lots int) {
		s.order("CLIENT1>EXCHANGE", symbol, book.Buy, ticks, lots)
		s.enter("CLIENT2>EXCHANGE", symbol, book.Sell, ticks-50, lots)
	}
	trade("ABC", 900, 1) // 1, the previous close
	r.apply(NewDay("DAY2", false))
	trade("ABC", 1000, 2)
	trade("ABC", 2000, 3)
	trade("ABC", 1100, 4)
	s.order("CLIENT1>EXCHANGE", "DEF", book.Buy, 1, book.KeptTrades)
	for range book.KeptTrades {
		s.enter("CLIENT2>EXCHANGE", "DEF", book.Sell, 1, 1)
	}
	for _, step := range []struct{ request, says, statistics string }{
		{"trade/cancel?match=1", "no trade of today", "3 trades, 1000 2000 1000 1100"},
		{"trade/cancel?match=3", "trade 3 (3 ABC at 20.00, FIRM1 buys from FIRM2) is cancelled", "2 trades, 1000 1100 1000 1100"},
		{"trade/cancel?match=3", "an earlier request", "2 trades, 1000 1100 1000 1100"},
		{"trade/correct?match=2&price=12", "beyond what an order", "2 trades, 1000 1100 1000 1100"},
		{"trade/correct?match=2&price=9.49", "beyond what an order", "2 trades, 1000 1100 1000 1100"},
		{"trade/correct?match=2&price=9.5", "corrected to 2 at 9.5, as trade 131077", "2 trades, 950 1100 950 1100"},
		{"trade/correct?match=131077&qty=1", "corrected to 1 at 9.50, as trade 131078", "2 trades, 950 1100 950 1100"},
		{"trade/cancel?match=4", "is cancelled", "1 trades, 950 950 950 950"},
		{"trade/cancel?match=131078", "is cancelled", "0 trades, 0 0 0 900"},
	} {
		said, d := s.ask(step.request, nil), r.Statistics(1)
		if got := fmt.Sprintf("%d trades, %d %d %d %d", d.Trades, d.Open, d.High, d.Low, d.Last); !strings.Contains(said, step.says) || got != step.statistics {
			t.Errorf("%s: %s; %s, want %q and %s", step.request, said, got, step.says, step.statistics)
		}
	}
	if p := r.Position(1, 1); p.Net != 0 {
		t.Errorf("the position is %+v", p)
	}
	if said := s.ask("trade/list?symbol=ABC", nil); strings.Count(said, "\n") != 3 {
		t.Errorf("the kept trades of ABC are:\n%s", said)
	}
}

// The limits of a trade from before the upgrade come from the records, also for its correction.
func TestCorrectionOfATradeFromBeforeTheUpgrade(t *testing.T) {
	r := emptyMarket(book.SafeVersion)
	if _, err := Follow(r, reference.File{Replica: 1, Data: reference.OfConfig(new(config.Default()))}); err != nil {
		t.Fatal(err)
	}
	s := &story{t: t, r: r}
	s.step("open", nil)
	s.order("CLIENT1>EXCHANGE", "ABC", book.Buy, 1000, 5)
	s.enter("CLIENT2>EXCHANGE", "ABC", book.Sell, 998, 5)
	s.ask("trade/correct?match=1&qty=4", nil)
	r.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.NewestVersion})
	for _, step := range [][2]string{
		{"trade/correct?match=2&price=9.97", "beyond what an order"},
		{"trade/correct?match=2&price=10.01", "beyond what an order"},
		{"trade/correct?match=2&price=9.98", "corrected to 4 at 9.98, as trade 3"},
	} {
		if said := s.ask(step[0], nil); !strings.Contains(said, step[1]) {
			t.Errorf("%s: %s, want %q", step[0], said, step[1])
		}
	}
}

// A trade cancel has the account of its trade, although the order's id has moved to disk.
func TestTradesOfOrdersThatTheStateHasDropped(t *testing.T) {
	cancelHasTheAccount(t, func(s *story, _ uint16) {
		s.r.apply(book.Command{Kind: book.SealIDs})
		s.r.apply(book.Command{Kind: book.ForgetIDs, InSeq: s.r.Sealed().Mark()})
	})
}

func TestTradesWhoseFieldsHaveLeftMemory(t *testing.T) {
	cancelHasTheAccount(t, func(s *story, seller uint16) {
		for spilled := false; !spilled; _, spilled = s.r.Details().Spilled(1) {
			s.r.apply(book.Command{Kind: book.Describe, Session: seller, Epoch: s.r.Session(seller).Epoch,
				ClientID: book.MakeClientID(fmt.Sprintf("526=%d\x01", s.r.Index()))})
		}
	})
}

// cancelHasTheAccount makes a trade, calls forget, and then corrects and cancels the trade.
func cancelHasTheAccount(t *testing.T, forget func(s *story, seller uint16)) {
	r := emptyMarket(book.KnownBehaviour())
	if _, err := Follow(r, reference.File{Replica: 1, Data: reference.OfConfig(new(config.Default()))}); err != nil {
		t.Fatal(err)
	}
	s := &story{t: t, r: r}
	s.step("open", nil)
	s.order("CLIENT1>EXCHANGE", "ABC", book.Buy, 900, 2)
	seller, _ := r.SessionByName("CLIENT2>EXCHANGE")
	s.order("CLIENT2>EXCHANGE", "ABC", book.Sell, 2000, 1) // This logs the seller on.
	const account = "1=ALPHA\x01"
	c := book.Command{Kind: book.Describe, Protocol: book.FIX, Session: seller, Epoch: r.Session(seller).Epoch,
		ClientID: book.MakeClientID(account)}
	r.apply(c)
	c.Kind, c.Conditions, c.ClientID, c.InSeq = book.Enter, book.Described, book.MakeClientID("sold"), r.Session(seller).NextIn
	c.Instrument, c.Side, c.Price, c.Qty = 1, book.Sell, 900, 2
	r.apply(c)
	forget(s, seller)
	for _, request := range []string{"trade/correct?match=1&qty=1", "trade/cancel?match=2"} {
		s.ask(request, nil)
	}
	var got []string
	err := r.ReplayDay(r.FeedSession(), func(m *book.Market, events []book.Event) {
		for trade := range book.TradesIn(events) {
			d, _ := m.Details().Get(trade.Of(book.Sell).Details())
			got = append(got, d.Fields)
		}
	})
	if want := slices.Repeat([]string{account}, 4); err != nil || !slices.Equal(got, want) {
		t.Errorf("the seller has %q, want %q: %v", got, want, err)
	}
}
