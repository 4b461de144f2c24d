package play

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"exchange/book"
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

type csvReader struct {
	*table
	// columns has the index in the file of each column of a row, or -1.
	columns [len(columnNames)]int
	symbols []string
	seen    []bool // by instrument
	sign    decimalSign
	book    *recordedBook[string]
	// begun is set by the first line with a known action.
	begun bool
}

// csv reads the header of play's own CSV.
func (f *File) csv(c content) (reader, error) {
	t, err := newTable(c)
	if err != nil {
		return nil, err
	}
	r := &csvReader{table: t, seen: make([]bool, len(f.Instruments)), sign: signOf(t.in.Comma),
		symbols: f.recorded(func(i int) string { return f.Instruments[i].Symbol })}
	for column, name := range columnNames {
		index := t.column(name)
		r.columns[column] = index
		if index >= 0 && slices.Contains(t.names[index+1:], name) {
			return nil, fmt.Errorf("the header has the column %q twice; remove or rename one", name)
		}
	}
	f.nameIgnored(t, columnNames[:]...)
	if r.columns[columnTime] < 0 && slices.ContainsFunc(t.names, likeTime) {
		f.notify("the file has no column named time, so its lines are played without pauses")
	}
	if !slices.Contains([]string{"time", "action", "side", "quantity", "price"}, t.names[0]) {
		t.in.Comment = 0 // the first column is text, so a line that begins with #1 is about an order
	}
	if r.columns[columnSymbol] < 0 && (f.Recorded != nil || len(f.Instruments) > 1) {
		return nil, errNoSymbols
	}
	return func(emit func(step) error) error {
		r.book = newRecordedBook[string](f, emit, requests)
		return r.readAll()
	}, nil
}

func likeTime(name string) bool { return strings.Contains(name, "time") || name == "ts" }

func (r *csvReader) readAll() error {
	for r.book.err == nil {
		line, err := r.read()
		if err == io.EOF {
			if missing := slices.Index(r.seen, false); missing >= 0 && r.columns[columnSymbol] >= 0 {
				return fmt.Errorf("%w in %s; name the recorded symbol", errNoOrders, r.symbols[missing])
			}
			return r.book.finish()
		} else if err != nil {
			return err
		}
		if err := r.take(&line); err != nil {
			return line.fail(err)
		}
	}
	return r.book.err
}

// take checks a line's form, and plays the line if it is about a wanted symbol.
func (r *csvReader) take(line *record) error {
	var fields row
	for column, index := range r.columns {
		fields[column] = line.at(index)
	}
	symbol, instrument := fields[columnSymbol], 0
	if r.columns[columnSymbol] >= 0 {
		instrument = slices.Index(r.symbols, symbol)
	}
	_, known := actionColumns[strings.ToLower(fields[columnAction])]
	switch {
	case len(line.fields) > len(r.names) && slices.ContainsFunc(line.fields[len(r.names):], filled):
		return r.fieldCount(line)
	case fields == row{}:
		return nil
	case !known && !r.begun:
		return otherFormat(unknownAction(fields[columnAction]))
	case r.columns[columnSymbol] >= 0 && symbol == "":
		return errors.New("the symbol is missing")
	case instrument < 0 && slices.ContainsFunc(r.symbols, func(s string) bool { return strings.EqualFold(s, symbol) }):
		return fmt.Errorf("symbol %q: write %s in the same case in all lines, or name the recorded symbol",
			symbol, strings.Join(r.symbols, ", "))
	}
	r.begun = true
	if instrument < 0 {
		return nil
	}
	r.seen[instrument] = true
	if r.in.Comma != ',' {
		if err := r.sign.usePoints(&fields); err != nil {
			return err
		}
	}
	s, err := r.parse(instrument, &fields)
	if err != nil {
		return err
	}
	return r.follow(s, &fields)
}

func unknownAction(action string) string {
	return fmt.Sprintf("action %q: use add, ioc, market, execute, reduce or cancel", action)
}

// parse reads the fields that a row's action uses.
func (r *csvReader) parse(instrument int, fields *row) (step, error) {
	s, action := step{instrument: instrument}, strings.ToLower(fields[columnAction])
	used, known := actionColumns[action]
	if !known {
		return s, errors.New(unknownAction(fields[columnAction]))
	}
	for _, column := range used {
		if fields[column] == "" {
			return s, fmt.Errorf("%s needs the column %s", action, columnNames[column])
		}
	}
	if action == "execute" {
		used = []int{columnSide, columnQuantity, columnPrice}
	}
	for _, column := range used {
		if fields[column] == "" {
			continue
		}
		if err := s.set(column, fields[column], r.book.books[instrument].Instrument); err != nil {
			return s, fmt.Errorf("%s %q: %w", columnNames[column], fields[column], err)
		}
	}
	return s, nil
}

func (r *csvReader) follow(s step, fields *row) error {
	b := r.book
	at, err := rowTime(fields[columnTime], b.now)
	if err != nil {
		return err
	}
	b.advance(at)
	key := fields[columnSymbol] + "," + fields[columnID]
	o := b.open[key]
	switch strings.ToLower(fields[columnAction]) {
	case "add":
		b.add(key, s)
	case "execute":
		if o == nil && fields[columnSide] == "" {
			s.price = 0 // without a side, the trade cannot be made
		}
		b.execute(key, s)
	case "reduce":
		b.reduce(key, s.qty)
	case "cancel":
		err := s.set(columnQuantity, fields[columnQuantity], b.books[s.instrument].Instrument)
		if o != nil && err == nil && s.qty < o.qty {
			return fmt.Errorf("cancel has the quantity %s, and more is open; use reduce, or leave the quantity out",
				fields[columnQuantity])
		}
		b.cancel(key)
	case "ioc":
		s.op = orderflow.IOC
		b.take(s)
	default:
		s.op = orderflow.Market
		b.take(s)
	}
	return nil
}

var sideNames = map[string]book.Side{"buy": book.Buy, "b": book.Buy, "bid": book.Buy,
	"sell": book.Sell, "s": book.Sell, "ask": book.Sell, "a": book.Sell}

// set reads a field of a row into the step.
func (s *step) set(column int, text string, in *Instrument) (err error) {
	switch column {
	case columnSide:
		side, known := sideNames[strings.ToLower(text)]
		s.side = side
		if !known {
			err = errors.New("write buy or sell, or B or S")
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
	at = time.Duration(units)
	if status != fixedpoint.Exact && status != fixedpoint.Inexact {
		at, err = ParseTime(text)
	}
	if err != nil {
		return 0, fmt.Errorf("time: %w, or as seconds since midnight", err)
	} else if at < before {
		return 0, fmt.Errorf("time %s is earlier than in the line before; sort the file", text)
	}
	return at, nil
}
