package book

// Decimals holds the number of decimals of an instrument's prices and quantities. The book, ITCH
// and OUCH use integers: a price counts units of 10^-Price() of the currency, and a quantity counts
// units of 10^-Quantity() of a share.
//
// The zero value is the usual setting for shares: prices with 4 decimals, and whole quantities.
// From cluster version 14 on, decimals may be negative. For example, with -3 one unit is 1,000.
type Decimals int64

// These are the most decimals that an instrument may have. They add up to 18, so that the scale of
// a price times a quantity fits into an int64.
const (
	MaxPriceDecimals    = 10
	MaxQuantityDecimals = 8
)

// MinDecimals is the lowest number of decimals, for both prices and quantities.
const MinDecimals = -6

// sharePriceDecimals is the number of price decimals in the zero value of Decimals.
const sharePriceDecimals = 4

// MakeDecimals returns the Decimals with the given decimals for prices and quantities. Both must be
// at least MinDecimals, and at most MaxPriceDecimals and MaxQuantityDecimals respectively.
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

// In a Decimals, the bits from feeShift upwards hold the fee decimals that WithFee has set. That
// value is at most maxFeeDecimals.
const (
	feeShift       = 16
	maxFeeDecimals = 8
)

// WithFee returns a copy of d in which fees have at least the given number of decimal places. That
// number must not exceed 8. The decimals of prices and quantities stay the same.
//
// WithFee(0) removes the setting, and so returns a value as MakeDecimals makes it. A value that has
// the setting needs cluster version 15. The feed and Event.Decimals never include the setting.
func (d Decimals) WithFee(places int) Decimals {
	d = Decimals(uint16(d))
	if places <= d.Fee() {
		return d
	}
	return d | Decimals(places)<<feeShift
}

// Negative reports whether prices or quantities have negative decimals, so that their unit is above
// 1.
func (d Decimals) Negative() bool { return min(d.Price(), d.Quantity()) < 0 }

// Valid reports whether an instrument may have these decimals.
func (d Decimals) Valid() bool {
	return d >= 0 && d>>feeShift <= maxFeeDecimals && d == d.WithFee(d.Fee()) &&
		d.Price() <= MaxPriceDecimals && d.Quantity() <= MaxQuantityDecimals &&
		min(d.Price(), d.Quantity()) >= MinDecimals
}

// commonUnits makes values with the decimals a and b comparable. Multiplying a price by the Tick of
// ofA or ofB converts it to the finer of the two price units. Lot does the same for a quantity.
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
