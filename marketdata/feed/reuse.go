package feed

// Fresh memory costs more than the messages that fill it. So a store drops older chunks as soon as
// its archive has them, and fills them again. That is safe only if nobody refers to the chunk:
//
//   - A chunk is lent once a Reader or a clone has it. They may keep its bytes for any time, so a
//     lent chunk is left to the garbage collector. So is a chunk that an Export still has.
//   - Other goroutines use a chunk only briefly, and are counted in Store.looking meanwhile.

const (
	// recentMessages is how many of the newest messages stay in memory although they are archived.
	recentMessages = 1 << 18
	// spareChunks limits the dropped chunks that wait for reuse.
	spareChunks = 4
)

// Archived tells the store that its archive has the messages up to the given feed number. The store
// then keeps only the newest quarter million of them in memory. Any goroutine may call it.
func (s *Store) Archived(number uint64) { s.archived.Store(number) }

// look returns the directory. No chunk of it is reused until the caller has called endLook.
func (s *Store) look() *directory {
	s.looking.Add(1)
	return s.dir.Load()
}

func (s *Store) endLook() { s.looking.Add(-1) }

// needless returns how many of the oldest chunks are dropped when a chunk for the feed number next
// is added. The last chunk always stays.
func (s *Store) needless(chunks []*chunk, next uint64) (n int) {
	keepFrom := min(s.archived.Load(), next-min(next, recentMessages))
	for n+1 < len(chunks) && (len(chunks)-n >= s.maxChunks || chunks[n+1].first <= keepFrom) {
		n++
	}
	return n
}

// emptyChunk returns a chunk whose first message will have the given feed number. The parameter
// hash is the rolling hash before that message.
func (s *Store) emptyChunk(first, hash uint64) *chunk {
	// The spare chunks have left the directory, so a goroutine that begins to look cannot find
	// them.
	for len(s.spare) > 0 && s.looking.Load() == 0 {
		last := len(s.spare) - 1
		c := s.spare[last]
		s.spare[last], s.spare = nil, s.spare[:last]
		if !c.lent.Load() && c.exports.Load() == 0 {
			c.count.Store(0)
			c.first, c.hashes[0] = first, hash
			return c
		}
	}
	c := &chunk{first: first}
	c.hashes[0] = hash
	return c
}

// lend returns the chunks in memory, and keeps them from being reused. Only the writer may call it.
func (s *Store) lend() []*chunk {
	chunks := s.dir.Load().chunks
	for _, c := range chunks {
		c.lent.Store(true)
	}
	return chunks
}
