package depth

// Change describes the effect of one message, for callers that display or forward the feed.
type Change struct {
	// Type is the ITCH message type.
	Type byte
	// Book is the book that the message refers to. It is nil for a System Event.
	Book *Book
	// Ref is the order's reference. After a replace, OldRef is its previous reference.
	Ref, OldRef uint64
	// Side is the order's side, B or S. In an execution, it is the side of the resting order.
	Side byte
	// Price is the price of the order or of the trade. OrderPrice is the resting order's price
	// before the message. It can differ from Price in an execution and in a replace.
	Price, OrderPrice uint32
	// Shares is the quantity that was added, executed, cancelled or deleted. In a replace, Shares
	// is the new quantity and OldShares is the previous one. The field Left is the order's
	// remaining quantity.
	Shares, OldShares, Left uint64
	// LevelShares is the total quantity at the order's price level after the message. That level is
	// at OrderPrice in an execution, and at Price otherwise.
	LevelShares uint64
	// Match is the match number of an execution or a trade.
	Match uint64
	// Code is the message's event code, trading state or cross type. See itch.Message.Code.
	Code byte
	// Timestamp is in nanoseconds since midnight UTC.
	Timestamp uint64
	// Unprinted is true if an Order Executed With Price (C) or a Cross Trade (Q) adds nothing to
	// the volume. This applies to the fills of an auction, because the Cross Trade has their total.
	// It also applies to the Cross Trade of an auction in which nothing traded.
	Unprinted bool
}

// Traded reports whether the change is an execution or a trade that counts towards the volume.
func (c *Change) Traded() bool {
	switch c.Type {
	case 'E', 'C', 'P', 'Q':
		return !c.Unprinted
	}
	return false
}
