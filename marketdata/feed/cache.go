package feed

import "weak"

// cachedRuns is enough for several subscribers that each have many requests in flight.
const cachedRuns = 64

// A Cache keeps the runs of messages that its readers last got from an archive. It serves readers
// that each read only a few messages. The zero value is empty. A Cache and its readers are not safe
// for concurrent use.
type Cache struct {
	// MayRead, if not nil, is called before each read of an archive. If it returns false, the
	// reader gets ErrDropped.
	MayRead func() bool

	runs [cachedRuns]struct {
		// store is weak, so that the cache does not keep an ended session in memory.
		store    weak.Pointer[Store]
		messages [][]byte
		first    uint64
	}
	oldest int
}

// NewReader is like Store.NewArchiveReader, but the reader shares the cache.
func (c *Cache) NewReader(s *Store, number uint64) Reader {
	r := s.NewReader(number)
	r.archived = &archived{cache: c}
	return r
}

// read is like Archive.Read. A nil cache always reads the archive.
func (c *Cache) read(s *Store, a Archive, number uint64) (messages [][]byte, first uint64) {
	if c == nil {
		return a.Read(number)
	}
	store := weak.Make(s)
	for i := range c.runs {
		if run := &c.runs[i]; run.store == store && number-run.first < uint64(len(run.messages)) {
			return run.messages, run.first
		}
	}
	if c.MayRead != nil && !c.MayRead() {
		return nil, 0
	}
	messages, first = a.Read(number)
	if len(messages) > 0 {
		run := &c.runs[c.oldest]
		run.store, run.messages, run.first = store, messages, first
		c.oldest = (c.oldest + 1) % cachedRuns
	}
	return messages, first
}
