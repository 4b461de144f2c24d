// Package reports keeps the messages to sessions: the events of the state machine that have an
// outbound number. Live sending and resending read the same store, and a replica that comes back
// takes it over from another one (transfer.go). Older reports are on disk (archived.go). The log
// of the day's trades is kept like a session (trades.go).
package reports

import (
	"sync/atomic"

	"exchange/book"
	"exchange/internal/store/archive"
)

// Store keeps, on every replica, the events that are messages to sessions, by session and outbound
// number. Live sending and resending read the same store: a connection's writer follows it with a
// cursor, so a slow reader holds nothing up and a new leader has all that was ever sent. One writer
// (the loop), any number of readers, no locks.
type Store struct {
	sessions atomic.Pointer[[]*sessionReports]       // by Place
	keep     int                                     // chunks per session
	archive  *archive.Archive                        // nil: there is none
	readers  [MaxSessions + 1]atomic.Pointer[Reader] // by Place

	// The writer's, in a batch: the sessions with reports that are not published yet.
	_       [64]byte // readers keep their cache line
	batch   bool
	pending []*sessionReports
}

// MaxSessions bounds session numbers; the state machine refuses more.
const MaxSessions = 1 << 12

// Place is where lists of all sessions have one: first book.TradeLog, then the sessions from 0 on.
// SessionAt is the inverse.
func Place(session uint16) int   { return int(session + 1) }
func SessionAt(place int) uint16 { return uint16(place - 1) }

type sessionReports struct {
	state atomic.Pointer[directory]
	// Last is the highest number stored; everything in the directory up to it can be read.
	last atomic.Uint64
	// readers is how many are in read now.
	readers atomic.Int32
	saved   atomic.Pointer[savedUntil]

	// The writer's: chunks that are out of the directory and may be filled again once nobody reads;
	// and up to which number chunks were given to others, and may not be.
	spare  [spareChunks]*chunk
	spares int
	free   int // of the spares: nobody read after they were dropped
	shared uint64
	// appended is the number of the last report while the session is in Store.pending, else 0.
	appended uint64
	// carried is how many chunks the session may have beyond Store.keep: see noteChunk.
	carried int
}

// noteChunk is called before a chunk is added for a report. The Logon after a reset is followed by
// all undelivered reports in one entry, before any connection can read. Those reports must not push
// the Logon or each other out, so they get chunks of their own, and the book bounds their number.
// Once the session's memory is full, it gives one such chunk back for each new one.
func (s *Store) noteChunk(r *sessionReports, first *book.Event) {
	switch {
	case first.Kind == book.CarriedOver:
		r.carried++
	case r.carried > 0 && len(r.state.Load().chunks) >= s.share(r):
		r.carried--
	}
}

// share is how many chunks a session keeps, apart from those that wait for the archive.
func (s *Store) share(r *sessionReports) int { return s.keep + r.carried }

// spareChunks bounds the chunks kept to be filled again.
const spareChunks = 4

// chunkAfter gives one to be filled behind others.
func (r *sessionReports) chunkAfter(others []*chunk) *chunk {
	if len(others) == 0 {
		return newChunk(0)
	}
	if r.free == 0 {
		return newChunk(others[len(others)-1].used)
	}
	r.free--
	r.spares--
	c := r.spare[r.free]
	r.spare[r.free] = r.spare[r.spares]
	return c
}

// sweep finds out whether the spare chunks are free. Who reads in a directory that was replaced
// since was counted before it was loaded: when the count is zero nobody does.
func (r *sessionReports) sweep() {
	if r.free < r.spares && r.readers.Load() == 0 {
		r.free = r.spares
	}
}

// dropped takes the chunk that was taken out of the directory, whose first number is given.
func (r *sessionReports) dropped(c *chunk, first uint64) {
	if first > r.shared && r.spares < spareChunks {
		r.spare[r.spares] = c
		r.spares++
	}
}

// directory is replaced as a whole when a chunk is added or dropped, or when the numbers start
// again.
type directory struct {
	generation uint64 // rises when the session's numbers were reset to 1
	first      uint64 // number of the first event of chunks[0]
	chunks     []*chunk
	// ended is the generation before, as far as there is room for it, and last its highest number:
	// a connection that follows it sends what is left of it before it goes on with this one.
	ended *directory
	last  uint64
}

// New makes an empty store, which keeps so many reports of each session.
func New(perSession int) *Store {
	s := &Store{keep: max(2, perSession/chunkLen)}
	s.sessions.Store(new([]*sessionReports))
	return s
}

// Append files one event under its session and number. Numbers come without holes; a number 1
// starts the session's numbers again.
func (s *Store) Append(e *book.Event) {
	r := s.session(e.Session)
	if r == nil {
		r = s.grow(e.Session)
	}
	d := r.state.Load()
	if r.appended == 0 || (e.OutSeq-d.first)%chunkLen == 0 {
		r.sweep()
	}
	if e.OutSeq == 1 && (d.first != 1 || len(d.chunks) > 0) {
		s.Publish()
		s.handOver(e.Session, r)
		d = &directory{generation: d.generation + 1, first: 1,
			ended: &directory{generation: d.generation, first: d.first, chunks: d.chunks, last: r.last.Load()}}
		r.carried = 0
		r.last.Store(0)
		r.state.Store(d)
	}
	at := e.OutSeq - d.first
	if at/chunkLen == uint64(len(d.chunks)) {
		s.noteChunk(r, e)
		n := d.extended(s.chunksToKeep(r), r.chunkAfter(d.chunks))
		if n.first > r.last.Load()+1 {
			s.Publish() // no report is dropped before readers could see it
		}
		r.state.Store(n)
		if n.first > d.first {
			r.dropped(d.chunks[0], d.first)
		}
		d, at = n, e.OutSeq-n.first
	}
	d.chunks[at/chunkLen].put(at%chunkLen, e)
	if r.appended == 0 {
		s.pending = append(s.pending, r)
	}
	r.appended = e.OutSeq
	if !s.batch {
		s.Publish()
	}
}

// BeginBatch lets Append leave the reports unpublished until EndBatch. So a replica that dies in
// the middle of an entry has sent none of them, and its command can still be set aside. Until
// EndBatch the writer calls only Append and Publish.
func (s *Store) BeginBatch() { s.batch = true }

// EndBatch publishes what is left.
func (s *Store) EndBatch() {
	s.batch = false
	s.Publish()
}

// Publish lets readers see all reports.
func (s *Store) Publish() {
	for _, r := range s.pending {
		r.last.Store(r.appended)
		r.appended = 0
	}
	s.pending = s.pending[:0]
}

// Restart forgets the session's reports: the next one has the number given.
func (s *Store) Restart(session uint16, first uint64) {
	r := s.session(session)
	if r == nil {
		r = s.grow(session)
	}
	s.handOver(session, r)
	r.carried = 0
	r.last.Store(0)
	r.state.Store(&directory{generation: r.state.Load().generation + 1, first: first})
}

// Clone gives a store of its own with the same reports. What is full and never changes is shared.
// The writer's.
func (s *Store) Clone() *Store {
	c := &Store{keep: s.keep}
	old := *s.sessions.Load()
	all := make([]*sessionReports, len(old))
	for i, r := range old {
		d := *r.state.Load()
		d.ended = nil // those who followed it are connected here
		if n := len(d.chunks); n > 0 {
			d.chunks = append(d.chunks[:n-1:n-1], d.chunks[n-1].clone())
		}
		r.shared = r.last.Load()
		all[i] = &sessionReports{shared: r.shared, carried: r.carried}
		all[i].state.Store(&d)
		all[i].last.Store(r.last.Load())
	}
	c.sessions.Store(&all)
	return c
}

// extended gives a directory with one more chunk, and without the oldest if there are too many.
func (d *directory) extended(keep int, more *chunk) *directory {
	n := &directory{generation: d.generation, first: d.first, ended: d.ended.within(keep - len(d.chunks) - 1)}
	old := d.chunks
	if len(old) >= keep {
		drop := len(old) - keep + 1
		old, n.first = old[drop:], d.first+uint64(drop)*chunkLen
	}
	// Successive directories share an array, with little room: it keeps dropped chunks alive.
	if len(old) == cap(old) || len(d.chunks)-len(old) > 1 {
		old = append(make([]*chunk, 0, len(old)+len(old)/32+1), old...)
	}
	n.chunks = append(old, more)
	return n
}

// within gives what an ended generation keeps in so many chunks, its newest; nil: nothing.
func (d *directory) within(chunks int) *directory {
	if d == nil || chunks <= 0 {
		return nil
	}
	drop := len(d.chunks) - chunks
	if drop <= 0 {
		return d
	}
	return &directory{generation: d.generation, first: d.first + uint64(drop)*chunkLen, chunks: d.chunks[drop:],
		last: d.last}
}

// Kept tells what can be read of a session's reports: the first number, and the one that comes
// next.
func (s *Store) Kept(session uint16) (first, next uint64) {
	r := s.session(session)
	if r == nil {
		return 1, 1
	}
	d := r.state.Load()
	return d.first, max(r.last.Load()+1, d.first)
}

// Replace takes over the reports of another store, which is not used any more. Those who follow
// this one go on. The writer's.
func (s *Store) Replace(in *Store) { s.sessions.Store(in.sessions.Load()) }

func (s *Store) session(number uint16) *sessionReports {
	all := *s.sessions.Load()
	if Place(number) >= len(all) {
		return nil
	}
	return all[Place(number)]
}

func (s *Store) grow(number uint16) *sessionReports {
	old := *s.sessions.Load()
	all := append([]*sessionReports(nil), old...)
	for len(all) <= Place(number) {
		r := &sessionReports{}
		r.state.Store(&directory{first: 1})
		all = append(all, r)
	}
	s.sessions.Store(&all)
	return all[Place(number)]
}

// Last is the highest number stored for the session, and the generation it belongs to.
func (s *Store) Last(session uint16) (last, generation uint64) {
	r := s.session(session)
	if r == nil {
		return 0, 0
	}
	return r.last.Load(), r.state.Load().generation
}

// Behind tells whether a part of what is kept for a session waits for a reader that needs this
// number next: it loses some of it unless it catches up. The part is an eighth, since what the
// session has sent already brings more.
func (s *Store) Behind(session uint16, next uint64) bool {
	last, _ := s.Last(session)
	return last >= next && last-next >= uint64(s.keep*chunkLen/8)
}

// Read copies stored events from number from on into dst, in order, and returns how many and the
// number of the first: later than from if older ones are no longer kept, 0 if there is none at or
// after from.
func (s *Store) Read(session uint16, from uint64, dst []book.Event) (n int, first uint64) {
	r := s.session(session)
	if r == nil {
		return 0, 0
	}
	r.readers.Add(1)
	defer r.readers.Add(-1)
	d, last := r.now()
	return d.read(last, from, dst)
}

// Follow is Read for a connection, which follows the generation in which it is: what is left of
// that comes first, then the next one from its number 1. It gives the generation of what it read.
func (s *Store) Follow(session uint16, generation, from uint64, dst []book.Event) (n int, first, in uint64) {
	r := s.session(session)
	if r == nil {
		return 0, 0, generation
	}
	r.readers.Add(1)
	defer r.readers.Add(-1)
	d, last := r.now()
	if d.generation != generation {
		if e := d.ended; e != nil && e.generation == generation {
			n, first = e.read(e.last, from, dst)
			if n > 0 {
				return n, first, generation
			}
		}
		from = 1
	}
	n, first = d.read(last, from, dst)
	return n, first, d.generation
}

// now is the directory, and up to which number it can be read. A number loaded while the directory
// was replaced may be of the next generation.
func (r *sessionReports) now() (d *directory, last uint64) {
	for {
		d, last = r.state.Load(), r.last.Load()
		if r.state.Load() == d {
			return d, last
		}
	}
}

func (d *directory) read(last, from uint64, dst []book.Event) (n int, first uint64) {
	first = max(from, d.first)
	if last < first {
		return 0, 0
	}
	for number := first; number <= last && n < len(dst); number++ {
		at := number - d.first
		if at/chunkLen >= uint64(len(d.chunks)) {
			break
		}
		d.chunks[at/chunkLen].get(at%chunkLen, &dst[n])
		n++
	}
	if n == 0 {
		return 0, 0
	}
	return n, first
}
