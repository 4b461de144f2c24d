package oldids

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"exchange/book"
)

// A file of format 1 has the following layout, in little-endian byte order. A hash assigns each
// family of ids to a bucket.
//
//	magic
//	buckets  for each family: u64 Lo, u32 Hi, u16 bytes of its members; at the end a u32 CRC32C
//	         for each member: u8 number, u8 mask of its record's non-zero words, those as uvarints
//	index    u64 where each bucket ends; the filter's words
//	footer   u64 mark, u64 ids, u64 buckets, u64 lines of the filter, u32 CRC32C of index and footer
const (
	magic        = "EXOLDID1"
	familyBytes  = 8 + 4 + 2
	sumBytes     = 4
	footerBytes  = 4*8 + sumBytes
	idsPerBucket = 64
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("it is damaged")
)

// An index is the part of a file of ids that stays in memory. It has the buckets' offsets and the
// Bloom filter.
type index struct {
	mark uint64
	ids  int
	// ends has the file offset at which each bucket ends.
	ends   []uint64
	filter filter
}

// bucket returns the number of the bucket for a family of ids. The hash includes the table's mark,
// so that clients cannot choose ids that all fall into one bucket.
func (x *index) bucket(p probe) int { return scale(mix(p.line^x.mark), len(x.ends)) }

// encode writes a table of ids as a file, and returns the file's index. It calls pace at intervals,
// and stops if pace fails.
func encode(out io.Writer, t *book.IDTable, pace func() error) (*index, error) {
	x := &index{mark: t.Mark(), ends: make([]uint64, min(t.Families(), t.Len()/idsPerBucket)+1), filter: newFilter(t.Families())}
	// The families of each bucket form a linked list. A link is a family's number plus 1, and 0
	// ends the list.
	first, next := make([]uint32, len(x.ends)), make([]uint32, t.Families())
	for i := range t.Families() {
		if i%idsPerBucket == 0 {
			if err := pace(); err != nil {
				return nil, err
			}
		}
		head := &first[x.bucket(probeOf(t.Family(i)))]
		next[i], *head = *head, uint32(i+1)
	}
	w := bufio.NewWriterSize(out, 256<<10)
	// Flush reports any write error at the end.
	_, _ = w.WriteString(magic)
	var b []byte
	end := uint64(len(magic))
	for k, family := range first {
		if err := pace(); err != nil {
			return nil, err
		}
		for b = b[:0]; family != 0; family = next[family-1] {
			b = x.appendFamily(b, t, int(family-1))
		}
		b = le.AppendUint32(b, crc32.Checksum(b, castagnoli))
		if _, err := w.Write(b); err != nil {
			return nil, err
		}
		end += uint64(len(b))
		x.ends[k] = end
	}
	x.write(w)
	return x, w.Flush()
}

// appendFamily appends the encoding of a family of ids to b, and adds the family to the filter. It
// skips a family whose ids all remain in the market's memory.
func (x *index) appendFamily(b []byte, t *book.IDTable, number int) []byte {
	f, start := t.Family(number), len(b)
	b = le.AppendUint16(le.AppendUint32(le.AppendUint64(b, f.Lo), f.Hi), 0)
	t.EachOf(number, func(member uint8, r book.IDRecord) {
		x.ids++
		b = append(b, member, 0)
		used := len(b) - 1
		for i, word := range r {
			if word != 0 {
				b = binary.AppendUvarint(b, word)
				b[used] |= 1 << i
			}
		}
	})
	members := len(b) - start - familyBytes
	if members == 0 {
		return b[:start]
	}
	le.PutUint16(b[start+familyBytes-2:], uint16(members))
	x.filter.add(probeOf(f))
	return b
}

// write writes the end of the file, which consists of the buckets' offsets, the filter and the
// footer.
func (x *index) write(w *bufio.Writer) {
	sum := uint32(0)
	words := func(all ...uint64) {
		b := w.AvailableBuffer()
		for _, word := range all {
			b = le.AppendUint64(b, word)
		}
		sum = crc32.Update(sum, castagnoli, b)
		_, _ = w.Write(b)
	}
	words(x.ends...)
	for i := range x.filter {
		words(x.filter[i][:]...)
	}
	words(x.mark, uint64(x.ids), uint64(len(x.ends)), uint64(len(x.filter)))
	_, _ = w.Write(le.AppendUint32(nil, sum))
}

// readIndex reads and verifies a file's index. It fails if the file does not belong to the table
// with the given mark.
func readIndex(file content, mark uint64) (*index, error) {
	size := file.Size()
	if size < int64(len(magic)+footerBytes) {
		return nil, errDamaged
	}
	head, footer := make([]byte, len(magic)), make([]byte, footerBytes)
	if err := errors.Join(readAt(file, head, 0), readAt(file, footer, size-footerBytes)); err != nil {
		return nil, err
	}
	if string(head) != magic {
		return nil, fmt.Errorf("it begins with %q, and this program knows %s", head, magic)
	}
	buckets, lines := le.Uint64(footer[16:]), le.Uint64(footer[24:])
	begins := size - int64(8*buckets+64*lines) - footerBytes
	if le.Uint64(footer) != mark || min(buckets, lines) == 0 || max(buckets, lines) > uint64(size) || begins < 0 {
		return nil, errDamaged
	}
	b := make([]byte, size-begins-sumBytes)
	if err := readAt(file, b, begins); err != nil {
		return nil, err
	}
	if crc32.Checksum(b, castagnoli) != le.Uint32(footer[footerBytes-sumBytes:]) {
		return nil, errDamaged
	}
	x := &index{mark: mark, ids: int(le.Uint64(footer[8:])), ends: make([]uint64, buckets), filter: make(filter, lines)}
	from := uint64(len(magic))
	for k := range x.ends {
		x.ends[k], b = le.Uint64(b), b[8:]
		if x.ends[k] > uint64(begins) || x.ends[k] < from+sumBytes {
			return nil, errDamaged
		}
		from = x.ends[k]
	}
	for i := range x.filter {
		for k := range x.filter[i] {
			x.filter[i][k], b = le.Uint64(b), b[8:]
		}
	}
	return x, nil
}

func readAt(file io.ReaderAt, b []byte, at int64) error {
	if n, err := file.ReadAt(b, at); n < len(b) {
		return err
	}
	return nil
}

// readBucket returns the encoded families in bucket k. It returns errDamaged if their checksum is
// wrong.
func (x *index) readBucket(file io.ReaderAt, k int) ([]byte, error) {
	from := uint64(len(magic))
	if k > 0 {
		from = x.ends[k-1]
	}
	b := make([]byte, x.ends[k]-from)
	if err := readAt(file, b, int64(from)); err != nil {
		return nil, err
	}
	b, sum := b[:len(b)-sumBytes], b[len(b)-sumBytes:]
	if crc32.Checksum(b, castagnoli) != le.Uint32(sum) {
		return nil, errDamaged
	}
	return b, nil
}

// findIn searches an encoded bucket for an id, and returns the id's record.
func findIn(b []byte, key book.IDKey) (r book.IDRecord, found bool, err error) {
	for len(b) > 0 {
		if len(b) < familyBytes || len(b) < familyBytes+int(le.Uint16(b[familyBytes-2:])) {
			return r, false, errDamaged
		}
		end := familyBytes + int(le.Uint16(b[familyBytes-2:]))
		if (book.IDFamily{Lo: le.Uint64(b), Hi: le.Uint32(b[8:])}) == key.Family {
			return findMember(b[familyBytes:end], key.Member)
		}
		b = b[end:]
	}
	return r, false, nil
}

func findMember(b []byte, wanted uint8) (r book.IDRecord, found bool, err error) {
	for len(b) >= 2 {
		member, used := b[0], b[1]
		b, r = b[2:], book.IDRecord{}
		for i := range r {
			if used>>i&1 == 0 {
				continue
			}
			word, n := binary.Uvarint(b)
			if n <= 0 {
				return r, false, errDamaged
			}
			r[i], b = word, b[n:]
		}
		if member == wanted {
			return r, true, nil
		}
	}
	return book.IDRecord{}, false, nil
}
