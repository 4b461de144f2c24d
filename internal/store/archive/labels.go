package archive

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
)

// In a segment, each block is followed by a label, from which a lost index entry can be restored
// (salvage.go). It has these little-endian fields:
//
//	0 labelMagic  8 the stream's name, padded with zeros  40 u64 the block's number
//	48 the block's index entry  84 u32 CRC32C of the label
//
// Release 2.0.0 writes no labels, and takes them for unused space.
const (
	labelMagic = "EXLABEL1"
	labelBytes = 8 + nameBytes + 8 + entryBytes + 4
)

// A label names the block before it.
type label struct {
	name string
	placed
}

func (l label) encode() []byte {
	b := make([]byte, len(labelMagic)+nameBytes, labelBytes)
	copy(b, labelMagic+l.name)
	b = l.appendTo(binary.LittleEndian.AppendUint64(b, l.block))
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeLabel decodes the label with which b begins. It returns false if there is no valid one.
func decodeLabel(b []byte) (l label, ok bool) {
	if len(b) < labelBytes {
		return l, false
	}
	name, rest := b[len(labelMagic):][:nameBytes], b[len(labelMagic)+nameBytes:]
	l.name = string(bytes.TrimRight(name, "\x00"))
	l.placed = placed{binary.LittleEndian.Uint64(rest), decodeEntry(rest[8:])}
	return l, l.length > 0 && bytes.Equal(l.encode(), b[:labelBytes])
}

// labelsIn yields the labels in the content of a segment, each with the bytes of its block. A label
// counts only at the place that it names, so the text of a message cannot pass for one.
func labelsIn(segment uint32, content []byte) iter.Seq2[label, []byte] {
	return func(yield func(label, []byte) bool) {
		for at := 0; ; at += len(labelMagic) {
			skipped := bytes.Index(content[at:], []byte(labelMagic))
			if skipped < 0 {
				return
			}
			at += skipped
			l, ok := decodeLabel(content[at:])
			begin := int(uint32(l.offset))
			inPlace := ok && l.segment() == segment && begin+int(l.length) == at
			if inPlace && !yield(l, content[begin:at]) {
				return
			}
		}
	}
}

// lacksLabel reports whether a block of the log has no valid label.
func (f files) lacksLabel(e entry) bool {
	b, err := f.unverified(nil, entry{offset: e.offset + uint64(e.length), length: labelBytes})
	_, valid := decodeLabel(b)
	return err == nil && !valid
}
