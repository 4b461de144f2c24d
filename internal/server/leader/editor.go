package leader

import (
	"errors"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/failure"
)

const (
	// commitPollEvery is how often Decide checks whether its changes of the reference data have
	// been applied. commitTimeout is how long Decide waits for that.
	commitPollEvery = 200 * time.Microsecond
	commitTimeout   = time.Minute
)

// Editor implements admin.Editor, the exclusive right to change the reference data. Each change is
// a book.Record. An Editor is valid until it is closed or the leadership ends. Only the replica's
// loop may use the fields first, records and events.
type Editor struct {
	l *Leader
	// do runs a function on the loop, and returns false if the loop is not running.
	do      func(func()) bool
	request func() uint64
	// The field first has the request id of the first proposed record. The ids of the other records
	// count up from there.
	first   uint64
	records []book.Record
	events  []book.Event
}

// unapplied returns the changes of the reference data that have been proposed but not yet applied.
func (e *Editor) unapplied() []book.Record { return e.records[len(e.events):] }

// Edit waits until no other Editor is open, and returns a new one. It returns ErrNotLeader if this
// replica is not a leader that accepts requests, and admin.ErrStopping if the replica's loop is not
// running. It must not be called on that loop. The argument do must run a function on the loop, and
// the argument request must return a new request id.
func (l *Leader) Edit(do func(func()) bool, request func() uint64) (*Editor, error) {
	l.editing.Lock()
	e, leads := &Editor{l: l, do: do, request: request}, false
	running := do(func() {
		if l.takesRequests() {
			l.editor, leads = e, true
		}
	})
	switch {
	case leads:
		return e, nil
	case running:
		e.Close()
		return nil, ErrNotLeader
	}
	e.Close()
	return nil, admin.ErrStopping
}

// ErrNotLeader means that this replica is not a ready leader. It matches admin.ErrUndecided in
// errors.Is, so that the client tries again at the leader.
var ErrNotLeader = notLeader{}

type notLeader struct{}

func (notLeader) Error() string        { return failure.NotLeader }
func (notLeader) Is(target error) bool { return target == admin.ErrUndecided }

// Close releases the Editor, so that the next call of Edit can return.
func (e *Editor) Close() { e.l.editing.Unlock() }

// Look runs f with the market on the loop. Instead of running f, it returns admin.ErrUndecided if
// the leadership has ended, and admin.ErrStopping if the loop is not running.
func (e *Editor) Look(f func(*book.Market)) (err error) {
	err = admin.ErrStopping
	e.do(func() {
		err = admin.ErrUndecided
		if e.l.editor == e {
			err = nil
			f(e.l.r.Market())
		}
	})
	return err
}

// Decide proposes changes of the reference data, and waits until they are applied. It returns one
// event for each change, which says whether the market has accepted that change.
func (e *Editor) Decide(records []book.Record) (events []book.Event, err error) {
	proposed := false
	for until := time.Now().Add(commitTimeout); len(events) < len(records); time.Sleep(commitPollEvery) {
		var unfit error
		err := e.Look(func(*book.Market) {
			if proposed {
				events = e.events
			} else {
				proposed, unfit = e.Propose(records)
			}
		})
		if err = errors.Join(err, unfit); err != nil {
			return nil, err
		}
		if time.Now().After(until) {
			return nil, fmt.Errorf("not committed within %v; see exchange status and exchange admin actions", commitTimeout)
		}
	}
	return events, nil
}

// Propose queues the commands that make the given changes of the reference data. While a new
// trading day is being started, it queues nothing and returns false. Only the replica's loop calls
// it.
func (e *Editor) Propose(records []book.Record) (proposed bool, err error) {
	l, m := e.l, e.l.r.Market()
	if l.DayIsChanging() {
		return false, nil
	}
	e.first = e.request()
	e.records = nil
	e.events = nil
	var commands []book.Command
	for i, record := range records {
		if commands, err = m.AppendRecord(commands, record, e.first+uint64(i)); err != nil {
			return false, err
		}
	}
	l.queue = append(l.queue, commands...)
	e.records = records
	return true, nil
}

// DayIsChanging reports whether a new trading day is being started. Changes of the reference data
// must wait until that is complete.
func (l *Leader) DayIsChanging() bool { return l.dayIsChanging(l.r.Market()) }

func (l *Leader) dayIsChanging(m *book.Market) bool {
	return len(l.day.requested) > 0 || l.changesDay || m.Opening() || l.ready && m.NextDay() != ""
}

// follow searches a command's events for the result of the next change that this Editor has
// proposed. It stores that event for Decide.
func (e *Editor) follow(events []book.Event) {
	for i := range events {
		if event := &events[i]; (event.Kind == book.RecordDone || event.Kind == book.RecordRefused) &&
			event.InSeq == e.first+uint64(len(e.events)) && len(e.events) < len(e.records) {
			e.events = append(e.events, *event)
		}
	}
}

// BlockEditors prevents changes of the reference data until release is called. It waits for an open
// Editor to be closed, so it must not be called on the loop.
func (l *Leader) BlockEditors() (release func()) {
	l.editing.Lock()
	return l.editing.Unlock
}
