package memcached

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// Whatever a client sends, a session proposes only commands that memcached can execute, and answers
// with whole lines. How the input is cut into packets does not matter.
func FuzzRequests(f *testing.F) {
	for _, seed := range []string{
		"set a 1 2 3 noreply\r\nabc\r\nget a b\r\ngats 5 a\n", "cas a 0 -1 1 7\r\n1\r\nincr a 1\r\ndecr a +2\r\n",
		"set a\x00b 0 0 1\r\nv\r\n", "append a\u3000b 0 0 1\r\nxyz\r\n", "delete a 0 noreply\r\ntouch a 4294967296\r\n",
		"ms a 1 MA C5 T1 F2 c k Ox q\r\nx\r\nmg a t T5 v s f\r\nmd a C1 q\r\nma a N0 J5 D2 MD t v\r\nmn\r\n",
		"ms AAr/ 1 b k\r\nx\r\nmg \r b\r\nmd YSBi b k\r\n",
		"ms a 2147483645\r\n", "flush_all 0 noreply\r\nverbosity 1\r\nstats items\r\nversion\r\nGET / HTTP/1.1\r\n",
	} {
		f.Add(seed, "10")
	}
	f.Fuzz(func(t *testing.T, input, value string) {
		whole := bufio.NewReaderSize(strings.NewReader(input), maxLine)
		cut := bufio.NewReaderSize(iotest.OneByteReader(strings.NewReader(input)), maxLine)
		for {
			r, err := readRequest(whole)
			other, otherErr := readRequest(cut)
			if err != otherErr || r.action != other.action || r.line != other.line || r.change.key != other.change.key {
				t.Fatalf("%+v, %v; byte by byte: %+v, %v", r, err, other, otherErr)
			}
			if err != nil {
				return
			}
			checkRequest(t, &r, value)
		}
	})
}

func checkRequest(t *testing.T, r *request, value string) {
	if strings.ContainsAny(r.line+r.keys, "\n\x00") || r.action == actionAnswer && r.line == "" {
		t.Fatalf("%+v", r)
	}
	if r.action != actionChange && r.action != actionMeta && r.action != actionEvict {
		return
	}
	if !validKey(r.change.key) {
		t.Fatalf("key %q", r.change.key)
	}
	for _, old := range []present{{}, {item: item{key: r.change.key, value: []byte(value)}, there: true, id: 5, size: len(value)}} {
		done := r.change.resolve(&old, 1_800_000_000)
		if done.outcome == stored && !validCommand(done.item.appendTo(nil, kindSet)) {
			t.Fatalf("%+v proposes %+v", r, done.item)
		}
		if answer := classicAnswer(r.change.mode, &done) + string(appendMetaFlags(nil, r, &done)); strings.Contains(answer, "\n") {
			t.Fatalf("%+v is answered %q", r, answer)
		}
	}
}

func TestLongLines(t *testing.T) {
	keys := strings.Repeat("key ", maxLine)
	in := bufio.NewReaderSize(io.MultiReader(
		strings.NewReader("gets "+keys+"\r\nget "), strings.NewReader(strings.Repeat("k ", maxRetrievalLine/2)),
		strings.NewReader("\r\nmn\r\nset "+keys+"\r\n"),
	), maxLine)
	if r, err := readRequest(in); err != nil || r.keys != keys {
		t.Fatalf("many keys: %d bytes, %v", len(r.keys), err)
	}
	for _, want := range []string{lineTooLong, "MN"} {
		if r, err := readRequest(in); err != nil || r.line != want {
			t.Fatalf("%q, %v; want %q", r.line, err, want)
		}
	}
	if _, err := readRequest(in); err != errLongLine {
		t.Errorf("a long line that is no retrieval: %v", err)
	}
}
