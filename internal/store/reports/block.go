package reports

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/bits"

	"exchange/book"
)

// format2 begins a block of the archive that is a chunk: its base follows, then its packed reports,
// little endian. No block of format 1 begins so.
const format2 = "\x80\x80\x80\x80\x80\x80\x80\x02"

var errBlock = errors.New("reports: a block of the archive is cut short or malformed")

// appendBlock appends a chunk that does not change any more.
func (c *chunk) appendBlock(dst []byte) []byte {
	dst = append(dst, format2...)
	for _, word := range &c.base {
		dst = binary.LittleEndian.AppendUint64(dst, word)
	}
	return append(dst, c.packed()...)
}

// decodeBlock passes over so many reports of a block, and reads as many as there are and fit.
func decodeBlock(block []byte, skip int, dst []book.Event) (n int, err error) {
	block, found := bytes.CutPrefix(block, []byte(format2))
	if !found {
		return decodeFormat1(block, skip, dst)
	}
	var base words
	size, err := binary.Decode(block, binary.LittleEndian, base[:])
	if err != nil {
		return 0, errBlock
	}
	for block = block[size:]; len(block) > 0 && n < len(dst); block, skip = block[size:], skip-1 {
		block = unpackAdded(addedOf(&dst[n]), block)
		size = packedLen(block)
		if size == 0 {
			return 0, errBlock
		}
		if skip <= 0 {
			unpack(wordsOf(&dst[n]), &base, block)
			n++
		}
	}
	return n, nil
}

// Format 1 has each report as its difference from the one before it. The report's encoding
// (book.Event.AppendTo) is put behind four zero bytes, and read as little-endian words. Stored are
// a uvarint with a bit for each word that differs, and for each such word a uvarint of the bits
// that differ.
const (
	alignBytes = 4
	imageWords = (alignBytes + book.MaxEventLen + 7) / 8
)

func decodeFormat1(block []byte, skip int, dst []book.Event) (n int, err error) {
	var now [8 * imageWords]byte
	uvarint := func() uint64 {
		v, size := binary.Uvarint(block)
		if size <= 0 {
			err, size = errBlock, len(block)
		}
		block = block[size:]
		return v
	}
	for ; len(block) > 0 && n < len(dst); skip-- {
		differ := uvarint()
		if differ>>imageWords != 0 {
			return 0, errBlock
		}
		for ; differ != 0; differ &= differ - 1 {
			word := now[8*bits.TrailingZeros64(differ):]
			binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)^uvarint())
		}
		if err == nil && skip <= 0 {
			_, err = book.DecodeEvent(now[alignBytes:], &dst[n])
			n++
		}
		if err != nil {
			return 0, err
		}
	}
	return n, nil
}
