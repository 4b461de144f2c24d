package journal

import (
	"bytes"
	"fmt"

	"exchange/consensus"
	"exchange/internal/planted"
)

// scan is what reading a segment from its start to its end finds.
type scan struct {
	end    consensus.Position // behind the last record that counts
	at     int64              // and where it ends in the file
	closed bool               // the journal was closed there
	synced uint64             // index up to which the records prove that everything was synced
	gaps   []gap
}

// gap is a place in a segment without the records that should be there.
type gap struct {
	after    consensus.Position // before the first missing record
	last     uint64             // the last missing one; after.Index: none is missing
	from, to int64              // bytes that are no records
	err      error              // what was found there
}

// toEnd is the end of a gap behind which nothing counts.
const toEnd = 1<<63 - 1

// missing tells whether the gap has no record that should be there. Otherwise only a mark, or what
// stands behind the last record, is damaged.
func (g *gap) missing() bool { return g.last > g.after.Index }

// extent says how much of a segment counts.
type extent struct {
	until uint64 // index up to which it has all records, synced; noLimit: unknown, it is the newest
	open  bool   // more may stand behind them
}

const noLimit = 1<<64 - 1

// scan reads the segment.
func (s *segment) scan(disk Disk, e extent) (scan, error) {
	f, err := disk.Open(s.name)
	if err != nil {
		return scan{}, err
	}
	defer f.Close()
	found, err := scanAll(f, s, e.until, nil)
	if err != nil {
		return found, fmt.Errorf("read %s at byte %d: %w", s.name, found.at, err)
	}
	if e.until == noLimit {
		found.cutTornEnd()
	} else if found.end.Index < e.until {
		found.gaps = append(found.gaps, gap{after: found.end, last: e.until, from: found.at, to: toEnd, err: errNoRecord})
		return found, nil
	}
	if !e.open && (e.until != noLimit || found.closed) {
		err = found.nothingBehind(f)
	}
	return found, err
}

// cutTornEnd decides what a gap in the newest segment is. If records are missing there and nothing
// proves that they were synced, they were being written when the power failed: the journal ends
// before them. Everything else is damage.
func (s *scan) cutTornEnd() {
	if planted.Bug("torn end not cut off") {
		return
	}
	if planted.Bug("damage taken for a torn end") {
		s.synced = 0
	}
	for i := range s.gaps {
		if g := &s.gaps[i]; g.missing() && g.last > s.synced {
			s.end, s.at, s.closed, s.gaps = g.after, g.from, false, s.gaps[:i]
			if g.after.Index < s.synced {
				g.last, g.to, s.gaps = s.synced, toEnd, s.gaps[:i+1]
			}
			return
		}
	}
}

// nothingBehind checks that the rest of the file was never written.
func (s *scan) nothingBehind(f File) error {
	c := newCursor(f)
	for at := s.at; ; {
		b, err := c.window(at, min(c.size, len(zeros)))
		if planted.Bug("check reads more than it has zeros") {
			b, err = c.window(at, c.size)
		}
		if err != nil || len(b) == 0 {
			return err
		}
		if !bytes.Equal(b, zeros[:len(b)]) {
			s.gaps = append(s.gaps, gap{after: s.end, last: s.end.Index, from: s.at, to: toEnd, err: errBehind})
			return nil
		}
		at += int64(len(b))
	}
}

// ended says how the use of the journal ended whose newest segment this is.
func (s *scan) ended(e extent) End {
	switch {
	case e.until != noLimit:
		return EndKilled
	case s.closed:
		return EndClosed
	}
	return EndLost
}

// scanAll reads the records up to an index and the marks behind it, across gaps. What stands behind
// the last whole record is no gap. each, if not nil, gets every entry; false ends the scan.
func scanAll(f File, s *segment, until uint64, each func(Record) bool) (scan, error) {
	found := scan{end: s.start, at: segmentPage, synced: s.start.Index}
	c := newCursor(f)
	for {
		r, err := c.next(found.end)
		if err != nil && isContent(err) { // it may have been read while it was written
			c.forget()
			r, err = c.next(found.end)
		}
		if err == nil && r.After.Index > until {
			return found, nil
		}
		if err != nil {
			if !isContent(err) {
				return found, err
			}
			if found.end.Index >= until {
				return found, nil
			}
			g := gap{after: found.end, from: c.at, err: err}
			var ok bool
			if r, ok, err = c.find(c.at+1, found.end, until); err != nil || !ok {
				return found, err
			}
			g.to, g.last = c.at, r.After.Index
			if r.kind == kindEntry {
				g.last--
			}
			found.gaps = append(found.gaps, g)
			c.at += int64(r.size())
		}
		found.end, found.at, found.closed = r.After, c.at, r.kind == kindClosed
		found.synced = max(found.synced, r.synced())
		if each != nil && r.kind == kindEntry && !each(r.Record) {
			return found, nil
		}
	}
}
