package reports

import (
	"encoding/binary"
	"errors"
	"math/bits"

	"exchange/book"
)

// A block of the archive has each report as its difference from the one before it, which takes
// about a tenth of its bytes. The report's encoding (book.Event.AppendTo) is put behind four zero
// bytes, so that its fields are aligned, and read as little-endian words. Stored are a uvarint with
// a bit for each word that differs, and for each such word a uvarint of the bits that differ.
const (
	alignBytes = 4
	imageWords = (alignBytes + book.MaxEventLen + 7) / 8
)

// image is an encoded report, with zeros before and behind it.
type image [8 * imageWords]byte

var errBlock = errors.New("reports: a block of the archive is cut short or malformed")

// blockWriter appends the reports of one block.
type blockWriter struct {
	last  [imageWords]uint64
	words int // of last that may not be zero
}

func (w *blockWriter) append(dst []byte, e *book.Event) []byte {
	var now image
	var differences [imageWords]uint64
	words, differ := (len(e.AppendTo(now[:alignBytes]))+7)/8, uint64(0)
	for i := range min(max(words, w.words), imageWords) {
		if word := binary.LittleEndian.Uint64(now[8*i:]); word != w.last[i] {
			differences[i], w.last[i] = word^w.last[i], word
			differ |= 1 << i
		}
	}
	w.words = words
	for dst = binary.AppendUvarint(dst, differ); differ != 0; differ &= differ - 1 {
		dst = binary.AppendUvarint(dst, differences[bits.TrailingZeros64(differ)])
	}
	return dst
}

// decodeBlock passes over so many reports of a block, and reads as many as there are and fit.
func decodeBlock(block []byte, skip int, dst []book.Event) (n int, err error) {
	var now image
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
