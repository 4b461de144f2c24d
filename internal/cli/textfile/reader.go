package textfile

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns the text of in as UTF-8 with line feeds. The input is UTF-8, unless it begins
// with the byte-order mark of UTF-16. The reader passes on only whole lines, and fails at the first
// line that is no text, so that no caller acts on a part of that line.
func NewReader(in io.Reader) io.Reader {
	r := &reader{lines: bufio.NewScanner(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))}
	r.lines.Buffer(nil, MaxSize)
	r.lines.Split(r.split)
	return r
}

type reader struct {
	lines *bufio.Scanner
	// The field number counts the lines, and unread is the rest of the last one.
	number int
	unread []byte
	// afterCR is true if the last line ended with a carriage return. That line does not wait for a
	// line feed, which may never come.
	afterCR bool
}

func (r *reader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		if !r.lines.Scan() {
			return 0, cmp.Or(r.lines.Err(), io.EOF)
		}
		r.unread = r.lines.Bytes()
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// split is a bufio.SplitFunc that checks each line, and makes it end with a line feed. The last
// line may have no end.
func (r *reader) split(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if r.afterCR && len(data) > 0 && data[0] == '\n' {
		advance, data = 1, data[1:]
	}
	end := bytes.IndexAny(data, "\r\n")
	switch {
	case end >= 0:
		r.afterCR, data[end] = data[end] == '\r', '\n'
		line = data[:end+1]
	case atEOF && len(data) > 0:
		line = data
	default:
		return 0, nil, nil
	}
	r.number++
	if why := whyNoText(line); why != "" {
		return 0, nil, fmt.Errorf("line %d: %s", r.number, why)
	}
	return advance + len(line), line, nil
}

// whyNoText returns why a decoded line is no text, or "" if it is text.
func whyNoText(line []byte) string {
	switch {
	case bytes.IndexByte(line, 0) >= 0:
		return "a zero byte is no text: the file is UTF-16 without a byte-order mark, UTF-32, " +
			"or binary, such as a workbook or a ZIP archive; save it as text with the encoding UTF-8"
	case !utf8.Valid(line):
		return "the text is not UTF-8, but in another encoding, such as Latin-1 or Windows-1252; " +
			"save the file with the encoding UTF-8"
	case bytes.HasSuffix(line, []byte("\uFFFD")): // The decoder writes this for half a character.
		return "the text ends in the middle of a character, so the file is cut; copy it again"
	}
	return ""
}
