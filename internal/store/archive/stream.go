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
	// blocksAtOnce is how many blocks are linked, or sent to another replica, in one batch.
	blocksAtOnce = 256
	// savedAtOnce limits the blocks that one call of stream.save writes.
	savedAtOnce = 1024
	// unsavedBlocks limits the blocks of a Windowed source that wait for the next Flush.
	unsavedBlocks = 128
	// writtenAtOnce is the size at which buffered blocks are written to the file. It is small
	// enough for the buffer to stay in the processor's cache.
	writtenAtOnce = 256 << 10
)

// A Source gives access to the messages of a stream that are in memory. Its methods may be called
// from any goroutine. Sources are compared with ==, and a stream must get a different Source when
// its sequence numbers are reset.
type Source interface {
	// Name returns the stream's name, which is the same on every replica. It consists of lower-case
	// letters, digits and hyphens.
	Name() string
	// Kept returns the sequence number of the first message in memory, and the number that the next
	// message will get.
	Kept() (first, next uint64)
	// Mark returns a fingerprint that distinguishes a message from any other message that has had
	// the same sequence number. It returns false if the message is not in memory.
	Mark(number uint64) (mark uint64, ok bool)
	// AppendBlock appends BlockMessages messages to dst, from the sequence number first on. It
	// returns false unless all of them are in memory.
	AppendBlock(dst []byte, first uint64) (_ []byte, ok bool)
	// Saved tells the source that the archive no longer needs the messages before a sequence
	// number.
	Saved(number uint64)
}

// Windowed is a Source whose newest messages the archive keeps in place of the snapshots. They do
// not count towards MaxBytes, and are not removed to make room. There may be thousands of such
// sources. To need few writes and syncs, their blocks wait for Flush, unless they fill a quarter of
// the window.
type Windowed interface {
	// Window returns how many of the newest messages fit in memory.
	Window() uint64
}

func windowOf(source Source) uint64 {
	if w, is := source.(Windowed); is {
		return w.Window()
	}
	return 0
}

// firstSavable returns the first block that can be saved if memory begins with the given message.
// Saving a block needs the mark of the message before it.
func firstSavable(first uint64) uint64 {
	if first <= 1 {
		return 0
	}
	return (first-1)/BlockMessages + 1
}

// A boundary identifies the point in a stream at which a block begins.
type boundary struct {
	block uint64
	// mark is the fingerprint of the last message before the block. It is 0 for block 0.
	mark uint64
}

func boundaryIn(source Source, block uint64) (boundary, bool) {
	if block == 0 {
		return boundary{}, true
	}
	mark, ok := source.Mark(block * BlockMessages)
	return boundary{block, mark}, ok
}

// A stream tracks which blocks of one sequence of messages are on disk.
type stream struct {
	name     string
	files    files
	unsynced atomic.Bool
	// fetching is held while older blocks are fetched. It must be locked before mu.
	fetching sync.Mutex
	// syncing is held while the files are synced. It must be locked before mu.
	syncing sync.Mutex

	mu     sync.Mutex
	source Source
	// Invariant: all blocks between low and high are on disk, and belong to the current source.
	low, high boundary
	// synced is the value of high at the last sync.
	synced *atomic.Uint64
	// found is the number of blocks that the files had when they were linked. A power cut may have
	// damaged the last ones, so they are verified without waiting for a Flush.
	found uint64
	// dropped is true if older blocks were removed for lack of space. They are then not fetched
	// again.
	dropped bool
	// missing is the end of a block that no peer could supply. The peers are not asked for that
	// block again before askAt.
	missing boundary
	askAt   time.Time
}

// link finds the blocks on disk that lead up to the source's messages in memory. It returns false
// if the source has no message at the end of a block yet, so that nothing can be compared. The
// caller must hold s.mu.
func (s *stream) link(source Source) (bool, error) {
	first, _ := source.Kept()
	if s.source == source && s.high.block*BlockMessages+1 >= first {
		return true, nil
	}
	at, ok := boundaryIn(source, firstSavable(first))
	if !ok {
		return false, nil
	}
	s.dropped = s.dropped && s.source == source
	s.source, s.low, s.high, s.askAt = source, at, at, time.Time{}
	s.forgetSync()
	s.found = 0
	if at.block > 0 || s.beginsLike(source) {
		s.found = s.files.blocks()
	}
	return true, s.linkOlder()
}

// beginsLike reports whether the first block on disk is the source's first block.
func (s *stream) beginsLike(source Source) bool {
	entries, err := s.files.entries(0, 1)
	end, ok := boundaryIn(source, 1)
	return err == nil && ok && entries[0].after == end.mark
}

// linkOlder moves s.low back over all older blocks on disk whose marks continue the chain. The
// caller must hold s.mu.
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

// save writes the source's next complete blocks to disk, and returns the buffer for reuse. It
// postpones verifying existing blocks while giveWay returns true, and postpones all remaining work
// as soon as waits returns true. It does nothing if fewer than least blocks are unsaved.
func (s *stream) save(source Source, buffer []byte, least uint64, giveWay, waits func() bool) (_ []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if linked, err := s.link(source); !linked || err != nil {
		return buffer, err
	}
	defer func() { source.Saved(s.high.block * BlockMessages) }()
	_, next := source.Kept()
	end := min((next-1)/BlockMessages, s.high.block+savedAtOnce)
	if end <= s.high.block || end < s.high.block+least && s.high.block >= s.found {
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
		if len(entries) == 0 && old.before == at.mark && old.after == after.mark {
			// The block was saved before a restart, so it only needs to be verified.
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

// write stores the blocks that follow s.high, and advances s.high. The caller must hold s.mu.
func (s *stream) write(entries []entry, data []byte) error {
	if len(entries) == 0 {
		return nil
	}
	if s.high.block == 0 {
		// The stream begins anew, so any existing files belong to an earlier source.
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

// drop removes the stream's files. Later blocks are still saved.
func (s *stream) drop() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.removeAll()
}

// removeAll is drop for a caller that holds s.mu.
func (s *stream) removeAll() error {
	s.low, s.dropped = s.high, true
	s.forgetSync()
	return s.files.remove()
}

// linked returns the source's stream, and the range of its blocks that can be read from disk. The
// range includes low, and excludes high.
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

// First returns the lowest sequence number from which on every message of the source is on disk or
// in memory.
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

// Read returns the block that contains a message, as AppendBlock has encoded it, and the sequence
// number of the block's first message. The data is nil if the block is not available. Read waits
// for the disk, and fetches a damaged block from another replica.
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
	// Both index entries have the mark at the block's end, and one of them may be damaged.
	end := boundary{block + 1, cmp.Or(entries[0].after, entries[1].before)}
	a.warn(err)
	if err != nil && a.fetch(s, end, 1) {
		if entries, err = s.files.entries(block, block+1); err == nil {
			data, _ = s.files.read(nil, block, entries[0])
		}
	}
	if _, low, high := a.linked(source); block < low || block >= high {
		// A new source has replaced the blocks during the read, so the data may belong to it.
		return nil, 0
	}
	return data, block*BlockMessages + 1
}
