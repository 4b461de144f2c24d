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

// A file has four sections:
//
//	blocks    the items, ordered by key and place; a block has one key, and is compressed by itself
//	index     a blockEntry for each block, which a reader finds by binary search
//	contents  the head and the keys, as gob
//	trailer
//
// Whatever a reader uses has a checksum. A file that fails one, or has another layout, is made
// again from the records. So a file is never synced, and a new layout needs no migration.
const (
	// blockBytes is from which size on a block takes no further item, before compression.
	blockBytes = 4096
	// layout changes with the meaning of the bytes, and with the types that are written as they lie
	// in memory.
	layout = 1<<32 | uint64(orderAccountAt)<<16 | uint64(fillAccountAt)
)

type blockEntry struct {
	key            digest
	first          place
	time           int64 // of the first item
	offset, length uint32
	blockSum, sum  uint32 // sum covers the fields before it
}

const entryBytes = int64(unsafe.Sizeof(blockEntry{}))

func (e *blockEntry) checksum() uint32 { return checksum(bytesOf(e)[:unsafe.Offsetof(e.sum)]) }

type contents struct {
	Head head
	Keys []key
}

type trailer struct {
	layout      uint64
	length, sum uint32 // of the contents
}

const trailerBytes = int64(unsafe.Sizeof(trailer{}))

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("it is damaged")
)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

func (h *head) path(dir string) string {
	return filepath.Join(dir, fmt.Sprintf("%020d-%d%s", h.From.Entry.Index+1, h.To.Entry.Index, config.StatementsSuffix))
}

// encode returns the file of a draft, and completes its head.
func (d *draft) encode(h *head) ([]byte, error) {
	keys := slices.SortedFunc(maps.Keys(d.runs), func(a, b *keyState) int {
		return bytes.Compare(a.digest[:], b.digest[:])
	})
	var file, index, block, packed []byte
	var all contents
	for _, k := range keys {
		all.Keys = append(all.Keys, k.key)
		offsets := d.runs[k].offsets
		for i, offset := range offsets {
			block = append(block, d.at(offset)...)
			if i > 0 && d.at(offset).time() < d.at(offsets[i-1]).time() {
				h.TimesFall = true
			}
			if len(block) < blockBytes && i+1 < len(offsets) {
				continue
			}
			packed = s2.Encode(packed[:cap(packed)], block)
			first := firstItem(block)
			e := blockEntry{k.digest, first.place(), first.time(), uint32(len(file)), uint32(len(packed)), checksum(packed), 0}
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

// file is an open file of a segment.
type file struct {
	*os.File
	// counted sums up the bytes that were read.
	counted *atomic.Int64
}

// read takes a file that is too short, or that the disk cannot read, for a damaged one.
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

func (f file) entry(h *head, number int, e *blockEntry) error {
	err := f.read(bytesOf(e), h.Index+int64(number)*entryBytes)
	if err == nil && e.sum != e.checksum() {
		return errDamaged
	}
	return err
}

// items returns those of a block.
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

// scan offers a search the items of a key, in its direction.
func (f file) scan(h *head, k digest, s *search) error {
	byTime, e := !h.TimesFall, new(blockEntry)
	var err error
	// The search begins in the last block that begins before the search does.
	start := sort.Search(int(h.Blocks), func(i int) bool {
		if err == nil {
			err = f.entry(h, i, e)
		}
		if order := bytes.Compare(e.key[:], k[:]); order != 0 {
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
		if e.key != k && s.rising && i == start {
			continue
		} else if e.key != k {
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
