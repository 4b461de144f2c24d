package play

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"exchange/internal/cli/textfile"
	"exchange/internal/lab/orderflow"

	"github.com/klauspost/compress/zstd"
)

type format int

const (
	unknownFormat format = iota
	orderFlowFormat
	itchFormat
	lobsterFormat
	csvFormat
	databentoFormat
	tardisBookFormat
	tardisTradesFormat
)

// whatPlayReads ends the message about a file of another format.
const whatPlayReads = "play reads LOBSTER message files, ITCH 5.0, Databento's MBO as CSV, Tardis' " +
	"incremental_book_L2 with its trades, the files of `exchange generate`, and CSV with the columns " +
	"time,action,id,side,quantity,price; each may be compressed with gzip or zstd"

// content is a file whose format is known. Nothing of it has been read away.
type content struct {
	format  format
	in      *bufio.Reader // unpacked, and UTF-8 if it is text
	framing framing       // of ITCH
	comma   byte          // the separator of a table with a header
}

const readBuffer = 64 << 10

var errCutOff = errors.New("it is cut off; download or copy it again")

// detect finds the format by the first bytes. It waits for no more than the first line that shows
// the format, so that a program can write its orders one by one.
func detect(r io.Reader) (content, error) {
	in, err := unpack(bufio.NewReaderSize(r, readBuffer))
	if err != nil {
		return content{}, err
	}
	first, err := in.Peek(8)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return content{}, errCutOff
	} else if err != nil && err != io.EOF {
		return content{}, err
	}
	switch {
	case orderflow.Begins(first):
		return content{format: orderFlowFormat, in: in}, nil
	case framingOf(first) != noITCH:
		return content{format: itchFormat, in: in, framing: framingOf(first)}, nil
	case len(first) > 3 && string(first[:3]) == "DBN" && first[3] < ' ':
		return content{}, otherFormat("it is in Databento's binary encoding DBN; convert it with `dbn --csv`")
	}
	if why := mistaken(first); why != "" {
		return content{}, otherFormat(why)
	}
	return detectText(bufio.NewReaderSize(textfile.NewReader(in), readBuffer))
}

const byteOrderMark = "\xEF\xBB\xBF"

// mistaken says why a file with these first bytes cannot be read, or returns "" if it may be text.
func mistaken(first []byte) string {
	is := func(mark string) bool { return bytes.HasPrefix(first, []byte(mark)) }
	switch {
	case len(first) == 0:
		return "it is empty"
	case is(byteOrderMark) && orderflow.Begins(first[len(byteOrderMark):]):
		return "an editor has saved it as text, which damages it; take the original"
	case is("\x1f\x8b"), is("BZh"), is("\xfd7zXZ"), isZstd(first), is("7z\xbc\xaf"):
		return "it is compressed; unpack it first"
	case is("PK\x03\x04"):
		return "it is a ZIP archive or a workbook; unpack it, or save the sheet as CSV"
	case is("\xd0\xcf\x11\xe0"):
		return "it is a workbook; save the sheet as CSV"
	}
	return ""
}

func otherFormat(why string) error { return errors.New(why + ". " + whatPlayReads) }

func unpack(in *bufio.Reader) (*bufio.Reader, error) {
	const largestWindow = 1 << 27 // which the program zstd accepts without a flag
	var unpacked io.Reader
	var err error
	switch first, _ := in.Peek(4); {
	case bytes.HasPrefix(first, []byte("\x1f\x8b")):
		unpacked, err = gzip.NewReader(in)
	case isZstd(first):
		// With a concurrency of 1 the decoder starts no goroutine, so it need not be closed.
		unpacked, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(largestWindow))
	default:
		return in, nil
	}
	if err != nil {
		return nil, fmt.Errorf("it cannot be unpacked: %w", err)
	}
	return bufio.NewReaderSize(unpacked, readBuffer), nil
}

// isZstd reports whether a file begins with a frame of zstd. That may be one of the 16 kinds of
// skippable frames, as in the files of pzstd.
func isZstd(first []byte) bool {
	return bytes.HasPrefix(first, []byte("\x28\xb5\x2f\xfd")) ||
		len(first) >= 4 && first[0]&0xf0 == 0x50 && string(first[1:4]) == "\x2a\x4d\x18"
}

// lobsterPattern matches a time, a type, an id, a size, a price and a direction.
var lobsterPattern = regexp.MustCompile(strings.ReplaceAll(
	`^[ "]*\d{1,5}([.,]\d+)?~[1-7]~[-−]?\d+~\d+~[-−]?\d[\d.,E+]*~[-−]?[01][ "]*([,;\t\n]|$)`,
	"~", `[ "]*[,;\t][ "]*`))

// detectText looks for a header or a message of LOBSTER in the first lines.
func detectText(in *bufio.Reader) (content, error) {
	const mostAbove = 20
	for number, above, start, n := 1, 0, 0, 1; above < mostAbove; n++ {
		text, err := in.Peek(n)
		if err == nil && text[n-1] != '\n' {
			continue
		}
		line := text[start:]
		if len(bytes.TrimSpace(line)) > 0 && line[0] != comment {
			c := content{format: formatOf(line), in: in, comma: separatorOf(line)}
			if c.format == lobsterFormat || c.format != unknownFormat && above == 0 {
				return c, nil
			}
			if c.format != unknownFormat {
				return content{}, fmt.Errorf("the CSV header is in line %d, but it must come first; "+
					"delete the lines above it, or begin each with %c", number, comment)
			}
			above++
		}
		if err == io.EOF || err == bufio.ErrBufferFull {
			break
		} else if err != nil {
			return content{}, otherFormat(fmt.Sprintf("it cannot be read as text: %v", err))
		}
		number, start = number+1, n
	}
	return content{}, otherFormat("its format is unknown")
}

func separatorOf(header []byte) byte {
	if at := bytes.IndexAny(header, ";\t"); at >= 0 {
		return header[at]
	}
	return ','
}

// formatOf returns the format that begins with a line.
func formatOf(line []byte) format {
	names := strings.Split(strings.ToLower(string(line)), string(separatorOf(line)))
	for i := range names {
		names[i] = strings.Trim(names[i], " \"\r\n")
	}
	has := func(name string) bool { return slices.Contains(names, name) }
	all := func(wanted ...string) bool {
		return !slices.ContainsFunc(wanted, func(name string) bool { return !has(name) })
	}
	databento := has("ts_recv") || has("ts_event")
	tardis := all("side", "price", "amount") && (has("local_timestamp") || all("exchange", "timestamp"))
	switch {
	case lobsterPattern.Match(line):
		return lobsterFormat
	case databento && all("action", "side", "price", "size", "order_id"):
		return databentoFormat
	case all("is_snapshot", "side", "price", "amount") && (has("timestamp") || has("local_timestamp")):
		return tardisBookFormat
	case has("action") && (has("id") || has("quantity")):
		return csvFormat
	case tardis:
		return tardisTradesFormat
	}
	return unknownFormat
}
