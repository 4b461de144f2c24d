package feed

import "encoding/binary"

// Archive provides old messages that a store has dropped from memory. Its methods may wait for a
// disk. Any goroutine may call them, except the store's writer.
type Archive interface {
	// First returns the lowest feed number from which all messages are available, either in the
	// archive or in the store.
	First() uint64
	// Read returns a run of consecutive messages that includes the given feed number, and the feed
	// number of the run's first message. It returns no messages if the archive lacks that feed
	// number. The caller owns the result.
	Read(number uint64) (messages [][]byte, first uint64)
}

// UseArchive sets the archive in which readers find the messages that the store has dropped.
func (s *Store) UseArchive(a Archive) { s.archive.Store(&a) }

// AppendMessages appends count messages to dst, from the feed number first on, for an archive. Each
// has its length before it, as a big-endian u16. It returns false unless all of them are in memory.
func (s *Store) AppendMessages(dst []byte, first, count uint64) (_ []byte, ok bool) {
	dir := s.look()
	defer s.endLook()
	for end := first + count; first < end; {
		c := dir.find(first)
		if c == nil || first-c.first >= uint64(c.count.Load()) {
			return dst, false
		}
		for to := min(end, c.first+uint64(c.count.Load())); first < to; first++ {
			m := c.message(uint32(first - c.first))
			dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(m))), m...)
		}
	}
	return dst, true
}

// FirstAvailable is like First, but includes the messages in the archive. It may wait for a disk.
func (s *Store) FirstAvailable() uint64 {
	if a := s.archive.Load(); a != nil {
		return (*a).First()
	}
	return s.First()
}

// WhyMissing returns the reason why the archive lacks a message, for a client. The archive gives it
// with a method of the same name. The result is empty if the message was dropped by a limit.
func (s *Store) WhyMissing(number uint64) string {
	if a := s.archive.Load(); a != nil {
		if explains, ok := (*a).(interface{ WhyMissing(uint64) string }); ok {
			return explains.WhyMissing(number)
		}
	}
	return ""
}

// NewArchiveReader is like NewReader, but the reader gets dropped messages from the archive. Its
// Next may therefore wait for a disk.
func (s *Store) NewArchiveReader(number uint64) Reader {
	r := s.NewReader(number)
	r.archived = new(archived)
	return r
}

// archived caches the run of messages that a reader last got from the archive.
type archived struct {
	messages [][]byte
	first    uint64
	// cache is nil unless the reader shares one with others.
	cache *Cache
}

func (a *archived) has(number uint64) bool { return number-a.first < uint64(len(a.messages)) }

func (r *Reader) nextArchived() ([]byte, error) {
	last := r.archived
	if a := r.store.archive.Load(); a != nil && !last.has(r.number) {
		last.messages, last.first = last.cache.read(r.store, *a, r.number)
	}
	if !last.has(r.number) {
		return nil, ErrDropped
	}
	r.number++
	return last.messages[r.number-1-last.first], nil
}
