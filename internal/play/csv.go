package play

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/cli/spelling"
	"exchange/internal/fixedpoint"
	"exchange/internal/lab/orderflow"
)

// The columns of a CSV file, as indexes of a row.
const (
	columnTime = iota
	columnAction
	columnID
	columnSide
	columnQuantity
	columnPrice
	columnSymbol
)

type row [columnSymbol + 1]string

var columnNames = row{"time", "action", "id", "side", "quantity", "price", "symbol"}

// actionColumns has the columns that each action needs.
var actionColumns = map[string][]int{
	"add":     {columnID, columnSide, columnQuantity, columnPrice},
	"ioc":     {columnSide, columnQuantity, columnPrice},
	"market":  {columnSide, columnQuantity},
	"execute": {columnID, columnQuantity},
	"reduce":  {columnID, columnQuantity},
	"cancel":  {columnID},
}

// comment begins a line that is left out.
const comment = '#'

// maxLine bounds a line of a CSV file.
const maxLine = 64 << 10

// lineLimiter ends a text at a line that is too long.
type lineLimiter struct {
	io.Reader
	length int
}

func (l *lineLimiter) Read(b []byte) (int, error) {
	n, err := l.Reader.Read(b)
	if l.length += n; l.length > maxLine+readBuffer {
		return 0, fmt.Errorf("a line has more than %d bytes; is a quotation mark missing?", maxLine)
	}
	return n, err
}

var (
	actionCell  = regexp.MustCompile(`(?i)(^|[,;\t])[ "]*action[ "]*([,;\t\r\n]|$)`)
	lobsterLine = regexp.MustCompile(`^[\d.]+([,;\t] *-?\d+){5}`)
)

// isHeader reports whether a line has a cell "action" and is no comment.
func isHeader(line []byte) bool { return actionCell.Match(line) && line[0] != comment }

// headerBelow returns the number of the line with the header, in a file that has a title or other
// lines above it; 0: there is none. It reads nothing away, and waits for no line after a message of
// LOBSTER.
func headerBelow(in *bufio.Reader) int {
	const mostLines = 20
	for number, start, n := 1, 0, 1; number <= mostLines; n++ {
		text, err := in.Peek(n)
		if err == nil && text[n-1] != '\n' {
			continue
		}
		switch line := text[start:]; {
		case isHeader(line):
			return number
		case err != nil || lobsterLine.Match(line):
			return 0
		}
		number, start = number+1, n
	}
	return 0
}

// csv reads the header, whose line also shows the separator.
func (f *File) csv(text io.Reader, header []byte) (reader, error) {
	limited := &lineLimiter{Reader: text}
	in := csv.NewReader(limited)
	if in.FieldsPerRecord, in.ReuseRecord, in.Comment = -1, true, comment; bytes.ContainsAny(header, ";\t") {
		in.Comma = rune(header[bytes.IndexAny(header, ";\t")])
	}
	names, err := in.Read()
	if err != nil {
		return nil, err
	}
	for len(names) > 1 && strings.TrimSpace(names[len(names)-1]) == "" {
		names = names[:len(names)-1] // a spreadsheet's empty columns
	}
	var columns []int
	for _, name := range names {
		name = strings.ToLower(strings.TrimSpace(name))
		column := slices.Index(columnNames[:], name)
		if column < 0 || slices.Contains(columns, column) {
			line, _ := in.FieldPos(0)
			return nil, fmt.Errorf("line %d: column %q: the header may name each of %s once%s",
				line, name, strings.Join(columnNames[:], ", "), spelling.Hint(name, columnNames[:]))
		}
		columns = append(columns, column)
	}
	if columns[0] == columnID || columns[0] == columnSymbol {
		in.Comment = 0 // a line that begins with #1 is about that order
	}
	hasSymbols := slices.Contains(columns, columnSymbol)
	if !hasSymbols && (f.Recorded != nil || len(f.Instruments) > 1) {
		return nil, errors.New("it has no column symbol; name one symbol, and no recorded one")
	}
	symbols := f.recorded(func(i int) string { return f.Instruments[i].Symbol })
	return func(emit func(step) error) error {
		b, sign, seen := newRecordedBook[string](f, emit, true), signOf(in.Comma), make([]bool, len(symbols))
		misspelt := func(symbol string) bool {
			return slices.ContainsFunc(symbols, func(s string) bool { return strings.EqualFold(s, symbol) })
		}
		for {
			fields, err := in.Read()
			if limited.length = 0; err == io.EOF {
				if missing := slices.Index(seen, false); missing >= 0 && hasSymbols {
					return fmt.Errorf("%w in %s; name the recorded symbol", errNoOrders, symbols[missing])
				}
				return b.finish()
			} else if err != nil {
				return err
			}
			var r row
			for i, field := range fields[:min(len(fields), len(columns))] {
				r[columns[i]] = strings.TrimSpace(field)
			}
			switch instrument := slices.Index(symbols, r[columnSymbol]); {
			case len(fields) > len(columns) && strings.TrimSpace(strings.Join(fields[len(columns):], "")) != "":
				err = fmt.Errorf("%d fields, and the header has %d", len(fields), len(columns))
			case hasSymbols && r[columnSymbol] == "" && r != row{}:
				err = errors.New("the symbol is missing")
			case r == row{}:
			case instrument >= 0 || !hasSymbols:
				if seen[max(instrument, 0)] = true; in.Comma != ',' {
					err = sign.usePoints(&r)
				}
				if err == nil {
					err = f.takeRow(b, max(instrument, 0), &r)
				}
			case misspelt(r[columnSymbol]):
				err = fmt.Errorf("symbol %q: write %s in the same case in all lines, or name the recorded symbol",
					r[columnSymbol], strings.Join(symbols, ", "))
			}
			if err != nil {
				line, _ := in.FieldPos(0)
				return fmt.Errorf("line %d: %w", line, err)
			}
		}
	}, nil
}

func (f *File) takeRow(b *recordedBook[string], instrument int, r *row) error {
	action := strings.ToLower(r[columnAction])
	needed, known := actionColumns[action]
	if !known {
		return fmt.Errorf("action %q: use add, ioc, market, execute, reduce or cancel", r[columnAction])
	}
	s := step{instrument: instrument}
	for _, column := range needed {
		if r[column] == "" {
			return fmt.Errorf("%s needs the column %s", action, columnNames[column])
		}
		if err := s.set(column, r[column], &f.Instruments[instrument]); err != nil {
			return fmt.Errorf("%s %q: %w", columnNames[column], r[column], err)
		}
	}
	at, err := rowTime(r[columnTime], b.now)
	if err == nil {
		err = b.advance(at)
	}
	if err != nil {
		return err
	}
	switch key := r[columnSymbol] + "," + r[columnID]; action {
	case "add":
		return b.add(key, s)
	case "execute":
		return b.execute(key, s.qty)
	case "reduce":
		return b.reduce(key, s.qty)
	case "cancel":
		if o := b.open[key]; o != nil && s.set(columnQuantity, r[columnQuantity], &f.Instruments[instrument]) == nil &&
			s.qty < o.qty {
			return fmt.Errorf("cancel has the quantity %s, and more is open; use reduce, or leave the quantity out",
				r[columnQuantity])
		}
		return b.cancel(key)
	case "ioc":
		s.op = orderflow.IOC
	default:
		s.op = orderflow.Market
	}
	return b.take(s)
}

// set reads a field of a row into the step.
func (s *step) set(column int, text string, in *Instrument) (err error) {
	switch column {
	case columnSide:
		if strings.EqualFold(text, "sell") {
			s.side = book.Sell
		} else if !strings.EqualFold(text, "buy") {
			err = errors.New("write buy or sell")
		}
	case columnQuantity:
		s.qty, err = decimal(text, in.Decimals.Quantity())
	case columnPrice:
		s.price, err = decimal(text, in.Decimals.Price())
	}
	return err
}

func decimal(text string, places int) (int64, error) {
	units, status := fixedpoint.Parse([]byte(text), places)
	if status != fixedpoint.Exact || units <= 0 {
		return 0, fmt.Errorf("write a number above 0 with at most %d decimals", places)
	}
	return units, nil
}

// rowTime reads seconds or a time of day. A row without a time has that of the row before.
func rowTime(text string, before time.Duration) (at time.Duration, err error) {
	const nanoseconds = 9
	if text == "" {
		return before, nil
	}
	units, status := fixedpoint.Parse([]byte(text), nanoseconds)
	if at = time.Duration(units); status != fixedpoint.Exact && status != fixedpoint.Inexact {
		at, err = ParseTime(text)
	}
	if err != nil {
		return 0, fmt.Errorf("time: %w, or as seconds since midnight", err)
	} else if at < before {
		return 0, fmt.Errorf("time %s is earlier than in the line before; sort the file", text)
	}
	return at, nil
}
