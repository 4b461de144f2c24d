package reports

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/bits"

	"exchange/book"
)

// format2 is the prefix of an archive block in format 2. It is followed by a chunk's base and its
// packed reports, in little-endian byte order. No block of format 1 begins with these bytes.
const format2 = "\x80\x80\x80\x80\x80\x80\x80\x02"

var errBlock = errors.New("reports: a block of the archive is cut short or malformed")

// appendBlock appends a full chunk to dst, encoded as a block of the archive.
func (c *chunk) appendBlock(dst []byte) []byte {
	dst = append(dst, format2...)
	for _, word := range &c.base {
		dst = binary.LittleEndian.AppendUint64(dst, word)
	}
	return append(dst, c.packed()...)
}

// decodeBlock decodes the reports of an archive block into dst, leaving out the first skip reports.
// It returns the number of reports decoded.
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

// Format 1 stores each report as its difference from the previous report. The report's encoding
// (book.Event.AppendTo) is prefixed with four zero bytes, and read as little-endian words. The
// block has a uvarint with one bit for each word that differs, and then a uvarint with the XOR of
// each such word.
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
