package replicaapi

import (
	"strconv"

	"exchange/book"
)

// AppendBooks appends the books as the engine has them, as text, order by order: for each
// instrument the buyers, then the sellers, each side's orders in the order in which they would
// trade, one a line:
//
//	SYMBOL SIDE PRICE SHARES REFERENCE
//
// with B or S, the price in the feed's units, and what is shown of the order, as the feed has it.
// Orders of which nothing is shown are left out. A subscriber of the feed must have the same
// books.
func AppendBooks(dst []byte, m *book.Market) []byte {
	dst, _ = AppendBooksUnless(dst, m, func() bool { return false })
	return dst
}

// stopEvery is after how many orders AppendBooksUnless calls stop.
const stopEvery = 64

// AppendBooksUnless is AppendBooks until stop reports that others need the market. Then whole is
// false.
func AppendBooksUnless(dst []byte, m *book.Market, stop func() bool) (text []byte, whole bool) {
	for number := 1; number <= m.NumInstruments(); number++ {
		dst, whole = appendBook(dst, m, uint16(number), stop)
		if !whole {
			return dst, false
		}
	}
	return dst, true
}

func appendBook(dst []byte, m *book.Market, number uint16, stop func() bool) (text []byte, whole bool) {
	in, read := m.Instrument(number), 0
	for side, letter := range []byte{book.Buy: 'B', book.Sell: 'S'} {
		if !m.EachResting(number, book.Side(side), func(o book.RestingOrder) bool {
			read++
			if read%stopEvery == 0 && stop() {
				return false
			}
			if o.Shown == 0 {
				return true
			}
			dst = append(append(dst, in.Symbol...), ' ', letter, ' ')
			dst = append(strconv.AppendInt(dst, o.Price*in.Tick, 10), ' ')
			dst = append(strconv.AppendInt(dst, o.Shown*in.Lot, 10), ' ')
			dst = append(strconv.AppendUint(dst, o.Ref, 10), '\n')
			return true
		}) {
			return dst, false
		}
	}
	return dst, true
}
