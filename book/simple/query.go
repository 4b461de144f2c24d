package simple

import "exchange/book"

// Level sums up the orders at one price.
type Level struct {
	Qty    int64
	Price  Price
	Orders int
}

// Order describes an open order.
type Order struct {
	Side book.Side
	Open int64
	// Price is the limit price, or 0 for a stop that was entered with AnyPrice.
	Price Price
	// Stop is the stop price while the order waits for its trigger, and otherwise 0.
	Stop       Price
	Conditions Conditions
}

// Depth returns up to n price levels of a side, best first. It leaves out all-or-none orders and
// waiting stops. It panics if the side is invalid.
func (b *Book) Depth(side book.Side, n int) []Level {
	var buffer [32]book.PriceLevel
	inTicks := b.session.market.Depth(instrument, side, n, buffer[:0])
	levels := make([]Level, len(inTicks))
	for i := range inTicks {
		levels[i] = b.levelOf(&inTicks[i])
	}
	return levels
}

// Best returns the first level of Depth without an allocation, or false if there is none.
func (b *Book) Best(side book.Side) (Level, bool) {
	var best [1]book.PriceLevel
	found := len(b.session.market.Depth(instrument, side, 1, best[:0])) != 0
	return b.levelOf(&best[0]), found
}

func (b *Book) levelOf(l *book.PriceLevel) Level { return Level{l.Qty, b.priceOf(l.Price), l.Orders} }

// Last returns the price of the last trade, or false if the book has had no trade.
func (b *Book) Last() (Price, bool) {
	ticks := b.session.market.Statistics(instrument).Last
	return b.priceOf(ticks), ticks != 0
}

// Lookup returns an open order, or false if the order is filled, cancelled or unknown.
func (b *Book) Lookup(id ID) (Order, bool) {
	o, found := b.session.find(id)
	if !found {
		return Order{}, false
	}
	order := Order{Side: o.Side, Open: o.Open, Price: b.priceOf(o.Price), Conditions: conditionsOf(&o)}
	if b.session.waiting[id] {
		order.Stop = b.priceOf(o.StopPrice)
	}
	return order, true
}
