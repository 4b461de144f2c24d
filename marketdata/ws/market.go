package ws

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
	"exchange/marketdata/depth"
	"exchange/marketdata/itch"
)

const (
	// CommandMessages bounds the messages that are looked at together. A command with more of them
	// comes to clients in pieces, the same on every replica.
	CommandMessages = 4096
	// DefaultRecords is how many events of full are kept for clients that come back, all products
	// together: some 80 bytes each.
	DefaultRecords = 1 << 18
)

// Config says what the feed does not.
type Config struct {
	// Session is the name of the feed's session.
	Session string
	// Day is midnight UTC of the day of the feed's first message, ns since the Unix epoch. Times
	// that fall back below the one before are the next day's; where days may pass without a
	// message, SetDay has to tell the dates.
	Day int64
	// Quote is the currency that prices are in. Empty: USD.
	Quote string
	// Tick gives the present tick size of the instrument with a feed symbol, in units of its price;
	// 0 if it is not known. It has to be the same on every replica. Nil: none is known.
	Tick func(symbol string) int64
	// Names gives its names. Nil: all follow from the feed symbol.
	Names func(symbol string) Names
	// ReferencePrice gives its present reference price, in the units of Tick; 0 or nil: none.
	ReferencePrice func(symbol string) int64
	// Instrument returns all its present terms; the zero value if it is not known. If it is set,
	// Tick and ReferencePrice are not called.
	Instrument func(symbol string) book.InstrumentSpec
	// MaxQty returns its limit on the quantity of an order, in units; 0 or nil: it has none.
	MaxQty func(symbol string) int64
	// Records bounds the ring of the last events. 0: DefaultRecords.
	Records int
	// Earlier has the trades and candles of the sessions before this one. Nil: there are none.
	Earlier *EarlierFigures
	// Cancels has what the feed does not tell of this session's cancelled trades. Nil: only each
	// product's last TradesKept trades can be cancelled, and no fill of an auction.
	Cancels *TradeCancels
}

// instrument returns the terms of the instrument with a feed symbol, as far as they are known.
func (c *Config) instrument(symbol string) (in book.InstrumentSpec) {
	if c.Instrument != nil {
		return c.Instrument(symbol)
	}
	if c.Tick != nil {
		in.Tick = c.Tick(symbol)
	}
	if c.ReferencePrice != nil {
		in.ReferencePrice = c.ReferencePrice(symbol)
	}
	return in
}

// Names are those of an instrument beside its feed symbol.
type Names struct {
	// Symbol is its name on FIX; empty: the feed symbol.
	Symbol string
	// Base and Quote are the halves of its product id. An empty Base leaves both to the feed
	// symbol. An empty Quote is that of the Config.
	Base, Quote string
}

// Market is all products, as far as the feed was applied.
type Market struct {
	cfg     Config
	builder *depth.Builder
	// products by locate, and all in the order of their listing. Both keep the removed ones.
	products []*Product
	all      []*Product
	byID     map[string]*Product
	ring     ring
	clock    clock

	number uint64 // of the next message to read
	// of the last command, or a later one that was told by Pass, ns since the Unix epoch
	time int64

	// The command being read: its messages, which change nothing before it is whole, their tracking
	// number, time and day.
	messages [][]byte
	tracking uint16
	readTime int64
	// dated: SetDay has told the day of the next message, so an earlier time is not the next day's.
	dated bool
	day   int64
	// The command that is whole: what its messages did, and to whom.
	changes  []depth.Change
	involved []*Product

	dirty       []*Product
	statusDirty bool
	status      []byte // the frame of the channel status; nil: it has to be made
}

// NewMarket makes an empty market, before the first message of the feed.
func NewMarket(cfg Config) *Market {
	cfg.Quote, cfg.Records = cmp.Or(cfg.Quote, "USD"), cmp.Or(cfg.Records, DefaultRecords)
	return &Market{cfg: cfg, builder: depth.NewBuilder(), byID: make(map[string]*Product), ring: makeRing(cfg.Records),
		number: 1, day: cfg.Day}
}

// Next is the number of the message that Apply has to be given.
func (m *Market) Next() uint64 { return m.number }

// Done is the number of the first message that has had no effect yet: its command may go on.
func (m *Market) Done() uint64 { return m.number - uint64(len(m.messages)) }

// Session is the name of the feed's session.
func (m *Market) Session() string { return m.cfg.Session }

// Time is the market's time: that of the last whole command, or the one given to Pass if that is
// later. ns since the Unix epoch.
func (m *Market) Time() int64 { return m.time }

// SetDay tells on which day the messages from the next one on were sent: midnight UTC, ns since the
// Unix epoch.
func (m *Market) SetDay(midnight int64) { m.day, m.dated = midnight, true }

// Pass tells that the log has come to a time, after all that was applied: an hour without an order
// passes too. Statistics, heartbeats and answers are of that time.
func (m *Market) Pass(time int64) { m.time = max(m.time, time) }

// Product finds a listed product by its id.
func (m *Market) Product(id string) *Product {
	if p := m.byID[id]; p != nil && !p.book.Removed() {
		return p
	}
	return nil
}

// Products are all that are listed, in the order of their listing.
func (m *Market) Products() []*Product {
	return slices.DeleteFunc(slices.Clone(m.all), func(p *Product) bool { return p.book.Removed() })
}

// header is the part of a message that all types have.
const header = 11

// ErrShort is a message without a header.
var ErrShort = errors.New("message shorter than its header")

// Apply takes the next message of the feed, whose bytes must not change any more. What it does is
// done, all at once, when its command is whole: at the first message of the next one, or at Settle.
// An impossible message is an error, after which the market is not to be used.
func (m *Market) Apply(message []byte) error {
	if len(message) < header {
		return fmt.Errorf("message %d: %w", m.number, ErrShort)
	}
	tracking, time := binary.BigEndian.Uint16(message[3:]), m.timeOf(message)
	if len(m.messages) > 0 && (tracking != m.tracking || time != m.readTime || len(m.messages) == CommandMessages) {
		if err := m.Settle(); err != nil {
			return err
		}
	}
	m.number++
	m.tracking, m.readTime = tracking, time
	m.messages = append(m.messages, message)
	return nil
}

// timeOf gives a message's time since the Unix epoch, and notices midnight.
func (m *Market) timeOf(message []byte) int64 {
	since := sinceMidnight(message)
	if m.day+since < m.readTime && !m.dated {
		m.day += nanosPerDay
	}
	m.dated = false
	return m.day + since
}

// sinceMidnight is a message's time of the day, ns.
func sinceMidnight(message []byte) int64 {
	return int64(binary.BigEndian.Uint16(message[5:]))<<32 | int64(binary.BigEndian.Uint32(message[7:]))
}

// DayOfFirst finds the day of a feed's first message, for Config.Day, where nothing but the
// messages is known: they tell the time of the day only. It is shown all of them in order, and is
// right if no day passed without one.
type DayOfFirst struct {
	before int64
	days   int64
}

// Add takes the next message.
func (d *DayOfFirst) Add(message []byte) {
	if len(message) < header {
		return
	}
	since := sinceMidnight(message)
	if since < d.before {
		d.days++
	}
	d.before = since
}

// Day gives midnight UTC of the first message's day, if the last one was sent at most a day before
// the time (ns since the Unix epoch).
func (d *DayOfFirst) Day(notBefore int64) int64 {
	day := notBefore / nanosPerDay
	if notBefore%nanosPerDay < d.before {
		day--
	}
	return (day - d.days) * nanosPerDay
}

// list makes a product of an instrument that is listed, or takes over its new tick.
func (m *Market) list(b *depth.Book) {
	for len(m.products) <= int(b.Locate) {
		m.products = append(m.products, nil)
	}
	p := m.products[b.Locate]
	if p == nil {
		p = &Product{book: b}
		p.history.earlier = m.cfg.Earlier.of(b.Locate)
		p.trade = p.history.lastTrade()
		m.products[b.Locate], m.all = p, append(m.all, p)
	}
	p.tick = m.cfg.instrument(b.Symbol).Tick
	p.format = formatOf(b.Decimals, p.tick)
	if p.ID == "" || b.Removed() { // the state follows the listing
		m.name(p)
	}
}

// name gives a product its id and its currencies. If a listed product has that id already, the id
// begins with the feed symbol, with escaped dashes.
func (m *Market) name(p *Product) {
	if m.byID[p.ID] == p {
		delete(m.byID, p.ID)
	}
	var names Names
	symbol := p.book.Symbol
	if m.cfg.Names != nil {
		names = m.cfg.Names(symbol)
	}
	p.Base, p.Quote = split(symbol, m.cfg.Quote)
	plainID := p.Base + "-" + p.Quote
	if names.Base != "" {
		p.Base, p.Quote = url.PathEscape(names.Base), cmp.Or(url.PathEscape(names.Quote), m.cfg.Quote)
	}
	if other := m.Product(p.Base + "-" + p.Quote); other != nil && other != p {
		p.Base = strings.ReplaceAll(url.PathEscape(symbol), "-", "%2D")
	}
	p.ID = p.Base + "-" + p.Quote
	m.byID[p.ID] = p
	p.delivered, p.paid = p.Base, p.Quote
	if in := m.cfg.instrument(symbol); in.Name != "" {
		base, quote := in.Moves(m.cfg.Quote)
		p.delivered, p.paid = url.PathEscape(base), url.PathEscape(quote)
	}
	plain := p.ID == plainID && p.delivered == p.Base && p.paid == p.Quote && p.book.Decimals == 0
	p.symbol = cmp.Or(names.Symbol, symbol)
	if p.symbol == symbol && plain {
		p.symbol = ""
	}
}

// Settle ends the command being read: there are no more messages of it.
func (m *Market) Settle() error {
	if len(m.messages) == 0 {
		return nil
	}
	m.time = m.readTime
	m.changes = m.changes[:0]
	for i, message := range m.messages {
		c, err := m.builder.ApplyBytes(message)
		if err != nil {
			return fmt.Errorf("message %d: %w", m.number-uint64(len(m.messages)-i), err)
		}
		if c.Type == itch.StockDirectory {
			m.list(c.Book)
		}
		if c.Type != 0 {
			m.changes = append(m.changes, c)
		}
	}
	clear(m.messages)
	m.messages = m.messages[:0]
	m.translate()
	for _, p := range m.involved {
		m.publish(p)
	}
	m.involved = m.involved[:0]
	return nil
}

// publish makes what clients get of a product once per command.
func (m *Market) publish(p *Product) {
	if p.sequence > p.level2 {
		before := p.level2
		p.level2 = p.sequence
		p.touched = distinct(p.touched)
		if p.wanted[Level2] {
			p.frames[Level2] = m.appendUpdate(p.frames[Level2], p,
				&update{m.time, p.sequence, before, p.touched, p.book})
		}
		p.batch.add(p.touched)
		p.lately, p.touched = p.touched, p.lately[:0]
	}
	if p.traded && p.wanted[Ticker] {
		p.frames[Ticker] = m.AppendTicker(p.frames[Ticker], p)
	}
	if p.auction.changed && p.auction.wanted {
		p.auction.frames = m.AppendAuction(p.auction.frames, p)
	}
	p.traded, p.auction.changed, p.auction.cross = false, false, nil
	p.cut()
}

// involve notes that the command changes a product.
func (m *Market) involve(p *Product) {
	if slices.Contains(m.involved, p) {
		return
	}
	m.involved = append(m.involved, p)
	if !p.dirty {
		p.dirty = true
		m.dirty = append(m.dirty, p)
	}
}

// Want says whether frames are to be made for a product's stream, one of Full, Matches, Level2 and
// Ticker, or for Auction, or batches for Level2Batch. What was made so far and not taken is
// dropped.
func (m *Market) Want(p *Product, c Channel, wanted bool) {
	if c == Level2Batch {
		p.batch = levelBatch{wanted: wanted, sequence: p.level2}
		return
	}
	if c == Auction {
		p.auction = auctionNews{wanted: wanted}
		return
	}
	p.wanted[c] = wanted
	p.frames[c] = nil
	for i := range p.cuts {
		p.cuts[i][c] = 0
	}
}

// Take gives the frames that were made since the last call for each stream that is wanted and has
// any. The bytes are the caller's, and are never changed.
func (m *Market) Take(each func(p *Product, c Channel, frames []byte)) {
	m.TakeMixed(func(p *Product, _ func(Set) []byte) {
		for c := range streams {
			if frames := p.frames[c]; len(frames) > 0 {
				each(p, c, frames)
			}
		}
		if frames := p.AuctionFrames(); len(frames) > 0 {
			each(p, Auction, frames)
		}
	})
}

// TakeMixed gives, for each product with news, a function for the frames of some streams that were
// made since the last call: command by command, those of one command in the order of the channels.
// So whoever has a frame of one stream has all frames of the commands before. The bytes are the
// caller's, and are never changed.
func (m *Market) TakeMixed(each func(p *Product, mixed func(Set) []byte)) {
	for _, p := range m.dirty {
		p.dirty = false
		each(p, p.mixed)
		for c := range streams {
			if frames := p.frames[c]; len(frames) > 0 {
				// The next frames will take about as much room.
				p.frames[c] = make([]byte, 0, min(len(frames)+len(frames)/8, largestRoom))
			}
		}
		p.cuts, p.auction.frames = p.cuts[:0], nil
	}
	m.dirty = m.dirty[:0]
}

// frameCut is where the frames of a command end, by stream.
type frameCut [streams]int

// cut notes where the frames of a command end.
func (p *Product) cut() {
	var ends frameCut
	for c := range streams {
		ends[c] = len(p.frames[c])
	}
	if n := len(p.cuts); n == 0 && ends != (frameCut{}) || n > 0 && p.cuts[n-1] != ends {
		p.cuts = append(p.cuts, ends)
	}
}

// mixed puts the frames of some streams together, command by command.
func (p *Product) mixed(set Set) (out []byte) {
	size, several := 0, 0
	for c := range streams {
		if set.Has(c) && len(p.frames[c]) > 0 {
			size += len(p.frames[c])
			several++
			out = p.frames[c]
		}
	}
	if several < 2 {
		return out
	}
	out = make([]byte, 0, size)
	var done frameCut
	for _, ends := range p.cuts {
		for c := range streams {
			if set.Has(c) {
				out = append(out, p.frames[c][done[c]:ends[c]]...)
			}
		}
		done = ends
	}
	return out
}

// largestRoom bounds the room made for frames before there are any.
const largestRoom = 64 << 10

// StatusChanged tells, once, that products came or their state changed.
func (m *Market) StatusChanged() bool {
	changed := m.statusDirty
	m.statusDirty = false
	return changed
}
