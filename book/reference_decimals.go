package book

// Decimals says where the decimal point stands in an instrument's prices and quantities. The book,
// ITCH and OUCH count whole units: 10^-Price() of the currency, and 10^-Quantity() of a share. The
// zero value is that of shares: prices with 4 decimals, and whole quantities. From
// IsolationBehaviour on decimals may be negative: with -3 a unit is 1,000.
type Decimals int64

// The most decimals that an instrument may have. Together they fit an int64, for sums of money.
const (
	MaxPriceDecimals    = 10
	MaxQuantityDecimals = 8
)

// MinDecimals is the fewest decimals of prices and of quantities.
const MinDecimals = -6

// sharePriceDecimals is Price of the zero value.
const sharePriceDecimals = 4

// MakeDecimals takes numbers from MinDecimals to MaxPriceDecimals and to MaxQuantityDecimals.
func MakeDecimals(price, quantity int) Decimals {
	return Decimals(uint8(price^sharePriceDecimals))<<8 | Decimals(uint8(quantity))
}

// Price returns the number of decimals of a price.
func (d Decimals) Price() int { return int(int8(d>>8)) ^ sharePriceDecimals }

// Quantity returns the number of decimals of a quantity.
func (d Decimals) Quantity() int { return int(int8(d)) }

// Value returns the number of decimals of a price times a quantity.
func (d Decimals) Value() int { return d.Price() + d.Quantity() }

// Fee returns the number of decimals of a fee, and of an instrument's MinValue.
func (d Decimals) Fee() int { return max(d.Value(), MoneyDecimals, int(d>>feeShift)) }

// The bits from feeShift on have the argument of WithFee, which is at most maxFeeDecimals.
const (
	feeShift       = 16
	maxFeeDecimals = 8
)

// WithFee returns the same decimals of prices and quantities, with fees that have at least so many
// decimals, up to 8. With 0 it returns a result of MakeDecimals. Any other result needs
// TurnsBehaviour. The feed and Event.Decimals have only the decimals of prices and quantities.
func (d Decimals) WithFee(places int) Decimals {
	d = Decimals(uint16(d))
	if places <= d.Fee() {
		return d
	}
	return d | Decimals(places)<<feeShift
}

// Negative reports whether the unit of prices or that of quantities is above 1.
func (d Decimals) Negative() bool { return min(d.Price(), d.Quantity()) < 0 }

// Valid reports whether an instrument may have these decimals.
func (d Decimals) Valid() bool {
	return d >= 0 && d>>feeShift <= maxFeeDecimals && d == d.WithFee(d.Fee()) &&
		d.Price() <= MaxPriceDecimals && d.Quantity() <= MaxQuantityDecimals &&
		min(d.Price(), d.Quantity()) >= MinDecimals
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
