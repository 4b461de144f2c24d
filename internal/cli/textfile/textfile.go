// Package textfile reads text files in the encodings that editors write: with a byte-order mark, in
// UTF-16 or UTF-32, with the line ends of Windows or of old Macs. The result is UTF-8 with line
// feeds, so that line numbers are those of an editor. The package also has Duration, for times in
// such files, and Printable, for showing the text of others on a terminal.
//
//	text, err := textfile.Read("replica.toml")
//	lines := bufio.NewScanner(textfile.NewReader(os.Stdin))
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unicode/utf8"
)

// MaxSize bounds a file that is read as a whole: a configuration of 4,000 sessions has 2 MB.
const MaxSize = 64 << 20

// Read reads a whole file. Its errors name the file.
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory; name the file in it", path)
	}
	text, err := io.ReadAll(io.LimitReader(f, MaxSize+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxSize {
		return nil, fmt.Errorf("%s: more than %d MB; is it the right file?", path, MaxSize>>20)
	}
	if text, err = Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode gives the text as UTF-8 with line feeds. Text in another encoding without a mark, like
// Windows-1252, is an error: the same bytes mean other letters in each of them.
func Decode(text []byte) ([]byte, error) {
	decoded, err := io.ReadAll(NewReader(bytes.NewReader(text)))
	if err != nil {
		return nil, err
	}
	if utf8.Valid(decoded) {
		return decoded, nil
	}
	for at := 0; ; {
		r, size := utf8.DecodeRune(decoded[at:])
		if r == utf8.RuneError && size == 1 {
			return nil, fmt.Errorf("line %d: byte %#x is not UTF-8; save the file with the encoding UTF-8", 1+bytes.Count(decoded[:at], []byte{'\n'}), decoded[at])
		}
		at += size
	}
}
