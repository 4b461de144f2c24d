package redis

import (
	"slices"
	"sync"
	"time"
)

// batch is commands that were sent at once.
type batch struct {
	answers  int          // besides that of ROLE; 0: the rest of the answers come in no order
	role     bool         // there is a ROLE: not in a transaction, whose part it would become
	data     bool         // the answers may tell something about data
	scripted bool         // a command chooses its own answer
	seen     uint64       // how much of the stream was received before they were sent
	defined  []definition // by commands that succeed
}

// waits tells whether the batch's answers have to wait for a decision.
func (b *batch) waits(answers []byte) bool {
	return b.data && (b.scripted || !nothingExecuted(answers))
}

// failed drops what the command with that answer would have defined.
func (b *batch) failed(answer int) {
	b.defined = slices.DeleteFunc(b.defined, func(d definition) bool { return d.answer == answer })
}

// takeDefined removes what the first so many commands define.
func (b *batch) takeDefined(answered int) (taken []definition) {
	n := 0
	for n < len(b.defined) && b.defined[n].answer < answered {
		n++
	}
	taken, b.defined = b.defined[:n], b.defined[n:]
	return taken
}

// size is about the memory that the batch takes.
func (b *batch) size() int {
	size := 64
	for _, d := range b.defined {
		for _, w := range d.words {
			size += 32 + len(w)
		}
	}
	return size
}

// batches are those of a client whose answers have not begun to leave. Many clients send a whole
// pipeline before they read, so there has to be room for far more than sockets hold.
type batches struct {
	mu    sync.Mutex
	all   []batch
	first int // in all
	size  int
}

const (
	// maxBatches bounds their size: a million without scripts. Then the client's next commands
	// wait, and after fullPatience it is disconnected.
	maxBatches   = 64 << 20
	fullPatience = time.Minute
	// keptBatches is the room that an idle client keeps.
	keptBatches = 64
)

func (q *batches) put(b batch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.all, q.size = append(q.all, b), q.size+b.size()
}

func (q *batches) take() (b batch, taken bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.first == len(q.all) {
		return b, false
	}
	b, q.all[q.first] = q.all[q.first], b
	q.size -= b.size()
	q.first++
	if 2*q.first >= len(q.all) {
		q.all, q.first = slices.Delete(q.all, 0, q.first), 0
	}
	if len(q.all) == 0 && cap(q.all) > keptBatches {
		q.all = nil
	}
	return b, true
}

func (q *batches) full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.size >= maxBatches
}

// awaitRoom returns false if the session ends first, or the client reads nothing for too long.
func (q *batches) awaitRoom(ended <-chan struct{}) bool {
	const pause = 10 * time.Millisecond
	for waited := time.Duration(0); q.full(); waited += pause {
		select {
		case <-ended:
			return false
		case <-time.After(pause):
		}
		if waited > fullPatience {
			return false
		}
	}
	return true
}
