package reports

import (
	"sync/atomic"

	"exchange/book"
)

// A Reader reads one generation of a session's reports. When the sequence numbers are reset, the
// store hands the old reports over to the Reader, so that even a slow connection can send the rest
// of them. Their memory is freed with the Reader.
type Reader struct {
	store      *Store
	session    uint16
	generation uint64
	// ended has the generation's reports after the store has handed them over, and is nil until
	// then.
	ended atomic.Pointer[sessionReports]
}

// NewReader returns a Reader for the session's current generation of reports. At a reset, only the
// session's newest Reader keeps access to the old reports.
func (s *Store) NewReader(session uint16) *Reader {
	reader := &Reader{store: s, session: session}
	_, reader.generation = s.Last(session)
	s.readers[Place(session)].Store(reader)
	return reader
}

// handOver passes a session's reports to its Reader just before the sequence numbers are reset.
// Only the store's writer may call it.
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

// Read works like Store.Read, but reads only the Reader's generation.
func (r *Reader) Read(from uint64, dst []book.Event) (n int, first uint64) {
	return r.within(func(of source) (int, uint64) {
		of.reports.wanted.Store(from)
		return of.read(from, dst)
	})
}

// PollAvailable works like Store.PollAvailable, but reads only the Reader's generation.
func (r *Reader) PollAvailable(from uint64, dst []book.Event) (n int, first uint64) {
	return r.within(func(of source) (int, uint64) { return r.store.readAvailable(of, from, dst, r.store.archive.Poll) })
}

// within calls read with the reports of the Reader's generation. If a reset hands those reports
// over meanwhile, it repeats the call.
func (r *Reader) within(read func(source) (int, uint64)) (n int, first uint64) {
	if present := r.store.session(r.session); present != nil && r.ended.Load() == nil {
		n, first = read(source{r.session, present, r.generation})
	}
	if ended := r.ended.Load(); ended != nil {
		return read(source{r.session, ended, r.generation})
	}
	return n, first
}

// read works like Store.Read, but returns no reports if the source's generation has ended.
func (s source) read(from uint64, dst []book.Event) (n int, first uint64) {
	s.reports.readers.Add(1)
	defer s.reports.readers.Add(-1)
	if d, last := s.reports.now(); d.generation == s.generation {
		return d.read(last, from, dst)
	}
	return 0, 0
}
