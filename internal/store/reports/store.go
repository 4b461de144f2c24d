// Package reports stores the outbound messages of all sessions, which are the market's events that
// have an outbound sequence number. A generation is a session's reports between two resets of its
// sequence numbers. A report is stored before clients may see it (packed.go). A returning replica
// gets the reports from another replica (transfer.go). Older reports are on disk (archived.go). The
// log of the day's trades is stored like a session (trades.go).
package reports

import (
	"sync/atomic"

	"exchange/book"
	"exchange/internal/store/archive"
)

// A Store keeps the recent reports of all sessions in memory, by session and sequence number. Every
// replica has a Store, so a new leader can resend them. Each connection reads at its own pace, so a
// slow client delays no other. The store uses no locks. It has one writer, the replica's loop, and
// any number of readers.
type Store struct {
	// sessions has the reports of each session, indexed by Place.
	sessions atomic.Pointer[[]*sessionReports]
	// keep is the number of chunks that each session may keep in memory.
	keep int
	// archive has the older reports. It is nil if the replica has no archive.
	archive *archive.Archive
	// saves is true if the archive saves this store's reports, and is not only read.
	saves bool
	// extra is how many more chunks each session may keep in a clone (see Store.Clone). lent counts
	// those chunks of all sessions.
	extra, lent int
	// readers has the newest Reader of each session, indexed by Place.
	readers [MaxSessions + 1]atomic.Pointer[Reader]

	// This padding keeps the writer's fields below out of the cache line that readers use.
	_     [64]byte
	batch bool
	// pending lists the sessions with reports that are appended, but not yet visible to readers.
	pending []*sessionReports
	// unnumbered is the open chunk for events without a sequence number, or nil.
	unnumbered *chunk
	// pool has chunks to which nothing refers any more.
	pool []*chunk
	// open has, for each session, the chunk that Pack fills, or nil. It is indexed by Place.
	open [MaxSessions + 1]*chunk
}

// MaxSessions is the upper limit for session numbers. The market refuses to add more sessions.
const MaxSessions = 1 << 12

// Place returns a session's index in lists of all sessions. The index 0 is for book.TradeLog, and
// session 0 follows it. SessionAt converts an index back to a session.
func Place(session uint16) int   { return int(session + 1) }
func SessionAt(place int) uint16 { return uint16(place - 1) }

type sessionReports struct {
	state atomic.Pointer[directory]
	// last is the sequence number of the newest report that readers may read.
	last atomic.Uint64
	// readers counts the goroutines that are reading the session's chunks now.
	readers atomic.Int32
	saved   atomic.Pointer[savedUntil]
	// wanted is the sequence number that the session's connection reads next, or 0.
	wanted atomic.Uint64
	// window is how many reports the session may keep in memory. It never changes.
	window uint64

	// Only the store's writer uses the fields below.

	// dropped has chunks that have left the directory, and that a reader may still be using.
	dropped []*chunk
	// shared is the sequence number up to which a clone or an export refers to the chunks. Those
	// chunks must not be reused.
	shared uint64
	// appended is the sequence number of the newest unpublished report, or 0 if all reports are
	// published.
	appended uint64
	// carried is how many chunks the session may keep in addition to Store.keep, for reports that
	// were carried over a reset (see noteChunk).
	carried int
}

// noteChunk adjusts a session's allowance of chunks before a chunk is added. After a reset, one
// entry produces the Logon and all undelivered reports, before any connection can read them. Those
// reports must not evict the Logon or each other, so they get extra chunks, and the book limits
// their number. Once the session's memory is full, each new chunk reduces the extra allowance by
// one.
func (s *Store) noteChunk(r *sessionReports, c *chunk) {
	var first book.Event
	c.get(0, &first)
	switch {
	case first.Kind == book.CarriedOver:
		r.carried++
	case r.carried > 0 && len(r.state.Load().chunks) >= s.share(r):
		r.carried--
	}
}

// share returns how many chunks a session may keep, not counting extra chunks that the archive has
// yet to save.
func (s *Store) share(r *sessionReports) int { return s.keep + r.carried }

// A directory is an immutable list of a session's chunks. The writer replaces it when a chunk is
// added or dropped, and when the sequence numbers are reset.
type directory struct {
	// generation rises whenever the session's sequence numbers are reset.
	generation uint64
	// first is the sequence number of the first report in chunks[0].
	first  uint64
	chunks []*chunk
	// ended has the newest reports from before the last reset, as far as there is room for them. A
	// connection sends the rest of those reports before it continues with the new ones.
	ended *directory
	// last is the highest sequence number of a generation that has ended. It is 0 in the current
	// directory.
	last uint64
}

// New creates an empty Store that keeps about perSession reports of each session in memory.
func New(perSession int) *Store {
	s := &Store{keep: max(2, perSession/chunkLen)}
	s.sessions.Store(new([]*sessionReports))
	return s
}

// BeginBatch makes Show hide new reports from readers until EndBatch. So a replica that crashes
// in the middle of an entry has sent none of its reports, and an operator can still set the command
// aside. Until EndBatch, the writer may call only Pack, Show, Append and Publish.
func (s *Store) BeginBatch() { s.batch = true }

// EndBatch ends a batch, and makes all its reports visible to readers.
func (s *Store) EndBatch() {
	s.batch = false
	s.Publish()
}

// Publish makes all appended reports visible to readers.
func (s *Store) Publish() {
	for _, r := range s.pending {
		r.last.Store(r.appended)
		r.appended = 0
	}
	s.pending = s.pending[:0]
}

// Restart discards a session's reports. The session's next report must have the sequence number
// first.
func (s *Store) Restart(session uint16, first uint64) {
	r := s.session(session)
	if r == nil {
		r = s.grow(session)
	}
	s.reset(session, r, first, nil)
}

// reset begins a session's next generation at the sequence number first.
func (s *Store) reset(session uint16, r *sessionReports, first uint64, ended *directory) {
	s.handOver(session, r)
	r.carried, r.shared = 0, 0
	r.wanted.Store(min(r.wanted.Load(), 1))
	r.last.Store(0)
	r.state.Store(&directory{generation: r.state.Load().generation + 1, first: first, ended: ended})
}

// Clone returns an independent store with the same visible reports. The two stores share the full
// chunks, which never change. Only the store's writer may call it.
//
// The journal is replayed into a clone, which has no archive. A power cut may have taken the
// archive's newest blocks, so the clone keeps more reports, for the archive to save after Replace.
func (s *Store) Clone() *Store {
	c := &Store{keep: s.keep}
	if s.saves {
		c.extra = unsavedChunks
	}
	old := *s.sessions.Load()
	all := make([]*sessionReports, len(old))
	for i, r := range old {
		d := *r.state.Load()
		// Only connections of the original store can still need the reports from before a reset.
		d.ended = nil
		if n := len(d.chunks); n > 0 {
			d.chunks = append(d.chunks[:n-1:n-1], d.chunks[n-1].clone())
		}
		r.shared = r.last.Load()
		all[i] = &sessionReports{shared: r.shared, carried: r.carried, window: r.window}
		all[i].state.Store(&d)
		all[i].last.Store(r.last.Load())
	}
	c.sessions.Store(&all)
	for place := range all {
		c.forgetHidden(SessionAt(place))
	}
	return c
}

// extended returns a copy of the directory with one more chunk. It drops the oldest chunks, so that
// at most keep chunks remain. The ended generation may use the rest of the session's share.
func (d *directory) extended(keep, share int, more *chunk) *directory {
	n := &directory{generation: d.generation, first: d.first, ended: d.ended.within(share - len(d.chunks) - 1)}
	old := d.chunks
	if len(old) >= keep {
		drop := len(old) - keep + 1
		old, n.first = old[drop:], d.first+uint64(drop)*chunkLen
	}
	// Successive directories share one array of chunks. The array gets little spare capacity,
	// because it keeps dropped chunks from being freed until it is replaced.
	if len(old) == cap(old) || len(d.chunks)-len(old) > 1 {
		old = append(make([]*chunk, 0, len(old)+len(old)/32+1), old...)
	}
	n.chunks = append(old, more)
	return n
}

// within returns the directory of an ended generation, reduced to the given number of its newest
// chunks. It returns nil if no chunk may remain.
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

// Kept returns the sequence number of a session's oldest report in memory, and the number that its
// next report will get.
func (s *Store) Kept(session uint16) (first, next uint64) {
	r := s.session(session)
	if r == nil {
		return 1, 1
	}
	d := r.state.Load()
	return d.first, max(r.last.Load()+1, d.first)
}

// Replace takes over the reports of another store, which must not be used afterwards. Readers of
// this store continue with the new content. Only the store's writer may call it.
func (s *Store) Replace(in *Store) {
	s.sessions.Store(in.sessions.Load())
	s.open = in.open
}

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
		r := &sessionReports{window: uint64(s.keep * chunkLen)}
		r.state.Store(&directory{first: 1})
		all = append(all, r)
	}
	s.sessions.Store(&all)
	return all[Place(number)]
}

// Last returns the sequence number of a session's newest report, and the session's current
// generation.
func (s *Store) Last(session uint16) (last, generation uint64) {
	r := s.session(session)
	if r == nil {
		return 0, 0
	}
	return r.last.Load(), r.state.Load().generation
}

// Behind reports whether a reader that needs the sequence number next lags so far that it risks
// losing reports. The threshold is only an eighth of the session's memory, because requests that
// the client has already sent will cause more reports.
func (s *Store) Behind(session uint16, next uint64) bool {
	last, _ := s.Last(session)
	return last >= next && last-next >= uint64(s.keep*chunkLen/8)
}

// Read copies a session's reports into dst, beginning at the given sequence number. It returns
// their count, and the sequence number of the first copied report. That number is higher than
// requested if the older reports have left memory, and is 0 if nothing was copied.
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

// Follow works like Read, but continues across a reset of the sequence numbers. It first returns
// the remaining reports of the given generation, and then the current generation from the number 1.
// The last result is the generation of the returned reports.
func (s *Store) Follow(session uint16, generation, from uint64, dst []book.Event) (n int, first, in uint64) {
	r := s.session(session)
	if r == nil {
		return 0, 0, generation
	}
	r.readers.Add(1)
	defer r.readers.Add(-1)
	d, last := r.now()
	if d.generation != generation {
		r.wanted.Store(1)
		if e := d.ended; e != nil && e.generation == generation {
			n, first = e.read(e.last, from, dst)
			if n > 0 {
				return n, first, generation
			}
		}
		from = 1
	}
	r.wanted.Store(from)
	n, first = d.read(last, from, dst)
	return n, first, d.generation
}

// now returns the current directory, and the sequence number of its last readable report. It
// retries if the directory is replaced meanwhile, because the number could then belong to the next
// generation.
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
