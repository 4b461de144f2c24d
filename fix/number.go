package fix

import (
	"math/bits"

	"exchange/internal/fixedpoint"
)

// maxDigits is the largest number of digits that parseUint accepts. 18 digits always fit into an
// int64.
const maxDigits = 18

// parseUint parses a number of 1 to 18 digits. It returns false if b has anything else.
func parseUint(b []byte) (uint64, bool) {
	if len(b) == 0 || len(b) > maxDigits {
		return 0, false
	}
	var n uint64
	for _, c := range b {
		d := c - '0'
		if d > 9 {
			return 0, false
		}
		n = n*10 + uint64(d)
	}
	return n, true
}

// appendUint appends n in decimal. It may also overwrite bytes in the spare capacity of dst.
func appendUint(dst []byte, n uint64) []byte { return fixedpoint.AppendWhole(dst, n) }

// averageUnits returns notional x multiplier / quantity, rounded half up. It returns 0 if the
// quantity is 0, the notional is negative, or the result does not fit into an int64.
func averageUnits(notional int64, multiplier, quantity uint64) int64 {
	if quantity == 0 || notional < 0 {
		return 0
	}
	high, low := bits.Mul64(uint64(notional), multiplier)
	if high >= quantity {
		return 0
	}
	q, r := bits.Div64(high, low, quantity)
	if r >= quantity-r {
		q++
	}
	if q > 1<<63-1 {
		return 0
	}
	return int64(q)
}
