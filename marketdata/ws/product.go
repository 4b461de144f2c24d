package ws

import (
	"net/url"
	"slices"
	"strings"

	"exchange/marketdata/depth"
)

// Channel is what a client can subscribe to.
type Channel uint8

const (
	Full Channel = iota
	Matches
	Level2
	Ticker
	// The channels from here on are not made by commands but by whoever serves them, at intervals
	// or on change.
	TickerBatch
	Heartbeat
	Status
	// Level2Batch is Level2 with what several commands did put into one message.
	Level2Batch
	// Auction has a product's phase, and what its call would trade.
	Auction
	channels
	// streams is how many channels have a stream of frames for each product.
	streams = TickerBatch
)

// AllChannels is how many channels there are. Channels counts only those before Auction, since an
// exported constant keeps its value.
const (
	AllChannels = int(channels)
	Channels    = int(Auction)
)

var channelNames = [channels]string{"full", "matches", "level2", "ticker", "ticker_batch", "heartbeat", "status",
	"level2_batch", "auction"}

// Set is some channels.
type Set uint16

// SetOf makes a set.
func SetOf(channels ...Channel) (s Set) {
	for _, c := range channels {
		s |= 1 << c
	}
	return s
}

// Has tells whether a channel is in the set.
func (s Set) Has(c Channel) bool { return s>>c&1 != 0 }

// Streams are the channels made by commands.
const Streams = Set(1<<streams - 1)

// String is the channel's name in messages.
func (c Channel) String() string { return channelNames[c] }

// channelOf finds a channel by name.
func channelOf(name string) (Channel, bool) {
	if name == "auctionfeed" { // Coinbase's name
		return Auction, true
	}
	i := slices.Index(channelNames[:], name)
	return Channel(i), i >= 0
}

// Product is one instrument as clients see it.
type Product struct {
	// ID is BASE-QUOTE. Base is the instrument's symbol, unless the instrument is a pair.
	ID, Base, Quote string

	// delivered and paid are the currencies that its trades move. They differ from Base and Quote
	// where the ID only looks like a pair, as BRK-B does.
	delivered, paid string

	symbol string // on FIX; empty: a share, whose id tells it
	book   *depth.Book
	tick   int64 // in units of the price; 0 if nobody knows
	format format

	// sequence of the last event of full; level2 is that of the last command's last event, which
	// level2 was told at.
	sequence, level2 uint64
	last, lastMatch  uint64 // numbers in the ring of the product's last record and its last match
	wanted           [streams]bool
	frames           [streams][]byte
	dirty            bool
	cuts             []frameCut   // where the frames of each command end
	touched          []priceLevel // levels that the command changed
	lately           []priceLevel // those of the last command that made events
	batch            levelBatch
	history          history
	auction          auctionNews
	// snapshot is the frame with the book by price, as long as the book is that of snapshotOf.
	snapshot   []byte
	snapshotOf uint64
	// trade is the last one that is not cancelled, with the sequence of the last event that made or
	// cancelled a trade. traded tells that the command had such an event.
	traded bool
	trade  Trade
}

// Sequence is the number of the product's last event.
func (p *Product) Sequence() uint64 { return p.sequence }

// Book is the product's book after the last whole command.
func (p *Product) Book() *depth.Book { return p.book }

// split makes base and quote of a symbol. What could not stand in a path or in JSON is written %XX.
func split(symbol, quote string) (base, quoted string) {
	symbol = url.PathEscape(symbol)
	if base, quoted, ok := strings.Cut(symbol, "-"); ok && base != "" && quoted != "" {
		return base, quoted
	}
	return symbol, quote
}

// LastTrade is the number of the product's last trade, 0 if there was none.
func (p *Product) LastTrade() uint64 { return p.trade.ID }

// TickerSequence is the sequence number of the last event that has changed the product's ticker.
func (p *Product) TickerSequence() uint64 { return p.trade.Sequence }
