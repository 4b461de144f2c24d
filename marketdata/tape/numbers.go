package tape

import (
	"fmt"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// AppendPrice appends a price of the feed (1/10,000) with two decimals, or four if it needs them.
func AppendPrice(dst []byte, price uint32) []byte {
	return append(dst, units(0).price(price, units(0).places(price))...)
}

// units writes the numbers of one instrument.
type units book.Decimals

// places is how many decimals a price is shown with: 2, or all that the instrument has.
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

// quantity has all decimals, so that quantities stand under each other.
func (u units) quantity(shares uint64) string {
	places := book.Decimals(u).Quantity()
	return string(fixedpoint.AppendUnsigned(nil, shares, places, places))
}

func (u units) quantityAt(shares uint64, price uint32) string {
	return u.quantity(shares) + "@" + u.price(price, u.places(price))
}

// AppendTime appends a time of day, HH:MM:SS with digits (0 to 9) of the second's fraction.
func AppendTime(dst []byte, sinceMidnight uint64, digits int) []byte {
	seconds := sinceMidnight / 1_000_000_000
	dst = fmt.Appendf(dst, "%02d:%02d:%02d", seconds/3600%100, seconds/60%60, seconds%60)
	if digits <= 0 {
		return dst
	}
	return append(dst, fmt.Sprintf(".%09d", sinceMidnight%1_000_000_000)[:1+min(digits, 9)]...)
}
