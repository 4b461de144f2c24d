package journal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"exchange/consensus"
)

// Read and Reader.Next return these errors.
var (
	// ErrPruned means that the requested records are older than the journal's first record.
	ErrPruned = errors.New("the journal does not have these records any more")
	// ErrCut means that Truncate or Begin has dropped records since the reader was created.
	ErrCut = errors.New("the journal was cut while it was read; begin again")
)

// Reader reads stored records in order. Only one goroutine may use it.
type Reader struct {
	f       *files
	cuts    uint64
	segment *segment
	cursor  *cursor
	after   consensus.Position // position after the last record that was read
	offsets *offsets
	noted   int64 // file offset that was last passed to offsets.note
	ring    int   // how many of the records in files.tail, which come from shared memory, have been read
}

// Read returns a reader of the records after the index.
func (j *Journal) Read(after uint64) (*Reader, error) { return j.read(after) }

func (f *files) read(after uint64) (*Reader, error) {
	f.mu.Lock()
	s, cuts := f.oldest, f.cuts
	first := s.start.Index
	for next := s.next.Load(); next != nil && next.start.Index <= after; next = s.next.Load() {
		s = next
	}
	f.mu.Unlock()
	if after < first {
		return nil, fmt.Errorf("read the records after %d: the journal begins after %d: %w", after, first, ErrPruned)
	}
	r := &Reader{f: f, cuts: cuts}
	if err := r.open(s); err != nil {
		return nil, err
	}
	if o, ok := r.offsets.before(after); ok {
		r.after, r.cursor.at, r.noted = o.after, o.at, o.at
	}
	for r.after.Index < after {
		if _, err := r.Next(); err != nil {
			r.Close()
			if err == io.EOF {
				err = fmt.Errorf("read the records after %d: the last one stored is %d", after, f.Last().Index)
			}
			return nil, err
		}
	}
	return r, nil
}

func (r *Reader) open(s *segment) error {
	f, offsets, err := s.open(r.f.disk)
	if errors.Is(err, fs.ErrNotExist) && s.start.Index < r.f.First().Index {
		err = ErrPruned
	}
	if err != nil {
		return fmt.Errorf("read the journal: %w", err)
	}
	r.Close()
	r.segment = s
	r.cursor = newCursor(f)
	r.after = s.start
	r.offsets, r.noted = offsets, r.cursor.at
	return nil
}

// Position returns the position after the last record that the reader has returned or skipped.
func (r *Reader) Position() consensus.Position { return r.after }

// Next returns the next record. Its payload is valid until the next call. Next returns io.EOF after
// the last stored record, and later calls return the records that were stored since.
func (r *Reader) Next() (Record, error) {
	for again := false; ; {
		r.f.mu.Lock()
		cut, stored := r.cuts != r.f.cuts, r.f.position.Index
		r.f.mu.Unlock()
		if cut {
			return Record{}, ErrCut
		}
		if r.after.Index >= stored {
			return r.fromRing()
		}
		if next := r.segment.next.Load(); next != nil && next.start.Index == r.after.Index {
			if err := r.open(next); err != nil {
				return Record{}, err
			}
			continue
		}
		s, err := r.cursor.next(r.after)
		if err != nil {
			if !again { // the buffer may have been filled before the record was written
				again = true
				r.cursor.forget()
				continue
			}
			return Record{}, r.damage(err)
		}
		again = false
		r.after = s.After
		if r.cursor.at >= r.noted+offsetEvery {
			r.noted = r.cursor.at
			r.offsets.note(offset{r.after, r.cursor.at})
		}
		if s.kind == kindEntry {
			return s.Record, nil
		}
	}
}

// damage turns a failed read into the error for the caller. For an invalid record, it scans the
// segment and returns a *Damage that says which records are affected.
func (r *Reader) damage(why error) error {
	if !isContent(why) {
		return fmt.Errorf("read %s at byte %d: %w", r.segment.name, r.cursor.at, why)
	}
	all, err := r.f.check(r.segment, r.f.disk)
	if err != nil {
		return err
	}
	for _, d := range all {
		if d.First == r.after.Index+1 {
			return d
		}
	}
	return fmt.Errorf("read %s at byte %d: %w; the journal was changed meanwhile, read it again",
		r.segment.name, r.cursor.at, why)
}

// fromRing returns the next of the unsynced records that a View has copied from the journal's ring
// buffer in shared memory. It returns io.EOF if there is none.
func (r *Reader) fromRing() (Record, error) {
	for _, next := range r.f.tail[min(r.ring, len(r.f.tail)):] {
		r.ring++
		if next.After.Index > r.after.Index {
			r.after = next.After
			return next, nil
		}
	}
	return Record{}, io.EOF
}

// Close closes the reader's file.
func (r *Reader) Close() error {
	if r.cursor == nil {
		return nil
	}
	c := r.cursor
	r.cursor = nil
	return c.file.Close()
}
