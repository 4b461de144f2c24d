package depth

import (
	"errors"
	"fmt"

	"exchange/marketdata/itch"
)

// These errors mean that a message is invalid or contradicts the books. The message changes no
// book. But the feed or its reader has a fault, so the books can no longer be trusted.
var (
	ErrUnknownInstrument = errors.New("the instrument was never listed")
	ErrOtherInstrument   = errors.New("the number belongs to another instrument")
	ErrUnknownOrder      = errors.New("no open order has this reference")
	ErrDuplicateOrder    = errors.New("an open order already has this reference")
	ErrTooManyShares     = errors.New("more shares than the order has")
	ErrNoShares          = errors.New("no shares")
	ErrSide              = errors.New("the side is neither B nor S")
)

// Builder builds the order books of all instruments. It needs every message of the feed from the
// start, or a snapshot and every message after it.
type Builder struct {
	books  []*Book // indexed by locate code
	symbol map[string]*Book
	orders orders
	// event is the last System Event message. Its Code is 0 until the first one arrives.
	event itch.Message
}

// NewBuilder returns a Builder that has no books yet.
func NewBuilder() *Builder {
	return &Builder{symbol: make(map[string]*Book), orders: makeOrders()}
}

// Book returns the book of the instrument with this symbol, or nil if the feed has not listed it.
func (b *Builder) Book(symbol string) *Book { return b.symbol[symbol] }

// Books returns all books, sorted by locate code. It leaves out removed instruments that have no
// orders left.
func (b *Builder) Books() (all []*Book) {
	for _, k := range b.books {
		if k != nil && !k.gone() {
			all = append(all, k)
		}
	}
	return all
}

// Orders returns the number of resting orders in all books.
func (b *Builder) Orders() int { return b.orders.at.count }

// Day returns the code of the last System Event (O, S, Q, M, E or C), or 0 if there has been none.
func (b *Builder) Day() byte { return b.event.Code }

// ApplyBytes decodes and applies one message. It skips a message whose type package itch does not
// know, and then returns a Change with Type 0.
func (b *Builder) ApplyBytes(message []byte) (c Change, err error) {
	err = b.ApplyInto(&c, message)
	return c, err
}

// ApplyInto is like ApplyBytes, but writes the change to c. This saves a copy of the Change. That
// copy takes a fifth of the time of ApplyBytes.
func (b *Builder) ApplyInto(c *Change, message []byte) error {
	var m itch.Message
	*c = Change{}
	if err := itch.Decode(message, &m); err != nil {
		if errors.Is(err, itch.ErrUnknownType) {
			return nil
		}
		return err
	}
	return b.apply(&m, c)
}

// Apply applies one message, which must be the next message of the feed. If the message is invalid
// or contradicts the books, Apply returns an error and leaves the books unchanged.
func (b *Builder) Apply(m *itch.Message) (c Change, err error) {
	err = b.apply(m, &c)
	return c, err
}

// apply applies m and describes its effect in c, which must be zero. After an error, c is zero
// again.
func (b *Builder) apply(m *itch.Message, c *Change) (err error) {
	c.Type, c.Ref, c.Match, c.Code, c.Timestamp = m.Type, m.Ref, m.Match, m.Code, m.Timestamp
	switch m.Type {
	case itch.SystemEvent:
		b.event = *m
	case itch.StockDirectory:
		err = b.list(m, c)
	default:
		c.Book = b.at(m.Locate)
		if c.Book == nil {
			err = ErrUnknownInstrument
			break
		}
		err = b.change(m, c)
	}
	if err != nil {
		*c = Change{}
		return fmt.Errorf("message %c for instrument %d, order %d: %w", m.Type, m.Locate, m.Ref, err)
	}
	return nil
}

func (b *Builder) at(locate uint16) *Book {
	if int(locate) >= len(b.books) {
		return nil
	}
	return b.books[locate]
}

// list applies a Stock Directory message. It adds the instrument, or updates its lot size and
// decimals if it is already listed. It returns ErrOtherInstrument if the locate code is 0, or if
// the locate code or the symbol belongs to another instrument. But a new instrument may reuse the
// symbol of a removed instrument.
func (b *Builder) list(m *itch.Message, c *Change) error {
	symbol := m.Stock.String()
	k := b.at(m.Locate)
	other := b.symbol[symbol]
	if m.Locate == 0 || k != nil && k.Symbol != symbol || other != k && other != nil && !other.Removed() {
		return ErrOtherInstrument
	}
	if k == nil {
		k = &Book{Locate: m.Locate, Symbol: symbol, stock: m.Stock, orders: &b.orders, bids: side{buy: true}}
		for len(b.books) <= int(m.Locate) {
			b.books = append(b.books, nil)
		}
	}
	b.books[m.Locate], b.symbol[symbol] = k, k
	k.RoundLot, k.Decimals, k.directory = m.RoundLot, m.Directory.Decimals(), *m
	c.Book = k
	return nil
}

// change applies a message to the book c.Book.
func (b *Builder) change(m *itch.Message, c *Change) error {
	broken := c.Book.Trades.brokenBefore(m)
	switch m.Type {
	case itch.TradingAction:
		c.Book.setState(m)
	case itch.Imbalance:
		c.Book.imbalance = *m
	case itch.AuctionCollar:
		c.Book.collar = *m
	case itch.CrossTrade:
		if broken == 0 {
			c.Book.cross(m, c)
		} else {
			c.Price, c.Shares = m.Price, m.Shares
			c.Unprinted = m.Shares == 0
			c.Book.Trades.reprint(broken, m.Match, m.Shares)
		}
	case itch.AddOrder, itch.AddOrderMPID:
		return b.add(m, c)
	case itch.OrderExecuted, itch.ExecutedWithPrice:
		return b.execute(m, c)
	case itch.OrderCancel:
		// The rest of the order keeps its time priority. The specification also allows a cancel of
		// all its shares.
		return b.take(m, c)
	case itch.OrderDelete:
		return b.delete(m, c)
	case itch.OrderReplace:
		return b.replace(m, c)
	case itch.Trade:
		c.Price, c.Shares, c.Side = m.Price, m.Shares, m.Side
		c.Book.Trades.add(Trade{Match: m.Match, Price: m.Price, Shares: m.Shares, Timestamp: m.Timestamp})
		if broken != 0 {
			c.Book.Trades.corrects(broken)
		}
	case itch.BrokenTrade:
		c.Book.Trades.bust(m.Match)
		c.Book.Trades.broken = brokenTrade{m.Match, m.Timestamp, m.Tracking}
	}
	return nil
}

func (b *Builder) add(m *itch.Message, c *Change) error {
	switch _, known := b.orders.at.get(m.Ref); {
	case known:
		return ErrDuplicateOrder
	case m.Shares == 0:
		return ErrNoShares
	case m.Side != 'B' && m.Side != 'S':
		return ErrSide
	case m.Stock != c.Book.stock:
		return ErrOtherInstrument
	}
	s := c.Book.side(m.Side)
	c.LevelShares = s.enqueue(&b.orders, b.orders.add(m.Locate, Order{Ref: m.Ref, Price: m.Price,
		Shares: m.Shares, Side: m.Side, MPID: m.MPID, Timestamp: m.Timestamp}))
	c.Side, c.Price, c.Shares, c.Left = m.Side, m.Price, m.Shares, m.Shares
	return nil
}

// find returns the index and the node of the order that m refers to.
func (b *Builder) find(m *itch.Message) (at uint32, n *node, err error) {
	at, known := b.orders.at.get(m.Ref)
	if !known {
		return 0, nil, ErrUnknownOrder
	}
	n = b.orders.node(at)
	if n.locate != m.Locate {
		return 0, nil, ErrOtherInstrument
	}
	return at, n, nil
}

// take removes m.Shares from an order, and describes that in c. The order leaves the book if it has
// no shares left.
func (b *Builder) take(m *itch.Message, c *Change) error {
	at, n, err := b.find(m)
	switch {
	case err != nil:
		return err
	case m.Shares == 0:
		return ErrNoShares
	case m.Shares > n.Shares:
		return fmt.Errorf("%w: %d of %d", ErrTooManyShares, m.Shares, n.Shares)
	}
	c.Side, c.Price, c.OrderPrice, c.Shares, c.Left = n.Side, n.Price, n.Price, m.Shares, n.Shares-m.Shares
	c.LevelShares = c.Book.side(n.Side).take(&b.orders, at, m.Shares)
	return nil
}

func (b *Builder) execute(m *itch.Message, c *Change) error {
	if err := b.take(m, c); err != nil {
		return err
	}
	if m.Type == itch.ExecutedWithPrice {
		c.Price, c.Unprinted = m.Price, m.Printable != 'Y'
	}
	if c.Unprinted {
		c.Book.Trades.addFill(m.Match, m.Shares)
		return nil
	}
	c.Book.Trades.add(Trade{Match: m.Match, Price: c.Price, Shares: m.Shares, Taker: opposite(c.Side),
		Timestamp: m.Timestamp})
	return nil
}

func opposite(sideLetter byte) byte {
	if sideLetter == 'B' {
		return 'S'
	}
	return 'B'
}

func (b *Builder) delete(m *itch.Message, c *Change) error {
	at, n, err := b.find(m)
	if err != nil {
		return err
	}
	c.Side, c.Price, c.OrderPrice, c.Shares = n.Side, n.Price, n.Price, n.Shares
	c.LevelShares = c.Book.side(n.Side).take(&b.orders, at, n.Shares)
	return nil
}

// replace removes the old order, and adds the new order at the end of its price level's queue.
func (b *Builder) replace(m *itch.Message, c *Change) error {
	at, n, err := b.find(m)
	switch _, known := b.orders.at.get(m.NewRef); {
	case err != nil:
		return err
	case m.Shares == 0:
		return ErrNoShares
	case known:
		return fmt.Errorf("new reference %d: %w", m.NewRef, ErrDuplicateOrder)
	}
	old := n.Order
	s := c.Book.side(old.Side)
	s.take(&b.orders, at, old.Shares)
	c.LevelShares = s.enqueue(&b.orders, b.orders.add(m.Locate, Order{Ref: m.NewRef, Price: m.Price,
		Shares: m.Shares, Side: old.Side, MPID: old.MPID, Timestamp: m.Timestamp}))
	c.Ref, c.OldRef, c.Side, c.Price, c.OrderPrice = m.NewRef, m.Ref, old.Side, m.Price, old.Price
	c.Shares, c.OldShares, c.Left = m.Shares, old.Shares, m.Shares
	return nil
}
