package main

import (
	"fmt"
	"math/big"
	"regexp"
	"strings"
)

// decimal is an exact number of any size, because prices and fees can have fractions of a cent. Its
// zero value is 0.
type decimal struct{ rat big.Rat }

var decimalText = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?$`)

func parseDecimal(text string) (d decimal, err error) {
	if !decimalText.MatchString(text) {
		return d, fmt.Errorf("%q is not a decimal number", text)
	}
	err = d.rat.UnmarshalText([]byte(text))
	return d, err
}

func whole(n int64) decimal { return decimal{*big.NewRat(n, 1)} }

func (d decimal) plus(e decimal) decimal  { return decimal{*new(big.Rat).Add(&d.rat, &e.rat)} }
func (d decimal) times(e decimal) decimal { return decimal{*new(big.Rat).Mul(&d.rat, &e.rat)} }
func (d decimal) negated() decimal        { return d.times(whole(-1)) }
func (d decimal) isNegative() bool        { return d.rat.Sign() < 0 }

// format writes all decimals, and at least the given number of them.
func (d decimal) format(least int) string {
	decimals, _ := d.rat.FloatPrec() // Sums and products of decimals are always exact.
	return d.rat.FloatString(max(decimals, least))
}

func (d decimal) MarshalJSON() ([]byte, error) { return []byte(d.format(0)), nil }

// UnmarshalJSON takes a number or a string. The bridge writes null for a value that does not apply.
func (d *decimal) UnmarshalJSON(text []byte) (err error) {
	if string(text) != "null" {
		*d, err = parseDecimal(strings.Trim(string(text), `"`))
	}
	return err
}

func cents(dollars decimal) decimal { return dollars.times(whole(100)) }
func dollars(cents decimal) string  { return cents.times(decimal{*big.NewRat(1, 100)}).format(2) }
