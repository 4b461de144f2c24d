package orderflow

import (
	"encoding/binary"
	"fmt"
	"io"
)

// Stream reads an order-flow file record by record.
type Stream struct {
	Header File // without Records
	in     io.Reader
	count  uint64
}

// Begins reports whether the first 8 bytes of a file are those of an order-flow file.
func Begins(first []byte) bool { return string(first) == magic }

// NewStream reads the header.
func NewStream(r io.Reader) (*Stream, error) {
	var b [recordSize]byte
	if _, err := io.ReadFull(r, b[:]); err != nil || !Begins(b[:len(magic)]) {
		return nil, fmt.Errorf("%w: it does not begin with %s", ErrFormat, magic)
	}
	le := binary.LittleEndian
	count, prefill := le.Uint64(b[8:]), le.Uint64(b[16:])
	f := File{Prefill: int(prefill), Symbols: int(le.Uint32(b[24:])), Span: int(le.Uint32(b[28:]))}
	if count > MaxRecords || prefill > count || f.Symbols < 1 || f.Symbols > 1<<16 || f.Span < 1 {
		return nil, fmt.Errorf("%w: %d records, %d of them prefill, %d symbols, span %d",
			ErrFormat, count, prefill, f.Symbols, f.Span)
	}
	return &Stream{f, r, count}, nil
}

// Records yields the records. An error is the last value.
func (s *Stream) Records(yield func(Record, error) bool) {
	var b [recordSize]byte
	le := binary.LittleEndian
	for i := range s.count {
		if _, err := io.ReadFull(s.in, b[:]); err != nil {
			yield(Record{}, fmt.Errorf("%w: it ends in record %d of %d", ErrFormat, i+1, s.count))
			return
		}
		r := Record{Op: Op(b[0]), Side: b[1], Symbol: le.Uint16(b[2:]), Qty: le.Uint32(b[4:]), ID: le.Uint64(b[8:]),
			Price: int64(le.Uint64(b[16:])), Aux: le.Uint64(b[24:])}
		if r.Op < Add || r.Op > Replace || r.Side > 1 || int(r.Symbol) >= s.Header.Symbols || r.ID == 0 {
			yield(Record{}, fmt.Errorf("%w: record %d: op %d, side %d, symbol %d, id %d",
				ErrFormat, i+1, r.Op, r.Side, r.Symbol, r.ID))
			return
		}
		if !yield(r, nil) {
			return
		}
	}
	if n, err := io.ReadFull(s.in, b[:1]); n != 0 {
		yield(Record{}, fmt.Errorf("%w: bytes after record %d, the last one by the header", ErrFormat, s.count))
	} else if err != io.EOF { // gzip compares its checksum only here
		yield(Record{}, fmt.Errorf("%w: it is damaged: %w", ErrFormat, err))
	}
}
