package book

// Decimals says where the decimal point stands in an instrument's prices and quantities. The book,
// ITCH and OUCH count whole units: 10^-Price() of the currency, and 10^-Quantity() of a share. The
// zero value is that of shares: prices with 4 decimals, and whole quantities.
type Decimals int64

// The most decimals that an instrument may have. Together they fit an int64, for sums of money.
const (
	MaxPriceDecimals    = 10
	MaxQuantityDecimals = 8
)

// sharePriceDecimals is Price of the zero value.
const sharePriceDecimals = 4

// MakeDecimals takes numbers from 0 to MaxPriceDecimals and to MaxQuantityDecimals.
func MakeDecimals(price, quantity int) Decimals {
	return Decimals((price^sharePriceDecimals)<<8 | quantity)
}

// Price returns the number of decimals of a price.
func (d Decimals) Price() int { return int(d>>8) ^ sharePriceDecimals }

// Quantity returns the number of decimals of a quantity.
func (d Decimals) Quantity() int { return int(d & 0xff) }

// Value returns the number of decimals of a price times a quantity.
func (d Decimals) Value() int { return d.Price() + d.Quantity() }

// Valid reports whether an instrument may have these decimals.
func (d Decimals) Valid() bool {
	return d >= 0 && d.Price() <= MaxPriceDecimals && d.Quantity() <= MaxQuantityDecimals
}

// commonUnits returns one unit of price and of quantity under two decimals, as Tick and Lot. They
// are counted in the smaller unit of the two.
func commonUnits(a, b Decimals) (ofA, ofB Instrument) {
	scale := func(places, others int) int64 {
		unit := int64(1)
		for range others - places {
			unit *= 10
		}
		return unit
	}
	return Instrument{Tick: scale(a.Price(), b.Price()), Lot: scale(a.Quantity(), b.Quantity())},
		Instrument{Tick: scale(b.Price(), a.Price()), Lot: scale(b.Quantity(), a.Quantity())}
}
