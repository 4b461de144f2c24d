package state

import (
	"encoding/binary"
	"math/bits"
)

// Difference writes or reads a record of at most 64 words as its difference from the previous
// record, and then makes it the previous one. That is for long lists of similar records.
//
// The format is a uvarint with one bit for each word that differs, and then a varint with the
// difference for each of those words.
func Difference(c *Codec, previous, record []uint64) {
	previous = previous[:len(record)]
	if c.Reading {
		readDifference(c, previous)
		copy(record, previous)
		return
	}
	var differs uint64
	for i, word := range record {
		if word != previous[i] {
			differs |= 1 << (i & 63)
		}
	}
	b := binary.AppendUvarint(Grow(c.Bytes, (1+len(record))*binary.MaxVarintLen64), differs)
	for ; differs != 0; differs &= differs - 1 {
		i := bits.TrailingZeros64(differs)
		b = binary.AppendVarint(b, int64(record[i]-previous[i]))
		previous[i] = record[i]
	}
	c.Bytes = b
}

func readDifference(c *Codec, previous []uint64) {
	differs, at := binary.Uvarint(c.Bytes)
	if at <= 0 || bits.Len64(differs) > len(previous) {
		c.Fail("a packed record is cut short or too long")
		return
	}
	for ; differs != 0; differs &= differs - 1 {
		difference, n := binary.Varint(c.Bytes[at:])
		if n <= 0 {
			c.Fail("a packed record is cut short")
			return
		}
		previous[bits.TrailingZeros64(differs)] += uint64(difference)
		at += n
	}
	c.Bytes = c.Bytes[at:]
}
