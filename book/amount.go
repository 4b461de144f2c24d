package book

import (
	"errors"
	"math/big"
	"math/bits"
	"regexp"
	"strings"

	"exchange/book/internal/levels"
	"exchange/book/internal/risk"
)

// AmountDecimals is the precision of an Amount: that of any price times any quantity.
const AmountDecimals = MaxPriceDecimals + MaxQuantityDecimals

// Amount is an exact amount of a currency, or of shares. The zero value is 0.
//
// It counts units of 10^-AmountDecimals in 192 bits, in two's complement. A trade or a transfer is
// below 2^124 units, and there are fewer than 2^64 of each, so no sum of them overflows.
type Amount struct{ lo, mid, hi uint64 }

// amountOf converts units that have so many decimals.
func amountOf(units uint64, decimals int) (a Amount) {
	a.mid, a.lo = bits.Mul64(units, uint64(risk.Shift(1, AmountDecimals-decimals)))
	return a
}

// Add returns a + b.
func (a Amount) Add(b Amount) Amount {
	var carry uint64
	a.lo, carry = bits.Add64(a.lo, b.lo, 0)
	a.mid, carry = bits.Add64(a.mid, b.mid, carry)
	a.hi += b.hi + carry
	return a
}

// Sub returns a - b.
func (a Amount) Sub(b Amount) Amount { return a.Add(b.negated()) }

func (a Amount) negated() Amount { return Amount{^a.lo, ^a.mid, ^a.hi}.Add(Amount{lo: 1}) }

// times multiplies by 1 or -1.
func (a Amount) times(sign int64) Amount {
	if sign < 0 {
		return a.negated()
	}
	return a
}

// IsNegative reports whether a is below 0.
func (a Amount) IsNegative() bool { return int64(a.hi) < 0 }

// String returns the exact decimal number, without zeros at the end of its fraction.
func (a Amount) String() string {
	if a.IsNegative() {
		return "-" + a.negated().String()
	}
	n := new(big.Int)
	for _, word := range [...]uint64{a.hi, a.mid, a.lo} {
		n.Lsh(n, 64).Or(n, new(big.Int).SetUint64(word))
	}
	digits := n.String()
	digits = strings.Repeat("0", max(AmountDecimals+1-len(digits), 0)) + digits
	point := len(digits) - AmountDecimals
	return strings.TrimSuffix(digits[:point]+"."+strings.TrimRight(digits[point:], "0"), ".")
}

var amountText = regexp.MustCompile(`^([0-9]{1,18})(?:\.([0-9]{1,18}))?$`)

// ParseAmount reads an amount that is not negative, like 1000 or 0.25.
func ParseAmount(text string) (Amount, error) {
	parts := amountText.FindStringSubmatch(text)
	if parts == nil {
		return Amount{}, errors.New(AmountInvalid.String())
	}
	number := func(digits string) (n uint64) {
		for _, digit := range digits {
			n = 10*n + uint64(digit-'0')
		}
		return n
	}
	return amountOf(number(parts[1]), 0).Add(amountOf(number(parts[2]), len(parts[2]))), nil
}

// units converts the ticks and lots of an instrument's revision to amounts.
type units struct {
	tick, lot int64
	decimals  Decimals
}

// value returns the amount of a sum of ticks times lots. The largest sum, of a trailing stop beyond
// the highest price, is below 2^64 units.
func (u units) value(sum uint64) Amount {
	return amountOf(sum*uint64(u.tick)*uint64(u.lot), u.decimals.Value())
}

func (u units) quantity(lots int64) Amount {
	return amountOf(uint64(lots*u.lot), u.decimals.Quantity())
}

// cover returns the amount that so many lots of an order need at a price, in the currency that the
// order pays with.
func (u units) cover(k levels.Kind, price, lots int64) Amount {
	switch {
	case Side(k.Side) == Sell:
		return u.quantity(lots)
	case OrderType(k.Type) == Budget:
		return u.value(uint64(price))
	}
	return u.value(uint64(price) * uint64(lots))
}

// money converts a price times a quantity, both with these decimals, to MoneyDecimals.
func (d Decimals) money(value int64) int64 {
	if d != 0 {
		return risk.Shift(value, MoneyDecimals-d.Value())
	}
	return value
}
