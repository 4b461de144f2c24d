package tape

import (
	"fmt"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// AppendPrice appends a price that is in the feed's default units of 1/10,000. It writes two
// decimal places, or four if the price needs more than two.
func AppendPrice(dst []byte, price uint32) []byte {
	return append(dst, units(0).price(price, units(0).places(price))...)
}

// units formats prices and quantities with the decimals of one instrument.
type units book.Decimals

// places returns the number of decimal places with which to show a price. It is 2 if that is
// enough, and otherwise all the instrument's decimals. It is never more than the instrument has.
func (u units) places(price uint32) int {
	all := book.Decimals(u).Price()
	if fixedpoint.Needed(int64(price), all) <= 2 {
		return min(all, 2)
	}
	return all
}

func (u units) price(price uint32, places int) string {
	return fixedpoint.Format(int64(price), book.Decimals(u).Price(), places)
}

// quantity formats a quantity with all the instrument's decimals, so that quantities line up in a
// column.
func (u units) quantity(shares uint64) string {
	places := book.Decimals(u).Quantity()
	return string(fixedpoint.AppendUnsigned(nil, shares, places, places))
}

func (u units) quantityAt(shares uint64, price uint32) string {
	return u.quantity(shares) + "@" + u.price(price, u.places(price))
}

// AppendTime appends a time of day as HH:MM:SS, followed by the given number of digits (0 to 9) of
// the fraction of a second. sinceMidnight is in nanoseconds.
func AppendTime(dst []byte, sinceMidnight uint64, digits int) []byte {
	seconds := sinceMidnight / 1_000_000_000
	dst = fmt.Appendf(dst, "%02d:%02d:%02d", seconds/3600%100, seconds/60%60, seconds%60)
	if digits <= 0 {
		return dst
	}
	return append(dst, fmt.Sprintf(".%09d", sinceMidnight%1_000_000_000)[:1+min(digits, 9)]...)
}
