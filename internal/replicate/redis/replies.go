package redis

import (
	"bytes"
	"strconv"
)

// replies finds where answers end, in RESP2 and RESP3, in pieces as they come.
type replies struct {
	values int // of the present answer that are still to come; 0: an answer begins
	skip   int // bytes of the present value that are still to come

	kind   byte // the first byte of the present answer, or of the one that has just ended
	pushed bool // there was a message that answers no command
}

// push is the kind of such a message. Any RESP3 connection may get one, even inside an answer:
// another connection can redirect its invalidations there.
const push = '>'

// between tells whether no answer has begun.
func (r *replies) between() bool { return r.values == 0 && r.skip == 0 }

// next returns how much of b belongs to the present answer, and whether it ends there. 0: a line is
// not complete.
func (r *replies) next(b []byte) (n int, ended bool) {
	for {
		if r.skip > 0 {
			k := min(r.skip, len(b)-n)
			n, r.skip = n+k, r.skip-k
			if r.skip > 0 {
				return n, false
			}
			if r.values == 0 {
				return n, true
			}
		}
		end := bytes.IndexByte(b[n:], '\n')
		if end < 0 {
			return n, false
		}
		line := bytes.TrimSuffix(b[n:n+end], []byte("\r"))
		n += end + 1
		kind := b[n-end-1]
		r.pushed = r.pushed || kind == push
		if r.values == 0 {
			r.kind = kind
		} else if kind != push {
			r.values--
		}
		if len(line) > 0 {
			r.value(kind, line[1:])
		}
		if r.between() {
			return n, true
		}
	}
}

// value reads the beginning of a value.
func (r *replies) value(kind byte, rest []byte) {
	size := 0
	switch kind {
	case '$', '=', '!', '*', '~', '>', '%', '|':
		size, _ = strconv.Atoi(string(rest))
		if size < 0 {
			return // nil
		}
	}
	switch kind {
	case '$', '=', '!':
		r.skip = size + 2
	case '*', '~', '>':
		r.values += size
	case '%':
		r.values += 2 * size
	case '|': // an attribute, followed by what it belongs to
		r.values += 2*size + 1
	}
}
