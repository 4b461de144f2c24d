package depth

import "cmp"

// Trade is one execution, or a whole auction.
type Trade struct {
	// Match numbers it. Taker is the side of the order that came in, B or S; 0 if the feed does not
	// tell.
	Match  uint64
	Price  uint32
	Shares uint64
	Taker  byte
	// Timestamp in nanoseconds since midnight UTC.
	Timestamp uint64
	// Broken tells that the trade was cancelled afterwards.
	Broken bool
	// Auction tells that the trade is a Cross Trade. A broken fill lowers its Shares.
	Auction bool
}

// TradesKept is how many trades a book remembers, and how many fills of auctions.
const TradesKept = 64

// Trades holds a book's last trades and its totals of the day. A Broken Trade has only a match
// number, so it corrects the totals only if that trade is still remembered. Of a fill of an auction
// the feed tells only the shares that were shown.
type Trades struct {
	// Count of the trades that count in the volume, Volume in shares, and their highest and lowest
	// price.
	Count, Volume uint64
	High, Low     uint32

	last [TradesKept]Trade
	seen uint64 // all, the broken ones too
	// olderHigh and olderLow are of the trades that are no longer remembered.
	olderHigh, olderLow uint32
	fills               [TradesKept]fill // by match number
}

// fill is a trade within an auction, with the larger of the shares that its two orders showed.
type fill struct{ match, shares uint64 }

// Last gives the i-th trade counted back from the latest, which is Last(0).
func (t *Trades) Last(i int) (Trade, bool) {
	if i < 0 || i >= TradesKept || uint64(i) >= t.seen {
		return Trade{}, false
	}
	return t.last[(t.seen-1-uint64(i))%TradesKept], true
}

// LastPrice gives the price of the latest trade that is not broken; false: none is remembered.
func (t *Trades) LastPrice() (uint32, bool) {
	for i := 0; ; i++ {
		if trade, ok := t.Last(i); !trade.Broken {
			return trade.Price, ok
		}
	}
}

func (t *Trades) add(trade Trade) {
	place := &t.last[t.seen%TradesKept]
	t.olderHigh, t.olderLow = widen(t.olderHigh, t.olderLow, place)
	*place = trade
	t.seen++
	t.Count++
	t.Volume += trade.Shares
	t.High, t.Low = widen(t.High, t.Low, place)
}

// widen takes a trade into a range of prices, which is 0 to 0 before the first.
func widen(high, low uint32, t *Trade) (uint32, uint32) {
	if t.Broken || t.Shares == 0 {
		return high, low
	}
	return max(high, t.Price), min(cmp.Or(low, t.Price), t.Price)
}

func (t *Trades) addFill(match, shares uint64) {
	if f := &t.fills[match%TradesKept]; f.match != match || f.shares < shares {
		*f = fill{match, shares}
	}
}

// bust takes a broken trade back, if it is still remembered.
func (t *Trades) bust(match uint64) {
	var b *Trade // the trade itself, or else the one behind it, which may be its auction
	for i := range t.last {
		if c := &t.last[i]; c.Match >= match && (b == nil || c.Match < b.Match) {
			b = c
		}
	}
	if b == nil || b.Broken || b.Shares == 0 {
		return
	}
	if b.Match != match {
		f := &t.fills[match%TradesKept]
		if f.match != match || !b.Auction {
			return
		}
		if f.match = 0; f.shares < b.Shares {
			b.Shares, t.Volume = b.Shares-f.shares, t.Volume-f.shares
			return
		}
	}
	b.Broken, t.Count, t.Volume = true, t.Count-1, t.Volume-b.Shares
	t.High, t.Low = t.olderHigh, t.olderLow
	for i := range t.last {
		t.High, t.Low = widen(t.High, t.Low, &t.last[i])
	}
}
