package depth

import (
	"cmp"

	"exchange/marketdata/itch"
)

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
// number, so it corrects the totals only if that trade is still remembered. An auction that is
// printed again keeps its place and its first match number.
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
	// aliases has a second match number for some of last: for a correction that of the first trade,
	// and for an auction that of its newest print.
	aliases [TradesKept]uint64
	broken  brokenTrade
}

// brokenTrade is the book's last message, if that was a Broken Trade.
type brokenTrade struct {
	match, timestamp uint64
	tracking         uint16
}

// brokenBefore takes each message about the book. It returns the match number that the message
// before has broken, if both are of one command; 0: none.
func (t *Trades) brokenBefore(m *itch.Message) (match uint64) {
	if t.broken.match == 0 {
		return 0
	}
	if t.broken.timestamp == m.Timestamp && t.broken.tracking == m.Tracking {
		match = t.broken.match
	}
	t.broken = brokenTrade{}
	return match
}

// corrects notes that the latest trade corrects a broken one.
func (t *Trades) corrects(match uint64) {
	for i := range t.last {
		if t.last[i].Match == match {
			match = t.placeOf(i)
		}
	}
	t.aliases[(t.seen-1)%TradesKept] = match
}

// placeOf returns the match number by which last[i] counts for the last price.
func (t *Trades) placeOf(i int) uint64 {
	if t.last[i].Auction {
		return t.last[i].Match
	}
	return cmp.Or(t.aliases[i], t.last[i].Match)
}

// printOf returns the index of the auction whose print has a match number; -1: none is remembered.
func (t *Trades) printOf(match uint64) int {
	for i := range t.last {
		if t.last[i].Auction && cmp.Or(t.aliases[i], t.last[i].Match) == match {
			return i
		}
	}
	return -1
}

// reprint gives the auction whose print was broken the shares that are left of it.
func (t *Trades) reprint(broken, match, shares uint64) {
	if i := t.printOf(broken); i >= 0 && shares > 0 {
		a := &t.last[i]
		a.Broken, a.Shares, t.aliases[i] = false, shares, match
		t.Count, t.Volume = t.Count+1, t.Volume+shares
		t.High, t.Low = widen(t.High, t.Low, a)
	}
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

// LastPrice gives the price of the latest trade that is not broken; false: none is remembered. A
// correction counts at the time of the trade that it corrects.
func (t *Trades) LastPrice() (price uint32, ok bool) {
	latest := uint64(0)
	for back := range min(t.seen, TradesKept) {
		i := int((t.seen - 1 - back) % TradesKept)
		if trade, place := &t.last[i], t.placeOf(i); !trade.Broken {
			if !ok || place > latest {
				price, ok, latest = trade.Price, true, place
			}
			if place == trade.Match {
				break
			}
		}
	}
	return price, ok
}

func (t *Trades) add(trade Trade) {
	place := &t.last[t.seen%TradesKept]
	t.olderHigh, t.olderLow = widen(t.olderHigh, t.olderLow, place)
	*place, t.aliases[t.seen%TradesKept] = trade, 0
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
	if i := t.printOf(match); i >= 0 {
		b, match = &t.last[i], t.last[i].Match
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
