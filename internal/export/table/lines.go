package table

import (
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// lineBuffer is how many bytes of lines are collected for one write.
const lineBuffer = 64 << 10

// lineWriter writes a format that has one line for each row.
type lineWriter struct {
	out       io.Writer
	columns   []Column
	appendRow func(b []byte, columns []Column, row []Value) []byte
	buffer    []byte
}

func (w *lineWriter) Write(row []Value) error {
	w.buffer = w.appendRow(w.buffer, w.columns, row)
	if len(w.buffer) < lineBuffer {
		return nil
	}
	return w.flush()
}

func (w *lineWriter) Close() error { return w.flush() }

func (w *lineWriter) flush() error {
	_, err := w.out.Write(w.buffer)
	w.buffer = w.buffer[:0]
	return err
}

// newCSV begins with the names of the columns.
func newCSV(out io.Writer, columns []Column) *lineWriter {
	w := &lineWriter{out: out, columns: columns, appendRow: appendCSVRow}
	for _, c := range columns {
		w.buffer = append(append(w.buffer, c.Name...), ',')
	}
	w.buffer[len(w.buffer)-1] = '\n'
	return w
}

func appendCSVRow(b []byte, columns []Column, row []Value) []byte {
	for i, c := range columns {
		switch v := &row[i]; {
		case !v.set:
		case c.Kind == Text || c.Kind == Name:
			b = appendCSVText(b, v.text)
		default:
			b = appendNumber(b, c.Kind, v)
		}
		b = append(b, ',')
	}
	b[len(b)-1] = '\n'
	return b
}

// appendCSVText quotes as RFC 4180 says. Text that a spreadsheet would run gets an apostrophe in
// front. So does text that begins with one: a reader can always take one apostrophe off.
func appendCSVText(b []byte, s string) []byte {
	quoted := strings.ContainsAny(s, `",;`)
	if quoted {
		b = append(b, '"')
	}
	if s[0] == '\'' || isFormula(s) {
		b = append(b, '\'')
	}
	if !quoted {
		return append(b, s...)
	}
	return append(append(b, strings.ReplaceAll(guardSemicolons(s), `"`, `""`)...), '"')
}

// guardSemicolons writes each semicolon before a formula as \x3b. A spreadsheet that splits at
// semicolons begins a cell there, because it ignores quotation marks in the middle of a cell. Tabs
// and line ends need no guard, because Printable has escaped them.
func guardSemicolons(s string) string {
	for i := strings.LastIndexByte(s, ';'); i >= 0; i = strings.LastIndexByte(s[:i], ';') {
		if isFormula(s[i+1:]) {
			s = s[:i] + `\x3b` + s[i+1:]
		}
	}
	return s
}

// isFormula tells whether a spreadsheet may take text for a formula. Some skip blanks or
// quotation marks first, and some read the wide forms of the signs too.
func isFormula(s string) bool {
	skipped := func(r rune) bool { return r == '"' || unicode.IsSpace(r) }
	switch first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(s, skipped)); first {
	case '=', '+', '-', '@', '＝', '＋', '－', '＠':
		return true
	}
	return false
}

func appendJSONRow(b []byte, columns []Column, row []Value) []byte {
	return append(AppendJSONFields(append(b, '{'), columns, row), "}\n"...)
}

// AppendJSONFields appends a row as the fields of a JSON object, without the braces. It writes
// money as strings, because most readers make floats of JSON's numbers.
func AppendJSONFields(b []byte, columns []Column, row []Value) []byte {
	for i, c := range columns {
		b = append(append(append(b, '"'), c.Name...), `":`...)
		switch v := &row[i]; {
		case !v.set:
			b = append(b, "null"...)
		case c.Kind == Text || c.Kind == Name:
			b = appendJSONText(b, v.text)
		case c.Kind == Integer || c.Kind == Quantity:
			b = appendNumber(b, c.Kind, v)
		default:
			b = append(appendNumber(append(b, '"'), c.Kind, v), '"')
		}
		b = append(b, ',')
	}
	return b[:len(b)-1]
}

// appendJSONText takes text that is Printable.
func appendJSONText(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, s[i])
	}
	return append(b, '"')
}
