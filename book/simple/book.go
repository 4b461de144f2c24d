// Package simple is the order book of one instrument, for programs that need only matching. It has
// no sessions and no trading days, and an order stays until it is filled or cancelled.
//
//	b, err := simple.New("0.01", 100_000)
//	sell, err := b.Add(simple.Sell, 100, "10.01")
//	buy, err := b.Add(simple.Buy, 60, "10.02") // buy.Fills has 60 at 10.01
//	offers := b.Depth(simple.Sell, 5)
//
// A book.Market does the matching, by price and then by time, under the newest rules. Each call
// returns when all its trades are made. A call that returns an error has changed no order.
package simple

import (
	"errors"
	"fmt"

	"exchange/book"
)

// The sides of an order.
const (
	Buy  = book.Buy
	Sell = book.Sell
)

// Errors wrap one of these values, unless the side or the capacity is invalid.
var (
	ErrPrice    = errors.New("invalid price")
	ErrQuantity = errors.New("invalid quantity")
	ErrNotOpen  = errors.New("the order is not open")
	ErrFull     = errors.New("the book is full")
)

// ID identifies an order. A Book never uses an ID twice, and never uses 0.
type ID uint64

// Result says what a call has done with its order.
type Result struct {
	ID ID
	// Open is the quantity that now rests in the book.
	Open int64
	// Fills has the trades of this call, oldest first. The caller may keep the slice.
	Fills []Fill
}

// Fill is a trade with a resting order, at that order's price.
type Fill struct {
	Qty   int64
	Price Price
	// Resting is the other order, and RestingOpen is its open quantity after the trade.
	Resting     ID
	RestingOpen int64
}

// Level sums up the orders at one price.
type Level struct {
	Qty    int64
	Price  Price
	Orders int
}

// Book is an order book, which New creates. Only one goroutine may use it at a time.
type Book struct {
	tick    Price
	session session
}

const maxCapacity = 10_000_000

// New returns an empty book. Prices must be multiples of the tick, which is a decimal such as
// "0.01". The capacity is how many orders may be open at one time, at most ten million.
func New(tick string, capacity int) (*Book, error) {
	step, err := parsePrice(tick)
	if err != nil {
		return nil, fmt.Errorf("tick: %w", err)
	}
	if capacity < 1 || capacity > maxCapacity {
		return nil, fmt.Errorf("invalid capacity %d: it must be from 1 to %d", capacity, maxCapacity)
	}
	b := &Book{tick: step}
	b.session.open(newMarket(capacity))
	return b, nil
}

// Add enters a limit order. The quantity that cannot trade at once rests in the book.
func (b *Book) Add(side book.Side, qty int64, price string) (Result, error) {
	return b.enter(side, qty, price, book.Limit, book.Day)
}

// Take enters an immediate-or-cancel order, which never rests. With AnyPrice, it is a market order.
func (b *Book) Take(side book.Side, qty int64, price string) (Result, error) {
	if price == AnyPrice {
		return b.enter(side, qty, price, book.MarketOrder, book.ImmediateOrCancel)
	}
	return b.enter(side, qty, price, book.Limit, book.ImmediateOrCancel)
}

func (b *Book) enter(side book.Side, qty int64, price string, typ book.OrderType,
	tif book.TimeInForce) (_ Result, err error) {
	if side > Sell {
		return Result{}, fmt.Errorf("invalid side %d: it must be Buy or Sell", uint8(side))
	}
	var ticks int64
	if typ == book.Limit {
		ticks, err = b.ticksOf(price)
		if err != nil {
			return Result{}, err
		}
	}
	c := b.session.newOrder()
	c.Side, c.Qty, c.Price, c.Type, c.TIF = side, qty, ticks, typ, tif
	return b.execute(c, idIn(&c.ClientID))
}

// Cancel removes an open order.
func (b *Book) Cancel(id ID) error {
	if len(b.session.apply(b.session.cancelOf(id))) == 0 {
		return notOpen(id)
	}
	return nil
}

// Replace gives an open order a new open quantity and a new price, at which it may trade. The order
// keeps its ID. It keeps its time priority if the price is the same and the quantity does not rise.
func (b *Book) Replace(id ID, qty int64, price string) (Result, error) {
	ticks, err := b.ticksOf(price)
	if err != nil {
		return Result{}, err
	}
	if qty < 1 || qty > book.MaxShares {
		return Result{}, errorOf(book.QuantityOutOfRange)
	}
	c := b.session.replaceOf(id, qty, ticks)
	if c == nil {
		return Result{}, notOpen(id)
	}
	return b.execute(c, id)
}

// Depth returns up to n price levels of a side, best first. It panics if the side is invalid.
func (b *Book) Depth(side book.Side, n int) []Level {
	inTicks := b.session.market.Depth(instrument, side, n, nil)
	levels := make([]Level, len(inTicks))
	for i, l := range inTicks {
		levels[i] = Level{l.Qty, Price(l.Price) * b.tick, l.Orders}
	}
	return levels
}

// execute applies an Enter or a Replace, and all the matching that it leaves for later commands.
func (b *Book) execute(c *book.Command, id ID) (Result, error) {
	r := Result{ID: id}
	for {
		events := b.session.apply(c)
		for i := range events {
			switch e := &events[i]; {
			case e.Kind == book.Rejected, e.Kind == book.CancelRejected:
				return Result{}, errorOf(e.Reason)
			case e.Resting:
				r.Fills = append(r.Fills, Fill{e.LastQty, Price(e.LastPrice) * b.tick, idIn(&e.ClientID), e.Leaves})
			default:
				r.Open = e.Leaves
			}
		}
		if b.session.market.Unfinished() == 0 {
			return r, nil
		}
		c = &book.Command{Kind: book.Tick}
	}
}

func notOpen(id ID) error {
	return fmt.Errorf("%w: order %d is filled, cancelled or unknown", ErrNotOpen, id)
}

func errorOf(why book.Reason) error {
	switch why {
	case book.QuantityOutOfRange:
		return fmt.Errorf("%w: it must be at least 1, and with the order's fills at most %d", ErrQuantity,
			int64(book.MaxShares))
	case book.BookFull:
		return fmt.Errorf("%w: cancel orders, or create the book with a higher capacity", ErrFull)
	}
	return errors.New(why.String())
}
