package orderflow

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Op is what a record asks for.
type Op uint8

const (
	Add     Op = 1 // a limit order that rests
	IOC     Op = 2 // an immediate-or-cancel limit order
	Market  Op = 3
	Cancel  Op = 4
	Reduce  Op = 5 // Qty: what is taken off
	Replace Op = 6 // Aux: the new id
)

// Record is one line of flow.
type Record struct {
	Op     Op
	Side   uint8
	Symbol uint16
	Qty    uint32
	ID     uint64
	Price  int64
	Aux    uint64
}

const (
	magic      = "BKBENCH1"
	recordSize = 32
	// BasePrice is the lowest price of a file, ticks.
	BasePrice = 10000
	// MaxRecords bounds a file that is read.
	MaxRecords = 1 << 30
)

// File is a file in memory.
type File struct {
	Prefill int
	Symbols int
	Span    int
	Records []Record
}

// ErrFormat: not a file of this format, or a damaged one.
var ErrFormat = errors.New("not an order-flow file")

// Decode reads a file from r.
func Decode(r io.Reader) (*File, error) {
	s, err := NewStream(r)
	if err != nil {
		return nil, err
	}
	f := &s.Header
	f.Records = make([]Record, 0, min(s.count, 1<<20))
	for rec, err := range s.Records {
		if err != nil {
			return nil, err
		}
		f.Records = append(f.Records, rec)
	}
	return f, nil
}

// Encode writes the file.
func (f *File) Encode(w io.Writer) error {
	out := bufio.NewWriterSize(w, 1<<20)
	le := binary.LittleEndian
	b := append(make([]byte, 0, recordSize), magic...)
	b = le.AppendUint64(le.AppendUint64(b, uint64(len(f.Records))), uint64(f.Prefill))
	out.Write(le.AppendUint32(le.AppendUint32(b, uint32(f.Symbols)), uint32(f.Span)))
	for i := range f.Records {
		r := &f.Records[i]
		b = le.AppendUint32(le.AppendUint16(append(b[:0], byte(r.Op), r.Side), r.Symbol), r.Qty)
		if _, err := out.Write(le.AppendUint64(le.AppendUint64(le.AppendUint64(b, r.ID), uint64(r.Price)), r.Aux)); err != nil {
			return err
		}
	}
	return out.Flush()
}

// Symbol is the symbol of a number: S0, S1, ….
func Symbol(number uint16) string { return fmt.Sprintf("S%d", number) }
