package table

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"exchange/internal/fixedpoint"
)

// Printable gives text as valid UTF-8 on one line. Each byte of a control character or of invalid
// UTF-8 becomes \xNN. So does a backslash before an x: then different texts stay different.
func Printable(s string) string {
	plain := 0
	for plain < len(s) && s[plain] >= ' ' && s[plain] <= '~' && s[plain] != '\\' {
		plain++
	}
	if plain == len(s) {
		return s
	}
	b := []byte(s[:plain])
	for rest := s[plain:]; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == utf8.RuneError && size == 1 || strings.HasPrefix(rest, `\x`) ||
			unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) {
			for i := range size {
				b = fmt.Appendf(b, `\x%02x`, rest[i])
			}
		} else {
			b = append(b, rest[:size]...)
		}
		rest = rest[size:]
	}
	return string(b)
}

// AppendDecimal appends a price or an amount exactly, with at least two digits behind the point.
func AppendDecimal(b []byte, n int64, places int) []byte {
	b = fixedpoint.Append(b, n, places, min(places, 2))
	if places < 2 {
		b = append(b, ".00"[2*max(places, 0):]...)
	}
	return b
}

// appendTime appends RFC 3339 in UTC, always with nine digits of the second: such times sort as
// text.
func appendTime(b []byte, ns int64) []byte {
	t := time.Unix(0, ns).UTC()
	b = t.AppendFormat(b, time.RFC3339)
	point := len(b) - len("Z")
	b = strconv.AppendInt(b[:point], int64(time.Second)+int64(t.Nanosecond()), 10)
	b[point] = '.'
	return append(b, 'Z')
}

// appendNumber appends a value that is no text.
func appendNumber(b []byte, kind Kind, v *Value) []byte {
	n := v.number
	switch kind {
	case Price, Amount:
		if v.text != "" {
			_, fraction, _ := strings.Cut(v.text, ".")
			return append(append(b, v.text...), ".00"[min(2*len(fraction), len(".00")):]...)
		}
		return AppendDecimal(b, n, v.placesIn(kind))
	case Quantity:
		return fixedpoint.Append(b, n, v.placesIn(kind), 0)
	case Time:
		return appendTime(b, n)
	}
	return strconv.AppendInt(b, n, 10)
}
