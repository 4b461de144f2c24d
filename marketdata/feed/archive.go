package feed

// Archive has messages that a store has dropped. Its methods may wait for a disk, and any goroutine
// but the store's writer calls them.
type Archive interface {
	// First is the number from which on every message is in the archive or in the store.
	First() uint64
	// Read gives successive messages among which is the one asked for, and the number of the first;
	// none, if it does not have it. They belong to the caller.
	Read(number uint64) (messages [][]byte, first uint64)
}

// UseArchive gives the store an archive of its messages.
func (s *Store) UseArchive(a Archive) { s.archive.Store(&a) }

// FirstAvailable is First with what the archive has. It may wait for a disk.
func (s *Store) FirstAvailable() uint64 {
	if a := s.archive.Load(); a != nil {
		return (*a).First()
	}
	return s.First()
}

// NewArchiveReader is NewReader for a reader that may wait for a disk: it also gets the messages
// that only the archive has.
func (s *Store) NewArchiveReader(number uint64) Reader {
	r := s.NewReader(number)
	r.archived = new(archived)
	return r
}

// archived is what a reader got from the archive last.
type archived struct {
	messages [][]byte
	first    uint64
}

func (a *archived) has(number uint64) bool { return number-a.first < uint64(len(a.messages)) }

func (r *Reader) nextArchived() ([]byte, error) {
	last := r.archived
	if a := r.store.archive.Load(); a != nil && !last.has(r.number) {
		last.messages, last.first = (*a).Read(r.number)
	}
	if !last.has(r.number) {
		return nil, ErrDropped
	}
	r.number++
	return last.messages[r.number-1-last.first], nil
}
