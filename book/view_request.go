package book

// The views of a client's requests about orders.

// SetOrderID names the order of a Cancel, Replace or Status by its order id.
func (c *Command) SetOrderID(id uint64) { c.NextIn = id }

// OrderID returns the order id that a Cancel, Replace or Status names; 0: none.
func (c *Command) OrderID() uint64 { return c.NextIn }

// SetFunds bounds the value of a MarketOrder of a web session, in the units of Decimals.Value.
func (c *Command) SetFunds(funds uint64) { c.NextIn = funds }

// Funds returns the bound that SetFunds has packed; 0: there is none.
func (c *Command) Funds() uint64 { return c.NextIn }

// Say adds bits such as SaidTIF and KeepsQty to a Cancel, Replace or Status that is not of OUCH.
func (c *Command) Say(bits uint16) { c.RefTag |= bits }

// Says reports whether Say has added any of the bits.
func (c *Command) Says(bits uint16) bool { return c.RefTag&bits != 0 }

// Decimals returns the decimals of the values in a Replace with AnyInstrument.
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

// SayOverOUCH is Say for a request of OUCH: SaidDisplay, SaidMinQty and SaidConditions in a
// Replace, and SaidGroup in a mass cancel.
func (c *Command) SayOverOUCH(bits uint16) { c.Seconds |= bits }

func (c *Command) saysOverOUCH(bits uint16) bool { return c.Seconds&bits != 0 }

// RefuseOverOUCH gives a request of OUCH the gateway's reject reason, and OUCH's code for it.
func (c *Command) RefuseOverOUCH(why Reason, code uint16) { c.Reason, c.RefTag = why, code }

// repeatRejectCode copies that code into the request's Rejected.
func (e *Event) repeatRejectCode(c *Command) { e.RefTag = c.RefTag }

// RejectCode returns that code from a Rejected to OUCH; 0: the market has refused the request.
func (e *Event) RejectCode() uint16 { return e.RefTag }
