package admin

import (
	"fmt"
	"strings"

	"exchange/book"
)

// The state keeps only the day's newest trades. To cancel an older one, the leader replays the
// day's records, and puts into the request what the book has forgotten (book.StoredTrade).

// tradeSearch finds a trade in a day's events, and sums up the other trades of each instrument.
type tradeSearch struct {
	// leftOut has the trade and those that are cancelled.
	leftOut map[uint64]bool
	trade   book.Trade
	stored  book.StoredTrade // without the sums
	sums    []book.StoredTrade
}

// readStored takes step 1 from the records. Nobody else cancels a trade meanwhile.
func (e *tradeEdit) readStored() error {
	s, session := tradeSearch{leftOut: map[uint64]bool{e.record.Match: true}, trade: book.Trade{Match: e.record.Match}}, ""
	if err := e.editor.Look(func(m *book.Market) {
		session = m.FeedSession()
		for _, match := range m.CancelledTrades() {
			s.leftOut[match] = true
		}
	}); err != nil {
		return err
	}
	if err := e.ReplayDay(session, s.visit); err != nil {
		return fmt.Errorf("it is older than the last %d trades, and cannot be read from the day's records: %w", book.KeptTrades, err)
	}
	if s.trade.Instrument == 0 {
		return refusal(book.UnknownTrade)
	}
	sum := &s.sums[s.trade.Instrument]
	s.stored.Through, s.stored.Open, s.stored.High, s.stored.Low = sum.Through, sum.Open, sum.High, sum.Low
	s.stored.Last, s.stored.LastQty = sum.Last, sum.LastQty
	e.trade, e.record.StoredTrade = s.trade, s.stored
	return nil
}

func (s *tradeSearch) visit(m *book.Market, events []book.Event) {
	for number := len(s.sums); number <= m.NumInstruments(); number++ { // no trade of the day yet
		closed := m.Statistics(uint16(number))
		s.sums = append(s.sums, book.StoredTrade{Last: closed.Last, LastQty: closed.LastQty})
	}
	for t := range book.TradesIn(events) {
		e := t.First
		if e.Kind != book.Filled {
			continue
		}
		if e.Match == s.trade.Match {
			s.found(t.First)
			s.found(t.Second)
			if kept, _ := m.TradesFrom(nil, e.Match, 1); len(kept) == 1 {
				s.stored.TradeFees = kept[0].Fees
			}
		}
		sum := &s.sums[e.Instrument]
		if sum.Through = e.Match; s.leftOut[e.Match] {
			continue
		} else if sum.Open == 0 {
			sum.Open, sum.Low = e.LastPrice, e.LastPrice
		}
		sum.High, sum.Low, sum.Last, sum.LastQty = max(sum.High, e.LastPrice), min(sum.Low, e.LastPrice), e.LastPrice, e.LastQty
	}
}

// found takes one of the trade's two fills.
func (s *tradeSearch) found(e *book.Event) {
	t, stored := &s.trade, &s.stored
	t.Time, t.Instrument, t.Price, t.Qty = e.Time, e.Instrument, e.LastPrice, e.LastQty
	t.OrderIDs[e.Side], t.Sessions[e.Side] = e.OrderID, e.Session
	stored.Instrument, stored.TradePrice, stored.TradeQty, stored.Index = e.Instrument, e.LastPrice, e.LastQty, e.Index
	if id := strings.TrimRight(string(e.ClientID[:]), "\x00"); e.Side == book.Buy {
		stored.BuyOrder, stored.BuySession, stored.BuyClientID, stored.BuyReport = e.OrderID, e.Session, id, e.OutSeq
	} else {
		stored.SellOrder, stored.SellSession, stored.SellClientID, stored.SellReport = e.OrderID, e.Session, id, e.OutSeq
	}
}
