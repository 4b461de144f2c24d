package eventloop

import (
	"sync"
	"sync/atomic"

	"exchange/book"
	"exchange/internal/store/reports"
)

// Inbox carries commands from many connections to the replica's loop, in a bounded ring. A
// connection takes a lock once for all commands that it has read together. Take takes none.
//
// Invariant: freed <= head <= tail <= freed + len(cells).
type Inbox struct {
	cells []book.Command
	mask  uint64
	wake  func()
	// delayed sessions may put nothing in: earlier commands of theirs wait behind the inbox.
	delayed [reports.MaxSessions]atomic.Bool

	filling sync.Mutex
	tail    atomic.Uint64 // next position to fill
	_       [64]byte      // tail and head change on different cores
	head    uint64        // next position to take; the loop's own
	freed   atomic.Uint64 // head, as far as the connections know
}

// freedAtOnce is how many cells the loop gives back together while more commands wait.
const freedAtOnce = 32

// newInbox makes room for size commands, a power of two. wake is called after some were put in.
func newInbox(size int, wake func()) *Inbox {
	return &Inbox{cells: make([]book.Command, size), mask: uint64(size - 1), wake: wake}
}

// InboxShare is which part of the inbox one connection can fill. Beyond it a connection waits until
// its earlier commands are taken, so the others' commands do not queue behind a flood.
const InboxShare = 8

// Put copies as many of the commands in as there is room for, and gives the others back.
func (q *Inbox) Put(commands ...book.Command) (rest []book.Command) {
	return q.putAfter(new(uint64), commands)
}

// putAfter is Put for a connection. end is the position behind its last command; only the inbox
// uses it.
func (q *Inbox) putAfter(end *uint64, commands []book.Command) (rest []book.Command) {
	if len(commands) > 0 && q.delayed[commands[0].Session%reports.MaxSessions].Load() {
		return commands
	}
	q.filling.Lock()
	tail, freed, share := q.tail.Load(), q.freed.Load(), max(len(q.cells)/InboxShare, 1)
	most := len(q.cells)
	if *end > freed {
		most = share
	}
	n := min(len(commands), share, most-int(tail-freed))
	if n <= 0 {
		q.filling.Unlock()
		return commands
	}
	*end = tail + uint64(n)
	atEnd := copy(q.cells[tail&q.mask:], commands[:n])
	copy(q.cells, commands[atEnd:n])
	q.tail.Store(*end)
	q.filling.Unlock()
	q.wake()
	return commands[n:]
}

// Take copies the oldest command out; only the loop calls it.
func (q *Inbox) Take(c *book.Command) bool {
	tail := q.tail.Load()
	if q.head == tail {
		return false
	}
	*c = q.cells[q.head&q.mask]
	if q.head++; q.head == tail || q.head%freedAtOnce == 0 {
		q.freed.Store(q.head)
	}
	return true
}

// Delay says that commands of a session begin or cease to wait after they were taken. Meanwhile its
// connection waits as for a full inbox.
func (q *Inbox) Delay(session uint16, waits bool) {
	q.delayed[session%reports.MaxSessions].Store(waits)
}

// Waiting is how many commands are in the queue, roughly; 0 only if there is none.
func (q *Inbox) Waiting() int {
	freed := q.freed.Load()
	return int(q.tail.Load() - freed)
}

// Drain drops everything that waits: a replica that does not serve has no use for it.
func (q *Inbox) Drain() (dropped int) {
	var c book.Command
	for q.Take(&c) {
		dropped++
	}
	return dropped
}
