package play

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// File says what to play of a file.
type File struct {
	// Path is "-" for Input.
	Path  string
	Input io.Reader
	// Second is the other file of Tardis' pair, the levels and the trades. If it is "", Open looks
	// for that file beside Path, by Tardis' names.
	Second string
	// Instruments get the flow. Recorded has the file's symbol for each; nil: the same symbols, the
	// first ones of an order-flow file, or the only one of a vendor's file.
	Instruments []Instrument
	Recorded    []string
	// From is the time of day at which to begin, with the book that the file has then.
	From time.Duration
	// Notice is told what is left out of the file as a whole, and gets the warnings of the Result;
	// it may be nil.
	Notice func(string)
}

func (f *File) notify(text string) {
	if f.Notice != nil {
		f.Notice(text)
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

// reader reads a file whose format is known.
type reader func(emit func(step) error) error

// source is an open file, or standard input.
type source struct {
	content
	name    string
	counted countingReader
	file    *os.File // nil for standard input
	// size is that of a regular file, which can be read again. It is -1 for any other input.
	size int64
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

// opened is a File with its sources. The first source is that of Path.
type opened struct {
	File
	sources []*source
	read    reader
}

// Open finds the file's format.
func Open(f File) (*Flow, error) {
	if f.Recorded != nil && len(f.Recorded) != len(f.Instruments) {
		return nil, fmt.Errorf("%d recorded symbols for %d instruments; name one for each",
			len(f.Recorded), len(f.Instruments))
	}
	for i, symbol := range f.Recorded {
		if slices.Index(f.Recorded, symbol) != i {
			return nil, fmt.Errorf("the recorded symbol %s appears twice; name each once", symbol)
		}
	}
	o := &opened{File: f}
	if err := o.open(); err != nil {
		o.close()
		return nil, err
	}
	flow := &Flow{instruments: f.Instruments, close: o.close, notice: f.Notice}
	flow.read = func(emit func(step) error) error { return o.sources[0].named(o.read(emit)) }
	if !slices.ContainsFunc(o.sources, func(s *source) bool { return s.size < 0 }) {
		flow.done, flow.rewind = o.done, o.rewind
	}
	return flow, nil
}

func (o *opened) open() error {
	if o.Path == "-" && o.Second == "-" {
		return errors.New("only one of the two files can be standard input")
	}
	if err := o.add(o.Path); err != nil {
		return err
	}
	second := o.Second
	if second == "" {
		second = tardisPartner(o.Path, o.sources[0].format)
	}
	if second != "" {
		if err := o.add(second); err != nil {
			return err
		}
	}
	if err := o.begin(); err != nil {
		return err
	}
	if second != o.Second {
		o.notify("playing it together with " + second)
	}
	return nil
}

// add opens a source and finds its format.
func (o *opened) add(path string) error {
	s := &source{name: "standard input", size: -1}
	s.counted.Reader = o.Input
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		s.name, s.file, s.counted.Reader = path, file, file
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			s.size = info.Size()
		}
	}
	o.sources = append(o.sources, s)
	return s.detect()
}

func (s *source) detect() (err error) {
	s.content, err = detect(&s.counted)
	return s.named(err)
}

// named begins an error with the source's name.
func (s *source) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", s.name, err)
}

// The names that Tardis gives its two kinds of data, which are part of its files' paths.
const (
	tardisBookName   = "incremental_book_L2"
	tardisTradesName = "trades"
)

// tardisPartner returns the path that differs from a file's only in the kind of data, or "" if no
// such file exists. One of the two may have been unpacked.
func tardisPartner(path string, kind format) string {
	own, other := tardisBookName, tardisTradesName
	if kind == tardisTradesFormat {
		own, other = other, own
	} else if kind != tardisBookFormat {
		return ""
	}
	at := strings.LastIndex(path, own)
	if at < 0 {
		return ""
	}
	partner := path[:at] + other + path[at+len(own):]
	unpacked := partner
	if extension := filepath.Ext(partner); extension == ".gz" || extension == ".zst" {
		unpacked = strings.TrimSuffix(partner, extension)
	}
	for _, candidate := range []string{partner, unpacked, unpacked + ".gz", unpacked + ".zst"} {
		if info, err := os.Stat(candidate); err == nil && info.Mode().IsRegular() {
			return candidate
		}
	}
	return ""
}

// begin makes the reader of the sources' format.
func (o *opened) begin() (err error) {
	first := o.sources[0]
	var second *source
	if len(o.sources) > 1 {
		second = o.sources[1]
		formats := []format{first.format, second.format}
		if !slices.Contains(formats, tardisBookFormat) || !slices.Contains(formats, tardisTradesFormat) {
			return fmt.Errorf("%s and %s: two files must be Tardis' %s and its %s; play other files one at a time",
				first.name, second.name, tardisBookName, tardisTradesName)
		}
	}
	switch first.format {
	case orderFlowFormat:
		o.read, err = o.orderFlow(first.in)
	case itchFormat:
		o.read = func(emit func(step) error) error { return o.readITCH(first.in, first.framing, emit) }
	case lobsterFormat:
		o.read, err = o.lobster(first.in)
	case csvFormat:
		o.read, err = o.csv(first.content)
	case databentoFormat:
		o.read, err = o.databento(first.content)
	default:
		o.read, err = o.tardis(first.content, second)
	}
	return first.named(err)
}

func (o *opened) rewind() error {
	o.Notice = nil // once is enough
	for _, s := range o.sources {
		_, err := s.file.Seek(0, io.SeekStart)
		s.counted.count.Store(0)
		if err := cmp.Or(err, s.detect()); err != nil {
			return err
		}
	}
	return o.begin()
}

func (o *opened) done() float64 {
	var read, size int64
	for _, s := range o.sources {
		read += s.counted.count.Load()
		size += s.size
	}
	return float64(read) / float64(max(size, 1))
}

func (o *opened) close() {
	for _, s := range o.sources {
		if s.file != nil {
			s.file.Close()
		}
	}
}
