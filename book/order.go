package book

import "exchange/book/internal/levels"

// order is an open order, with the types of this package.
type order levels.Order

func (m *Market) order(slot uint32) *order { return (*order)(m.orders.At(slot)) }

func (o *order) side() Side             { return Side(o.Side) }
func (o *order) typ() OrderType         { return OrderType(o.Type) }
func (o *order) tif() TimeInForce       { return TimeInForce(o.TIF) }
func (o *order) conditions() Conditions { return Conditions(o.Marks) & conditions }
func (o *order) selfTrade() SelfTrade   { return SelfTrade(o.Marks >> selfTradeShift) }
func (o *order) cum() uint32            { return o.Qty - o.Open }

// An order's marks have its Conditions, and in the highest bits its SelfTrade.
const (
	selfTradeShift = 5
	_              = -(levels.Unseen ^ levels.Marks(Hidden|AllOrNone))
)

// kind returns that of the order that an Enter brings.
func (c *Command) kind() levels.Kind {
	return levels.Kind{Session: c.Session, Instrument: c.Instrument, Side: uint8(c.Side), Type: uint8(c.Type), TIF: uint8(c.TIF),
		Marks: levels.Marks(c.Conditions&conditions) | levels.Marks(c.SelfTrade)<<selfTradeShift}
}

// crosses reports whether an order may trade at a price of the other side.
func (o *order) crosses(price int64) bool {
	switch {
	case unpriced.has(o.typ()):
		return true
	case o.side() == Buy:
		return price <= o.Price
	}
	return price >= o.Price
}
