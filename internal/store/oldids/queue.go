package oldids

import (
	"math/bits"
	"slices"
	"sync/atomic"
	"time"

	"exchange/book"
)

// Queue has the commands that wait for the disk, in the order of their sessions. Only the loop
// calls it.
type Queue struct {
	store *Store
	o     QueueOptions
	view  *view
	// marks are those of the view, changes the store's count when it was made. version rises with
	// each change of the marks.
	marks   []uint64
	past    int // so many of the marks are of an earlier day
	changes uint64
	version int
	mark    uint64

	lines   []*line // as they began to wait
	of      map[uint16]*line
	waiting int // commands in all of them
	reading atomic.Int32
}

// QueueOptions connect a queue with the gateways.
type QueueOptions struct {
	// Most is from how many waiting commands on no others should be taken.
	Most int
	// Delay says that a session's commands begin or cease to wait: its gateway should send no more.
	Delay func(session uint16, waits bool)
	// Wake is called by any goroutine when Next may have something.
	Wake func()
}

// line is what waits of one session: first the commands of the lookup, then the later ones.
type line struct {
	session uint16
	lookup  *lookup // nil: none has begun
	later   []book.Command
}

// lookup is the search for the ids of some commands.
type lookup struct {
	version int
	// commands has the Recalls among them when done is set, unless it has failed.
	commands []book.Command
	failed   bool
	done     atomic.Bool
}

const (
	// readingAtOnce bounds the lookups under way. Each reads for at most commandsAtOnce commands,
	// so that no session waits long for its turn.
	readingAtOnce  = 4
	commandsAtOnce = 256
	// retryAfter is the pause after a file could not be read.
	retryAfter = 500 * time.Millisecond
)

// NewQueue makes an empty one, for a market that has forgotten nothing.
func NewQueue(s *Store, o QueueOptions) *Queue {
	return &Queue{store: s, o: o, view: &view{store: s}, of: map[uint16]*line{}}
}

// Follow is called whenever the market has applied an entry, or is another one.
func (q *Queue) Follow(m *book.Market) {
	past, marks, sealed := m.ForgottenInPast(), m.Forgotten(), m.Sealed()
	tables, last := len(marks), uint64(0)
	if sealed != nil {
		tables, last = tables+1, sealed.Mark()
	} else if tables > 0 {
		last = marks[tables-1]
	}
	if len(past) != q.past || len(past) > 0 && past[0] != q.marks[0] ||
		q.past+tables != len(q.marks) || tables > 0 && last != q.marks[q.past+tables-1] {
		q.marks, q.past = slices.Concat(past, marks), len(past)
		if sealed != nil {
			q.marks = append(q.marks, last)
			q.store.Keep(sealed)
		}
		q.version++
		q.mark = uint64(q.past)
		for _, mark := range q.marks {
			q.mark = bits.RotateLeft64(q.mark, 7) ^ mark
		}
	} else if q.store.changes.Load() == q.changes {
		return
	}
	q.changes = q.store.changes.Load()
	q.view.release()
	q.view = q.store.view(q.marks, q.past)
}

// Mark is a hash of the tables that commands are looked up in. Where two replicas have the same
// one, the Recalls that one has found hold for the other.
func (q *Queue) Mark() uint64 { return q.mark }

// OnDisk is how many of today's ids the market's files have.
func (q *Queue) OnDisk() int { return q.view.ids() }

// Holds tells whether commands wait here.
func (q *Queue) Holds() bool { return len(q.lines) > 0 }

// Full tells that no command should be given to Delays now.
func (q *Queue) Full() bool { return q.waiting >= q.o.Most }

// Delays takes a command if that has to wait; Next gives it back.
func (q *Queue) Delays(c *book.Command) bool {
	if len(q.marks)|len(q.lines) == 0 || c.Session == 0 {
		return false
	}
	l := q.of[c.Session]
	if l == nil {
		if !q.view.mayConcern(c) {
			return false
		}
		l = &line{session: c.Session}
		q.lines, q.of[c.Session] = append(q.lines, l), l
		q.o.Delay(c.Session, true)
	}
	l.later = append(l.later, *c)
	q.waiting++
	return true
}

// Next gives a command that has waited, behind its Recalls; nothing: none is ready. They have to be
// proposed now, with no other command between them.
func (q *Queue) Next() []book.Command {
	for i, l := range q.lines {
		k := l.lookup
		if k == nil || !k.done.Load() {
			continue
		}
		if k.failed || k.version != q.version { // a table was sealed meanwhile, or the day is over
			l.lookup, l.later = nil, append(slices.DeleteFunc(k.commands, isRecall), l.later...)
			continue
		}
		n := 1
		for isRecall(k.commands[n-1]) {
			n++
		}
		next := k.commands[:n]
		q.waiting--
		k.commands = k.commands[n:]
		if len(k.commands) == 0 {
			l.lookup, q.lines = nil, slices.Delete(q.lines, i, i+1)
			q.again(l)
		}
		return next
	}
	return nil
}

func isRecall(c book.Command) bool { return c.Kind == book.Recall }

// again lets a line wait behind the others, if anything is left of it.
func (q *Queue) again(l *line) {
	if len(l.later) > 0 {
		q.lines = append(q.lines, l)
		return
	}
	delete(q.of, l.session)
	q.o.Delay(l.session, false)
}

// Look begins lookups for the commands that wait.
func (q *Queue) Look() {
	if q.Holds() {
		q.look()
	}
}

func (q *Queue) look() {
	for _, l := range q.lines {
		if q.reading.Load() >= readingAtOnce {
			return
		}
		if l.lookup == nil {
			n := min(len(l.later), commandsAtOnce)
			l.lookup, l.later = &lookup{version: q.version, commands: l.later[:n:n]}, l.later[n:]
			q.begin(l.lookup)
		}
	}
}

func (q *Queue) begin(k *lookup) {
	v := q.view
	v.hold()
	q.reading.Add(1)
	q.store.o.Go(func() {
		all, err := v.withRecalls(k.commands)
		v.release()
		q.reading.Add(-1)
		k.failed = err != nil
		if !k.failed {
			k.commands = all
		} else if q.store.paced {
			q.o.Wake()
			time.Sleep(retryAfter)
		}
		k.done.Store(true)
		q.o.Wake()
	})
}

// Ready tells whether Next or Look has something to do.
func (q *Queue) Ready() bool {
	return slices.ContainsFunc(q.lines, func(l *line) bool {
		return l.lookup == nil && q.reading.Load() < readingAtOnce || l.lookup != nil && l.lookup.done.Load()
	})
}

// Drop drops all commands: their connections have been closed.
func (q *Queue) Drop() {
	for _, l := range q.lines {
		q.o.Delay(l.session, false)
	}
	clear(q.of)
	q.lines, q.waiting = nil, 0
}
