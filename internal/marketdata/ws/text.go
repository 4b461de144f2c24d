package ws

import (
	"encoding/binary"
	"encoding/hex"
	"time"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

const (
	nanosPerSecond = int64(time.Second)
	nanosPerMinute = int64(time.Minute)
	nanosPerDay    = 24 * int64(time.Hour)
)

// format describes how a product's prices and sizes are written.
type format struct {
	// pricePlaces and sizePlaces are the numbers of implied decimals in the feed's integers.
	pricePlaces, sizePlaces int
	// priceDigits is the minimum number of decimals in a written price.
	priceDigits int
}

// formatOf returns the format for an instrument. Prices get as many decimals as the tick size
// needs, but at least two if the instrument has that many. tick is in the feed's price units. If it
// is 0, prices get all decimals.
func formatOf(d book.Decimals, tick int64) format {
	f := format{d.Price(), d.Quantity(), d.Price()}
	if tick > 0 {
		f.priceDigits = max(fixedpoint.Needed(tick, f.pricePlaces), min(f.pricePlaces, 2))
	}
	return f
}

func (f format) appendPrice(dst []byte, price uint32) []byte {
	return fixedpoint.AppendUnsigned(dst, uint64(price), f.pricePlaces, f.priceDigits)
}

// appendSize appends a size with all its decimals. Zero is always written as "0".
func (f format) appendSize(dst []byte, size uint64) []byte {
	if f.sizePlaces == 0 || size == 0 {
		return fixedpoint.AppendWhole(dst, size)
	}
	return fixedpoint.AppendUnsigned(dst, size, f.sizePlaces, f.sizePlaces)
}

// idKind says what the numeric part of an order id means. It is part of the id's prefix.
type idKind uint8

const (
	// byReference ids contain the order reference from the feed.
	byReference idKind = iota
	// byMatch ids contain the match number of the order's first trade. They are for incoming orders
	// that did not rest, and so never had an order reference.
	byMatch
	// Ids of the kind "hidden" are for hidden resting orders. They contain the match number of the
	// trade.
	hidden
	// noOrder ids contain a match number. They are for auctions and corrections, whose trades name
	// no single order.
	noOrder
)

// appendID appends an order's id in the form of a UUID.
func appendID(dst []byte, kind idKind, number uint64) []byte {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], number)
	dst = append(append(dst, "00000000-0000-000"...), '0'+byte(kind), '-')
	return hex.AppendEncode(append(hex.AppendEncode(dst, b[:2]), '-'), b[2:])
}

// clock formats timestamps. It caches the text of the last date that it wrote.
type clock struct {
	day  int64 // days since the Unix epoch
	text [11]byte
}

// append appends the time t as RFC 3339 in UTC, with microseconds. t is in nanoseconds since the
// Unix epoch.
func (c *clock) append(dst []byte, t int64) []byte {
	day := t / nanosPerDay
	if day != c.day || c.text[0] == 0 {
		c.day = day
		time.Unix(0, t).UTC().AppendFormat(c.text[:0], "2006-01-02T")
	}
	dst = append(dst, c.text[:]...)
	micros := t % nanosPerDay / 1000
	seconds := micros / 1_000_000
	dst = append(appendTwo(dst, seconds/3600), ':')
	dst = append(appendTwo(dst, seconds/60%60), ':')
	dst = append(appendTwo(dst, seconds%60), '.')
	micros %= 1_000_000
	dst = appendTwo(dst, micros/10_000)
	dst = appendTwo(dst, micros/100%100)
	return append(appendTwo(dst, micros%100), 'Z')
}

func appendTwo(dst []byte, n int64) []byte { return append(dst, byte('0'+n/10), byte('0'+n%10)) }
