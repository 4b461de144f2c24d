package fix

import (
	"math/bits"

	"exchange/internal/fixedpoint"
)

// maxDigits bounds the numbers we read: 18 digits always fit an int64.
const maxDigits = 18

// parseUint reads 1 to 18 digits and nothing else.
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

// appendUint appends n in decimal. It may overwrite free bytes behind that.
func appendUint(dst []byte, n uint64) []byte { return fixedpoint.AppendWhole(dst, n) }

// averageUnits is notional x multiplier / quantity, rounded half up, for a notional from 0 on and a
// quotient below 2^63; 0 when it cannot be had.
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
