package journal

import (
	"bytes"
	"fmt"
	"io"

	"exchange/consensus"
)

// appender writes a file sequentially. It keeps the first error, and ignores all writes after it.
type appender struct {
	file File
	at   int64
	err  error
}

func (w *appender) write(b []byte) {
	if w.err == nil {
		_, w.err = w.file.WriteAt(b, w.at)
		w.at += int64(len(b))
	}
}

// copy appends the bytes of f between two offsets. It stops early at the end of f.
func (w *appender) copy(f File, from, to int64) {
	b := make([]byte, 1<<20)
	for from < to && w.err == nil {
		n, err := f.ReadAt(b[:min(int64(len(b)), to-from)], from)
		w.write(b[:n])
		from += int64(n)
		if err == io.EOF {
			return
		}
		if err != nil && w.err == nil {
			w.err = err
		}
	}
}

// closeTwice restores the end of a repaired segment that was closed cleanly. Such a segment ends
// with two records of kindClosed, so that a damaged bit in one of them does not look like a power
// cut. If only one is left, closeTwice writes it again.
func (w *appender) closeTwice() {
	b := make([]byte, 2*recordBytes)
	if w.err != nil || w.at < segmentPage+int64(len(b)) {
		return
	}
	_, w.err = w.file.ReadAt(b, w.at-int64(len(b)))
	if w.err != nil {
		return
	}
	before, last := b[:recordBytes], b[recordBytes:]
	if s, _, ok := parseHeader(last); ok && s.kind == kindClosed && !bytes.Equal(before, last) {
		w.write(last)
	}
}

// fill copies the records that a damaged range of the segment has lost from another replica, and
// returns the position after them.
func (w *appender) fill(g gap, from Source) (at consensus.Position, err error) {
	at = g.after
	for at.Index < g.last && w.err == nil {
		r, err := from.Next()
		if err == io.EOF {
			return at, fmt.Errorf("the other replica has no record %d; ask another one", at.Index+1)
		}
		if err != nil {
			return at, err
		}
		if r.After.Index <= at.Index {
			continue
		}
		s := stored{Record: r, before: at.Chain}
		if !s.follows(at) || !s.chained() {
			return at, fmt.Errorf("the other replica's record %d does not follow record %d here; ask another replica",
				r.After.Index, at.Index)
		}
		w.write(s.appendTo(nil))
		at = r.After
	}
	return at, w.err
}
