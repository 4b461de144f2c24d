package orderflow

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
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

// Read reads a whole file, of this format or one of LOBSTER's messages.
func Read(path string) (*File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, 1<<20)
	var flow *File
	if begin, _ := in.Peek(len(magic) + len(byteOrderMark)); string(begin[:min(len(begin), len(magic))]) == magic {
		flow, err = Decode(in)
	} else if err = Mistaken(begin); err == nil {
		var l *Lobster
		if l, err = DecodeLobster(in); err == nil {
			flow = l.File
		} else if errors.Is(err, ErrLobster) && (begin[0] < '0' || begin[0] > '9') {
			err = fmt.Errorf("%w (it does not begin with %s), and %w", ErrFormat, magic, err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return flow, nil
}

const byteOrderMark = "\xEF\xBB\xBF"

// Mistaken names what a file is that begins in a way that neither format does; nil: it may be
// LOBSTER's.
func Mistaken(begin []byte) error {
	is := func(mark string) bool { return strings.HasPrefix(string(begin), mark) }
	why := ""
	switch {
	case len(begin) == 0:
		why = "it is empty"
	case is(byteOrderMark + magic):
		why = "an editor has saved it as text, which damages it; take the original"
	case is("\x1f\x8b"), is("BZh"), is("\xfd7zXZ"), is("\x28\xb5\x2f\xfd"), is("7z\xbc\xaf"):
		why = "it is compressed; unpack it first"
	case is("PK\x03\x04"):
		why = "it is a ZIP archive or a workbook; unpack it, or save the sheet as CSV"
	case is("\xd0\xcf\x11\xe0"):
		why = "it is a workbook; save the sheet as CSV"
	default:
		return nil
	}
	return fmt.Errorf("%w: %s", ErrFormat, why)
}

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
