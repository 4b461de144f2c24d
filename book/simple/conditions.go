package simple

import "exchange/book"

// Conditions restrict how an order trades. An ordinary order has the conditions 0.
type Conditions uint8

const (
	// AllOrNone orders trade their whole quantity in one step or not at all, also while they rest.
	// Depth and Best leave them out, and at each price they trade after the ordinary orders.
	AllOrNone Conditions = 1 << iota
	// ImmediateOrCancel orders trade as much as they can at once. The remainder is cancelled.
	ImmediateOrCancel
	// FillOrKill orders trade their whole quantity at once, or are cancelled without trading.
	FillOrKill = AllOrNone | ImmediateOrCancel
)

// inMarket translates the conditions for the market. An order without a limit price never rests, so
// AllOrNone means FillOrKill for it.
func (c Conditions) inMarket(hasLimit bool) (book.TimeInForce, book.Conditions) {
	switch {
	case c == 0:
		return book.Day, 0
	case c == ImmediateOrCancel:
		return book.ImmediateOrCancel, 0
	case c == AllOrNone && hasLimit:
		return book.Day, book.AllOrNone
	}
	return book.FillOrKill, 0
}

// conditionsOf is the reverse of inMarket.
func conditionsOf(o *book.RestingOrder) Conditions {
	switch {
	case o.TIF == book.FillOrKill:
		return FillOrKill
	case o.TIF == book.ImmediateOrCancel:
		return ImmediateOrCancel
	case o.Conditions&book.AllOrNone != 0:
		return AllOrNone
	}
	return 0
}
