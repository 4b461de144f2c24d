package memcached

import (
	"math"
	"strconv"
	"strings"
)

// memcached reads numbers with C's strtol and strtoul. So white space and a sign may precede the
// digits, anything may follow after white space, and a field of 32 bits takes the low bits.

const whiteSpace = " \t\n\v\f\r"

// parseDecimal reads the sign and the digits of a number.
func parseDecimal(text string) (magnitude uint64, negative, ok bool) {
	text = strings.TrimLeft(text, whiteSpace)
	if end := strings.IndexAny(text, whiteSpace+"\x00"); end >= 0 {
		text = text[:end]
	}
	text, negative = strings.CutPrefix(text, "-")
	if !negative {
		text = strings.TrimPrefix(text, "+")
	}
	magnitude, err := strconv.ParseUint(text, 10, 64)
	return magnitude, negative, err == nil
}

// parseUnsigned reads client flags, an id, a delta or the value of a counter.
func parseUnsigned(text string) (uint64, bool) {
	n, negative, ok := parseDecimal(text)
	if negative {
		n = -n
	}
	return n, ok && (n <= math.MaxInt64 || !negative)
}

// parseSigned reads an expiry or the size of a value.
func parseSigned(text string) (int32, bool) {
	n, negative, ok := parseDecimal(text)
	if negative {
		return int32(-n), ok && n <= -math.MinInt64
	}
	return int32(n), ok && n <= math.MaxInt64
}
