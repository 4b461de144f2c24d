// Package textfile reads text files as editors write them: in UTF-8, or in UTF-16 with a byte-order
// mark, and with the line ends of any system. The result is UTF-8 with line feeds, so that line
// numbers are those of an editor. The package also has DecodeTOML and Duration, for such files, and
// Printable and Shortened, for showing the text of others.
//
//	text, err := textfile.Read("replica.toml")
//	lines := bufio.NewScanner(textfile.NewReader(os.Stdin))
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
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

// Decode returns a whole text as NewReader reads it.
func Decode(text []byte) ([]byte, error) { return io.ReadAll(NewReader(bytes.NewReader(text))) }
