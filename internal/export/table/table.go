// Package table writes rows of typed values as CSV, JSON Lines or Parquet. It knows nothing of
// orders. Every writer needs bounded memory, however many rows it gets.
//
//	w, err := table.NewWriter(table.CSV, file, []table.Column{{Name: "price", Kind: table.Price}})
//	err = w.Write([]table.Value{table.Number(100500)})
//	err = w.Close()
//
// Text may hold any bytes. Every format gets the same valid UTF-8 for it: see Printable.
package table

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
)

// Kind is the type of a column.
type Kind uint8

const (
	// Text is any text, and Name is text of which a column has few different values.
	Text Kind = iota
	Name
	Integer
	// Price and Amount are decimals, by default in 1/10,000. The units of a Price are between
	// -MaxPrice and MaxPrice.
	Price
	Amount
	// Time is ns since the Unix epoch.
	Time
	// Quantity is a decimal, by default a whole number.
	Quantity
)

const (
	// Decimals is how many digits of a Price or an Amount are behind the point by default.
	Decimals = 4
	// MaxPrice has 18 digits.
	MaxPrice = 999_999_999_999_999_999
)

// Column describes one value of each row. Its name needs no quotes in any format.
type Column struct {
	Name string
	Kind Kind
}

// Value is a number or a text, as the kind of its column says. The zero Value is null.
type Value struct {
	number int64
	text   string
	set    bool
	// places is how many digits of the number are behind the point, if scaled.
	scaled bool
	places int8
}

// WithPlaces gives a Price, Amount or Quantity another number of digits behind the point, unless it
// has got one already. With a negative number a unit is above 1.
func (v Value) WithPlaces(places int) Value {
	if !v.scaled {
		v.scaled, v.places = true, int8(places)
	}
	return v
}

func (v *Value) placesIn(kind Kind) int {
	if v.scaled {
		return int(v.places)
	}
	if kind == Quantity {
		return 0
	}
	return Decimals
}

// Number is a value of a column that has no text.
func Number(n int64) Value { return Value{number: n, set: true} }

// NonZero is Number, but null for 0.
func NonZero(n int64) Value { return Value{number: n, set: n != 0} }

// Decimal is an Amount that no int64 holds. The text is a decimal with up to 18 digits behind the
// point, and no exponent.
func Decimal(text string) Value { return Value{text: text, set: true} }

// String is a value of a column of Text or Name. Empty text is null.
func String(s string) Value { return Value{text: Printable(s), set: s != ""} }

// List is a text of items with | between them. A | within an item becomes \x7c.
func List(items []string) Value {
	printable := make([]string, len(items))
	for i, item := range items {
		printable[i] = strings.ReplaceAll(Printable(item), "|", `\x7c`)
	}
	return Value{text: strings.Join(printable, "|"), set: len(items) > 0}
}

// Writer writes the rows of one table.
type Writer interface {
	// Write takes a value for each column. It does not keep the slice. After an error the output
	// is of no use.
	Write(row []Value) error
	// Close writes what is left, and leaves the io.Writer open. A table without rows is valid.
	Close() error
}

// Format is a kind of file.
type Format string

const (
	CSV       Format = "csv"
	JSONLines Format = "jsonl"
	Parquet   Format = "parquet"
)

// Formats lists all formats.
var Formats = []Format{CSV, JSONLines, Parquet}

// FormatOf gives the format that a file's extension names; false: it names none.
func FormatOf(path string) (Format, bool) {
	switch f := Format(strings.ToLower(strings.TrimPrefix(filepath.Ext(path), "."))); f {
	case CSV, JSONLines, Parquet:
		return f, true
	case "ndjson":
		return JSONLines, true
	}
	return "", false
}

// NewWriter begins a table. It buffers what it writes to w.
func NewWriter(format Format, w io.Writer, columns []Column) (Writer, error) {
	switch format {
	case CSV:
		return newCSV(w, columns), nil
	case JSONLines:
		return &lineWriter{out: w, columns: columns, appendRow: appendJSONRow}, nil
	case Parquet:
		return newParquet(w, columns), nil
	}
	return nil, fmt.Errorf("there is no format %q", format)
}
