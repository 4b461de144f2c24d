package journal

import (
	"fmt"
	"io"

	"exchange/consensus"
)

// A segment file can exist outside its journal, as a hard link or as a copy of some of its records.
// Such a file needs no other segment, and may have any name.

// ReadSegment returns a reader for one segment file. It reads the records from index after+1 to
// index last. If one of them is missing, the error is a *Damage.
func ReadSegment(name string, o Options, after, last uint64) (*Reader, error) {
	f := &files{disk: o.withDefaults().Disk, oldest: &segment{name: name}, newestExtent: &extent{until: last, moreMayFollow: true}}
	file, err := f.disk.Open(name)
	if err != nil {
		return nil, err
	}
	f.oldest.header, err = readHeader(file, 0)
	file.Close()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	f.position.Index = last
	return f.read(after)
}

// SegmentWriter writes one segment file, without zeros after its records.
type SegmentWriter struct {
	w   io.Writer
	end consensus.Position
	buf []byte
}

// NewSegmentWriter writes the header of a segment whose first record follows the position start.
func NewSegmentWriter(w io.Writer, start consensus.Position) (*SegmentWriter, error) {
	h := header{place: place{sequence: 1, session: 1, start: start}}
	_, err := w.Write(h.page())
	return &SegmentWriter{w: w, end: start}, err
}

// Append writes a record. It returns an error if the record does not follow the previous one.
func (w *SegmentWriter) Append(r Record) error {
	s := stored{Record: r, before: w.end.Chain}
	if !s.follows(w.end) || !s.chained() {
		return fmt.Errorf("record %d does not follow record %d, or its chain is not that of its payload",
			r.After.Index, w.end.Index)
	}
	w.buf = s.appendTo(w.buf[:0])
	w.end = r.After
	_, err := w.w.Write(w.buf)
	return err
}
