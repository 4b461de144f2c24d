package reports

import "exchange/book"

// An event is packed once, when its log entry is applied, and stays in the same memory until it is
// dropped:
//
//  1. Pack adds the event to its session's open chunk, where no reader looks yet.
//  2. Show, called when the entry is released, raises the session's last sequence number. For the
//     first report of a chunk, it also adds that chunk to the session's directory.
//  3. A chunk that leaves the directory goes to the pool, and is then filled again.

// Packed refers to a packed event. It is valid until it has been passed to Show.
type Packed struct {
	chunk *chunk
	// The event is the chunk's report number place, and begins at the offset start of its data.
	place, start uint32
}

// Unpack decodes the event.
func (p Packed) Unpack(e *book.Event) { p.chunk.unpackAt(p.start, e) }

// Pack stores an event without showing it to readers. The results must be passed to Show in the
// same order. An event without an outbound sequence number is kept only until then.
func (s *Store) Pack(e *book.Event) Packed {
	if e.OutSeq == 0 {
		return s.packUnnumbered(e)
	}
	open := &s.open[Place(e.Session)]
	switch c := *open; {
	case c == nil || e.OutSeq != c.first+c.count:
		if s.session(e.Session) == nil {
			s.grow(e.Session)
		}
		*open = newChunk(0) // most sessions are quiet, and need only a small chunk
	case c.count == chunkLen:
		*open = s.emptyChunk(c.used)
	}
	return (*open).add(e)
}

func (s *Store) packUnnumbered(e *book.Event) Packed {
	if s.unnumbered == nil {
		s.unnumbered = s.emptyChunk(0)
	}
	p := s.unnumbered.add(e)
	if p.place == chunkLen-1 {
		s.unnumbered = nil // Show recycles the chunk
	}
	return p
}

// Show lets readers see a packed report, and returns its session. It returns false for an event
// without an outbound sequence number.
func (s *Store) Show(p Packed) (session uint16, isReport bool) {
	c := p.chunk
	if c.first == 0 {
		if p.place == chunkLen-1 {
			s.recycle(c)
		}
		return 0, false
	}
	r := s.session(c.session)
	if p.place == 0 {
		s.extend(r, c)
	}
	if r.appended == 0 {
		s.pending = append(s.pending, r)
	}
	r.appended = c.first + uint64(p.place)
	if !s.batch {
		s.Publish()
	}
	return c.session, true
}

// Append packs and shows a report. A session's sequence numbers must be consecutive, except that
// the number 1 resets them.
func (s *Store) Append(e *book.Event) { s.Show(s.Pack(e)) }

// extend adds a chunk to a session's directory, and drops the chunks that are no longer needed.
func (s *Store) extend(r *sessionReports, c *chunk) {
	d := r.state.Load()
	if c.first != d.first+uint64(len(d.chunks))*chunkLen {
		s.Publish()
		s.reset(c.session, r, c.first,
			&directory{generation: d.generation, first: d.first, chunks: d.chunks, last: r.last.Load()})
		d = r.state.Load()
	}
	s.noteChunk(r, c)
	n := d.extended(s.chunksToKeep(r), s.share(r), c)
	if n.first > r.last.Load()+1 {
		// Readers must be able to see a report before it is dropped.
		s.Publish()
	}
	r.state.Store(n)
	for _, old := range d.chunks[:(n.first-d.first)/chunkLen] {
		if old.first > r.shared && len(r.dropped) < recentChunks {
			r.dropped = append(r.dropped, old)
		}
	}
	// A reader increments r.readers before it loads the directory, so at a count of zero no reader
	// can refer to a dropped chunk.
	if len(r.dropped) > 0 && r.readers.Load() == 0 {
		s.recycle(r.dropped...)
		clear(r.dropped)
		r.dropped = r.dropped[:0]
	}
}

// poolChunks limits the unused chunks that wait for reuse. They take about 20 MB.
const poolChunks = 1024

func (s *Store) recycle(unused ...*chunk) {
	s.pool = append(s.pool, unused[:min(len(unused), poolChunks-len(s.pool))]...)
}

// emptyChunk returns a chunk from the pool, or a new one with room for the given number of bytes.
func (s *Store) emptyChunk(bytes uint32) *chunk {
	n := len(s.pool)
	if n == 0 {
		return newChunk(bytes)
	}
	c := s.pool[n-1]
	s.pool[n-1], s.pool = nil, s.pool[:n-1]
	c.count = 0
	return c
}

// forgetHidden discards the reports that were packed and not shown, so that Pack continues after
// the session's last visible report.
func (s *Store) forgetHidden(session uint16) {
	r, open := s.session(session), &s.open[Place(session)]
	*open = nil
	if chunks := r.state.Load().chunks; len(chunks) > 0 {
		c := chunks[len(chunks)-1]
		if shown := r.last.Load() + 1 - c.first; shown < c.count {
			c.count, c.used = shown, c.starts[shown]
		}
		*open = c
	}
}
