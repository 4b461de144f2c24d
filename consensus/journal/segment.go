package journal

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"exchange/consensus"
)

// A segment is one file of the journal. Its first two pages both begin with the header, so that one
// damaged page does no harm. The records follow without gaps. The header is little endian:
//
//	 0 u64 magic     "EXJOURNL"
//	 8 u32 format    1
//	12 u32 check     CRC32C of the header with this field zero
//	16 id            of the journal, 16 bytes: an optional label, then random bytes
//	32 place         of this segment
//	80 place         of the previous segment; all zero if the journal begins here
//
// A place says where a segment belongs in the journal:
//
//	 0 u64 sequence  number of the segment, as in its file name
//	 8 u64 previous  number of the previous segment, or 0
//	16 u64 session   number of the first segment that was written after the same Open
//	24 start         position before the first record, 20 bytes (consensus.Position.AppendTo)
//	44 u32 cut       1 if the previous segment may still have invalid records after start
//
// A segment's records are valid only up to the start of the next segment. So the journal is cut by
// beginning a new segment, and the old segment's later records never become valid again.
const (
	segmentMagic  = 0x4c4e52554f4a5845
	segmentFormat = 1
	placeBytes    = 48
	headerBytes   = 32 + 2*placeBytes
	headerCopy    = 4096 // offset of the second copy of the header
	segmentPage   = 8192 // offset of the first record

	segmentSuffix = ".segment"
	newSuffix     = ".new" // suffix of a file that is not complete yet
)

type place struct {
	sequence uint64
	previous uint64
	session  uint64
	start    consensus.Position
	cut      bool
}

type header struct {
	id [16]byte
	place
	continues place
}

func (p *place) appendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, p.sequence)
	dst = binary.LittleEndian.AppendUint64(dst, p.previous)
	dst = binary.LittleEndian.AppendUint64(dst, p.session)
	dst = p.start.AppendTo(dst)
	if p.cut {
		return binary.LittleEndian.AppendUint32(dst, 1)
	}
	return binary.LittleEndian.AppendUint32(dst, 0)
}

func decodePlace(b []byte) (p place) {
	p.sequence = binary.LittleEndian.Uint64(b)
	p.previous = binary.LittleEndian.Uint64(b[8:])
	p.session = binary.LittleEndian.Uint64(b[16:])
	p.start, _, _ = consensus.DecodePosition(b[24:])
	p.cut = binary.LittleEndian.Uint32(b[44:]) == 1
	return p
}

func (h *header) appendTo(dst []byte) []byte {
	at := len(dst)
	dst = binary.LittleEndian.AppendUint64(dst, segmentMagic)
	dst = binary.LittleEndian.AppendUint32(dst, segmentFormat)
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	dst = append(dst, h.id[:]...)
	dst = h.continues.appendTo(h.place.appendTo(dst))
	binary.LittleEndian.PutUint32(dst[at+12:], crc32.Checksum(dst[at:], castagnoli))
	return dst
}

// page returns the bytes before the first record, with both copies of the header.
func (h *header) page() []byte {
	page := make([]byte, segmentPage)
	copy(page, h.appendTo(nil))
	copy(page[headerCopy:], page[:headerBytes])
	return page
}

// decodeHeader decodes a segment's header. It returns errHeader if the header is damaged, and
// another error if it has an unknown format.
func decodeHeader(b []byte) (h header, err error) {
	b = append([]byte(nil), b[:headerBytes]...)
	check := binary.LittleEndian.Uint32(b[12:])
	binary.LittleEndian.PutUint32(b[12:], 0)
	if binary.LittleEndian.Uint64(b) != segmentMagic || crc32.Checksum(b, castagnoli) != check {
		return h, errHeader
	}
	if f := binary.LittleEndian.Uint32(b[8:]); f != segmentFormat {
		return h, fmt.Errorf("it has format %d, this build reads format %d; use the build that wrote it, or a newer one",
			f, segmentFormat)
	}
	copy(h.id[:], b[16:])
	h.place, h.continues = decodePlace(b[32:]), decodePlace(b[32+placeBytes:])
	return h, nil
}

// readHeader reads a segment's header, and falls back to the second copy if the first is damaged.
// The header must have the given segment number, because a misdirected write may have put another
// segment's header there. If sequence is 0, any number is accepted.
func readHeader(f File, sequence uint64) (h header, err error) {
	for _, at := range []int64{0, headerCopy} {
		b := make([]byte, headerBytes)
		if _, err := f.ReadAt(b, at); err == io.EOF {
			return h, errHeader
		} else if err != nil {
			return h, err
		}
		h, err = decodeHeader(b)
		unknownFormat := err != nil && err != errHeader
		if unknownFormat || err == nil && cmp.Or(sequence, h.sequence) == h.sequence && h.ordered() {
			return h, err
		}
	}
	return h, errHeader
}

// ordered reports whether the segment numbers in the header are consistent: each segment must
// continue an older segment, or none.
func (h *header) ordered() bool {
	return h.previous == h.continues.sequence && h.previous < h.sequence &&
		(h.previous == 0 || h.continues.previous < h.previous)
}

// checkHeader returns a Damage if a copy of the segment's header, or its padding, differs from what
// was written. It returns nil if they are intact, or if the file cannot be read.
func (s *segment) checkHeader(disk Disk) *Damage {
	f, err := disk.Open(s.name)
	if err != nil {
		return nil // reading the records reports this error
	}
	defer f.Close()
	page := make([]byte, segmentPage)
	if _, err := f.ReadAt(page, 0); err != nil && err != io.EOF {
		return nil
	}
	whole := s.page()
	for i := range page {
		if page[i] != whole[i] {
			g := gap{after: s.start, last: s.start.Index, from: segmentPage, to: segmentPage, err: errCopy}
			return &Damage{First: g.last + 1, Last: g.last, File: s.name, Offset: int64(i), Err: g.err, segment: s, gap: g}
		}
	}
	return nil
}

func segmentName(dir string, sequence uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%010d%s", sequence, segmentSuffix))
}

// sequenceOf returns the number in a segment's file name, or false if the name is not a segment's.
func sequenceOf(name string) (sequence uint64, ok bool) {
	digits, ok := strings.CutSuffix(filepath.Base(name), segmentSuffix)
	sequence, err := strconv.ParseUint(digits, 10, 64)
	return sequence, ok && err == nil && sequence > 0
}

// segment describes one file of the journal. The segments form a list from the oldest to the
// newest.
type segment struct {
	header
	name string
	next atomic.Pointer[segment] // nil for the newest segment

	imprint imprint     // guarded by files.mu
	suspect atomic.Bool // set if the last read of the whole file has failed, or has found damage
	// heldFile identifies the file that Check holds open (held.go). Only Check uses it.
	heldFile fs.FileInfo

	file    sync.Mutex // locked while the file is being opened for reading, or replaced
	offsets *offsets   // known offsets of records in the current file; nil until it is opened
}

// open opens the segment's file for a Reader, and returns the offsets that belong to that file.
func (s *segment) open(disk Disk) (File, *offsets, error) {
	s.file.Lock()
	defer s.file.Unlock()
	f, err := disk.Open(s.name)
	if s.offsets == nil {
		s.offsets = &offsets{}
	}
	return f, s.offsets, err
}

// replace renames the given file over the segment's file, and forgets the old file's offsets.
func (s *segment) replace(disk Disk, by string) error {
	s.file.Lock()
	defer s.file.Unlock()
	s.offsets = nil
	return disk.Rename(by, s.name)
}
