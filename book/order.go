package book

import "exchange/book/internal/levels"

// order is an open order. It is a levels.Order with methods that return the types of this package.
type order levels.Order

// order returns the open order in a slot. A slot is an index into the table of open orders, and
// slot 0 means no order.
func (m *Market) order(slot uint32) *order { return (*order)(m.orders.At(slot)) }

func (o *order) side() Side             { return Side(o.Side) }
func (o *order) typ() OrderType         { return OrderType(o.Type) }
func (o *order) tif() TimeInForce       { return TimeInForce(o.TIF) }
func (o *order) conditions() Conditions { return Conditions(o.Marks) & conditions }
func (o *order) selfTrade() SelfTrade   { return SelfTrade(o.Marks >> selfTradeShift) }
func (o *order) cum() uint32            { return o.Qty - o.Open }

// The low bits of an order's Marks hold its Conditions, and the highest bits hold its SelfTrade
// mode. The blank constant compiles only if levels.Unseen equals Hidden|AllOrNone.
const (
	selfTradeShift = 5
	_              = -(levels.Unseen ^ levels.Marks(Hidden|AllOrNone))
)

// kind returns the session, instrument, side, type, time in force, conditions and self-trade mode
// of the order in an Enter command.
func (c *Command) kind() levels.Kind {
	return levels.Kind{Session: c.Session, Instrument: c.Instrument,
		Side: uint8(c.Side), Type: uint8(c.Type), TIF: uint8(c.TIF),
		Marks: levels.Marks(c.Conditions&conditions) | levels.Marks(c.SelfTrade)<<selfTradeShift}
}

// crosses reports whether the order's limit allows a trade at the given price. It is always true
// for an order type without a limit price.
func (o *order) crosses(price int64) bool {
	switch {
	case unpriced.has(o.typ()):
		return true
	case o.side() == Buy:
		return price <= o.Price
	}
	return price >= o.Price
}
