package book

import (
	"errors"
	"math/big"
	"math/bits"
	"regexp"
	"sort"
	"strings"

	"exchange/book/internal/levels"
	"exchange/book/internal/risk"
)

// AmountDecimals is the precision of an Amount: that of any price times any quantity.
const AmountDecimals = MaxPriceDecimals + MaxQuantityDecimals

// Amount is an exact amount of a currency, or of shares. The zero value is 0.
//
// It counts units of 10^-AmountDecimals in 192 bits, in two's complement. A trade or a transfer is
// below 2^124 units, so 2^67 of them fit. Only with negative decimals may a trade be larger: up to
// 2^164 units, of which 2^27 fit.
type Amount struct{ lo, mid, hi uint64 }

// amountOf converts units that have so many decimals.
func amountOf(units uint64, decimals int) (a Amount) {
	if decimals < 0 {
		return amountOf(units, 0).scaled(uint64(risk.Power(-decimals)))
	}
	a.mid, a.lo = bits.Mul64(units, uint64(risk.Power(AmountDecimals-decimals)))
	return a
}

// scaled multiplies an amount that is below 2^128 units.
func (a Amount) scaled(factor uint64) (b Amount) {
	b.mid, b.lo = bits.Mul64(a.lo, factor)
	hi, mid := bits.Mul64(a.mid, factor)
	return b.Add(Amount{0, mid, hi})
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
func (a Amount) Sub(b Amount) Amount {
	var borrow uint64
	a.lo, borrow = bits.Sub64(a.lo, b.lo, 0)
	a.mid, borrow = bits.Sub64(a.mid, b.mid, borrow)
	a.hi, _ = bits.Sub64(a.hi, b.hi, borrow)
	return a
}

func (a Amount) negated() Amount { return Amount{}.Sub(a) }

// times multiplies by the sign of a number.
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

// lotsIn returns how many whole lots an amount of the base is, but at most one more than any order
// may have.
func (u units) lotsIn(a Amount) int64 {
	return int64(sort.Search(int(MaxShares/u.lot)+1,
		func(n int) bool { return a.Sub(u.quantity(int64(n) + 1)).IsNegative() }))
}

// cover returns the amount that so many lots of an order need at a price, in the currency that the
// order pays with. A buy also needs its fee at a rate.
func (u units) cover(k levels.Kind, price, lots int64, rate int32) Amount {
	switch {
	case Side(k.Side) == Sell:
		return u.quantity(lots)
	case OrderType(k.Type) == Budget:
		return u.cost(uint64(price), rate)
	}
	return u.cost(uint64(price)*uint64(lots), rate)
}

// money converts a price times a quantity, both with these decimals, to MoneyDecimals.
func (d Decimals) money(value int64) int64 {
	if d != 0 {
		return risk.Shift(value, MoneyDecimals-d.Value())
	}
	return value
}
