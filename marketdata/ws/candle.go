package ws

import (
	"cmp"
	"slices"
)

const (
	// CandleMinutes is how many minutes with trades of each product are kept, longCandles
	// how many candles of each longer granularity.
	CandleMinutes = 4096
	longCandles   = 1024
	granularities = 6
	// TradesKept is how many trades of each product are kept.
	TradesKept = 1000
	// CandlesGiven is how many candles one answer has at most.
	CandlesGiven = 300
	minutesOfDay = 24 * 60
)

// Granularities are the lengths of candles in seconds that can be asked for: a minute to a day.
var Granularities = []int64{60, 300, 900, 3600, 21600, 86400}

// Trade is one execution, or a whole auction.
type Trade struct {
	ID       uint64
	Sequence uint64 // of its match in the product; 0 if the trade is of an earlier session
	Price    uint32 // in the units of the feed, as Size
	Size     uint64
	Maker    byte  // side of the resting order, B or S
	Time     int64 // ns since the Unix epoch
	// Auction: ID is the match number of the Cross Trade, and Maker is B.
	Auction bool
	// first is the id of the trade in whose place a correction counts for the last price; else 0.
	first uint64
}

func (t *Trade) place() uint64 { return cmp.Or(t.first, t.ID) }

// makerWord is Maker as it is stored. first follows it, which older programs do not read.
func (t *Trade) makerWord() int64 { return int64(t.first<<8) | int64(t.Maker) }

// minute is the start of the trade's minute, seconds since the Unix epoch.
func (t *Trade) minute() int64 { return t.Time / nanosPerMinute * 60 }

func (t *Trade) candle() *Candle {
	return &Candle{Low: t.Price, High: t.Price, Open: t.Price, Close: t.Price, Volume: t.Size}
}

// Candle is what traded in a stretch of time.
type Candle struct {
	Start                  int64 // seconds since the Unix epoch
	Low, High, Open, Close uint32
	Volume                 uint64
}

// add takes a later stretch in.
func (c *Candle) add(d *Candle) {
	if d.Volume == 0 {
		return
	}
	if c.Volume == 0 {
		start := c.Start
		*c = *d
		c.Start = start
		return
	}
	c.Low, c.High, c.Close, c.Volume = min(c.Low, d.Low), max(c.High, d.High), d.Close, c.Volume+d.Volume
}

// Candles appends the candles of so many seconds, one of Granularities, that begin in [start, end],
// newest first, CandlesGiven at most. Stretches without a trade have none. The newest may still
// grow: it is complete when the market's time has reached its end.
func (p *Product) Candles(dst []Candle, granularity, start, end int64) []Candle {
	i := slices.Index(Granularities, granularity)
	if i < 0 {
		return dst
	}
	full, last := len(dst)+CandlesGiven, p.history.lastTrade().Price
	var newest Trade
	for newest = range p.history.newestTrades {
		if newest.Size != 0 {
			break
		}
	}
	for c := range p.history.newestCandles(i, p.history.open) {
		if c.Start < start || len(dst) == full {
			break
		}
		// The newest trade may be the correction of an older one. Candles can lie after it if the
		// market's time was set back.
		if last != 0 && c.Start <= newest.minute() {
			c.Close, c.Low, c.High, last = last, min(c.Low, last), max(c.High, last), 0
		}
		if c.Start <= end {
			dst = append(dst, c)
		}
	}
	return dst
}
