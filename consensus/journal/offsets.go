package journal

import (
	"sort"
	"sync"

	"exchange/consensus"
)

// offsets is a sparse index of the entries in a segment file, so that a Reader need not begin at
// the first entry. Readers add to it while they read in order. Searching the file for an entry
// would be unsafe, because a payload may contain bytes that look like an entry's header.
type offsets struct {
	mu  sync.Mutex
	all []offset // sorted by file offset
}

type offset struct {
	after consensus.Position // log position before the entry
	at    int64              // file offset at which the entry starts
}

const offsetEvery = 256 << 10 // least distance between two offsets, in bytes

// note adds an offset if it is at least offsetEvery bytes after the last one.
func (o *offsets) note(next offset) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if n := len(o.all); n == 0 || next.at >= o.all[n-1].at+offsetEvery {
		o.all = append(o.all, next)
	}
}

// before returns the last known offset from which a reader can reach the entry that follows the
// given index. It returns false if there is none.
func (o *offsets) before(index uint64) (found offset, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := sort.Search(len(o.all), func(i int) bool { return o.all[i].after.Index > index })
	if i == 0 {
		return found, false
	}
	return o.all[i-1], true
}
