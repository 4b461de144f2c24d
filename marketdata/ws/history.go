package ws

import (
	"iter"
	"math"
	"slices"
)

// history is an instrument's trades: the last of them one by one, and candles of each granularity,
// each made of all the trades in its time. It has three layers, which queries read newest first:
// the minute of the last trade, the rest of the present session, and the earlier sessions. A trade
// changes only the first layer and the ring of trades. After the market's time was set back, the
// layers overlap in time, and may have candles that lie in the future.
type history struct {
	open    Candle                // the minute of the last trade, which is in no series yet
	trades  []Trade               // a ring of TradesKept; a cancelled one stays, with Size 0
	count   uint64                // of the trades that were put into the ring
	candles [granularities]series // of the present session
	earlier *packedHistory        // nil: there were no trades

	totals totals
	// generation is that of the Figures which may change the history; see Figures.Clone.
	generation uint64
}

// totals are the sums of a history without its open minute, as of the minute that ends at until.
type totals struct {
	until int64 // seconds since the Unix epoch; 0: they have to be made
	day   Candle
	month uint64
}

// series is the candles of one granularity, in the order of their times.
type series []Candle

const (
	secondsPerDay = minutesOfDay * 60
	daysOfMonth   = 30
)

// candlesKept is how many candles are kept of Granularities[i].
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
	}
	h.count++
}

// closeMinute moves the open minute into the series.
func (h *history) closeMinute() {
	if h.open.Volume == 0 {
		return
	}
	for i := range h.candles {
		h.candles[i].add(&h.open, Granularities[i], candlesKept(i))
	}
	h.totals.until = 0
}

// add takes a minute in. When the series is a quarter longer than it has to be, its oldest candles
// go: whole candles, so that those that stay are right.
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

// clone gives a history that shares nothing that changes.
func (h *history) clone() *history {
	c := *h
	c.trades = slices.Clone(h.trades)
	for i := range c.candles {
		c.candles[i] = slices.Clone(h.candles[i])
	}
	return &c
}

// ringTrades yields the present session's last trades, oldest first.
func (h *history) ringTrades(yield func(Trade) bool) {
	for n := h.count - uint64(len(h.trades)); n < h.count && yield(h.trades[n%TradesKept]); n++ {
	}
}

// oldestInRing is the id of the first of ringTrades, or 0.
func (h *history) oldestInRing() uint64 {
	for t := range h.ringTrades {
		return t.ID
	}
	return 0
}

// lastTrade is the newest trade that is not cancelled, or zero. A correction counts at the time of
// the trade that it corrects.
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

// placeOf returns Trade.first for the correction that follows a cancel.
func (h *history) placeOf(c *tradeCancel) uint64 {
	if c.trade.Auction && c.match+1 == c.trade.ID { // its last fill gives an auction its last price
		return c.trade.ID
	}
	for t := range h.ringTrades {
		if t.ID == c.match {
			return t.place()
		}
	}
	return c.match
}

// newestTrades yields the last TradesKept trades, newest first, also the cancelled ones.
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

// newestCandles yields the candles that are kept of Granularities[i], newest first. A candle whose
// time lies in several layers is put together. open is the open minute, or zero to leave that out.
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

// presentCandles are the present session's candles of one granularity that are yet to be read.
type presentCandles struct {
	open   Candle
	closed series
}

// takeFrom gives take the candles that begin at start or later, newest first. It returns false as
// soon as take does.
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

// day sums up the 24 hours to a time, to the minute.
func (h *history) day(now int64) Candle {
	sum := h.totalsAt(now).day
	if h.open.Start >= dayBegins(now) && h.open.Start < h.totals.until {
		sum.add(&h.open)
	}
	return sum
}

// month is the volume of the 30 days to a time, to the day.
func (h *history) month(now int64) uint64 {
	volume := h.totalsAt(now).month
	if h.open.Start >= monthBegins(now) && h.open.Start < h.totals.until {
		volume += h.open.Volume
	}
	return volume
}

// dayBegins and monthBegins give the first second of the 24 hours and of the 30 days to a time.
func dayBegins(now int64) int64   { return (now/nanosPerMinute+1)*60 - secondsPerDay }
func monthBegins(now int64) int64 { return (now/nanosPerDay + 1 - daysOfMonth) * secondsPerDay }

// totalsAt makes the totals once in a minute, and again when a minute is closed.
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
