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

// AmountDecimals is the number of decimals of an Amount. It is enough for any price times any
// quantity.
const AmountDecimals = MaxPriceDecimals + MaxQuantityDecimals

// Amount is an exact amount of a currency, or of shares. The zero value is 0.
//
// An Amount counts units of 10^-AmountDecimals in 192 bits, in two's complement. A trade or a
// transfer is below 2^124 units, so the sum of 2^67 of them cannot overflow. In an instrument with
// negative decimals, a trade can have up to 2^164 units, and the sum of 2^27 such trades fits.
type Amount struct{ lo, mid, hi uint64 }

// amountOf returns units times 10^-decimals as an Amount.
func amountOf(units uint64, decimals int) (a Amount) {
	if decimals < 0 {
		return amountOf(units, 0).scaled(uint64(risk.Power(-decimals)))
	}
	a.mid, a.lo = bits.Mul64(units, uint64(risk.Power(AmountDecimals-decimals)))
	return a
}

// scaled returns a times factor. a must be below 2^128 units, and not negative.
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

// times returns -a if sign is negative, and otherwise a.
func (a Amount) times(sign int64) Amount {
	if sign < 0 {
		return a.negated()
	}
	return a
}

// IsNegative reports whether a is below 0.
func (a Amount) IsNegative() bool { return int64(a.hi) < 0 }

// String returns the amount as an exact decimal number, without trailing zeros after the decimal
// point.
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

// ParseAmount parses an amount that is not negative, such as 1000 or 0.25. It accepts up to 18
// digits on each side of the decimal point.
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

// units has the tick size, lot size and decimals of an instrument. Its methods convert ticks and
// lots to Amounts.
type units struct {
	tick, lot int64
	decimals  Decimals
}

// value converts sum, in ticks times lots, to an amount of the quote currency. The multiplication
// cannot overflow. The largest sum comes from a trailing stop whose stop price is above the highest
// valid price, and even that product stays below 2^64.
func (u units) value(sum uint64) Amount {
	return amountOf(sum*uint64(u.tick)*uint64(u.lot), u.decimals.Value())
}

func (u units) quantity(lots int64) Amount {
	return amountOf(uint64(lots*u.lot), u.decimals.Quantity())
}

// lotsIn returns how many whole lots an amount of the base currency contains. The result is capped
// at one lot more than the largest possible order.
func (u units) lotsIn(a Amount) int64 {
	return int64(sort.Search(int(MaxShares/u.lot)+1,
		func(n int) bool { return a.Sub(u.quantity(int64(n) + 1)).IsNegative() }))
}

// requiredFunds returns the buying power that an order needs for the given lots at a price. A sell
// needs its quantity, in the base currency. A buy needs its value plus the fee at the given rate,
// in the quote currency. For a buy of type Budget, the argument price is the most that the whole
// order may cost.
func (u units) requiredFunds(k levels.Kind, price, lots int64, rate int32) Amount {
	switch {
	case Side(k.Side) == Sell:
		return u.quantity(lots)
	case OrderType(k.Type) == Budget:
		return u.cost(uint64(price), rate)
	}
	return u.cost(uint64(price)*uint64(lots), rate)
}

// money converts a price times a quantity from these decimals to MoneyDecimals.
func (d Decimals) money(value int64) int64 {
	if d != 0 {
		return risk.Shift(value, MoneyDecimals-d.Value())
	}
	return value
}
