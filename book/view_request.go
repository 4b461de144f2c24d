package book

// Some fields of Command and Event have a different meaning in each kind, and a view is a method
// that gives such a field its proper name. This file has the views for a client's requests about
// orders.

// SetOrderID stores the id of the order that a Cancel, Replace or Status refers to.
func (c *Command) SetOrderID(id uint64) { c.NextIn = id }

// OrderID returns the order id in a Cancel, Replace or Status, or 0 if the request has none.
func (c *Command) OrderID() uint64 { return c.NextIn }

// SetFunds stores the highest total value that the fills of a REST market or stop order may have,
// in the units of Decimals.Value.
func (c *Command) SetFunds(funds uint64) { c.NextIn = funds }

// Funds returns the value that SetFunds has stored, or 0 if the order has no such bound.
func (c *Command) Funds() uint64 { return c.NextIn }

// RejectedFunds returns the funds of the REST order that a Rejected event refuses. It returns 0 if
// the order had none, and before cluster version 17.
func (e *Event) RejectedFunds() uint64 { return e.OldRef }

func (e *Event) setRejectedFunds(funds uint64) { e.OldRef = funds }

// SetAccount stores the account of a REST order, or the account whose orders a MassCancel or a
// Status of all orders selects.
func (c *Command) SetAccount(account ClientID) { c.OrigID = account }

// Account returns the value that SetAccount has stored. It is empty if there is no account.
func (c *Command) Account() *ClientID { return &c.OrigID }

// Say sets bits such as SaidTIF and KeepsQty. They record which terms of the order a Cancel,
// Replace or Status states or omits. For an OUCH request, use SayOverOUCH instead.
func (c *Command) Say(bits uint16) { c.RefTag |= bits }

// Says reports whether Say has set any of the given bits.
func (c *Command) Says(bits uint16) bool { return c.RefTag&bits != 0 }

// Decimals returns the decimals of the prices and quantities in a Replace that names no instrument
// (AnyInstrument).
func (c *Command) Decimals() Decimals {
	price, quantity := sharePriceDecimals, 0
	if c.Says(FinePrices) {
		price = MaxPriceDecimals
	}
	if c.Says(FineQuantities) {
		quantity = MaxQuantityDecimals
	}
	return MakeDecimals(price, quantity)
}

// SayOverOUCH is like Say, but for an OUCH request. A Replace may have the bits SaidDisplay,
// SaidMinQty and SaidConditions, and a mass cancel may have SaidGroup.
func (c *Command) SayOverOUCH(bits uint16) { c.Seconds |= bits }

func (c *Command) saysOverOUCH(bits uint16) bool { return c.Seconds&bits != 0 }

// RefuseOverOUCH marks an OUCH request as refused by the gateway. code is the OUCH reject code that
// the client will get.
func (c *Command) RefuseOverOUCH(why Reason, code uint16) { c.Reason, c.RefTag = why, code }

// repeatRejectCode copies the OUCH reject code from a request into its Rejected event.
func (e *Event) repeatRejectCode(c *Command) { e.RefTag = c.RefTag }

// RejectCode returns the OUCH reject code that the gateway chose for a Rejected event
// (RefuseOverOUCH). It returns 0 if the market refused the request, and not the gateway.
func (e *Event) RejectCode() uint16 { return e.RefTag }
