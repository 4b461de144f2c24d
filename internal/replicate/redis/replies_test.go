package redis

import (
	"strings"
	"testing"
)

// Answers end at the same place however the network cuts them.
func TestReplies(t *testing.T) {
	for _, answer := range []string{
		"+OK\r\n", "-ERR no\r\n", ":12\r\n", "$5\r\nhello\r\n", "$0\r\n\r\n", "$-1\r\n", "*-1\r\n", "*0\r\n", "_\r\n", "#t\r\n", ",1.5\r\n",
		"*2\r\n$1\r\na\r\n:1\r\n", "*2\r\n*2\r\n:1\r\n$2\r\n\r\n\r\n+x\r\n", "%1\r\n+a\r\n*1\r\n:1\r\n", "|1\r\n+ttl\r\n:1\r\n$1\r\na\r\n",
		"=7\r\ntxt:abc\r\n", "~2\r\n:1\r\n:2\r\n", "$300\r\n" + strings.Repeat("\n", 300) + "\r\n",
	} {
		text := answer + "+next\r\n"
		for piece := 1; piece <= len(text); piece++ {
			var r replies
			at, ended := 0, false
			for come := piece; !ended; come = min(come+piece, len(text)) {
				n := 0
				n, ended = r.next([]byte(text[at:come]))
				at += n
				if !ended && come == len(text) {
					break
				}
			}
			if !ended || at != len(answer) {
				t.Fatalf("%q in pieces of %d ends at %d (%v)", answer, piece, at, ended)
			}
		}
	}
}

func TestOffsetOfRole(t *testing.T) {
	for _, c := range []struct {
		answer string
		offset uint64
		known  bool
	}{
		{"*3\r\n$6\r\nmaster\r\n:3129659\r\n*0\r\n", 3129659, true},
		{"-NOAUTH Authentication required.\r\n", 0, false},
		{"+QUEUED\r\n", 0, false},
		{"*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:1\r\n$9\r\nconnected\r\n:1\r\n", 0, false},
	} {
		if offset, known := roleOffset([]byte(c.answer)); offset != c.offset || known != c.known {
			t.Errorf("%q: %d, %v", c.answer, offset, known)
		}
	}
}
