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
	// changesBytes holds a uvarint of each word; a power of two saves checks of bounds.
	changesBytes = 1024
)

// image is an encoded report, with zeros before and behind it.
type image [8 * imageWords]byte

func (m *image) word(i int) uint64 { return binary.LittleEndian.Uint64(m[8*i : 8*i+8]) }

var errBlock = errors.New("reports: a block of the archive is cut short or malformed")

// blockWriter appends the reports of one block.
type blockWriter struct {
	now     image
	last    [imageWords]uint64
	used    int // bytes of now that may not be zero
	changes [changesBytes]byte
}

func (w *blockWriter) append(dst []byte, e *book.Event) []byte {
	used := len(e.AppendTo(w.now[:alignBytes]))
	if used < w.used {
		clear(w.now[used:w.used])
	}
	differ, n := uint64(0), uint16(0)
	for i := range min(max(used, w.used)/8, imageWords) {
		word := w.now.word(i)
		x := word ^ w.last[i]
		if x == 0 {
			continue
		}
		w.last[i], differ = word, differ|1<<i
		for ; x >= 0x80; x, n = x>>7, n+1 {
			w.changes[n%changesBytes] = byte(x) | 0x80
		}
		w.changes[n%changesBytes], n = byte(x), n+1
	}
	w.used = used
	return append(binary.AppendUvarint(dst, differ), w.changes[:n]...)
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
