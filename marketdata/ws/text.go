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

// format says how the numbers of a product are written.
type format struct {
	// pricePlaces and sizePlaces are the decimals of the feed's units.
	pricePlaces, sizePlaces int
	// priceDigits is how many decimals a price has at least.
	priceDigits int
}

// formatOf gives prices the decimals that the multiples of a tick need, and two if the instrument
// has them. The tick is in units; 0: not known.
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

// appendSize appends a size with all its decimals. So its digits are those of the feed's integer,
// which the checksum takes. Nothing is "0" in every product.
func (f format) appendSize(dst []byte, size uint64) []byte {
	if f.sizePlaces == 0 || size == 0 {
		return fixedpoint.AppendWhole(dst, size)
	}
	return fixedpoint.AppendUnsigned(dst, size, f.sizePlaces, f.sizePlaces)
}

// idKind tells what an order's id was made of.
type idKind uint8

const (
	// byReference: the order's reference on the feed.
	byReference idKind = iota
	// byMatch: the number of the order's first match. It came in, traded, and left nothing in the
	// book, so that it never had a reference.
	byMatch
	// hidden: the number of the match. The resting order was never shown.
	hidden
	// noOrder: the number of the match, which is a whole auction or a correction.
	noOrder
)

// appendID appends an order's id in the form of a UUID.
func appendID(dst []byte, kind idKind, number uint64) []byte {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], number)
	dst = append(append(dst, "00000000-0000-000"...), '0'+byte(kind), '-')
	return hex.AppendEncode(append(hex.AppendEncode(dst, b[:2]), '-'), b[2:])
}

// clock writes times; it remembers the day it wrote last.
type clock struct {
	day  int64 // since the Unix epoch
	text [11]byte
}

// append appends a time, ns since the Unix epoch, as RFC 3339 in UTC with microseconds.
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
