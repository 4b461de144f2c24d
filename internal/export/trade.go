package export

import (
	"fmt"
	"slices"

	"exchange/book"
	"exchange/internal/export/table"
)

// trade is a row of the table of trades. Its numbers count in the units of its decimals.
type trade struct {
	time            int64
	feedSession     string
	feedSeq, id     uint64
	symbol          string
	decimals        book.Decimals
	price, quantity int64
	aggressor       book.Side
	sides           [2]party // by book.Side
}

func (t *trade) units() book.Decimals { return t.decimals }

// value fits: see book.MaxFeedPrice.
func (t *trade) value() int64 { return t.price * t.quantity }

var tradeColumns = slices.Concat([]column[trade]{
	{"time", table.Time, func(t *trade) table.Value { return table.Number(t.time) }},
	{"feed_session", table.Name, func(t *trade) table.Value { return table.String(t.feedSession) }},
	{"feed_seq", table.Integer, func(t *trade) table.Value { return id(t.feedSeq) }},
	{"trade_id", table.Integer, func(t *trade) table.Value { return id(t.id) }},
	{"symbol", table.Name, func(t *trade) table.Value { return table.String(t.symbol) }},
	{"price", table.Price, func(t *trade) table.Value { return table.Number(t.price) }},
	{"quantity", table.Quantity, func(t *trade) table.Value { return table.Number(t.quantity) }},
	{"value", table.Amount, func(t *trade) table.Value { return table.Number(t.value()) }},
	{"aggressor", table.Name, func(t *trade) table.Value { return table.String(t.aggressor.String()) }},
},
	partyColumns("buy_", func(t *trade) *party { return &t.sides[book.Buy] }),
	partyColumns("sell_", func(t *trade) *party { return &t.sides[book.Sell] }),
)

// trades gives each selected trade of a command to f, which must not keep it.
func (s *step) trades(t *trade, f func(*trade) error) error {
	for i := range s.Events {
		resting := &s.Events[i]
		if resting.Kind != book.Filled || !resting.Resting || !original(resting) {
			continue
		}
		if i+1 == len(s.Events) || s.Events[i+1].Match != resting.Match {
			return fmt.Errorf("invariant violated: trade %d in entry %d has one side", resting.Match, s.Entry)
		}
		incoming, in := &s.Events[i+1], s.instrument(resting.Instrument)
		if !s.selects(in.Symbol, resting.Session) && !s.selects(in.Symbol, incoming.Session) {
			continue
		}
		*t = trade{time: resting.Time, feedSession: s.feedSession, feedSeq: resting.FeedSeq, id: resting.Match,
			symbol: in.Symbol, decimals: in.Decimals, price: resting.LastPrice * in.Tick, quantity: resting.LastQty * in.Lot,
			aggressor: incoming.Side}
		t.sides[resting.Side] = s.parties.of(resting, resting.Session, s.execSuffix)
		t.sides[incoming.Side] = s.parties.of(incoming, incoming.Session, s.execSuffix)
		if err := f(t); err != nil {
			return err
		}
	}
	return nil
}

// original tells whether an event happened now, and is not the copy of another.
func original(e *book.Event) bool { return e.Flags&book.DropCopy == 0 }
