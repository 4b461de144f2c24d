package reports

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"exchange/book"
)

// chunkLen is how many reports lie together.
const chunkLen = 256

// chunk has successive reports of a session, each packed as its difference from the first. That
// takes a fifth of the memory, and fresh memory costs more than all else that is done with a
// report. Each can be read by itself, while the writer adds others.
//
// A packed report is a u64 with two bits for each of its fixed words, the first word's lowest: 0 if
// it is equal to the base's, else n for 2^n bytes that follow and have the bits that differ. If the
// report has set fields that were added to book.Event later, these come first: addedMark with their
// count in its highest byte, then the words. So older programs can read all other reports.
type chunk struct {
	data   atomic.Pointer[[]byte] // replaced by a longer copy when it is full
	used   uint32                 // bytes of data; the writer's
	base   words
	starts [chunkLen]uint32 // of the reports in data
}

// words are the fields at the front of a book.Event, whose layout the stream hash fixes.
type words [32]uint64

// image is a book.Event as it lies in memory.
type image [unsafe.Sizeof(book.Event{}) / 8]uint64

const (
	maxFixed  = 8 + 8*len(words{})
	maxPacked = 16 + 8*len(image{})
	// addedMark cannot be the sizes of a report. It would say that the report differs from the
	// base, but not in its sequence number.
	addedMark = 0x80808080808000
)

func wordsOf(e *book.Event) *words   { return (*words)(unsafe.Pointer(e)) }
func addedOf(e *book.Event) []uint64 { return (*image)(unsafe.Pointer(e))[len(words{}):] }

// newChunk makes a chunk for about so many bytes.
func newChunk(bytes uint32) *chunk {
	c := new(chunk)
	c.resize(int(bytes+bytes/32), nil)
	return c
}

func (c *chunk) resize(bytes int, content []byte) {
	data := append(slices.Grow([]byte(nil), bytes+maxPacked), content...)
	data = data[:cap(data)]
	c.data.Store(&data)
}

func (c *chunk) packed() []byte { return (*c.data.Load())[:c.used] }

func (c *chunk) clone() *chunk {
	other := &chunk{used: c.used, base: c.base, starts: c.starts}
	other.resize(int(c.used), c.packed())
	return other
}

// put adds report i behind those before it.
func (c *chunk) put(i uint64, e *book.Event) {
	if i == 0 {
		c.base, c.used = *wordsOf(e), 0
	}
	if used := int(c.used); used+maxPacked > len(*c.data.Load()) {
		c.resize(min(4*used, used*(chunkLen+16)/int(i)), c.packed())
	}
	c.starts[i] = c.used
	data := *c.data.Load()
	c.used += packAdded(data[c.used:], addedOf(e))
	c.used += pack((*[maxFixed]byte)(data[c.used:]), &c.base, wordsOf(e))
}

func (c *chunk) get(i uint64, e *book.Event) {
	unpack(wordsOf(e), &c.base, unpackAdded(addedOf(e), (*c.data.Load())[c.starts[i]:]))
}

// packAdded writes the added words up to the last one that is set, and gives their length.
func packAdded(dst []byte, added []uint64) uint32 {
	for len(added) > 0 && added[len(added)-1] == 0 {
		added = added[:len(added)-1]
	}
	if len(added) == 0 {
		return 0
	}
	binary.LittleEndian.PutUint64(dst, addedMark|uint64(len(added))<<56)
	for i, w := range added {
		binary.LittleEndian.PutUint64(dst[8+8*i:], w)
	}
	return uint32(8 + 8*len(added))
}

// unpackAdded reads the added words that src may begin with, and gives the rest of src. That is
// nothing if the words are cut short, or more than this program knows.
func unpackAdded(added []uint64, src []byte) []byte {
	clear(added)
	if len(src) < 8 || binary.LittleEndian.Uint64(src)<<8 != addedMark<<8 {
		return src
	}
	n := int(src[7])
	if n > len(added) || len(src) < 8+8*n {
		return nil
	}
	for i := range n {
		added[i] = binary.LittleEndian.Uint64(src[8+8*i:])
	}
	return src[8+8*n:]
}

// pack writes a report, and perhaps some bytes behind it. It gives the report's length.
func pack(dst *[maxFixed]byte, base, report *words) uint32 {
	sizes, n := uint64(0), uintptr(8)
	word := func(x uint64, i int) {
		if x == 0 {
			return
		}
		*(*uint64)(unsafe.Add(unsafe.Pointer(dst), n)) = x
		switch {
		case x < 1<<16:
			sizes, n = sizes|1<<(2*i&63), n+2
		case x < 1<<32:
			sizes, n = sizes|2<<(2*i&63), n+4
		default:
			sizes, n = sizes|3<<(2*i&63), n+8
		}
	}
	for i := 0; i <= len(base)-4; i += 4 {
		word(base[i]^report[i], i)
		word(base[i+1]^report[i+1], i+1)
		word(base[i+2]^report[i+2], i+2)
		word(base[i+3]^report[i+3], i+3)
	}
	binary.LittleEndian.PutUint64(dst[:], sizes)
	return uint32(n)
}

// unusedBits is by how many bits a packed word is shorter than a whole one, by its two bits.
var unusedBits = [4]uint8{1: 48, 2: 32}

// unpack reads the report that src begins with, and no byte behind it.
func unpack(report, base *words, src []byte) {
	*report = *base
	_ = src[packedLen(src)-1]
	last := unsafe.Pointer(&src[0]) // the last eight bytes that were read
	for sizes := binary.LittleEndian.Uint64(src); sizes != 0; {
		at := bits.TrailingZeros64(sizes) & 62
		size := sizes >> at & 3
		sizes ^= size << at
		last = unsafe.Add(last, 1<<size)
		report[at/2] ^= binary.LittleEndian.Uint64((*[8]byte)(last)[:]) >> (unusedBits[size] & 63)
	}
}

// packedLen is the length of the report that src begins with; 0: it is cut short.
func packedLen(src []byte) int {
	if len(src) < 8 {
		return 0
	}
	const each = 0x5555555555555555
	sizes := binary.LittleEndian.Uint64(src)
	low, high := sizes&each, sizes>>1&each
	if n := 8 + 2*bits.OnesCount64(low) + 4*bits.OnesCount64(high) + 2*bits.OnesCount64(low&high); n <= len(src) {
		return n
	}
	return 0
}
