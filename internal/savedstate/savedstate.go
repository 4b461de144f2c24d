// Package savedstate writes and reads the state that a Go client saves for its restart. A state has
// a magic text that names its format and version, then values, and then a CRC-32 (Castagnoli) of
// all bytes before it, in little endian. A number is a varint, and a text has its length before it.
package savedstate

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// AppendNumbers appends the given numbers.
func AppendNumbers(dst []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

// AppendText appends a text with its length.
func AppendText[T string | []byte](dst []byte, text T) []byte {
	return append(AppendNumbers(dst, uint64(len(text))), text...)
}

// Flag returns the number that stands for a truth value.
func Flag(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

// Seal appends the checksum of the state that begins at dst[start].
func Seal(dst []byte, start int) []byte {
	return binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
}

// Open returns the bytes between a state's magic text and its checksum, if both are right.
func Open(state []byte, magic string) (values []byte, ok bool) {
	end := len(state) - crc32.Size
	if end < 0 || crc32.Checksum(state[:end], castagnoli) != binary.LittleEndian.Uint32(state[end:]) {
		return nil, false
	}
	return bytes.CutPrefix(state[:end], []byte(magic))
}

// Reader reads values from Rest. After the first value that is cut short, Failed is set, and all
// values are zero.
type Reader struct {
	Rest   []byte
	Failed bool
}

// Number reads a number.
func (r *Reader) Number() uint64 {
	n, size := binary.Uvarint(r.Rest)
	if size <= 0 {
		*r = Reader{Failed: true}
		return 0
	}
	r.Rest = r.Rest[size:]
	return n
}

// Flag reads a truth value.
func (r *Reader) Flag() bool { return r.Number() != 0 }

// Count reads the length of a list. Each element has at least one byte, which bounds the result.
func (r *Reader) Count() int {
	n := r.Number()
	if n > uint64(len(r.Rest)) {
		*r = Reader{Failed: true}
		return 0
	}
	return int(n)
}

// Text reads a text. The result is a part of Rest.
func (r *Reader) Text() []byte {
	n := r.Count()
	text := r.Rest[:n]
	r.Rest = r.Rest[n:]
	return text
}

// Whole reports whether the reader has read exactly all values.
func (r *Reader) Whole() bool { return !r.Failed && len(r.Rest) == 0 }
