package reports

import (
	"math/bits"
	"slices"
	"strconv"

	"exchange/book"
	"exchange/internal/store/archive"
)

// unsavedChunks bounds the chunks of all sessions together that stay in memory beyond their share,
// because the archive has not saved them yet: a million reports, some 70 MB.
const unsavedChunks = 4096

// UseArchive makes older reports readable from an archive that saves Sources. It is called before
// anything is appended.
func (s *Store) UseArchive(a *archive.Archive) { s.archive = a }

// Sources lists the sessions that have filled a quarter of their memory. Others need no disk.
func (s *Store) Sources() (all []archive.Source) {
	for place, r := range *s.sessions.Load() {
		if d, last := r.now(); last >= uint64(s.keep*chunkLen/4) {
			all = append(all, source{SessionAt(place), r, d.generation})
		}
	}
	return all
}

// Dropped lists the sessions whose first reports are not in memory.
func (s *Store) Dropped() (all []archive.Source) {
	for place, r := range *s.sessions.Load() {
		if d, _ := r.now(); d.first > 1 {
			all = append(all, source{SessionAt(place), r, d.generation})
		}
	}
	return all
}

// Available is Kept with what the archive has. It may wait for the disk.
func (s *Store) Available(session uint16) (first, next uint64) {
	first, next = s.Kept(session)
	if first > 1 && s.archive != nil {
		first = s.archive.First(s.source(session))
	}
	return first, next
}

// ReadAvailable is Read with what the archive has. It may wait for the disk and for other
// replicas, and may read fewer reports than there are.
func (s *Store) ReadAvailable(session uint16, from uint64, dst []book.Event) (n int, first uint64) {
	if s.session(session) == nil {
		return 0, 0
	}
	return s.readAvailable(s.source(session), from, dst)
}

func (s *Store) readAvailable(of source, from uint64, dst []book.Event) (n int, first uint64) {
	for {
		n, first = of.read(from, dst)
		if first <= from || s.archive == nil {
			return n, first
		}
		s.archive.Fetch(of, from)
		from = max(from, s.archive.First(of))
		if from >= first {
			return n, first
		}
		block, begins := s.archive.Read(of, from)
		if n, err := decodeBlock(block, int(from-begins), dst); n > 0 && err == nil {
			return n, from
		}
		// No replica has this block: what follows it may be there.
		from = min(first, from+archive.BlockMessages-(from-1)%archive.BlockMessages)
	}
}

// chunksToKeep is how many chunks a session may have when it gets one more. The writer's.
func (s *Store) chunksToKeep(r *sessionReports) int {
	has, share := len(r.state.Load().chunks), s.share(r)
	if s.archive == nil || has < share {
		return share
	}
	if unsaved := r.unsaved(); unsaved < has {
		return max(unsaved+1, share)
	}
	beyond := 0
	for _, other := range *s.sessions.Load() {
		d, keep := other.state.Load(), max(other.unsaved(), s.share(other))
		if drop := len(d.chunks) - keep; drop > 0 && other != r { // of a burst, after which the session was quiet
			other.state.Store(&directory{generation: d.generation, first: d.first + uint64(drop)*chunkLen,
				chunks: slices.Clone(d.chunks[drop:])})
		}
		beyond += keep - s.share(other)
	}
	if beyond >= unsavedChunks {
		return has
	}
	return has + 1
}

// unsaved is how many of the newest chunks the archive still needs.
func (r *sessionReports) unsaved() int {
	d := r.state.Load()
	if saved := r.saved.Load(); saved != nil && saved.generation == d.generation && saved.number > d.first {
		return len(d.chunks) - int((saved.number-d.first)/chunkLen)
	}
	return len(d.chunks)
}

// savedUntil says that the archive needs no report before a number.
type savedUntil struct{ generation, number uint64 }

// source is one generation of a session's reports, for the archive.
type source struct {
	session    uint16
	reports    *sessionReports
	generation uint64
}

func (s *Store) source(session uint16) source {
	r := s.session(session)
	return source{session, r, r.state.Load().generation}
}

func (s source) Name() string { return "session-" + strconv.Itoa(int(s.session)) }

func (s source) Kept() (first, next uint64) {
	d, last := s.reports.now()
	return d.first, max(last+1, d.first)
}

func (s source) Saved(number uint64) { s.reports.saved.Store(&savedUntil{s.generation, number}) }

// Mark is made of the number and the time of the command that the report follows from.
func (s source) Mark(number uint64) (mark uint64, ok bool) {
	ok = s.with(number, number, func(d *directory) {
		e := d.at(number)
		mark = bits.Reverse64(e.Index) ^ uint64(e.Time)
	})
	return mark, ok
}

func (s source) AppendBlock(dst []byte, first uint64) (_ []byte, ok bool) {
	const _ uint = -(chunkLen ^ archive.BlockMessages)
	ok = s.with(first, first+chunkLen-1, func(d *directory) {
		c := d.chunks[(first-d.first)/chunkLen]
		if (first-d.first)%chunkLen != 0 { // the block has parts of two chunks
			c = newChunk(c.used)
			for i := range uint64(chunkLen) {
				e := d.at(first + i)
				c.put(i, &e)
			}
		}
		dst = c.appendBlock(dst)
	})
	return dst, ok
}

// with calls read if all of these reports are in memory.
func (s source) with(from, to uint64, read func(*directory)) bool {
	s.reports.readers.Add(1)
	defer s.reports.readers.Add(-1)
	d, last := s.reports.now()
	if d.generation != s.generation || from < d.first || to > last {
		return false
	}
	read(d)
	return true
}
