package book

// What goes with what:
//
//	PostOnly, PostOnlySlide   one of them, on limit orders that rest
//	AllOrNone                 on limit and stop-limit orders; not with Hidden, Display, MinQty, post-only
//	Hidden                    on any order; not with Display
//	Display                   on any order that has a price or gets one; at most Qty; at least Qty in MaxIcebergParts parts
//	MinQty                    at most Qty; not on stops, nor with FillOrKill, AllOrNone, post-only
//	Budget                    with FillOrKill; its Price at most Qty at the highest price
//	StopPrice, Trail, Expire  exactly where the type or time in force needs them
//
// Anything else is refused as UnsupportedOrder, a number out of its bounds with a reason of its
// own.

// typeSet is a set of order types, as bits.
type typeSet uint32

const (
	// unpriced types trade at any price and never rest.
	unpriced typeSet = 1<<MarketOrder | 1<<Stop | 1<<TrailingStop | 1<<Budget
	// stops wait for a price to be reached; of the trailing ones that price moves.
	stops            = 1<<Stop | 1<<StopLimit | trailing
	trailing typeSet = 1<<TrailingStop | 1<<TrailingStopLimit
)

func (s typeSet) has(t OrderType) bool { return s&(1<<(t&31)) != 0 && t < 32 }

// conditionsReason returns the reject reason if the command's conditions are invalid.
func (c *Command) conditionsReason(now int64, ref *catalog) Reason {
	post := c.Conditions & (PostOnly | PostOnlySlide)
	switch {
	case c.plain() && !c.HasAddedFields() && !(stops | 1<<Budget).has(c.Type) && c.TIF != GoodTillDate:
		return NoReason
	case c.Conditions&^(conditions|Described) != 0 || c.SelfTrade >= selfTrades,
		post == PostOnly|PostOnlySlide,
		post != 0 && (c.Type != Limit || !rests(c.Type, c.TIF) || c.Conditions&AllOrNone != 0),
		c.Conditions&AllOrNone != 0 && (c.Type != Limit && c.Type != StopLimit || c.Conditions&Hidden != 0 || c.Display != 0),
		c.Conditions&Hidden != 0 && c.Display != 0,
		c.Display != 0 && unpriced.has(c.Type),
		c.MinQty != 0 && (stops.has(c.Type) || c.TIF == FillOrKill || c.Conditions&(AllOrNone|PostOnly|PostOnlySlide) != 0),
		c.StopPrice != 0 && !stops.has(c.Type),
		c.Trail != 0 && !trailing.has(c.Type),
		c.Type == Budget && c.TIF != FillOrKill,
		c.Expire != 0 && c.TIF != GoodTillDate:
		return UnsupportedOrder
	case c.Display < 0 || c.Display > c.Qty || tooManyParts(c.Display, c.Qty) || c.MinQty < 0 || c.MinQty > c.Qty:
		return QuantityOutOfRange
	case c.TIF == GoodTillDate && c.Expire <= now:
		return ExpireTimePast
	case c.Type == Budget && (c.Price < 1 || c.Price > ref.Instruments[c.Instrument].MaxPrice*c.Qty):
		// which Limits keeps below 2^63
		return BudgetOutOfRange
	case stops.has(c.Type):
		return stopReason(ref, c)
	}
	return NoReason
}

// tooManyParts reports whether an iceberg shows too little at a time; display 0: it is none.
func tooManyParts(display, qty int64) bool { return display != 0 && display*MaxIcebergParts < qty }

// stopReason returns the reject reason if a stop's prices are invalid.
func stopReason(ref *catalog, c *Command) Reason {
	switch b := &ref.Instruments[c.Instrument]; {
	case c.StopPrice < 0 || c.StopPrice > b.MaxPrice || c.StopPrice == 0 && !trailing.has(c.Type),
		trailing.has(c.Type) && (c.Trail < 1 || c.Trail > b.MaxPrice):
		return StopPriceOutOfRange
	case c.StopPrice == 0 && ref.lastInTicks(c.Instrument) == 0:
		return NoReferencePrice
	}
	return NoReason
}

// rests reports whether an order may come to lie in the book.
func rests(typ OrderType, tif TimeInForce) bool {
	return tif != ImmediateOrCancel && tif != FillOrKill && !unpriced.has(typ)
}

// mayWait reports whether an order may need room: in the book, or among the stops.
func mayWait(typ OrderType, tif TimeInForce) bool { return rests(typ, tif) || stops.has(typ) }

// entryPrice returns the limit that an order gets on its way in: 0 if it has none; of a Budget its
// sum, which limits all fills together.
func (m *Market) entryPrice(c *Command) (price int64, why Reason) {
	switch {
	case (unpriced &^ (1 << Budget)).has(c.Type), c.Type == MarketToLimit && m.venue.collects(c.Instrument, c.TIF):
		return 0, NoReason
	case c.Type == MarketToLimit:
		return m.bestKnown(c.Instrument, 1-c.Side), NoReason
	case c.Conditions&(PostOnly|PostOnlySlide) != 0:
		return m.orders.postPrice(&m.ref, c.Instrument, c.Side, c.Price, c.Conditions)
	}
	return c.Price, NoReason
}
