package reports

import (
	"sync/atomic"

	"exchange/book"
)

// Reader reads one generation of a session's reports. When the sequence numbers begin again, the
// store hands that generation over to it, so a connection can send the rest however far behind it
// is. The memory is free when the Reader is.
type Reader struct {
	store      *Store
	session    uint16
	generation uint64
	ended      atomic.Pointer[sessionReports] // nil: the generation goes on
}

// NewReader makes a Reader of a session's present generation. Only the session's newest Reader is
// handed the generation.
func (s *Store) NewReader(session uint16) *Reader {
	reader := &Reader{store: s, session: session}
	_, reader.generation = s.Last(session)
	s.readers[Place(session)].Store(reader)
	return reader
}

// handOver gives the generation that ends now to its Reader. The writer's.
func (s *Store) handOver(session uint16, r *sessionReports) {
	d := *r.state.Load()
	if reader := s.readers[Place(session)].Swap(nil); reader != nil && reader.generation == d.generation {
		ended := new(sessionReports)
		d.ended = nil
		ended.state.Store(&d)
		ended.last.Store(r.last.Load())
		reader.ended.Store(ended)
	}
}

// Read is Store.Read, and ReadAvailable is Store.ReadAvailable, within the Reader's generation.
func (r *Reader) Read(from uint64, dst []book.Event) (n int, first uint64) {
	return r.within(func(of source) (int, uint64) { return of.read(from, dst) })
}

func (r *Reader) ReadAvailable(from uint64, dst []book.Event) (n int, first uint64) {
	return r.within(func(of source) (int, uint64) { return r.store.readAvailable(of, from, dst) })
}

// within calls read with the generation, and again if that was handed over meanwhile.
func (r *Reader) within(read func(source) (int, uint64)) (n int, first uint64) {
	if present := r.store.session(r.session); present != nil && r.ended.Load() == nil {
		n, first = read(source{r.session, present, r.generation})
	}
	if ended := r.ended.Load(); ended != nil {
		return read(source{r.session, ended, r.generation})
	}
	return n, first
}

// read is Store.Read for one generation.
func (s source) read(from uint64, dst []book.Event) (n int, first uint64) {
	s.reports.readers.Add(1)
	defer s.reports.readers.Add(-1)
	if d, last := s.reports.now(); d.generation == s.generation {
		return d.read(last, from, dst)
	}
	return 0, 0
}
