package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"exchange/consensus"
)

// cursor reads the records of a segment sequentially, through a buffer.
type cursor struct {
	file File
	at   int64 // file offset of the next record
	from int64 // file offset of the first byte in buf
	buf  []byte
	size int   // size of a new buffer
	end  int64 // size of the file, which does not grow; toEnd if the size is unknown
}

const cursorBytes = 256 << 10

func newCursor(f File) *cursor {
	c := &cursor{file: f, at: segmentPage, end: toEnd}
	if size, err := f.Size(); err == nil {
		c.end = size
	}
	c.size = int(min(c.end, cursorBytes))
	return c
}

// window returns n bytes of the file from the given offset, or fewer at the end of the file.
func (c *cursor) window(at int64, n int) ([]byte, error) {
	if skip := at - c.from; skip >= 0 && skip+int64(n) <= int64(len(c.buf)) {
		return c.buf[skip : skip+int64(n)], nil
	}
	if size := max(n, c.size); cap(c.buf) < size {
		c.buf = make([]byte, size)
	}
	got, err := c.file.ReadAt(c.buf[:cap(c.buf)], at)
	c.from, c.buf = at, c.buf[:got]
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return c.buf[:min(n, got)], nil
}

// forget empties the buffer, so that the cursor sees what has been written to the file since.
func (c *cursor) forget() { c.buf = c.buf[:0] }

// record reads the record at a file offset and verifies its checksums, but not its place in the
// sequence. The payload is valid until the next call.
func (c *cursor) record(at int64) (s stored, err error) {
	b, err := c.window(at, recordBytes)
	if err != nil {
		return s, err
	}
	s, length, ok := parseHeader(b)
	if !ok {
		return s, errNoRecord
	}
	if int64(recordBytes+length) > c.end-at {
		return s, errPayload
	}
	if b, err = c.window(at, recordBytes+length); err != nil {
		return s, err
	}
	if len(b) < recordBytes+length {
		return s, errPayload
	}
	s.Payload = b[recordBytes:]
	if !s.chained() {
		return s, errPayload
	}
	return s, nil
}

// next reads the record at the cursor, which must follow the position, and moves past it.
func (c *cursor) next(after consensus.Position) (s stored, err error) {
	if s, err = c.record(c.at); err != nil {
		return s, err
	}
	if !s.follows(after) {
		return s, errOrder
	}
	c.at += int64(s.size())
	return s, nil
}

const (
	zeroBlock = 4096
	farAhead  = 1 << 32 // more records than any segment has
)

// find skips a damaged part of a segment. It searches from a file offset for the next valid record
// that can follow the position after, directly or with records missing in between. The parameter
// until is the highest index that it accepts. It moves the cursor to the start of that record, or
// returns false if there is none.
func (c *cursor) find(from int64, after consensus.Position, until uint64) (s stored, ok bool, err error) {
	for at := from; ; {
		b, err := c.window(at, c.size)
		if err != nil || len(b) < recordBytes {
			return s, false, err
		}
		skip := nextHeader(b, after.Index, until)
		if skip < 0 {
			at += int64(len(b) - recordBytes + 1)
			continue
		}
		at += int64(skip)
		s, err = c.record(at)
		missing := s.After.Index > after.Index+1 || s.After.Index > after.Index && s.kind != kindEntry
		if err == nil && (missing || s.follows(after)) {
			c.at = at
			return s, true, nil
		}
		if err != nil && !isContent(err) {
			return s, false, err
		}
		at++
	}
}

// nextHeader returns the offset in b of the first valid record header whose index is in the range
// [after, until]. It returns -1 if there is none. It ignores an index that is more than farAhead
// above the parameter after, because no segment has that many records.
func nextHeader(b []byte, after, until uint64) int {
	for i := 0; i+recordBytes <= len(b); i++ {
		if i%zeroBlock == 0 && i+zeroBlock <= len(b) && bytes.Equal(b[i:i+zeroBlock], zeros[:zeroBlock]) {
			i += zeroBlock - recordBytes // stop short of the block's end, because a header may begin with zeros
			continue
		}
		index := binary.LittleEndian.Uint64(b[i+8:])
		if index < after || index-after > farAhead || index > until {
			continue
		}
		if _, _, ok := parseHeader(b[i:]); ok {
			return i
		}
	}
	return -1
}
