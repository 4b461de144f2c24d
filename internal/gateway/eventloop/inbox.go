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
// Firms take turns, command by command, so a burst of one firm does not stand before the order of
// another. The commands of one firm keep their order. While only one firm has commands in the
// ring, Take follows the ring. Otherwise it links the cells into one list for each firm. The ring
// frees cells in order, so commands that hold it up for long are moved out of it.
//
// Invariant: freed <= head <= tail <= freed + len(cells).
type Inbox struct {
	cells []book.Command
	links []link // by cell
	mask  uint64
	wake  func()
	// firmOf has the participant of each session.
	firmOf [reports.MaxSessions]atomic.Uint32
	// delayed sessions may put nothing in: earlier commands of theirs wait behind the inbox.
	// delayedOf counts them by firm.
	delayed   [reports.MaxSessions]atomic.Bool
	delayedOf [maxFirms]atomic.Int32

	filling  sync.Mutex
	put      [maxFirms]uint32 // counts by firm, under filling
	lastFirm uint16           // under filling
	// All cells from the position oneFirmFrom on are of one firm.
	oneFirmFrom atomic.Uint64
	tail        atomic.Uint64 // next position to fill

	_ [64]byte // what follows changes on another core

	// Of the loop alone. head is the oldest position that is not taken, and linked the first one
	// that is in no list. firstTurn to lastTurn are the firms with a list.
	head, linked        uint64
	firstTurn, lastTurn *firmList
	firms               [maxFirms]firmList
	inLists             int           // cells
	moved               atomic.Int64  // commands that wait outside the ring
	freed               atomic.Uint64 // head, as far as the connections know
}

// maxFirms is above the highest number of a participant. Commands without a session are of firm 0.
const maxFirms = 1 << 13

// link is what the inbox knows of a cell besides its command.
type link struct {
	next  uint32 // the firm's next cell
	firm  uint16
	taken bool // before head has reached it
}

// firmList has the linked cells of a firm.
type firmList struct {
	first, last, len uint32
	// moved are the firm's oldest commands, which come before the cells.
	moved []book.Command
	// misses is how many turns it is still to leave to other firms.
	misses uint32
	// taken counts the firm's commands, and shown is that count as far as the connections know.
	taken    uint32
	shown    atomic.Uint32
	nextTurn *firmList
}

// freedAtOnce is how many cells the loop gives back together while more commands wait.
const freedAtOnce = 32

// newInbox makes room for size commands, a power of two. wake is called after some were put in.
func newInbox(size int, wake func()) *Inbox {
	return &Inbox{cells: make([]book.Command, size), links: make([]link, size), mask: uint64(size - 1), wake: wake}
}

// InboxShare is which part of the inbox one firm can fill. Beyond it the firm's connections wait
// until its earlier commands are taken.
const InboxShare = 8

// SetFirm says to which participant a session belongs, before the session has commands.
func (q *Inbox) SetFirm(session, participant uint16) {
	q.firmOf[session%reports.MaxSessions].Store(uint32(participant % maxFirms))
}

// Put copies as many of the commands in as there is room for, and gives the others back. They are
// all of one session.
func (q *Inbox) Put(commands ...book.Command) (rest []book.Command) {
	return q.putAfter(new(uint64), commands)
}

// putAfter is Put for a connection. end is the position behind its last command; only the inbox
// uses it.
func (q *Inbox) putAfter(end *uint64, commands []book.Command) (rest []book.Command) {
	if len(commands) == 0 || q.delayed[commands[0].Session%reports.MaxSessions].Load() {
		return commands
	}
	firm := uint16(q.firmOf[commands[0].Session%reports.MaxSessions].Load() % maxFirms)
	if q.delayedOf[firm].Load() >= delayedAtOnce {
		return commands
	}
	q.filling.Lock()
	tail := q.tail.Load()
	n := min(len(commands), q.room(firm, tail, *end))
	if n <= 0 {
		q.filling.Unlock()
		return commands
	}
	if firm != q.lastFirm {
		q.lastFirm = firm
		q.oneFirmFrom.Store(tail)
	}
	*end = tail + uint64(n)
	for at := range uint64(n) {
		q.links[(tail+at)&q.mask] = link{firm: firm}
	}
	if atEnd := copy(q.cells[tail&q.mask:], commands[:n]); atEnd < n {
		copy(q.cells, commands[atEnd:n])
	}
	q.put[firm] += uint32(n)
	q.tail.Store(*end)
	q.filling.Unlock()
	q.wake()
	return commands[n:]
}

// room returns how many commands a connection of a firm may put in. A firm has its share at most,
// and never more cells than stay free. Past that, a connection none of whose commands wait may
// still put one in, so that a firm's flood does not shut out its other sessions.
func (q *Inbox) room(firm uint16, tail, end uint64) int {
	freed, share := q.freed.Load(), max(len(q.cells)/InboxShare, 1)
	free, waiting := len(q.cells)-int(tail-freed), int(q.put[firm]-q.firms[firm].shown.Load())
	room := min(share-waiting, (free-waiting+1)/2)
	if room <= 0 && end <= freed && free > len(q.cells)/2 {
		return 1
	}
	return room
}

// Take copies out the oldest command of the firm whose turn it is. Only the loop calls it.
func (q *Inbox) Take(c *book.Command) bool {
	tail := q.tail.Load()
	if q.head == tail && q.firstTurn == nil {
		return false
	}
	if q.firstTurn != nil || q.oneFirmFrom.Load() > q.head {
		q.takeInTurn(c, tail)
		return true
	}
	cell := q.head & q.mask
	*c = q.cells[cell]
	q.head++
	f := &q.firms[q.links[cell].firm%maxFirms]
	f.taken++
	if q.head == tail || q.head%freedAtOnce == 0 {
		f.shown.Store(f.taken)
		q.freed.Store(q.head)
	}
	return true
}

func (q *Inbox) takeInTurn(c *book.Command, tail uint64) {
	for q.linked = max(q.linked, q.head); q.linked < tail; q.linked++ {
		q.link(uint32(q.linked & q.mask))
	}
	f := q.firstTurn
	for ; f.misses > 0 && f.nextTurn != nil; f = q.firstTurn {
		f.misses--
		q.firstTurn = f.nextTurn
		q.awaitTurn(f)
	}
	q.firstTurn, f.misses = f.nextTurn, 0
	if len(f.moved) > 0 {
		*c, f.moved = f.moved[0], f.moved[1:]
		q.moved.Add(-1)
	} else {
		*c = *q.unlink(f)
	}
	f.taken++
	if f.waits() {
		q.awaitTurn(f)
	} else {
		f.moved = nil
	}
	if !f.waits() || f.taken%freedAtOnce == 0 {
		f.shown.Store(f.taken)
	}
	q.free(tail)
	if size := len(q.cells); int(tail-q.head) > max(size/2, 2*q.inLists) && q.moved.Load() < int64(size) {
		q.moveOut(&q.firms[q.links[q.head&q.mask].firm])
		q.free(tail)
	}
}

func (f *firmList) waits() bool { return f.len > 0 || len(f.moved) > 0 }

// unlink takes the first cell out of a firm's list. The command is valid until the next free.
func (q *Inbox) unlink(f *firmList) *book.Command {
	cell := f.first
	q.links[cell].taken = true
	f.first = q.links[cell].next
	f.len--
	q.inLists--
	return &q.cells[cell]
}

// moveOut copies a firm's commands out of the ring. They still count against its share.
func (q *Inbox) moveOut(f *firmList) {
	q.moved.Add(int64(f.len))
	for f.len > 0 {
		f.moved = append(f.moved, *q.unlink(f))
	}
}

// free gives back the cells before the oldest one that is not taken.
func (q *Inbox) free(tail uint64) {
	for q.head < tail && q.links[q.head&q.mask].taken {
		q.head++
	}
	if q.head == tail || q.head-q.freed.Load() >= freedAtOnce {
		q.freed.Store(q.head)
	}
}

// SitOut has the firm of a session miss so many turns, as long as other firms wait. It concerns
// only commands that are waiting now. Only the loop calls it.
func (q *Inbox) SitOut(session uint16, turns int) {
	if f := &q.firms[q.firmOf[session%reports.MaxSessions].Load()%maxFirms]; f.waits() {
		f.misses = uint32(turns)
	}
}

// link puts a cell at the end of its firm's list.
func (q *Inbox) link(cell uint32) {
	f := &q.firms[q.links[cell].firm]
	if !f.waits() {
		q.awaitTurn(f)
	}
	if f.len == 0 {
		f.first = cell
	} else {
		q.links[f.last].next = cell
	}
	f.last = cell
	f.len++
	q.inLists++
}

// awaitTurn puts a firm behind all that wait for a turn.
func (q *Inbox) awaitTurn(f *firmList) {
	if q.firstTurn == nil {
		q.firstTurn = f
	} else {
		q.lastTurn.nextTurn = f
	}
	q.lastTurn, f.nextTurn = f, nil
}

// Delay says that commands of a session begin or cease to wait after they were taken. Meanwhile its
// connection waits as for a full inbox.
func (q *Inbox) Delay(session uint16, waits bool) {
	if q.delayed[session%reports.MaxSessions].Swap(waits) == waits {
		return
	}
	count := &q.delayedOf[q.firmOf[session%reports.MaxSessions].Load()%maxFirms]
	if waits {
		count.Add(1)
	} else {
		count.Add(-1)
	}
}

// delayedAtOnce is how many delayed sessions make their whole firm wait. Each has brought a share
// of the inbox at most, so one firm fills only a part of the queue behind the inbox.
const delayedAtOnce = 16

// Waiting is how many commands are in the queue, roughly; 0 only if there is none.
func (q *Inbox) Waiting() int {
	freed := q.freed.Load()
	return int(q.tail.Load()-freed) + int(q.moved.Load())
}

// Drain drops everything that waits: a replica that does not serve has no use for it.
func (q *Inbox) Drain() (dropped int) {
	var c book.Command
	for q.Take(&c) {
		dropped++
	}
	return dropped
}
