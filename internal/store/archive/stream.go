package archive

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// BlockMessages is how many messages a block has. Block 0 begins with message 1.
	BlockMessages = 256
	// blocksAtOnce is how many blocks are linked or sent to another replica at a time, savedAtOnce
	// how many are written.
	blocksAtOnce = 256
	savedAtOnce  = 1024
	// writtenAtOnce is from how many bytes on blocks go to the file: their buffer stays in the
	// processor's cache.
	writtenAtOnce = 256 << 10
)

// Source is the part of a stream that is in memory. Its methods are called by any goroutine.
// Sources are compared with ==: when a stream's numbers begin again, it has another source.
type Source interface {
	// Name is that of the stream, the same on every replica: small letters, digits and hyphens.
	Name() string
	// Kept gives the number of the first message in memory, and the one after the last.
	Kept() (first, next uint64)
	// Mark tells a message from any other that may have had its number; false: it is not in memory.
	Mark(number uint64) (mark uint64, ok bool)
	// AppendBlock appends BlockMessages messages, from a number on; false: they are not in memory.
	AppendBlock(dst []byte, first uint64) (_ []byte, ok bool)
	// Saved says that the archive needs no message before a number any more.
	Saved(number uint64)
}

// boundary is the place before a block.
type boundary struct {
	block uint64
	mark  uint64 // of the message before it; 0 before the first
}

func boundaryIn(source Source, block uint64) (boundary, bool) {
	if block == 0 {
		return boundary{}, true
	}
	mark, ok := source.Mark(block * BlockMessages)
	return boundary{block, mark}, ok
}

// stream is what is known of one stream's files.
type stream struct {
	name     string
	files    files
	unsynced atomic.Bool
	fetching sync.Mutex // held while older blocks are fetched; locked before mu

	mu     sync.Mutex
	source Source
	// Invariant: the blocks from low to high are on disk, and are those of source.
	low, high boundary
	dropped   bool      // older blocks were removed to make room: no peer is asked for them
	missing   boundary  // no peer had the block before it,
	askAt     time.Time // and none is asked for it before this time
}

// link finds the blocks that lead up to what the source has in memory; false: it has too little to
// tell. Under mu.
func (s *stream) link(source Source) (bool, error) {
	first, _ := source.Kept()
	if s.source == source && s.high.block*BlockMessages+1 >= first {
		return true, nil
	}
	block := uint64(0)
	if first > 1 {
		block = (first-1)/BlockMessages + 1
	}
	at, ok := boundaryIn(source, block)
	if !ok {
		return false, nil
	}
	s.dropped = s.dropped && s.source == source
	s.source, s.low, s.high, s.askAt = source, at, at, time.Time{}
	return true, s.linkOlder()
}

// linkOlder moves low back as far as the blocks on disk fit. Under mu.
func (s *stream) linkOlder() error {
	for s.low.block > 0 {
		entries, err := s.files.entries(s.low.block-min(s.low.block, blocksAtOnce), s.low.block)
		if err != nil {
			return err
		}
		for i := len(entries) - 1; i >= 0; i-- {
			if entries[i].length == 0 || entries[i].after != s.low.mark {
				return nil
			}
			s.low = boundary{s.low.block - 1, entries[i].before}
		}
	}
	return nil
}

// save writes the next blocks from memory, and gives the buffer back. It checks no old block while
// giveWay says so, and leaves the rest to the next call when waits does.
func (s *stream) save(source Source, buffer []byte, giveWay, waits func() bool) (_ []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if linked, err := s.link(source); !linked || err != nil {
		return buffer, err
	}
	defer func() { source.Saved(s.high.block * BlockMessages) }()
	_, next := source.Kept()
	end := min((next-1)/BlockMessages, s.high.block+savedAtOnce)
	if end <= s.high.block {
		return buffer, nil
	}
	stored, err := s.files.entries(s.high.block, end)
	if err != nil {
		return buffer, err
	}
	var entries []entry
	data, at := buffer[:0], s.high
	for _, old := range stored {
		if waits() {
			return data, nil
		}
		after, ok := boundaryIn(source, at.block+1)
		if !ok {
			break
		}
		if len(entries) == 0 && old.before == at.mark && old.after == after.mark { // from before a restart
			if giveWay() {
				break
			}
			if read, err := s.files.read(data, at.block, old); err == nil {
				data, s.high, at = read[:0], after, after
				continue
			}
		}
		e := entry{offset: uint64(len(data)), before: at.mark, after: after.mark}
		longer, ok := source.AppendBlock(data, at.block*BlockMessages+1)
		if !ok {
			break
		}
		e.length, e.sum = uint32(len(longer)-len(data)), e.checksum(at.block, longer[len(data):])
		data, entries, at = longer, append(entries, e), after
		if len(data) >= writtenAtOnce {
			if err := s.write(entries, data); err != nil {
				return data, err
			}
			data, entries = data[:0], entries[:0]
		}
	}
	return data, s.write(entries, data)
}

// write stores the blocks that follow high. Under mu.
func (s *stream) write(entries []entry, data []byte) error {
	if len(entries) == 0 {
		return nil
	}
	if s.high.block == 0 { // the files are those of an earlier source
		if err := s.files.remove(); err != nil {
			return err
		}
	}
	if err := s.files.write(s.high.block, entries, data); err != nil {
		return err
	}
	s.high = boundary{s.high.block + uint64(len(entries)), entries[len(entries)-1].after}
	s.unsynced.Store(true)
	return nil
}

// drop removes the stream's blocks. It continues with those that follow.
func (s *stream) drop() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.low, s.dropped = s.high, true
	return s.files.remove()
}

// linked gives the source's blocks that can be read: from low to before high.
func (a *Archive) linked(source Source) (s *stream, low, high uint64) {
	s = a.stream(source.Name())
	s.mu.Lock()
	defer s.mu.Unlock()
	linked, err := s.link(source)
	a.warn(err)
	if !linked {
		return s, 0, 0
	}
	return s, s.low.block, s.high.block
}

// First is the number from which on every message of the source is on disk or in memory.
func (a *Archive) First(source Source) uint64 {
	first, _ := source.Kept()
	if first == 1 {
		return 1
	}
	if _, low, high := a.linked(source); low < high {
		return min(first, low*BlockMessages+1)
	}
	return first
}

// Synced waits for the disk, and gives the number up to which that has every message of the source
// from the first on. 0: nobody should rely on it, also because the archive may soon have no room.
func (a *Archive) Synced(source Source) uint64 {
	s := a.stream(source.Name())
	s.mu.Lock()
	whole, high := s.source == source && s.low.block == 0, s.high.block
	s.mu.Unlock()
	if !whole || a.Bytes() > a.o.MaxBytes()/2 {
		return 0
	}
	if err := s.files.sync(); err != nil {
		a.warn(err)
		return 0
	}
	return high * BlockMessages
}

// Read gives the block that has a message, as AppendBlock made it, and the number of its first
// message; nil: there is none. It waits for the disk, and after damage for another replica.
func (a *Archive) Read(source Source, number uint64) (data []byte, first uint64) {
	block := (number - 1) / BlockMessages
	s, low, high := a.linked(source)
	if block < low || block >= high {
		return nil, 0
	}
	entries, err := s.files.entries(block, block+2)
	if err == nil {
		data, err = s.files.read(nil, block, entries[0])
	}
	end := boundary{block + 1, cmp.Or(entries[0].after, entries[1].before)} // one may be damaged
	a.warn(err)
	if err != nil && a.fetch(s, end, 1) {
		if entries, err = s.files.entries(block, block+1); err == nil {
			data, _ = s.files.read(nil, block, entries[0])
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.source != source { // the files may have become another source's meanwhile
		return nil, 0
	}
	return data, block*BlockMessages + 1
}
