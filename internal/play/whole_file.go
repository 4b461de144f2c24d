package play

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"exchange/internal/lab/orderflow"
)

// ReadWhole reads an order-flow file or a LOBSTER message file into memory, for a book in which
// nobody else trades. The records make the same trades as Run does.
func ReadWhole(path string) (*orderflow.File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	flow, err := decodeWhole(bufio.NewReaderSize(file, readBuffer))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return flow, nil
}

func decodeWhole(in *bufio.Reader) (*orderflow.File, error) {
	const magicSize = 8
	first, _ := in.Peek(len(byteOrderMark) + magicSize)
	if orderflow.Begins(first[:min(len(first), magicSize)]) {
		return orderflow.Decode(in)
	}
	if why := mistaken(first); why != "" {
		return nil, fmt.Errorf("%w: %s", orderflow.ErrFormat, why)
	}
	beginsWithTime := first[0] >= '0' && first[0] <= '9'
	flow, err := decodeLobster(in)
	if errors.Is(err, errLobster) && !beginsWithTime {
		err = fmt.Errorf("%w (it does not begin with BKBENCH1), and %w", orderflow.ErrFormat, err)
	}
	return flow, err
}

// decodeLobster collects the steps of the LOBSTER reader, with prices in cents.
func decodeLobster(in io.Reader) (*orderflow.File, error) {
	f := File{Instruments: []Instrument{{Tick: lobsterTick, Lot: 1}}}
	read, err := f.lobster(in)
	if err != nil {
		return nil, err
	}
	c := collector{open: map[uint64]orderflow.Record{}, lowest: orderflow.BasePrice}
	err = read(c.take)
	if errors.Is(err, errNoOrders) || err == nil && len(c.records) == 0 {
		err = fmt.Errorf("%w: %w", errLobster, errNoOrders)
	}
	if err != nil {
		return nil, err
	}
	offset := orderflow.BasePrice - c.lowest // an order-flow file has no lower price
	for i := range c.records {
		if c.records[i].Price != 0 {
			c.records[i].Price += offset
		}
	}
	return &orderflow.File{Symbols: 1, Span: int(c.highest - c.lowest + 1), Records: c.records}, nil
}

// collector turns steps into records. An order-flow file uses each id once, so an order that
// returns to the book gets a new id.
type collector struct {
	records []orderflow.Record
	// open has, by the id in the steps, the record that added an order, with the open quantity.
	open            map[uint64]orderflow.Record
	lastID          uint64
	lowest, highest int64
}

func (c *collector) take(s step) error {
	if s.price%lobsterTick != 0 || s.price/lobsterTick > math.MaxInt32 {
		return fmt.Errorf("%w: price %d at %s: replay needs whole cents; use `exchange play`",
			errLobster, s.price, formatTime(s.time))
	}
	o, isOpen := c.open[s.id]
	switch {
	case s.op == orderflow.Add:
		c.open[s.id] = c.enter(&s)
	case s.op == orderflow.IOC && s.aside:
		c.enter(s.resting())
		c.enter(&s)
	case s.op == orderflow.IOC:
		c.enter(&s)
		c.lower(s.target, s.qty)
	case s.op == orderflow.Reduce:
		c.records = append(c.records, orderflow.Record{Op: s.op, Side: o.Side, ID: o.ID, Qty: uint32(s.qty)})
		c.lower(s.id, s.qty)
	case isOpen: // all other steps about an order take it out of the market
		c.records = append(c.records, orderflow.Record{Op: orderflow.Cancel, Side: o.Side, ID: o.ID})
		delete(c.open, s.id)
	}
	return nil
}

func (c *collector) enter(s *step) orderflow.Record {
	c.lastID++
	r := orderflow.Record{Op: s.op, Side: uint8(s.side), ID: c.lastID, Qty: uint32(s.qty), Price: s.price / lobsterTick}
	c.records = append(c.records, r)
	c.lowest, c.highest = min(c.lowest, r.Price), max(c.highest, r.Price)
	return r
}

func (c *collector) lower(id uint64, qty int64) {
	o := c.open[id]
	o.Qty -= uint32(qty)
	c.open[id] = o
	if o.Qty == 0 {
		delete(c.open, id)
	}
}
