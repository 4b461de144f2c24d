package play

import (
	"bufio"
	"io"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/cli/textfile"
)

// columns reads the lines of a table as spreadsheets and editors save it: in any encoding that
// textfile reads, with commas, semicolons or tabs between the fields, fields in quotes, a title or
// names of columns above the numbers, and empty lines.
type columns struct {
	in        *bufio.Scanner
	separator string // of this file; "": not known yet
	line      int    // the number of the last one
	fields    []string
}

func newColumns(r io.Reader) *columns {
	return &columns{in: bufio.NewScanner(textfile.NewReader(r))}
}

// next reads the fields of the next line that has some; false: there is none.
func (c *columns) next() bool {
	for c.in.Scan() {
		c.line++
		text := c.in.Text()
		if strings.Trim(text, " \t,;\"") == "" {
			continue
		}
		separator := c.separator
		if separator == "" {
			separator = lobsterSeparator(text)
		}
		c.fields = c.fields[:0]
		for more := true; more; {
			var field string
			field, text, more = strings.Cut(text, separator)
			c.fields = append(c.fields, plain(field, separator))
		}
		if c.separator == "" && !numbered(c.fields) {
			continue // above the numbers
		}
		c.separator = separator
		return true
	}
	return false
}

// lobsterSeparator returns the separator of a line. If it is not the comma, the comma is the
// decimal sign.
func lobsterSeparator(text string) string {
	for _, s := range []string{"\t", ";"} {
		if strings.Contains(text, s) {
			return s
		}
	}
	return ","
}

// plain is a field without quotes and spaces around it, and with the signs that Go reads.
func plain(field, separator string) string {
	field = strings.TrimSpace(strings.Trim(strings.TrimSpace(field), `"`))
	field = strings.Replace(field, "\u2212", "-", 1)
	if separator != "," {
		field = strings.Replace(field, ",", ".", 1)
	}
	return field
}

// numbered tells whether a line has a field that is a number.
func numbered(fields []string) bool {
	return slices.ContainsFunc(fields, func(f string) bool {
		_, err := strconv.ParseFloat(f, 64)
		return err == nil
	})
}
