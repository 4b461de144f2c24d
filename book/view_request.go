package book

// Decimals are those of a Replace with AnyInstrument.
func (c *Command) Decimals() Decimals {
	price, quantity := sharePriceDecimals, 0
	if c.RefTag&FinePrices != 0 {
		price = MaxPriceDecimals
	}
	if c.RefTag&FineQuantities != 0 {
		quantity = MaxQuantityDecimals
	}
	return MakeDecimals(price, quantity)
}
