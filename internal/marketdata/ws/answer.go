package ws

import (
	"strconv"
	"time"

	"exchange/marketdata/depth"
)

// AppendBook appends the JSON answer to /products/ID/book. Level 1 has the best price of each side,
// and level 2 has all prices, both with the number of orders. Level 3 has all orders, in order of
// priority.
func (m *Market) AppendBook(dst []byte, p *Product, level int) []byte {
	return m.CopyBook(dst, p, level)(func() {})
}

// CopyBook is AppendBook in two steps. CopyBook copies what it needs from the market, and returns a
// function that finishes the JSON without reading the market. For level 3, the returned function
// calls its argument once for each order, so that the caller can pace the work.
func (m *Market) CopyBook(dst []byte, p *Product, level int) func(step func()) []byte {
	o := openObject(dst)
	o.number("sequence", p.sequence)
	o.time("time", &m.clock, m.time)
	o.number("checksum", uint64(p.Checksum()))
	if m.inCall(p) {
		o.flag("auction_mode", true)
		auction := openObject(o.key("auction"))
		m.auctionFields(&auction, p)
		auction.time("time", &m.clock, m.time)
		o.end(auction.close())
	}
	if level == 3 {
		bids, asks, f := p.book.AppendOrders(nil, 'B'), p.book.AppendOrders(nil, 'S'), p.format
		return func(step func()) []byte {
			o.end(appendOrders(o.key("bids"), bids, f, step))
			o.end(appendOrders(o.key("asks"), asks, f, step))
			return o.close()
		}
	}
	bids, asks := p.book.Depth()
	if level == 1 {
		bids, asks = min(bids, 1), min(asks, 1)
	}
	o.end(appendArray(o.key("bids"), p.book.AppendBids(nil, bids), p.appendLevel))
	o.end(appendArray(o.key("asks"), p.book.AppendAsks(nil, asks), p.appendLevel))
	return func(func()) []byte { return o.close() }
}

func (p *Product) appendLevel(dst []byte, l depth.Level) []byte {
	dst = appendPriceAndSize(append(dst, '['), l.Price, p.format, l.Shares)
	return append(strconv.AppendInt(append(dst, ','), int64(l.Orders), 10), ']')
}

func appendOrders(dst []byte, orders []depth.Order, f format, step func()) []byte {
	return appendArray(dst, orders, func(dst []byte, o depth.Order) []byte {
		step()
		dst = appendPriceAndSize(append(dst, '['), o.Price, f, o.Shares)
		return append(appendID(append(dst, `,"`...), byReference, o.Ref), `"]`...)
	})
}

// AppendTrades appends trades as a JSON array, newest first, without cancelled trades. The
// parameter limit is the maximum number of trades. Only trades with newer < id < older are
// included, where older == 0 means no upper bound. AppendTrades also returns the ids of the first
// and last trade in the array, which are 0 if the array is empty.
func (m *Market) AppendTrades(dst []byte, p *Product, limit int, older, newer uint64) (out []byte, first, last uint64) {
	dst = append(dst, '[')
	n := 0
	for t := range p.history.newestTrades {
		if n >= limit || t.ID <= newer {
			break
		}
		if older != 0 && t.ID >= older || t.Size == 0 {
			continue
		}
		if n > 0 {
			dst = append(dst, ',')
		} else {
			first = t.ID
		}
		last = t.ID
		n++
		o := openObject(dst)
		o.number("trade_id", t.ID)
		o.text("side", sideName(t.Maker))
		o.size("size", t.Size, p.format)
		o.price("price", t.Price, p.format)
		o.time("time", &m.clock, t.Time)
		if t.Auction {
			o.flag("auction", true)
		}
		dst = o.close()
	}
	return append(dst, ']'), first, last
}

// TradesKeptFrom returns the id of the product's oldest trade in memory if older trades may have
// been dropped. It returns 0 if the product still has all its trades.
func (p *Product) TradesKeptFrom() uint64 {
	kept, oldest := 0, uint64(0)
	for t := range p.history.newestTrades {
		kept, oldest = kept+1, t.ID
	}
	if kept < TradesKept || oldest == 1 {
		return 0
	}
	return oldest
}

// AppendTickerAnswer appends the JSON answer to /products/ID/ticker. The price is null before the
// first trade.
func (m *Market) AppendTickerAnswer(dst []byte, p *Product) []byte {
	bid, _ := p.book.BestBid()
	ask, _ := p.book.BestAsk()
	o := openObject(dst)
	o.number("trade_id", p.trade.ID)
	o.priceOrNull("price", p.trade.Price, p.format)
	o.size("size", p.trade.Size, p.format)
	o.priceOrNull("bid", bid.Price, p.format)
	o.priceOrNull("ask", ask.Price, p.format)
	o.size("volume", p.history.day(m.time).Volume, p.format)
	at := p.trade.Time
	if p.trade.ID == 0 {
		at = m.time
	}
	o.time("time", &m.clock, at)
	return o.close()
}

// AppendStats appends the JSON answer to /products/ID/stats. It covers the last 24 hours in whole
// minutes, and the volume of the last 30 days in whole days.
func (m *Market) AppendStats(dst []byte, p *Product) []byte {
	day := p.history.day(m.time)
	o := openObject(dst)
	o.price("open", day.Open, p.format)
	o.price("high", day.High, p.format)
	o.price("low", day.Low, p.format)
	o.price("last", p.trade.Price, p.format)
	o.size("volume", day.Volume, p.format)
	o.size("volume_30day", p.history.month(m.time), p.format)
	return o.close()
}

// AppendCandles appends the JSON answer to /products/ID/candles, newest candle first. Each candle
// is an array of JSON numbers: [time, low, high, open, close, volume]. start and end are in seconds
// since the Unix epoch.
func (m *Market) AppendCandles(dst []byte, p *Product, granularity, start, end int64) []byte {
	return appendArray(dst, p.Candles(nil, granularity, start, end), func(dst []byte, c Candle) []byte {
		dst = append(strconv.AppendInt(append(dst, '['), c.Start, 10), ',')
		for _, price := range [...]uint32{c.Low, c.High, c.Open, c.Close} {
			dst = append(p.format.appendPrice(dst, price), ',')
		}
		return append(p.format.appendSize(dst, c.Volume), ']')
	})
}

// AppendTime appends the JSON answer to /time. now is in nanoseconds since the Unix epoch.
func AppendTime(dst []byte, now int64) []byte {
	o := openObject(dst)
	o.time("iso", new(clock), now)
	o.end(strconv.AppendFloat(o.key("epoch"), float64(now/int64(time.Millisecond))/1000, 'f', 3, 64))
	return o.close()
}
