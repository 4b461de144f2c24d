package peers

import "sync"

// Hashes remembers the state hash after each of the last commands, so that replicas can be
// compared at equal index from outside. The loop writes it, any goroutine reads.
type Hashes struct {
	fresh []hashCell // the loop's: stored, and not published yet

	mu    sync.Mutex
	cells []hashCell
}

// HashesKept is how many hashes a served replica keeps.
const HashesKept = 1 << 16

type hashCell struct{ index, hash uint64 }

// NewHashes keeps the last kept hashes, a power of two.
func NewHashes(kept int) *Hashes { return &Hashes{cells: make([]hashCell, kept)} }

// Store notes a hash, which can be read after Publish.
func (r *Hashes) Store(index, hash uint64) {
	if len(r.fresh) == len(r.cells) {
		r.fresh = r.fresh[:copy(r.fresh, r.fresh[len(r.fresh)/2:])]
	}
	r.fresh = append(r.fresh, hashCell{index, hash})
}

// Publish does not wait for a reader: the next call does the work then.
func (r *Hashes) Publish() {
	if len(r.fresh) == 0 || !r.mu.TryLock() {
		return
	}
	for _, c := range r.fresh {
		r.cells[c.index&uint64(len(r.cells)-1)] = c
	}
	r.mu.Unlock()
	r.fresh = r.fresh[:0]
}

// At returns the hash after the command; false: not applied yet, or too long ago.
func (r *Hashes) At(index uint64) (uint64, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.cells[index&uint64(len(r.cells)-1)]
	return c.hash, index != 0 && c.index == index
}
