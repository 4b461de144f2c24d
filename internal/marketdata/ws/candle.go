package ws

import (
	"cmp"
	"slices"
)

const (
	// CandleMinutes is the number of one-minute candles that each product keeps. longCandles is the
	// number for each longer granularity. A period without trades has no candle.
	CandleMinutes = 4096
	longCandles   = 1024
	granularities = 6
	// TradesKept is the number of recent trades that each product keeps.
	TradesKept = 1000
	// CandlesGiven is the maximum number of candles in one answer.
	CandlesGiven = 300
	minutesOfDay = 24 * 60
)

// Granularities lists the candle lengths that clients can request, in seconds.
var Granularities = []int64{60, 300, 900, 3600, 21600, 86400}

// Trade is one execution, or a whole auction.
type Trade struct {
	ID uint64
	// Sequence is the WebSocket sequence number of the trade's match event. It is 0 in Figures, and
	// for trades of earlier feed sessions. In Product.trade, a later trade cancel also updates it.
	Sequence uint64
	Price    uint32 // Price and Size are in the feed's units
	Size     uint64
	Maker    byte  // side of the resting order: 'B' or 'S'
	Time     int64 // nanoseconds since the Unix epoch
	// Auction is true if the trade is a whole auction. ID is then the match number of the Cross
	// Trade, and Maker is 'B'.
	Auction bool
	// The field first is 0 unless the trade is a correction. It is then the trade id at which the
	// correction is ordered among the trades, normally that of the original trade (see placeOf).
	// The correction sets the last price only if no remaining trade comes later in that order.
	first uint64
}

func (t *Trade) place() uint64 { return cmp.Or(t.first, t.ID) }

// makerWord packs the fields Maker and first into one integer for storage. Maker is in the low
// byte, which is the only part that older releases read.
func (t *Trade) makerWord() int64 { return int64(t.first<<8) | int64(t.Maker) }

// minute returns the start of the trade's minute, in seconds since the Unix epoch.
func (t *Trade) minute() int64 { return t.Time / nanosPerMinute * 60 }

func (t *Trade) candle() *Candle {
	return &Candle{Low: t.Price, High: t.Price, Open: t.Price, Close: t.Price, Volume: t.Size}
}

// Candle summarises the trades of one period.
type Candle struct {
	Start                  int64 // seconds since the Unix epoch
	Low, High, Open, Close uint32
	Volume                 uint64
}

// add merges the later candle d into c. c keeps its Start.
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

// Candles appends up to CandlesGiven candles that begin in the range [start, end], newest first.
// granularity must be one of Granularities. A period without trades has no candle. The newest
// candle can change until the market's time reaches the end of its period.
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
		// Make the candle of the newest trade close at the product's last price. The two prices can
		// differ if the newest trade is the correction of an older one. Candles after that one
		// exist only if the market's time was set back, and they stay unchanged.
		if last != 0 && c.Start <= newest.minute() {
			c.Close, c.Low, c.High = last, min(c.Low, last), max(c.High, last)
			last = 0
		}
		if c.Start <= end {
			dst = append(dst, c)
		}
	}
	return dst
}
