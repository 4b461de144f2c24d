package peers

import "sync"

// Hashes keeps the state hash after each of the most recent commands, so that replicas can be
// compared at the same command index. Only the loop writes to it, and any goroutine may read it.
type Hashes struct {
	fresh []hashCell // stored but not yet published; only the loop uses it

	mu     sync.Mutex
	cells  []hashCell
	newest hashCell // the last one that was published
}

// HashesKept is how many state hashes a replica keeps, except in tests.
const HashesKept = 1 << 16

type hashCell struct{ index, hash uint64 }

// NewHashes returns a Hashes with room for the given number of hashes. That number must be a power
// of two.
func NewHashes(kept int) *Hashes { return &Hashes{cells: make([]hashCell, kept)} }

// Store notes the state hash after the command with the given index. The method At returns that
// hash only after the next Publish.
func (r *Hashes) Store(index, hash uint64) {
	if len(r.fresh) == len(r.cells) {
		r.fresh = r.fresh[:copy(r.fresh, r.fresh[len(r.fresh)/2:])]
	}
	r.fresh = append(r.fresh, hashCell{index, hash})
}

// Publish makes the stored hashes visible to At. The loop must not wait, so Publish does nothing if
// a reader holds the lock. The next call then publishes these hashes too.
func (r *Hashes) Publish() {
	if len(r.fresh) == 0 || !r.mu.TryLock() {
		return
	}
	for _, c := range r.fresh {
		r.cells[c.index&uint64(len(r.cells)-1)] = c
	}
	r.newest = r.fresh[len(r.fresh)-1]
	r.mu.Unlock()
	r.fresh = r.fresh[:0]
}

// last returns the index and the state hash of the last published command, or zeros.
func (r *Hashes) last() (index, hash uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.newest.index, r.newest.hash
}

// At returns the state hash after the command with the given index. It returns false if that hash
// has not been published yet (see Publish), or has been overwritten by a newer one.
func (r *Hashes) At(index uint64) (uint64, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.cells[index&uint64(len(r.cells)-1)]
	return c.hash, index != 0 && c.index == index
}
