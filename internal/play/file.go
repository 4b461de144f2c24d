package play

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/cli/textfile"
	"exchange/internal/lab/orderflow"
)

// File says what to play of a file.
type File struct {
	// Path is "-" for Input.
	Path  string
	Input io.Reader
	// Instruments get the flow. Recorded has the file's symbol for each; nil: the same symbols, or
	// the first ones of an order-flow file.
	Instruments []Instrument
	Recorded    []string
	// From is the time of day at which to begin, with the book that the file has then.
	From time.Duration
	// Notice is told what is left out of the file as a whole; it may be nil.
	Notice func(string)
}

// recordGap is the time between two records of an order-flow file, which has no times.
const recordGap = 10 * time.Millisecond

// reader reads a file whose format is known.
type reader func(emit func(step) error) error

// Open finds the file's format.
func Open(f File) (_ *Flow, err error) {
	if f.Recorded != nil && len(f.Recorded) != len(f.Instruments) {
		return nil, fmt.Errorf("%d recorded symbols for %d instruments; name one for each",
			len(f.Recorded), len(f.Instruments))
	}
	for i, symbol := range f.Recorded {
		if slices.Index(f.Recorded, symbol) != i {
			return nil, fmt.Errorf("the recorded symbol %s appears twice; name each once", symbol)
		}
	}
	flow, name, in := &Flow{instruments: f.Instruments}, "standard input", &countingReader{Reader: f.Input}
	var read reader
	begin := func() (err error) {
		if read, err = f.detect(in); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		return err
	}
	if f.Path != "-" {
		file, err := os.Open(f.Path)
		if err != nil {
			return nil, err
		}
		name, in.Reader, flow.close = f.Path, file, func() { file.Close() }
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			flow.done = func() float64 { return float64(in.count.Load()) / float64(max(info.Size(), 1)) }
			flow.rewind = func() error {
				if _, err := file.Seek(0, io.SeekStart); err != nil {
					return err
				}
				in.count.Store(0)
				f.Notice = nil // once is enough
				return begin()
			}
		}
	}
	flow.read = func(emit func(step) error) error {
		if err := read(emit); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	}
	if err := begin(); err != nil {
		flow.Close()
		return nil, err
	}
	return flow, nil
}

type countingReader struct {
	io.Reader
	count atomic.Int64
}

func (c *countingReader) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	c.count.Add(int64(n))
	return n, err
}

const readBuffer = 64 << 10

// detect chooses the reader by the first bytes. It waits for no more than the first line, so that a
// program can write its orders one by one.
func (f *File) detect(r io.Reader) (reader, error) {
	in := bufio.NewReaderSize(r, readBuffer)
	if first, _ := in.Peek(2); string(first) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = bufio.NewReaderSize(unpacked, readBuffer)
	}
	first, err := in.Peek(8)
	if err != nil && err != io.EOF {
		return nil, err
	}
	if orderflow.Begins(first) {
		return f.orderFlow(in)
	}
	if framing := framingOf(first); framing != noITCH {
		return func(emit func(step) error) error { return f.readITCH(in, framing, emit) }, nil
	}
	if err := orderflow.Mistaken(first); err != nil {
		return nil, err
	}
	text := bufio.NewReaderSize(textfile.NewReader(in), readBuffer)
	line := firstLine(text)
	if !isHeader(line) {
		if number := headerBelow(text); number > 0 {
			return nil, fmt.Errorf("the CSV header is in line %d, but it must come first; "+
				"delete the lines above it, or begin each with %c", number, comment)
		}
	}
	switch {
	case bytes.Contains(bytes.ToLower(line), []byte("action")):
		return f.csv(text, line)
	case bytes.IndexByte(line, 0) >= 0 || !bytes.ContainsAny(line, ",;\t"):
		return nil, errors.New("it is not a LOBSTER message file, ITCH 5.0 file, order-flow file or CSV with a column " +
			"action; see `exchange play --help` for the formats")
	case f.Recorded != nil || len(f.Instruments) > 1:
		return nil, errors.New("a LOBSTER file has one instrument and no symbol; name one symbol, and no recorded one")
	}
	return func(emit func(step) error) error { return f.readLobster(text, emit) }, nil
}

// firstLine returns the first line that is neither empty nor a comment, and leaves it to be read.
func firstLine(in *bufio.Reader) []byte {
	for start, n := 0, 1; ; n++ {
		text, err := in.Peek(n)
		if err == nil && text[n-1] != '\n' {
			continue
		}
		if line := text[start:]; err != nil || len(bytes.TrimSpace(line)) > 0 && line[0] != comment {
			return line
		}
		start = n
	}
}

// recorded returns the file's symbol for each instrument.
func (f *File) recorded(otherwise func(index int) string) (symbols []string) {
	if f.Recorded != nil {
		return f.Recorded
	}
	for i := range f.Instruments {
		symbols = append(symbols, otherwise(i))
	}
	return symbols
}

// orderFlow takes a file's prices as ticks, and its quantities as lots.
func (f *File) orderFlow(in io.Reader) (reader, error) {
	stream, err := orderflow.NewStream(in)
	if err != nil {
		return nil, err
	}
	if f.From != 0 {
		return nil, errors.New("an order-flow file has no times of day; play it from its beginning")
	}
	symbols, count := f.recorded(func(i int) string { return orderflow.Symbol(uint16(i)) }), stream.Header.Symbols
	instruments := make([]int, count)
	for number := range instruments {
		instruments[number] = slices.Index(symbols, orderflow.Symbol(uint16(number)))
	}
	for i, symbol := range symbols {
		if !slices.Contains(instruments, i) {
			return nil, fmt.Errorf("it has no symbol %s for %s; its symbols are S0 to S%d",
				symbol, f.Instruments[i].Symbol, count-1)
		}
	}
	if count > len(symbols) && f.Recorded == nil && f.Notice != nil {
		f.Notice(fmt.Sprintf("the file has %d symbols, and only the first %d are played; name more symbols to play all",
			count, len(symbols)))
	}
	return func(emit func(step) error) error {
		number := -stream.Header.Prefill
		for r, err := range stream.Records {
			if number++; err == nil && instruments[r.Symbol] >= 0 {
				in := &f.Instruments[instruments[r.Symbol]]
				err = emit(step{op: r.Op, side: book.Side(r.Side), instrument: instruments[r.Symbol], id: r.ID,
					newID: r.Aux, price: times(r.Price, in.Tick), qty: times(int64(r.Qty), in.Lot),
					time: time.Duration(max(number, 0)) * recordGap})
			}
			if err != nil {
				return err
			}
		}
		return nil
	}, nil
}

// readLobster does not sweep, so that it makes the requests of `exchange replay`.
func (f *File) readLobster(in io.Reader, emit func(step) error) error {
	const cents = 2
	b, units := newRecordedBook[uint64](f, emit, false), f.Instruments[0].Decimals
	for line, err := range orderflow.LobsterLines(in) {
		if err == nil {
			err = b.advance(time.Duration(line.Time * float64(time.Second)))
		}
		if err != nil {
			return err
		}
		switch qty := rescale(int64(line.Size), 0, units.Quantity()); line.Type {
		case orderflow.LobsterAdd:
			s := step{side: book.Buy, price: rescale(line.Price, cents, units.Price()), qty: qty}
			if line.Direction < 0 {
				s.side = book.Sell
			}
			err = b.add(line.ID, s)
		case orderflow.LobsterReduce:
			err = b.reduce(line.ID, qty)
		case orderflow.LobsterDelete:
			err = b.cancel(line.ID)
		case orderflow.LobsterVisible:
			err = b.execute(line.ID, qty)
		case orderflow.LobsterHalt:
			err = b.pause(0, line.Price != 1)
		default:
			err = b.skip(opHidden)
		}
		if err != nil {
			return err
		}
	}
	return b.finish()
}
