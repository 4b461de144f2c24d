package oldids

import (
	"math/bits"
	"slices"
	"sync/atomic"
	"time"

	"exchange/book"
)

// A Queue holds commands while their client order ids are looked up on disk. It preserves the order
// of each session's commands. Only the replica's loop may call it.
type Queue struct {
	store *Store
	o     QueueOptions
	view  *view
	// marks identifies the sealed tables in the current view, the oldest first.
	marks []uint64
	// past is how many of the first marks belong to an earlier day.
	past int
	// changes is the value that Store.changes had when the view was made.
	changes uint64
	// version rises whenever marks changes, which invalidates the lookups in progress.
	version int
	mark    uint64

	// sessions lists the sessions with waiting commands, in the order in which they are served.
	sessions []*sessionQueue
	of       map[uint16]*sessionQueue
	// waiting counts the waiting commands of all sessions.
	waiting int
	reading atomic.Int32
}

// QueueOptions connect a queue with the gateways.
type QueueOptions struct {
	// Most is the number of waiting commands at which Queue.Full returns true.
	Most int
	// Delay is called when a session's commands begin to wait, and when they stop waiting. In
	// between, the gateway should pass on no more commands of that session.
	Delay func(session uint16, waits bool)
	// Wake is called, from any goroutine, when Queue.Next may have a command to return.
	Wake func()
}

// A sessionQueue has the waiting commands of one session. The commands in its lookup precede those
// in the field later.
type sessionQueue struct {
	session uint16
	// lookup is nil until a search for the next commands' ids has been started.
	lookup *lookup
	later  []book.Command
}

// A lookup is a background search of the files for the ids in a batch of commands.
type lookup struct {
	version int
	// commands has the batch. After a successful search, it also has a Recall command before each
	// command whose id was found.
	commands []book.Command
	failed   bool
	done     atomic.Bool
}

const (
	// readingAtOnce limits the concurrent lookups. Each lookup handles at most commandsAtOnce
	// commands, so that no session waits long for its turn.
	readingAtOnce  = 4
	commandsAtOnce = 256
	// retryAfter is how long a lookup waits before it is repeated, if it could not read a file.
	retryAfter = 500 * time.Millisecond
)

// NewQueue creates an empty Queue, which knows no sealed tables until Follow is called.
func NewQueue(s *Store, o QueueOptions) *Queue {
	return &Queue{store: s, o: o, view: &view{store: s}, of: map[uint16]*sessionQueue{}}
}

// Follow updates the queue's list of sealed tables from the market, and starts writing a newly
// sealed table to disk. Call it after each applied entry, and when the market has been replaced.
func (q *Queue) Follow(m *book.Market) {
	past, marks, sealed := m.ForgottenInPast(), m.Forgotten(), m.Sealed()
	if len(past)|len(marks)|len(q.marks) == 0 && sealed == nil && q.store.changes.Load() == q.changes {
		return // fast path: all ids are in memory
	}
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

// Mark returns a hash of the list of tables in which ids are looked up. If two replicas have the
// same hash, the results of one replica's lookups are valid for the other.
func (q *Queue) Mark() uint64 { return q.mark }

// OnDisk returns how many of today's client order ids are stored in files.
func (q *Queue) OnDisk() int { return q.view.ids() }

// Holds reports whether any command is waiting in the queue.
func (q *Queue) Holds() bool { return len(q.sessions) > 0 }

// Full reports whether the queue has reached its limit. The caller should then pass no more
// commands to Delays.
func (q *Queue) Full() bool { return q.waiting >= q.o.Most }

// Delays queues a command if one of its ids may be in a sealed table, or if earlier commands of its
// session are waiting. It reports whether it has queued the command, which Next then returns later.
func (q *Queue) Delays(c *book.Command) bool {
	if len(q.marks)|len(q.sessions) == 0 || c.Session == 0 {
		return false
	}
	l := q.of[c.Session]
	if l == nil {
		if !q.view.mayConcern(c) {
			return false
		}
		l = &sessionQueue{session: c.Session}
		q.sessions, q.of[c.Session] = append(q.sessions, l), l
		q.o.Delay(c.Session, true)
	}
	l.later = append(l.later, *c)
	q.waiting++
	return true
}

// Next returns a command whose lookup has finished, preceded by its Recall commands, or nil if no
// command is ready. It also returns nil if that command has more than room bytes attached. The
// caller must propose the returned commands at once, with no other command between them.
func (q *Queue) Next(room int) []book.Command {
	for i, l := range q.sessions {
		k := l.lookup
		if k == nil || !k.done.Load() {
			continue
		}
		if k.failed || k.version != q.version {
			// The lookup must be repeated, because it has failed or the list of tables has changed
			// meanwhile.
			l.lookup, l.later = nil, append(slices.DeleteFunc(k.commands, isRecall), l.later...)
			continue
		}
		n := 1
		for isRecall(k.commands[n-1]) {
			n++
		}
		next := k.commands[:n]
		if len(next[n-1].Attached) > room {
			return nil
		}
		q.waiting--
		k.commands = k.commands[n:]
		if len(k.commands) == 0 {
			l.lookup, q.sessions = nil, slices.Delete(q.sessions, i, i+1)
			q.again(l)
		}
		return next
	}
	return nil
}

func isRecall(c book.Command) bool { return c.Kind == book.Recall }

// again puts a session at the end of the queue if it has more waiting commands. Otherwise it tells
// the gateway that the session may continue.
func (q *Queue) again(l *sessionQueue) {
	if len(l.later) > 0 {
		q.sessions = append(q.sessions, l)
		return
	}
	delete(q.of, l.session)
	q.o.Delay(l.session, false)
}

// Look starts background lookups for the waiting commands, up to readingAtOnce at a time.
func (q *Queue) Look() {
	if q.Holds() {
		q.look()
	}
}

func (q *Queue) look() {
	for _, l := range q.sessions {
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

// Ready reports whether Next has a finished lookup to handle, or Look can start a new one.
func (q *Queue) Ready() bool {
	return slices.ContainsFunc(q.sessions, func(l *sessionQueue) bool {
		return l.lookup == nil && q.reading.Load() < readingAtOnce || l.lookup != nil && l.lookup.done.Load()
	})
}

// Drop discards all waiting commands. It is called when their connections have been closed.
func (q *Queue) Drop() {
	for _, l := range q.sessions {
		q.o.Delay(l.session, false)
	}
	clear(q.of)
	q.sessions, q.waiting = nil, 0
}
