// Package fixedpoint reads and writes decimal numbers that are kept as whole units of 10^-places.
// With negative places a unit is above 1. It never rounds, and allocates only where it returns a
// string.
//
//	units, status := fixedpoint.Parse([]byte("0.015"), 5) // 1500, Exact
//	fixedpoint.Format(units, 5, 2)                        // "0.015"
package fixedpoint

import (
	"encoding/binary"
	"math/bits"
)

// MaxPlaces is the most places that the functions take.
const MaxPlaces = 18

var powersOfTen = [MaxPlaces + 1]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14,
	1e15, 1e16, 1e17, 1e18}

// One is the number of units in 1: 10^places. places must not be negative.
func One(places int) int64 { return int64(powersOfTen[places]) }

// Needed is how many of the places a multiple of step needs.
func Needed(step int64, places int) int {
	for ; places > 0 && step%10 == 0; step /= 10 {
		places--
	}
	return places
}

// Status says how reading a decimal went.
type Status uint8

const (
	// Exact: the value is a whole number of units.
	Exact Status = iota
	// Inexact: well formed, but finer than a unit; the value is cut towards zero.
	Inexact
	// TooLarge: well formed, but with more than 18 digits of units.
	TooLarge
	// Malformed: not a sign "-" or none, followed by digits with at most one point.
	Malformed
)

// Parse reads a decimal into units of 10^-places. Only an Exact result may be used as a value.
func Parse(b []byte, places int) (int64, Status) {
	// This fast path takes a number without a sign that is too short to overflow or to be inexact.
	n, at, missing := uint64(0), 0, places
	for ; at < len(b) && b[at]-'0' <= 9; at++ {
		n = n*10 + uint64(b[at]-'0')
	}
	if at > 0 && at < len(b) && b[at] == '.' {
		for at++; at < len(b) && b[at]-'0' <= 9; at++ {
			n, missing = n*10+uint64(b[at]-'0'), missing-1
		}
	}
	if at == 0 || at < len(b) || missing < 0 || at+missing > MaxPlaces {
		return parseAny(b, places)
	}
	return int64(n * powersOfTen[missing]), Exact
}

func parseAny(b []byte, places int) (int64, Status) {
	if places < 0 {
		return parseLargeUnits(b, places)
	}
	negative := len(b) > 0 && b[0] == '-'
	if negative {
		b = b[1:]
	}
	var n uint64
	status := Exact
	digits, fraction, point := 0, 0, false
	for _, c := range b {
		d := c - '0'
		if d > 9 {
			if c != '.' || point {
				return 0, Malformed
			}
			point = true
			continue
		}
		digits++
		if point {
			if fraction == places {
				if d != 0 && status == Exact {
					status = Inexact
				}
				continue
			}
			fraction++
		}
		if n >= 1e17 {
			status = TooLarge
			n = 0
		}
		n = n*10 + uint64(d)
	}
	if digits == 0 {
		return 0, Malformed
	}
	for ; fraction < places; fraction++ {
		if n >= 1e17 {
			return 0, TooLarge
		}
		n *= 10
	}
	if status == TooLarge {
		return 0, TooLarge
	}
	if negative {
		return -int64(n), status
	}
	return int64(n), status
}

func parseLargeUnits(b []byte, places int) (int64, Status) {
	n, status := Parse(b, 0)
	if n%One(-places) != 0 && status == Exact {
		status = Inexact
	}
	return n / One(-places), status
}

// Format is Append as a string.
func Format(units int64, places, least int) string { return string(Append(nil, units, places, least)) }

// Append appends units of 10^-places. It leaves out the zeros at the end of the fraction, but keeps
// at least so many digits (least <= places). It may overwrite free bytes behind the result.
func Append(dst []byte, units int64, places, least int) []byte {
	u := uint64(units)
	if units < 0 {
		dst, u = append(dst, '-'), -u
	}
	return AppendUnsigned(dst, u, places, least)
}

// AppendUnsigned is Append for sums that need all 64 bits.
func AppendUnsigned(dst []byte, units uint64, places, least int) []byte {
	if uint(places) > 8 {
		return appendUnusual(dst, units, places, least)
	}
	one := powersOfTen[places]
	dst = AppendWhole(dst, units/one)
	fraction := EightDigits(units % one * powersOfTen[8-places])
	keep := max(least, (bits.Len64(fraction)+7)/8)
	if keep == 0 {
		return dst
	}
	return binary.LittleEndian.AppendUint64(append(dst, '.'), fraction|EightZeros)[:len(dst)+1+keep]
}

// appendUnusual is AppendUnsigned for negative places, and for more than 8.
func appendUnusual(dst []byte, units uint64, places, least int) []byte {
	if places < 0 {
		dst = AppendWhole(dst, units)
		if units == 0 {
			return dst
		}
		return append(dst, "000000000000000000"[:-places]...)
	}
	dst, fraction := AppendWhole(dst, units/powersOfTen[places]), units%powersOfTen[places]
	keep := max(least, Needed(int64(fraction), places))
	if keep == 0 {
		return dst
	}
	point := len(dst)
	dst = AppendWhole(dst, powersOfTen[places]+fraction) // the leading 1 holds the place of the point
	dst[point] = '.'
	return dst[:point+1+keep]
}

// AppendWhole appends n in decimal. It may overwrite free bytes behind that.
func AppendWhole(dst []byte, n uint64) []byte {
	if n < 10 {
		return append(dst, byte('0'+n))
	}
	if n >= 1e8 {
		return binary.LittleEndian.AppendUint64(AppendWhole(dst, n/1e8), EightDigits(n%1e8)|EightZeros)
	}
	digits := EightDigits(n)
	unused := bits.TrailingZeros64(digits|1<<63) & 56
	return binary.LittleEndian.AppendUint64(dst, (digits|EightZeros)>>unused)[:len(dst)+8-unused>>3]
}

// EightZeros turns the result of EightDigits into text.
const EightZeros = 0x3030303030303030

// EightDigits gives the digits of n < 1e8 as numbers, the first in the lowest byte. Each step
// divides all parts of the number at once.
func EightDigits(n uint64) uint64 {
	n = n/10_000 | n%10_000<<32
	high := n * 10486 >> 20 & 0x7f_0000007f // hundreds
	n = high | (n-100*high)<<16
	high = n * 103 >> 10 & 0xf_000f_000f_000f // tens
	return high | (n-10*high)<<8
}
