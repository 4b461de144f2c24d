package depth

import (
	"cmp"

	"exchange/marketdata/itch"
)

// The type Trades applies the feed's trade cancels as well as its trades. There are three cases:
//
//  1. A Broken Trade alone cancels a trade. The trade stays in the list, marked as Broken.
//  2. A Broken Trade followed by a Trade of the same command is a correction. The new trade is
//     added, but for the last price it counts at the time of the original trade.
//  3. The cancel of one fill of an auction has three messages: a Broken Trade for the fill, a
//     Broken Trade for the auction's Cross Trade, and a new Cross Trade with the remaining volume.
//     The new Cross Trade restores the auction's entry in the list.

// Trade is one execution, or the total of one auction.
type Trade struct {
	// Match is the trade's match number. Taker is the side of the incoming order (B or S), or 0 if
	// the feed does not give it.
	Match  uint64
	Price  uint32
	Shares uint64
	Taker  byte
	// Timestamp is in nanoseconds since midnight UTC.
	Timestamp uint64
	// Broken is true if the trade was cancelled later.
	Broken bool
	// Auction is true if the trade is the Cross Trade of an auction. If one of the auction's fills
	// is cancelled, Shares falls by that fill's quantity.
	Auction bool
}

// TradesKept is the number of trades that a book remembers. It also remembers up to this many
// auction fills.
const TradesKept = 64

// Trades holds a book's last trades and its totals for the day. A Broken Trade message has only a
// match number, so it corrects the totals only if its trade is among the last TradesKept trades. If
// the feed sends a corrected Cross Trade for an auction, the auction keeps its position in the list
// and its first match number.
type Trades struct {
	// Count is the number of trades, and Volume is their total in shares. An auction counts as one
	// trade. High and Low are the highest and the lowest trade price.
	Count, Volume uint64
	High, Low     uint32

	last [TradesKept]Trade
	seen uint64 // number of trades ever added, including cancelled trades
	// olderHigh and olderLow are the highest and the lowest price of the trades that are too old to
	// be in the array Trades.last.
	olderHigh, olderLow uint32
	fills               [TradesKept]fill // auction fills, indexed by match number modulo TradesKept
	// aliases[i] is a second match number for last[i], or 0. For a correction, it is the match
	// number of the original trade. For an auction, it is that of the newest corrected Cross Trade.
	aliases [TradesKept]uint64
	broken  brokenTrade
}

// brokenTrade remembers a Broken Trade message until the book's next message arrives.
type brokenTrade struct {
	match, timestamp uint64
	tracking         uint16
}

// brokenBefore must be called for each message about the book. If the book's previous message was a
// Broken Trade, and the same command caused both that message and m, it returns the cancelled match
// number. Otherwise it returns 0. Messages of one command have the same timestamp and tracking
// number.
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

// corrects records that the latest trade is the correction of the trade with this match number.
func (t *Trades) corrects(match uint64) {
	for i := range t.last {
		if t.last[i].Match == match {
			match = t.orderingMatch(i)
		}
	}
	t.aliases[(t.seen-1)%TradesKept] = match
}

// orderingMatch returns the match number by which LastPrice sorts the trade t.last[i] in time. For
// a correction, that is the match number of the original trade.
func (t *Trades) orderingMatch(i int) uint64 {
	if t.last[i].Auction {
		return t.last[i].Match
	}
	return cmp.Or(t.aliases[i], t.last[i].Match)
}

// auctionIndex returns the index in t.last of the auction whose current Cross Trade has this match
// number. It returns -1 if there is no such auction.
func (t *Trades) auctionIndex(match uint64) int {
	for i := range t.last {
		if t.last[i].Auction && cmp.Or(t.aliases[i], t.last[i].Match) == match {
			return i
		}
	}
	return -1
}

// reprint restores an auction whose Cross Trade was just cancelled. The parameter "broken" is the
// match number of that Cross Trade. The parameters "match" and "shares" come from the new Cross
// Trade. If the new Cross Trade has 0 shares, the auction stays cancelled.
func (t *Trades) reprint(broken, match, shares uint64) {
	if i := t.auctionIndex(broken); i >= 0 && shares > 0 {
		a := &t.last[i]
		a.Broken, a.Shares = false, shares
		t.aliases[i] = match
		t.Count, t.Volume = t.Count+1, t.Volume+shares
		t.High, t.Low = widen(t.High, t.Low, a)
	}
}

// fill is one trade within an auction. The feed has only the displayed shares of the trade's two
// orders, so the field shares is the larger of those two quantities.
type fill struct{ match, shares uint64 }

// Last returns the i-th most recent trade, where Last(0) is the latest. It returns false if the
// book does not remember that many trades.
func (t *Trades) Last(i int) (Trade, bool) {
	if i < 0 || i >= TradesKept || uint64(i) >= t.seen {
		return Trade{}, false
	}
	return t.last[(t.seen-1-uint64(i))%TradesKept], true
}

// LastPrice returns the price of the latest trade that was not cancelled. It returns false if the
// book remembers no such trade. A correction counts at the time of the trade that it corrects.
func (t *Trades) LastPrice() (price uint32, ok bool) {
	latest := uint64(0)
	for back := range min(t.seen, TradesKept) {
		i := int((t.seen - 1 - back) % TradesKept)
		if trade, place := &t.last[i], t.orderingMatch(i); !trade.Broken {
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

// widen extends the price range from low to high so that it includes t. It ignores a cancelled or
// empty trade. The range is 0 to 0 before the first trade.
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

// bust applies a Broken Trade: it takes the cancelled trade or auction fill out of the totals. It
// does nothing if the book no longer remembers that trade.
func (t *Trades) bust(match uint64) {
	// Find the trade with this match number, or else the trade with the next higher match number.
	// If match belongs to an auction fill, that next trade is the auction's Cross Trade.
	var b *Trade
	for i := range t.last {
		if c := &t.last[i]; c.Match >= match && (b == nil || c.Match < b.Match) {
			b = c
		}
	}
	if i := t.auctionIndex(match); i >= 0 {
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
		f.match = 0
		if f.shares < b.Shares {
			b.Shares, t.Volume = b.Shares-f.shares, t.Volume-f.shares
			return
		}
	}
	b.Broken = true
	t.Count, t.Volume = t.Count-1, t.Volume-b.Shares
	t.High, t.Low = t.olderHigh, t.olderLow
	for i := range t.last {
		t.High, t.Low = widen(t.High, t.Low, &t.last[i])
	}
}
