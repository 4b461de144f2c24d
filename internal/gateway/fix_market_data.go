package gateway

import (
	"exchange/book"
	"exchange/fix"
)

// marketView lets FIX connections read the market. Each read runs on the replica's loop between two
// turns, and returns once the state that it has read is durable enough to be shown to clients.
type marketView struct{ e *Entry }

// Depth appends the best n visible price levels of one side of the book to dst.
func (v marketView) Depth(instrument uint16, side book.Side, n int, dst []book.PriceLevel) []book.PriceLevel {
	v.e.on.Read(func() { dst = v.e.on.Market().Depth(instrument, side, n, dst) })
	return dst
}

// Last returns the price and quantity of the instrument's last trade, in ticks and lots.
func (v marketView) Last(instrument uint16) (price, qty int64) {
	v.e.on.Read(func() {
		s := v.e.on.Market().Statistics(instrument)
		price, qty = s.Last, s.LastQty
	})
	return price, qty
}

// EarlierTrade returns the instrument's last trade if it took place before a change of the tick or
// lot size, and zeros otherwise. The values are in the units of the instrument's decimals.
func (v marketView) EarlierTrade(instrument uint16) (price, qty int64) {
	v.e.on.Read(func() { price, qty = v.e.on.Market().EarlierTrade(instrument) })
	return price, qty
}

// FollowTrades returns the same values as Last, and a cursor from which Trades reads the later
// trades. The first call starts the recording of trades.
func (v marketView) FollowTrades(instrument uint16) (price, qty int64, cursor uint64) {
	v.e.tapeBegun.Do(func() {
		ring := make([]tapeEntry, tapeTrades) // This large allocation must not delay the loop.
		v.e.on.Read(func() { v.e.tape.ring = ring })
	})
	v.e.on.Read(func() {
		s := v.e.on.Market().Statistics(instrument)
		price, qty, cursor = s.Last, s.LastQty, v.e.tape.of(instrument).newest
	})
	return price, qty, cursor
}

// Trades returns up to n of the instrument's trades after the cursor, and the next cursor. The
// result kept is false if some trades after the cursor are no longer stored.
func (v marketView) Trades(instrument uint16, cursor uint64, n int) (trades []fix.MarketTrade, next uint64, kept bool) {
	next, kept = cursor, true
	v.e.on.Read(func() { trades, next, kept = v.e.tape.read(instrument, cursor, n) })
	return trades, next, kept
}

// TradingDays returns the phase, indicative price and price bands of each given instrument.
func (v marketView) TradingDays(instruments ...uint16) []fix.TradingDay {
	days := make([]fix.TradingDay, len(instruments))
	v.e.on.Read(func() {
		for i, number := range instruments {
			days[i] = fix.TradingDayOf(v.e.on.Market(), number)
		}
	})
	return days
}
