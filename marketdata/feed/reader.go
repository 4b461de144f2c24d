package feed

// Reader is a cursor in a store. One Reader is not safe for concurrent use, but any number of
// Readers may read the same store at once.
type Reader struct {
	store  *Store
	chunk  *chunk
	number uint64
	// archived caches the messages that the reader last got from the archive on disk. It is nil if
	// the reader does not use the archive.
	archived *archived
}

// NewReader returns a reader that starts at the given feed number. If number is 0, the reader
// starts at the next message to be published.
func (s *Store) NewReader(number uint64) Reader {
	if number == 0 {
		number = s.Next()
	}
	return Reader{store: s, number: number}
}

// Number returns the feed number of the message that Next will return.
func (r *Reader) Number() uint64 { return r.number }

// Next returns the next message and advances the reader. It returns ErrNotYet at the end of the
// feed, and ErrDropped if the message is too old to be available. The bytes are shared, and the
// caller must not change them.
func (r *Reader) Next() ([]byte, error) {
	message, err := r.NextInMemory()
	if err == ErrDropped && r.archived != nil {
		return r.nextArchived()
	}
	return message, err
}

// NextInMemory is like Next, but never reads the archive, and so never blocks.
func (r *Reader) NextInMemory() ([]byte, error) {
	if r.chunk == nil || r.number-r.chunk.first >= uint64(r.chunk.count.Load()) {
		if err := r.find(); err != nil {
			return nil, err
		}
	}
	m := r.chunk.message(uint32(r.number - r.chunk.first))
	r.number++
	return m, nil
}

// find moves the reader to the chunk that holds its next message.
func (r *Reader) find() error {
	if r.number >= r.store.Next() {
		return ErrNotYet
	}
	c := r.store.look().find(r.number)
	defer r.store.endLook()
	if c == nil {
		return ErrDropped
	}
	// The message is published, so c should hold it. Check anyway, so that the reader never reads
	// beyond the chunk's published messages.
	if r.number-c.first >= uint64(c.count.Load()) {
		return ErrNotYet
	}
	c.lent.Store(true)
	r.chunk = c
	return nil
}
