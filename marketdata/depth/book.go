package depth

import (
	"slices"

	"exchange/book"
	"exchange/marketdata/itch"
)

// Book is one instrument's order book, as far as the feed shows it.
type Book struct {
	// Locate is the instrument's locate code in the feed, Symbol is its feed symbol, and RoundLot
	// is its lot size in shares.
	Locate   uint16
	Symbol   string
	RoundLot uint32
	// Decimals defines the units of all prices and quantities in this book.
	Decimals book.Decimals
	// State is the ITCH trading state: H (halted), P (paused), Q (quotation only) or T (trading).
	// It is 0 until the first Trading Action. The method Phase gives the exact phase.
	State byte
	// Trades holds the last trades and the day's totals.
	Trades Trades

	stock itch.Symbol
	// directory is the instrument's latest Stock Directory message, and action is its latest
	// Trading Action. Type is 0 if no such message has arrived.
	directory, action itch.Message
	// imbalance and collar are the latest Imbalance and Auction Collar messages of the call phase
	// in progress. Type is 0 if there is no such message, or if Book.setState has cleared it.
	imbalance, collar itch.Message
	bids, asks        side
	orders            *orders
}

// Removed reports whether the instrument is no longer listed. The feed deletes its orders soon
// after the removal.
func (b *Book) Removed() bool { return string(b.action.Reason[:]) == itch.ReasonRemoved }

// gone reports whether the instrument was removed and has no orders left.
func (b *Book) gone() bool { return b.Removed() && len(b.bids.levels)+len(b.asks.levels) == 0 }

// AppendBids appends up to n bid levels to dst, starting with the best.
func (b *Book) AppendBids(dst []Level, n int) []Level { return appendLevels(dst, &b.bids, n) }

// AppendAsks appends up to n ask levels to dst, starting with the best.
func (b *Book) AppendAsks(dst []Level, n int) []Level { return appendLevels(dst, &b.asks, n) }

func appendLevels(dst []Level, s *side, n int) []Level {
	for i := len(s.levels) - 1; i >= 0 && i >= len(s.levels)-n; i-- {
		dst = append(dst, s.levels[i].Level)
	}
	return dst
}

// Depth returns the number of price levels on each side.
func (b *Book) Depth() (bids, asks int) { return len(b.bids.levels), len(b.asks.levels) }

// BestBid returns the highest bid level. It returns false if there are no bids.
func (b *Book) BestBid() (Level, bool) { return best(&b.bids) }

// BestAsk returns the lowest ask level. It returns false if there are no asks.
func (b *Book) BestAsk() (Level, bool) { return best(&b.asks) }

func best(s *side) (Level, bool) {
	if len(s.levels) == 0 {
		return Level{}, false
	}
	return s.levels[len(s.levels)-1].Level, true
}

// Shares returns the quantity that rests at a price on one side (B or S).
func (b *Book) Shares(sideLetter byte, price uint32) uint64 { return b.side(sideLetter).shares(price) }

// First returns the order that has priority at a price on one side (B or S). It returns false if no
// order rests there.
func (b *Book) First(sideLetter byte, price uint32) (Order, bool) {
	s := b.side(sideLetter)
	if i, there := s.find(price); there {
		return b.orders.node(s.levels[i].head).Order, true
	}
	return Order{}, false
}

// Crossed reports whether the best bid is at or above the best ask. That can happen in every
// trading state except continuous trading, for example in a call phase or in a halt that interrupts
// one.
func (b *Book) Crossed() bool {
	bid, haveBid := b.BestBid()
	ask, haveAsk := b.BestAsk()
	return haveBid && haveAsk && bid.Price >= ask.Price
}

// AppendOrders appends all orders of one side (B or S) to dst, in the order of priority: the best
// price first, and at each price the oldest order first.
func (b *Book) AppendOrders(dst []Order, sideLetter byte) []Order {
	s := b.side(sideLetter)
	count := 0
	for i := range s.levels {
		count += s.levels[i].Orders
	}
	dst = slices.Grow(dst, count)
	for i := len(s.levels) - 1; i >= 0; i-- {
		for at := s.levels[i].head; at != none; at = b.orders.node(at).next {
			dst = append(dst, b.orders.node(at).Order)
		}
	}
	return dst
}

func (b *Book) side(letter byte) *side {
	if letter == 'B' {
		return &b.bids
	}
	return &b.asks
}
