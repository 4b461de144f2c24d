package memcached

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// backend is a connection to this replica's server that only reads. After an error it is out of
// step, and must be closed. All keys that it is given are valid.
type backend struct {
	conn  io.Writer
	in    *bufio.Reader
	clock *serverClock
}

func newBackend(conn io.ReadWriter, clock *serverClock) *backend {
	return &backend{conn, bufio.NewReaderSize(conn, maxLine), clock}
}

// present is the item that the server has, if there is one.
type present struct {
	item
	there bool
	id    uint64
	ttl   int64 // seconds, or never
	size  int   // of the value, also if that was not read
}

// canCount tells whether memcached would look for a number in the value.
func (p *present) canCount() bool {
	return p.size > 0 && itemSize(p.key, p.flags, p.size) <= maxCounter
}

func unexpected(answer string) error { return fmt.Errorf("unexpected answer of memcached: %q", answer) }

// ask appends the answer to a command. The answer to mn marks its end, whatever lines it has.
func (b *backend) ask(dst []byte, command string) ([]byte, error) {
	if _, err := io.WriteString(b.conn, command+"\r\nmn\r\n"); err != nil {
		return dst, err
	}
	for {
		line, err := b.in.ReadSlice('\n')
		if err != nil || string(line) == "MN\r\n" {
			return dst, err
		}
		dst = append(dst, line...)
	}
}

// read reads an item without its expiry. With bump, that counts as a use, which delays eviction.
func (b *backend) read(key string, withValue, bump bool) (present, error) {
	if _, err := b.conn.Write(appendRead(nil, key, withValue, bump)); err != nil {
		return present{}, err
	}
	return b.receive(key)
}

func appendRead(dst []byte, key string, withValue, bump bool) []byte {
	dst = append(append(append(dst, "mg "...), metaKey(key)...), " f t c s"...)
	if withValue {
		dst = append(dst, " v"...)
	}
	if !bump {
		dst = append(dst, " u"...)
	}
	return append(dst, "\r\n"...)
}

// receive reads the answer to a request of appendRead.
func (b *backend) receive(key string) (p present, err error) {
	line, words, err := b.readWords()
	if err != nil || words[0] == "EN" {
		return p, err
	}
	if len(words) < 5 || words[0] != "VA" && words[0] != "HD" && words[0] != "OK" { // OK: before 1.6.10
		return p, unexpected(line)
	}
	var numbers [4]uint64
	for i, word := range words[len(words)-len(numbers):] {
		digits, ok := strings.CutPrefix(word, "ftcs"[i:i+1])
		if word == "t-1" {
			p.ttl = never
		} else {
			numbers[i], err = strconv.ParseUint(digits, 10, 64)
			if err != nil || !ok {
				return p, unexpected(line)
			}
		}
	}
	if p.ttl != never {
		p.ttl = int64(max(int32(numbers[1]), 0)) // it wraps if the item expires during the answer
	}
	p.key, p.flags, p.id, p.there = key, uint32(numbers[0]), numbers[2], true
	p.size = int(numbers[3])
	if words[0] == "VA" {
		p.value, err = b.readBlock(nil, numbers[3])
	}
	return p, err
}

// gets reads the items of some keys, each of which follows a space. An item is valid during the
// call of each.
func (b *backend) gets(keys []byte, each func(*present) error) error {
	if _, err := b.conn.Write(slices.Concat([]byte("gets"), keys, []byte("\r\n"))); err != nil {
		return err
	}
	var p present
	for {
		line, words, err := b.readWords()
		if err != nil || line == "END" {
			return err
		}
		if len(words) != 5 || words[0] != "VALUE" {
			return unexpected(line)
		}
		var numbers [3]uint64
		for i, word := range words[2:] {
			numbers[i], err = strconv.ParseUint(word, 10, 64)
			if err != nil {
				return unexpected(line)
			}
		}
		p.key, p.flags, p.id = words[1], uint32(numbers[0]), numbers[2]
		p.value, err = b.readBlock(p.value, numbers[1])
		if err != nil {
			return err
		}
		if err := each(&p); err != nil {
			return err
		}
	}
}

// readWords reads a line. Without an error it has at least one word, which may be empty.
func (b *backend) readWords() (line string, words []string, err error) {
	raw, err := b.in.ReadSlice('\n')
	line = strings.TrimSuffix(strings.TrimSuffix(string(raw), "\n"), "\r")
	return line, strings.Split(line, " "), err
}

// readBlock reads a data block, into the buffer if that is large enough.
func (b *backend) readBlock(buffer []byte, size uint64) ([]byte, error) {
	if size > maxItem {
		return nil, unexpected(fmt.Sprintf("a value of %d bytes", size))
	}
	buffer = slices.Grow(buffer[:0], int(size)+2)[:size+2]
	_, err := io.ReadFull(b.in, buffer)
	return buffer[:size], err
}
