package ws

import (
	"net/url"
	"slices"
	"strings"

	"exchange/marketdata/depth"
)

// Channel is a WebSocket channel that a client can subscribe to.
type Channel uint8

const (
	Full Channel = iota
	Matches
	Level2
	Ticker
	// The messages of the channels above are made as each command is applied. The server sends the
	// messages of the channels from TickerBatch on at intervals, or when something has changed.
	TickerBatch
	Heartbeat
	Status
	// Level2Batch is like Level2, but combines the changes of several commands into one message.
	Level2Batch
	// Auction has a product's phase and indicative price.
	Auction
	channels
	// streams is the number of streams, which are the channels Full, Matches, Level2 and Ticker.
	// Their frames are made as each command is applied.
	streams = TickerBatch
)

// AllChannels is the number of channels.
const AllChannels = int(channels)

var channelNames = [channels]string{"full", "matches", "level2", "ticker", "ticker_batch", "heartbeat", "status",
	"level2_batch", "auction"}

// Set is a set of channels, with one bit for each channel.
type Set uint16

// SetOf returns the set of the given channels.
func SetOf(channels ...Channel) (s Set) {
	for _, c := range channels {
		s |= 1 << c
	}
	return s
}

// Has reports whether a channel is in the set.
func (s Set) Has(c Channel) bool { return s>>c&1 != 0 }

// Streams is the set of Full, Matches, Level2 and Ticker, whose frames are made as each command is
// applied.
const Streams = Set(1<<streams - 1)

// String returns the channel's name as it appears in messages.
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
	// ID is BASE-QUOTE. Base and Quote normally come from the instrument's symbol or from its
	// configured names. Market.name has the rules.
	ID, Base, Quote string

	// These are the currencies whose balances the product's trades change: the seller delivers the
	// first, and the buyer pays the second. They can differ from Base and Quote, for example if the
	// ID only looks like a pair, as BRK-B does.
	delivered, paid string

	symbol string // FIX symbol; if it is empty, AppendProduct leaves out the symbols and decimals
	book   *depth.Book
	tick   int64 // in the feed's price units, or 0 if unknown
	format format

	// sequence is the sequence number of the product's last event. The field level2 is the value
	// that sequence had at the end of the last complete command. Clients of the WebSocket channel
	// "level2" get one update for a whole command, so that update has this number.
	sequence, level2 uint64
	last, lastMatch  uint64 // positions in Market.ring of the last event, and the last uncancelled match
	wanted           [streams]bool
	frames           [streams][]byte
	dirty            bool
	cuts             []frameCut    // where the frames of each command end
	touched          []levelChange // levels that the current command has changed
	lastTouched      []levelChange // levels changed by the last complete command that had events
	batch            levelBatch
	history          history
	auction          auctionState
	// snapshot caches the frame of the snapshot message. It is valid while the fields level2 and
	// snapshotOf are equal.
	snapshot   []byte
	snapshotOf uint64
	// traded is true if the current command has made or cancelled a trade. The field trade is the
	// last trade that is not cancelled. Its Sequence is that of the last event that made or
	// cancelled a trade.
	traded bool
	trade  Trade
}

// Sequence returns the sequence number of the product's last event.
func (p *Product) Sequence() uint64 { return p.sequence }

// Book returns the product's order book as of the last complete command.
func (p *Product) Book() *depth.Book { return p.book }

// split derives the base and quote of a product id from a symbol. A symbol with a dash is split
// there, and any other symbol gets the given quote. Characters that are not safe in a URL path or
// in JSON are percent-encoded.
func split(symbol, quote string) (base, quoted string) {
	symbol = url.PathEscape(symbol)
	if base, quoted, ok := strings.Cut(symbol, "-"); ok && base != "" && quoted != "" {
		return base, quoted
	}
	return symbol, quote
}

// TickerSequence returns the sequence number of the last event that made or cancelled a trade of
// the product.
func (p *Product) TickerSequence() uint64 { return p.trade.Sequence }
