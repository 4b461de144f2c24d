package gateway

import (
	"exchange/book"
	"exchange/fix"
)

// marketView shows connections the market as the loop has it: each look is made by the loop,
// between two turns, and is shown when what it saw may leave.
type marketView struct{ e *Entry }

// Depth appends the side's best n levels that are shown.
func (v marketView) Depth(instrument uint16, side book.Side, n int, dst []book.PriceLevel) []book.PriceLevel {
	v.e.on.Read(func() { dst = v.e.on.Market().Depth(instrument, side, n, dst) })
	return dst
}

// Last is the last trade in ticks and lots.
func (v marketView) Last(instrument uint16) (price, qty int64) {
	v.e.on.Read(func() {
		s := v.e.on.Market().Statistics(instrument)
		price, qty = s.Last, s.LastQty
	})
	return price, qty
}

// EarlierTrade is the last trade in units, if that was under an earlier tick or lot.
func (v marketView) EarlierTrade(instrument uint16) (price, qty int64) {
	v.e.on.Read(func() { price, qty = v.e.on.Market().EarlierTrade(instrument) })
	return price, qty
}

// FollowTrades is Last, and the cursor behind that trade.
func (v marketView) FollowTrades(instrument uint16) (price, qty int64, cursor uint64) {
	v.e.tapeBegun.Do(func() {
		ring := make([]tapeEntry, tapeTrades) // not on the loop
		v.e.on.Read(func() { v.e.tape.ring = ring })
	})
	v.e.on.Read(func() {
		s := v.e.on.Market().Statistics(instrument)
		price, qty, cursor = s.Last, s.LastQty, v.e.tape.of(instrument).newest
	})
	return price, qty, cursor
}

// Trades gives the instrument's next trades behind the cursor.
func (v marketView) Trades(instrument uint16, cursor uint64, n int) (trades []fix.MarketTrade, next uint64, kept bool) {
	next, kept = cursor, true
	v.e.on.Read(func() { trades, next, kept = v.e.tape.read(instrument, cursor, n) })
	return trades, next, kept
}

// State is the instrument's trading state and the point of the day.
func (v marketView) State(instrument uint16) (state, phase byte) {
	v.e.on.Read(func() {
		m := v.e.on.Market()
		phase = m.Phase()
		if instrument != 0 {
			state = m.Instrument(m.Current(instrument)).State
		}
	})
	return state, phase
}

// TradingDays gives the instruments' phases, indications and bands.
func (v marketView) TradingDays(instruments ...uint16) []fix.TradingDay {
	days := make([]fix.TradingDay, len(instruments))
	v.e.on.Read(func() {
		for i, number := range instruments {
			days[i] = fix.TradingDayOf(v.e.on.Market(), number)
		}
	})
	return days
}
