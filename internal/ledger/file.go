package ledger

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"sync/atomic"
	"unsafe"

	"exchange/internal/config"

	"github.com/klauspost/compress/s2"
)

// A segment file has four sections:
//
//  1. The blocks hold the items, ordered by partition and sort key. Each block belongs to one
//     partition, and is compressed separately.
//  2. The index has a blockEntry for each block. A reader finds a block by binary search.
//  3. The contents section holds the segment's header and its partitions, encoded with gob.
//  4. The trailer identifies the format, and locates the contents section.
//
// Blocks, index entries and the contents have checksums. A file with a wrong checksum or an unknown
// layout is rebuilt from the records. So files need no fsync, and a new layout needs no migration.
const (
	// blockBytes is the uncompressed size at which a block is closed and the next block begins.
	blockBytes = 4096
	// layout identifies the file format. Its upper half is a version, which must be raised when the
	// format changes. Its lower half has the sizes of an order and a fill without their account,
	// because those structs are stored as raw memory.
	layout = 1<<32 | uint64(orderAccountAt)<<16 | uint64(fillAccountAt)
)

// blockEntry describes one block in a file's index. The fields first and time are the sort key and
// the time of the block's first item. The field blockSum is the checksum of the compressed block,
// and sum is the checksum of the entry's other fields.
type blockEntry struct {
	partition      digest
	first          sortKey
	time           int64
	offset, length uint32
	blockSum, sum  uint32
}

const entryBytes = int64(unsafe.Sizeof(blockEntry{}))

func (e *blockEntry) checksum() uint32 { return checksum(bytesOf(e)[:unsafe.Offsetof(e.sum)]) }

type contents struct {
	Head header
	Keys []partition
}

// trailer ends a segment file. It holds the length and the checksum of the contents section.
type trailer struct {
	layout      uint64
	length, sum uint32
}

const trailerBytes = int64(unsafe.Sizeof(trailer{}))

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("it is damaged")
)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

func (h *header) path(dir string) string {
	return filepath.Join(dir, fmt.Sprintf("%020d-%d%s", h.From.Entry.Index+1, h.To.Entry.Index, config.StatementsSuffix))
}

// encode returns the bytes of the segment file for a memtable. It also sets the header's fields
// Index, Blocks and TimesFall.
func (d *memtable) encode(h *header) ([]byte, error) {
	partitions := slices.SortedFunc(maps.Keys(d.runs), func(a, b *partitionState) int {
		return bytes.Compare(a.digest[:], b.digest[:])
	})
	var file, index, block, packed []byte
	var all contents
	for _, k := range partitions {
		all.Keys = append(all.Keys, k.partition)
		offsets := d.runs[k].offsets
		for i, offset := range offsets {
			block = append(block, d.at(offset)...)
			if i > 0 && d.at(offset).time() < d.at(offsets[i-1]).time() {
				h.TimesFall = true
			}
			if len(block) < blockBytes && i+1 < len(offsets) {
				continue
			}
			//lint:ignore SA1019 S2 is the stored format, which a member of the last release must read.
			packed = s2.Encode(packed[:cap(packed)], block)
			first := firstItem(block)
			e := blockEntry{k.digest, first.sortKey(), first.time(), uint32(len(file)), uint32(len(packed)), checksum(packed), 0}
			e.sum = e.checksum()
			file, index, block = append(file, packed...), append(index, bytesOf(&e)...), block[:0]
		}
	}
	h.Index, h.Blocks = int64(len(file)), int64(len(index))/entryBytes
	all.Head = *h
	var encoded bytes.Buffer
	err := gob.NewEncoder(&encoded).Encode(all)
	end := trailer{layout, uint32(encoded.Len()), checksum(encoded.Bytes())}
	return slices.Concat(file, index, encoded.Bytes(), bytesOf(&end)), err
}

// file is a segment file that is open for reading.
type file struct {
	*os.File
	// counted adds up the bytes read, so that tests can check the cost of a query.
	counted *atomic.Int64
}

// read fills dst from the given offset. It reports a short file or an I/O error as errDamaged, so
// that the file is rebuilt.
func (f file) read(dst []byte, offset int64) error {
	f.counted.Add(int64(len(dst)))
	if _, err := f.ReadAt(dst, offset); err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	return nil
}

func (f file) contents() (c contents, err error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return c, err
	}
	var end trailer
	if err := f.read(bytesOf(&end), size-trailerBytes); err != nil {
		return c, err
	}
	if end.layout != layout || int64(end.length) > size-trailerBytes {
		return c, errDamaged
	}
	encoded := make([]byte, end.length)
	if err := f.read(encoded, size-trailerBytes-int64(end.length)); err != nil {
		return c, err
	}
	if checksum(encoded) != end.sum || gob.NewDecoder(bytes.NewReader(encoded)).Decode(&c) != nil {
		return c, errDamaged
	}
	return c, nil
}

func (f file) entry(h *header, number int, e *blockEntry) error {
	err := f.read(bytesOf(e), h.Index+int64(number)*entryBytes)
	if err == nil && e.sum != e.checksum() {
		return errDamaged
	}
	return err
}

// items reads a block, verifies its checksum, and returns its decompressed items.
func (f file) items(e *blockEntry) (all []item, _ error) {
	packed := make([]byte, e.length)
	if err := f.read(packed, int64(e.offset)); err != nil {
		return nil, err
	}
	if checksum(packed) != e.blockSum {
		return nil, errDamaged
	}
	block, err := s2.Decode(nil, packed)
	if err != nil {
		return nil, errDamaged
	}
	for len(block) > 0 {
		it := firstItem(block)
		all, block = append(all, it), block[len(it):]
	}
	return all, nil
}

// scan passes a partition's items to a search, in the search's direction, until the search needs no
// more items.
func (f file) scan(h *header, k digest, s *search) error {
	byTime, e := !h.TimesFall, new(blockEntry)
	var err error
	// The scan starts in the last block whose first item lies below the search's starting point.
	start := sort.Search(int(h.Blocks), func(i int) bool {
		if err == nil {
			err = f.entry(h, i, e)
		}
		if order := bytes.Compare(e.partition[:], k[:]); order != 0 {
			return order > 0
		}
		return !s.beginsAbove(e.first, e.time, byTime)
	}) - 1
	step := -1
	if s.rising {
		step = 1
	}
	for i := max(start, 0); err == nil && i >= 0 && i < int(h.Blocks); i += step {
		if err := f.entry(h, i, e); err != nil {
			return err
		}
		if e.partition != k && s.rising && i == start {
			continue
		} else if e.partition != k {
			return nil
		}
		var items []item
		items, err = f.items(e)
		for _, it := range inOrder(items, s.rising) {
			if !s.offer(it, byTime) {
				return nil
			}
		}
	}
	return err
}
