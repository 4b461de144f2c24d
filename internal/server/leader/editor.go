package leader

import (
	"errors"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/admin"
)

const (
	// decisionLook is how often an editor looks for its records' events, and decisionTimeout how
	// long.
	decisionLook    = 200 * time.Microsecond
	decisionTimeout = time.Minute
)

// Editor is an admin.Editor. It is valid while it is the leadership's. Its fields are the loop's.
type Editor struct {
	l *Leader
	// do runs a function on the loop.
	do      func(func()) bool
	request func() uint64
	// first is the request of the first record that is awaited. The others follow it.
	first   uint64
	records []book.Record
	events  []book.Event
}

// undecided returns the records that are proposed and not applied.
func (e *Editor) undecided() []book.Record { return e.records[len(e.events):] }

// Edit waits until no other Editor is open. It is not called on the loop: do runs a function there.
// request returns a new number for a request.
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

// ErrNotLeader has the status of admin.ErrUndecided: the client asks the leader next.
var ErrNotLeader = notLeader{}

type notLeader struct{}

func (notLeader) Error() string        { return "this replica is not the leader; ask the leader" }
func (notLeader) Is(target error) bool { return target == admin.ErrUndecided }

// Close lets the next Editor begin.
func (e *Editor) Close() { e.l.editing.Unlock() }

// Look runs f on the loop, while the Editor is valid.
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

// Decide proposes records, and waits for the event of each.
func (e *Editor) Decide(records []book.Record) (events []book.Event, err error) {
	proposed := false
	for until := time.Now().Add(decisionTimeout); len(events) < len(records); time.Sleep(decisionLook) {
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
			return nil, fmt.Errorf("not committed within %v; see exchange status and exchange admin actions", decisionTimeout)
		}
	}
	return events, nil
}

// Propose queues records, unless the day is changing. Only the loop calls it.
func (e *Editor) Propose(records []book.Record) (proposed bool, err error) {
	l, m := e.l, e.l.r.Market()
	if l.DayIsChanging() {
		return false, nil
	}
	e.first, e.records, e.events = e.request(), nil, nil
	var commands []book.Command
	for i, record := range records {
		if commands, err = m.AppendRecord(commands, record, e.first+uint64(i)); err != nil {
			return false, err
		}
	}
	l.queue, e.records = append(l.queue, commands...), records
	return true, nil
}

// DayIsChanging reports whether records must wait for the next day.
func (l *Leader) DayIsChanging() bool {
	m := l.r.Market()
	return l.changesDay || m.Opening() || m.NextDay() != "" && l.ready
}

// follow takes the event of the next record that is awaited.
func (e *Editor) follow(events []book.Event) {
	for i := range events {
		if event := &events[i]; (event.Kind == book.RecordDone || event.Kind == book.RecordRefused) &&
			event.InSeq == e.first+uint64(len(e.events)) && len(e.events) < len(e.records) {
			e.events = append(e.events, *event)
		}
	}
}

// BlockEditors keeps the reference data from being changed until release is called. It is not
// called on the loop.
func (l *Leader) BlockEditors() (release func()) {
	l.editing.Lock()
	return l.editing.Unlock
}
