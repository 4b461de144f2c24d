package ws

import (
	"iter"
	"math"
	"slices"

	"exchange/internal/prefetch"
)

// history holds an instrument's recent trades, and its candles for each granularity. The candles
// are in three layers, which queries merge, newest first:
//
//  1. The field open is the candle for the minute of the last trade (the open minute).
//  2. The field candles has the rest of the current session.
//  3. The field earlier has the earlier sessions.
//
// Within a minute, a trade changes only the open minute's candle and the ring of trades. If the
// market's time was set back, the layers can overlap in time, and can have candles in the future.
type history struct {
	open    Candle                // newest trades of one minute, not yet in the field candles; may be empty
	trades  []Trade               // ring of up to TradesKept trades; a cancelled trade stays, with Size 0
	count   uint64                // number of trades ever added to the ring
	candles [granularities]series // the current session's candles, indexed like Granularities
	earlier *packedHistory        // nil if earlier sessions had no trades

	totals totals
	// generation identifies the one copy of Figures that may change this history in place. Other
	// copies must clone it first. See Figures.Clone.
	generation uint64
}

// totals caches the sums for 24 hours and 30 days, without the candle history.open. The sums are
// valid for one minute, whose end is in the field until.
type totals struct {
	until int64 // seconds since the Unix epoch, or 0 if the sums must be recomputed
	day   Candle
	month uint64
}

// series holds the candles of one granularity, oldest first.
type series []Candle

const (
	secondsPerDay = minutesOfDay * 60
	daysOfMonth   = 30
)

// candlesKept returns the number of candles that are kept for Granularities[i].
func candlesKept(i int) int {
	if i == 0 {
		return CandleMinutes
	}
	return longCandles
}

func (h *history) add(t Trade) {
	h.addToRing(t)
	if minute := t.minute(); minute != h.open.Start {
		h.closeMinute()
		h.open = Candle{Start: minute}
	}
	h.open.add(t.candle())
}

func (h *history) addToRing(t Trade) {
	if len(h.trades) < TradesKept {
		h.trades = append(h.trades, t)
	} else {
		h.trades[h.count%TradesKept] = t
		prefetch.Short(&h.trades[(h.count+1)%TradesKept], 0)
	}
	h.count++
}

// closeMinute adds the candle of the last trade's minute (h.open) to the series of every
// granularity.
func (h *history) closeMinute() {
	if h.open.Volume == 0 {
		return
	}
	for i := range h.candles {
		h.candles[i].add(&h.open, Granularities[i], candlesKept(i))
	}
	h.totals.until = 0
}

// add merges a one-minute candle into the series. The parameter keep is the number of candles to
// retain. When the series has grown 25 % beyond that, add drops the oldest candles. It drops only
// whole candles, so the remaining candles stay correct.
func (s *series) add(minute *Candle, granularity int64, keep int) {
	start := minute.Start / granularity * granularity
	at, there := len(*s)-1, true
	if at < 0 || (*s)[at].Start != start {
		n := len(*s)
		if n >= keep+keep/4 {
			*s = append((*s)[:0], (*s)[n-keep:]...)
		}
		at, there = s.find(start)
	}
	if !there {
		*s = slices.Insert(*s, at, Candle{Start: start})
	}
	(*s)[at].add(minute)
}

// clone returns a copy that shares no mutable data with h.
func (h *history) clone() *history {
	c := *h
	c.trades = slices.Clone(h.trades)
	for i := range c.candles {
		c.candles[i] = slices.Clone(h.candles[i])
	}
	return &c
}

// ringTrades yields the current session's recent trades, oldest first.
func (h *history) ringTrades(yield func(Trade) bool) {
	for n := h.count - uint64(len(h.trades)); n < h.count && yield(h.trades[n%TradesKept]); n++ {
	}
}

// oldestInRing returns the id of the oldest trade in the ring, or 0 if the ring is empty.
func (h *history) oldestInRing() uint64 {
	for t := range h.ringTrades {
		return t.ID
	}
	return 0
}

// lastTrade returns the newest trade that is not cancelled, or the zero Trade. A correction counts
// at the position of the trade that it corrects.
func (h *history) lastTrade() (last Trade) {
	for t := range h.newestTrades {
		if t.Size != 0 && (last.ID == 0 || t.place() > last.place()) {
			last = t
		}
		if t.Size != 0 && t.first == 0 {
			break
		}
	}
	return last
}

// placeOf says where a correction is ordered among the trades, which decides whether it sets the
// last price. c is the cancel of the trade that is corrected. The result is a trade id, normally
// that of the original trade, and is stored in Trade.first.
func (h *history) placeOf(c *tradeCancel) uint64 {
	// The correction of an auction's last fill takes the position of the whole auction, so that it
	// can change the last price.
	if c.trade.Auction && c.match+1 == c.trade.ID {
		return c.trade.ID
	}
	for t := range h.ringTrades {
		if t.ID == c.match {
			return t.place()
		}
	}
	return c.match
}

// newestTrades yields the last TradesKept trades, newest first, including cancelled trades.
func (h *history) newestTrades(yield func(Trade) bool) {
	for i := range uint64(len(h.trades)) {
		if !yield(h.trades[(h.count-1-i)%TradesKept]) {
			return
		}
	}
	left := TradesKept - len(h.trades)
	for t := range h.earlier.newestTrades {
		left--
		if left < 0 || !yield(t) {
			return
		}
	}
}

// newestCandles yields the stored candles of Granularities[i], newest first. It merges candles of
// the same period from the current session and from earlier sessions. Pass h.open as the second
// argument to include the minute of the last trade, or the zero Candle to leave that candle out.
func (h *history) newestCandles(i int, open Candle) iter.Seq[Candle] {
	return func(yield func(Candle) bool) {
		newer, left := Candle{}, candlesKept(i)
		take := func(c Candle) (more bool) {
			if newer.Volume == 0 || c.Start == newer.Start {
				c.add(&newer)
			} else {
				left--
				if !yield(newer) || left == 0 {
					return false
				}
			}
			newer = c
			return true
		}
		present := presentCandles{open, h.candles[i]}
		present.open.Start -= open.Start % Granularities[i]
		for c := range h.earlier.newestCandles(i) {
			if !present.takeFrom(c.Start, take) || !take(c) {
				return
			}
		}
		if present.takeFrom(math.MinInt64, take) && newer.Volume > 0 {
			yield(newer)
		}
	}
}

// presentCandles is a cursor over the current session's candles of one granularity. It holds the
// candles that have not been read yet.
type presentCandles struct {
	open   Candle
	closed series
}

// takeFrom removes the candles that begin at or after the given start, and passes them to the given
// function, newest first. If the function returns false, takeFrom stops and returns false.
func (p *presentCandles) takeFrom(start int64, take func(Candle) bool) (more bool) {
	for more = true; more; {
		last := len(p.closed) - 1
		switch {
		case p.open.Volume > 0 && p.open.Start >= start && (last < 0 || p.open.Start >= p.closed[last].Start):
			more = take(p.open)
			p.open = Candle{}
		case last >= 0 && p.closed[last].Start >= start:
			more = take(p.closed[last])
			p.closed = p.closed[:last]
		default:
			return true
		}
	}
	return false
}

// day returns one candle for the 24 hours up to now, in whole minutes.
func (h *history) day(now int64) Candle {
	sum := h.totalsAt(now).day
	if h.open.Start >= dayBegins(now) && h.open.Start < h.totals.until {
		sum.add(&h.open)
	}
	return sum
}

// month returns the volume of the 30 days up to now, in whole days.
func (h *history) month(now int64) uint64 {
	volume := h.totalsAt(now).month
	if h.open.Start >= monthBegins(now) && h.open.Start < h.totals.until {
		volume += h.open.Volume
	}
	return volume
}

// dayBegins returns the start of the period that the 24-hour statistics cover, and monthBegins that
// of the 30-day volume. Both take the current time in nanoseconds, and return seconds since the
// Unix epoch.
func dayBegins(now int64) int64   { return (now/nanosPerMinute+1)*60 - secondsPerDay }
func monthBegins(now int64) int64 { return (now/nanosPerDay + 1 - daysOfMonth) * secondsPerDay }

// totalsAt returns the cached totals. It recomputes them if the given time is in a different
// minute, or if the candles have changed.
func (h *history) totalsAt(now int64) *totals {
	t, until := &h.totals, (now/nanosPerMinute+1)*60
	if t.until == until {
		return t
	}
	*t = totals{until: until}
	for c := range h.newestCandles(0, Candle{}) {
		if c.Start < dayBegins(now) {
			break
		}
		if c.Start < until {
			c.add(&t.day)
			t.day = c
		}
	}
	for c := range h.newestCandles(granularities-1, Candle{}) {
		if c.Start < monthBegins(now) {
			break
		}
		if c.Start < until {
			t.month += c.Volume
		}
	}
	return t
}
