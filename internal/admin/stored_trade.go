package admin

import (
	"cmp"
	"fmt"
	"strings"

	"exchange/book"
)

// The state keeps only the day's newest trades. To cancel an older one, the leader replays the
// day's records, and puts into the request what the book has forgotten (book.StoredTrade).

// fieldsRoom is how many bytes of a request are left for the fields of both orders. Longer fields
// are named only by their details numbers.
const fieldsRoom = book.MaxRecordLen - 1024

// tradeSearch finds a trade in a day's events, and sums up the other trades of each instrument.
type tradeSearch struct {
	// leftOut has the trade and those that are cancelled.
	leftOut map[uint64]bool
	trade   book.Trade
	stored  book.StoredTrade // without the sums
	details [2]uint64        // the details numbers of the fills, by side
	fields  [2]string        // the clients' own fields in those details
	sums    []tradeSum
	// firstOf has, by the match number of a correction, that of its chain's first trade.
	firstOf map[uint64]uint64
	// limits has the limit prices of both orders, by side, in each trade of leftOut.
	limits map[uint64][2]int64
}

// tradeSum sums up an instrument's trades. openAt and lastAt are the places of Open and Last.
type tradeSum struct {
	book.StoredTrade
	openAt, lastAt uint64
}

// add counts a trade in the place of a match number.
func (s *tradeSum) add(place uint64, price, qty int64) {
	if s.Open == 0 || place < s.openAt {
		s.Open, s.openAt = price, place
	}
	if place > s.lastAt {
		s.Last, s.LastQty, s.lastAt = price, qty, place
	}
	s.High, s.Low = max(s.High, price), min(cmp.Or(s.Low, price), price)
}

// record returns what the book needs to know for a request about the trade.
func (s *tradeSearch) record(m *book.Market, r *book.TradeCancel) book.StoredTrade {
	t, stored, sum := &s.trade, s.stored, s.sums[s.trade.Instrument]
	stored.TradeTime = t.Time
	if in := m.Instrument(t.Instrument); r.Price|r.Qty != 0 && r.Price <= book.MaxFeedPrice {
		sum.add(cmp.Or(s.firstOf[t.Match], t.Match), cmp.Or(r.Price/in.Tick, t.Price), cmp.Or(r.Qty/in.Lot, t.Qty))
	}
	stored.BuyDetails, stored.SellDetails = s.details[book.Buy], s.details[book.Sell]
	if len(s.fields[book.Buy])+len(s.fields[book.Sell]) <= fieldsRoom {
		stored.HasFields, stored.BuyFields, stored.SellFields = true, s.fields[book.Buy], s.fields[book.Sell]
	}
	if limits, found := s.limits[cmp.Or(s.firstOf[t.Match], t.Match)]; found && m.ClusterVersion() >= book.EquityVersion {
		stored.HasLimits, stored.BuyLimit, stored.SellLimit = true, limits[book.Buy], limits[book.Sell]
	}
	stored.Through, stored.Open, stored.High, stored.Low = sum.Through, sum.Open, sum.High, sum.Low
	stored.Last, stored.LastQty = sum.Last, sum.LastQty
	return stored
}

// setAccounts completes a trade's description with the accounts in its fills.
func (s *tradeSearch) setAccounts(t *Trade) {
	t.BuyAccount = book.Details{Fields: s.fields[book.Buy]}.Account()
	t.SellAccount = book.Details{Fields: s.fields[book.Sell]}.Account()
	t.AccountsUnknown = false
}

// readStored takes step 1 from the records. Nobody else cancels a trade meanwhile.
func (e *tradeEdit) readStored() error {
	s, session := tradeSearch{leftOut: map[uint64]bool{e.record.Match: true}, trade: book.Trade{Match: e.record.Match}}, ""
	s.firstOf, s.limits = map[uint64]uint64{}, map[uint64][2]int64{}
	if err := e.editor.Look(func(m *book.Market) {
		session = m.FeedSession()
		for _, match := range m.CancelledTrades() {
			s.leftOut[match] = true
		}
	}); err != nil {
		return err
	}
	if err := e.ReplayDay(session, s.visit); err != nil {
		return fmt.Errorf("it is older than the last %d trades or than the last upgrade, and cannot be read from "+
			"the day's records: %w", book.KeptTrades, err)
	}
	if s.trade.Instrument == 0 {
		return refusal(book.UnknownTrade)
	}
	e.trade, e.stored = s.trade, &s
	return nil
}

// readAccounts reads a trade from the records, because the state has forgotten the account of one
// of its orders. A wrong trade must not stand for lack of records, so a failure is only a warning.
func (e *tradeEdit) readAccounts() error {
	if e.readStored() != nil {
		e.warning = "; the day's records cannot be read, so the reports may lack the trade's accounts"
		return nil
	}
	return e.check()
}

func (s *tradeSearch) visit(m *book.Market, events []book.Event) {
	for number := len(s.sums); number <= m.NumInstruments(); number++ { // no trade of the day yet
		closed := m.Statistics(uint16(number))
		s.sums = append(s.sums, tradeSum{StoredTrade: book.StoredTrade{Last: closed.Last, LastQty: closed.LastQty}})
	}
	for t := range book.TradesIn(events) {
		e := t.First
		if e.Kind != book.Filled {
			continue
		}
		if e.Match == s.trade.Match {
			s.found(m, t.First)
			s.found(m, t.Second)
			if kept, _ := m.TradesFrom(nil, e.Match, 1); len(kept) == 1 {
				s.stored.TradeFees = kept[0].Fees
			}
		}
		// The day is replayed, so it may have begun under an older cluster version.
		if e.Code == book.Correction && m.ClusterVersion() >= book.IsolationVersion {
			s.firstOf[e.Match] = cmp.Or(s.firstOf[e.Amends().Match], e.Amends().Match)
		}
		if s.leftOut[e.Match] && e.Code != book.Correction {
			s.limits[e.Match] = [2]int64{book.Buy: limitOf(t.Of(book.Buy)), book.Sell: limitOf(t.Of(book.Sell))}
		}
		sum := &s.sums[e.Instrument]
		sum.Through = e.Match
		if !s.leftOut[e.Match] {
			sum.add(cmp.Or(s.firstOf[e.Match], e.Match), e.LastPrice, e.LastQty)
		}
	}
}

// limitOf returns the limit price of a fill's order, or 0 if it has none.
func limitOf(fill *book.Event) int64 {
	if fill.Type == book.Budget {
		return 0
	}
	return fill.Price
}

// found takes one of the trade's two fills.
func (s *tradeSearch) found(m *book.Market, e *book.Event) {
	t, stored := &s.trade, &s.stored
	t.Time, t.Instrument, t.Price, t.Qty = e.Time, e.Instrument, e.LastPrice, e.LastQty
	t.OrderIDs[e.Side], t.Sessions[e.Side] = e.OrderID, e.Session
	s.details[e.Side] = uint64(e.Details())
	details, _ := m.Details().Get(e.Details())
	s.fields[e.Side] = details.Fields
	stored.Instrument, stored.TradePrice, stored.TradeQty, stored.Index = e.Instrument, e.LastPrice, e.LastQty, e.Index
	if id := strings.TrimRight(string(e.ClientID[:]), "\x00"); e.Side == book.Buy {
		stored.BuyOrder, stored.BuySession, stored.BuyClientID, stored.BuyReport = e.OrderID, e.Session, id, e.OutSeq
	} else {
		stored.SellOrder, stored.SellSession, stored.SellClientID, stored.SellReport = e.OrderID, e.Session, id, e.OutSeq
	}
}
