package redis

import (
	"bytes"
	"math"
	"strconv"
)

// The syntax of requests, as redis-server reads it. Where this file and the server disagreed about
// where a command begins, a refused command could reach the server, or answers get out of step.

const (
	// maxLine bounds an inline command, and a line with a length, as in redis-server.
	maxLine = 64 << 10
	// maxHead and maxHeadWords bound what is collected of a command before it is passed on.
	maxHead      = maxScript + 1<<10
	maxHeadWords = 1 << 10
	// maxWord is beyond any proto-max-bulk-len.
	maxWord = 1 << 40
)

// head is the beginning of a command.
type head struct {
	words  [][]byte // the first ones; all of an inline command
	count  int      // of all its words; 0: the server ignores it
	size   int      // bytes read
	inline bool
	long   bool // a word that was wanted is beyond the bounds
	// mistake is what makes redis-server answer a protocol error and close the connection.
	mistake []byte
}

// read reads the command that b begins with, for as long as its next word is wanted. false: more
// bytes are needed. The words may point into b.
func (h *head) read(b []byte, wanted func(words [][]byte) bool) bool {
	*h = head{words: h.words[:0]}
	if b[0] != '*' {
		return h.readInline(b)
	}
	count, at, ok := header(b, '*')
	for h.count = max(count, 0); ok && at > 0 && len(h.words) < count && wanted(h.words); {
		size, next, valid := header(b[at:], '$')
		if next == 0 {
			return false
		}
		end := at + next + size + 2
		ok = valid
		if !ok {
			at += next
			break
		}
		h.long = end > maxHead || len(h.words) == maxHeadWords
		if h.long {
			break
		}
		if end > len(b) {
			return false
		}
		h.words, at = append(h.words, b[at+next:end-2]), end
	}
	h.size = at
	if !ok {
		h.mistake = withoutNUL(b[:at])
	}
	return at > 0
}

func (h *head) readInline(b []byte) bool {
	end := bytes.IndexByte(b, '\n')
	if end < 0 {
		if len(b) > maxLine {
			h.mistake = b
		}
		return h.mistake != nil
	}
	words, balanced := splitLine(b[:end])
	h.words, h.count, h.size, h.inline = words, len(words), end+1, true
	if !balanced {
		h.mistake = []byte("\"\r\n")
	}
	return true
}

// withoutNUL keeps redis-server from waiting for the end of a line that it cannot see.
func withoutNUL(b []byte) []byte { return bytes.ReplaceAll(b, []byte{0}, []byte{'?'}) }

// header reads a line like $12. next is the position behind it; 0: it is not complete. Like
// redis-server, it does not look at the byte after the carriage return.
func header(b []byte, kind byte) (n, next int, ok bool) {
	end := bytes.IndexByte(b, '\r')
	if end < 0 && len(b) > maxLine {
		return 0, len(b), false
	}
	if end < 0 || end+2 > len(b) {
		return 0, 0, true
	}
	if b[0] != kind {
		return 0, end + 2, false
	}
	number, ok := integer(b[1:end])
	if kind == '*' {
		return int(max(number, 0)), end + 2, ok && number <= math.MaxInt32
	}
	return int(number), end + 2, ok && number >= 0 && number <= maxWord
}

// integer reads a number without a plus sign or leading zeros.
func integer(b []byte) (int64, bool) {
	if len(b) == 1 && b[0]-'0' <= 9 {
		return int64(b[0] - '0'), true
	}
	digits := bytes.TrimPrefix(b, []byte("-"))
	if len(digits) == 0 || digits[0] < '1' || digits[0] > '9' {
		return 0, false
	}
	n, err := strconv.ParseInt(string(b), 10, 64)
	return n, err == nil
}

// splitLine splits an inline command, or a line of redis.conf, into its words.
func splitLine(line []byte) (words [][]byte, balanced bool) {
	line, _, _ = bytes.Cut(line, []byte{0})
	for {
		line = bytes.TrimLeft(line, spaces)
		if len(line) == 0 {
			return words, true
		}
		end := bytes.IndexAny(line, " \t\r\n\"'")
		if end < 0 {
			end = len(line)
		}
		word := line[:end:end]
		line = line[end:]
		if len(line) > 0 && (line[0] == '"' || line[0] == '\'') {
			word, line, balanced = unquote(word, line[1:], line[0])
			if !balanced {
				return nil, false
			}
		}
		words = append(words, word)
	}
}

const spaces = " \t\n\v\f\r"

var escapes = map[byte]byte{'n': '\n', 'r': '\r', 't': '\t', 'b': '\b', 'a': '\a'}

// unquote appends the text before the closing quote, which has to end its word.
func unquote(word, text []byte, quote byte) (unquoted, rest []byte, ok bool) {
	for len(text) > 0 {
		c, n := text[0], 1
		switch {
		case c == quote:
			return word, text[1:], len(text) == 1 || bytes.ContainsAny(text[1:2], spaces)
		case c != '\\' || len(text) == 1 || quote == '\'' && text[1] != quote:
		default:
			c, n = text[1], 2
			if escaped, is := escapes[c]; is {
				c = escaped
			} else if c == 'x' && len(text) >= 4 {
				if code, err := strconv.ParseUint(string(text[2:4]), 16, 8); err == nil {
					c, n = byte(code), 4
				}
			}
		}
		word, text = append(word, c), text[n:]
	}
	return nil, nil, false
}

// appendUpper appends a name as redis-server compares it: in ASCII, and up to a NUL.
func appendUpper(dst, name []byte) []byte {
	for _, c := range name {
		if c == 0 {
			break
		}
		if 'a' <= c && c <= 'z' {
			c -= 'a' - 'A'
		}
		dst = append(dst, c)
	}
	return dst
}

func upper(name []byte) string { return string(appendUpper(nil, name)) }

func texts(words [][]byte) []string {
	all := make([]string, len(words))
	for i, w := range words {
		all[i] = string(w)
	}
	return all
}
