package play

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/cli/spelling"
	"exchange/internal/fixedpoint"
)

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
	l.length += n
	if l.length > maxLine+readBuffer {
		return 0, fmt.Errorf("a line has more than %d bytes; is a quotation mark missing?", maxLine)
	}
	return n, err
}

// table reads a CSV file whose first line names the columns.
type table struct {
	in      *csv.Reader
	limited *lineLimiter
	names   []string // in lower case
	// ahead has the records that were read for a preview, and aheadErr the error that ended it.
	ahead    []record
	aheadErr error
}

type record struct {
	fields []string
	line   int
}

// at returns a field, or "" if the table or the line lacks the column.
func (r *record) at(column int) string {
	if column < 0 || column >= len(r.fields) {
		return ""
	}
	return strings.TrimSpace(r.fields[column])
}

func (r *record) fail(err error) error { return fmt.Errorf("line %d: %w", r.line, err) }

func newTable(c content) (*table, error) {
	t := &table{limited: &lineLimiter{Reader: c.in}}
	t.in = csv.NewReader(t.limited)
	t.in.FieldsPerRecord, t.in.Comment, t.in.Comma = -1, comment, rune(c.comma)
	header, err := t.read()
	if err != nil {
		return nil, err
	}
	for i := range header.fields {
		t.names = append(t.names, strings.ToLower(header.at(i)))
	}
	for t.names[len(t.names)-1] == "" {
		t.names = t.names[:len(t.names)-1] // a spreadsheet's empty columns
	}
	return t, nil
}

// column returns the index of the first of the names that the header has, or -1.
func (t *table) column(names ...string) int {
	for _, name := range names {
		if index := slices.Index(t.names, name); index >= 0 {
			return index
		}
	}
	return -1
}

// nameIgnored notifies the user of each column that is not among those of the table's format. Such
// a column may change the meaning of a line, as a time in force does.
func (f *File) nameIgnored(t *table, format ...string) {
	absent := slices.DeleteFunc(slices.Clone(format), func(name string) bool { return t.column(name) >= 0 })
	for index, name := range t.names {
		switch {
		case name == "":
			f.notify(fmt.Sprintf("column %d has no name, and is ignored", index+1))
		case !slices.Contains(format, name):
			f.notify(fmt.Sprintf("the column %q is ignored%s", name, spelling.Hint(name, absent)))
		case t.column(name) < index:
			f.notify(fmt.Sprintf("the second column %q is ignored", name))
		}
	}
}

// read returns the next line that has a field which is not empty.
func (t *table) read() (record, error) {
	for {
		fields, err := t.in.Read()
		t.limited.length = 0
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return record{}, errCutOff
		} else if err != nil {
			return record{}, err
		}
		if slices.ContainsFunc(fields, filled) {
			line, _ := t.in.FieldPos(0)
			return record{fields, line}, nil
		}
	}
}

func filled(field string) bool { return strings.TrimSpace(field) != "" }

// readWhole reads a line of a vendor's file, in which no line lacks a field. It passes over the
// header where files were joined.
func (t *table) readWhole() (record, error) {
	for {
		r, err := t.read()
		switch {
		case err != nil:
			return r, err
		case len(r.fields) < len(t.names) || slices.ContainsFunc(r.fields[len(t.names):], filled):
			return r, r.fail(t.fieldCount(&r))
		case !slices.EqualFunc(r.fields[:len(t.names)], t.names, strings.EqualFold):
			return r, nil
		}
	}
}

func (t *table) fieldCount(r *record) error {
	return fmt.Errorf("%d fields, and the header has %d", len(r.fields), len(t.names))
}

// preview returns the first lines of a vendor's file, which show what the header does not say. next
// returns them again.
func (t *table) preview() []record {
	const mostLines, mostBytes = 20_000, 4 << 20
	for len(t.ahead) < mostLines && t.in.InputOffset() < mostBytes && t.aheadErr == nil {
		r, err := t.readWhole()
		t.aheadErr = err
		if err == nil {
			t.ahead = append(t.ahead, r)
		}
	}
	return t.ahead
}

// next returns the next line of a vendor's file, or io.EOF.
func (t *table) next() (record, error) {
	if len(t.ahead) > 0 {
		r := t.ahead[0]
		t.ahead = t.ahead[1:]
		return r, nil
	}
	if t.aheadErr != nil {
		return record{}, t.aheadErr
	}
	return t.readWhole()
}

// number reads a field of a vendor's file into units with some decimals. The result is tooFine or
// tooLarge if such units cannot express the number, and 0 if the number is not above 0.
func (t *table) number(r *record, column, places int) (int64, error) {
	text := r.at(column)
	if t.in.Comma != ',' {
		text = strings.Replace(text, ",", ".", 1)
	}
	units, status := fixedpoint.Parse([]byte(text), places)
	if status == fixedpoint.Malformed || status == fixedpoint.Inexact {
		// Programs write floating-point numbers like 1e-8 or 0.30000000000000004. Only 15 of their
		// digits mean something.
		value, err := strconv.ParseFloat(text, 64)
		if err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
			return 0, fmt.Errorf("%s %q is not a number", t.names[column], text)
		}
		value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'e', 14, 64), 64)
		units, status = fixedpoint.Parse(strconv.AppendFloat(nil, value, 'f', -1, 64), places)
	}
	switch {
	case strings.HasPrefix(text, "-"):
		return 0, nil
	case status == fixedpoint.Inexact:
		return tooFine, nil
	case status != fixedpoint.Exact:
		return tooLarge, nil
	}
	return units, nil
}

// amount is number for a quantity, which must not be negative. It returns a step's qty and
// unfitQty.
func (t *table) amount(r *record, column, places int) (qty int64, unfit float64, err error) {
	text := r.at(column)
	if strings.HasPrefix(text, "-") {
		return 0, 0, fmt.Errorf("%s %q is below 0", t.names[column], text)
	}
	qty, err = t.number(r, column, places)
	if qty < 0 {
		unfit, _ = strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	}
	return qty, unfit * math.Pow10(places), err
}
