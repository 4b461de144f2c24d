package server

import (
	"errors"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/admin"
)

const (
	// decisionLook is how often an editor looks for its records' events, and decisionPatience how
	// long.
	decisionLook     = 200 * time.Microsecond
	decisionPatience = time.Minute
)

// editor is an admin.Editor. It is valid while it is the leadership's. Its fields are the loop's.
type editor struct {
	r *Replica
	// do runs a function on the loop.
	do      func(func()) bool
	request func() uint64
	// first is the request of the first record that is awaited. The others follow it.
	first   uint64
	records []book.Record
	events  []book.Event
}

func (o operated) Edit() (admin.Editor, error) { return o.r.edit(o.r.do, o.NewRequest) }

// undecided returns the records that are proposed and not applied.
func (e *editor) undecided() []book.Record { return e.records[len(e.events):] }

func (r *Replica) edit(do func(func()) bool, request func() uint64) (*editor, error) {
	r.editing.Lock()
	e, leads := &editor{r: r, do: do, request: request}, false
	running := do(func() {
		if l := &r.leading; l.active && (l.ready || l.takesFile) {
			l.editor, leads = e, true
		}
	})
	switch {
	case leads:
		return e, nil
	case running:
		e.Close()
		return nil, errNotLeader
	}
	e.Close()
	return nil, admin.ErrStopping
}

// errNotLeader has the status of admin.ErrUndecided: the client asks the leader next.
var errNotLeader = notLeader{}

type notLeader struct{}

func (notLeader) Error() string        { return "this replica is not the leader; ask the leader" }
func (notLeader) Is(target error) bool { return target == admin.ErrUndecided }

func (e *editor) Close() { e.r.editing.Unlock() }

func (e *editor) Look(f func(*book.Market)) (err error) {
	err = admin.ErrStopping
	e.do(func() {
		if err = admin.ErrUndecided; e.r.leading.editor == e {
			err = nil
			f(e.r.market)
		}
	})
	return err
}

func (e *editor) Decide(records []book.Record) (events []book.Event, err error) {
	proposed := false
	for until := time.Now().Add(decisionPatience); len(events) < len(records); time.Sleep(decisionLook) {
		var unfit error
		err := e.Look(func(m *book.Market) {
			if proposed {
				events = e.events
			} else {
				proposed, unfit = e.propose(m, records)
			}
		})
		if err = errors.Join(err, unfit); err != nil {
			return nil, err
		}
		if time.Now().After(until) {
			return nil, fmt.Errorf("no decision within %v; see exchange status and exchange admin actions", decisionPatience)
		}
	}
	return events, nil
}

// propose queues records, unless the day is changing.
func (e *editor) propose(m *book.Market, records []book.Record) (proposed bool, err error) {
	l := &e.r.leading
	if l.dayIsChanging(m) {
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

func (l *leadership) dayIsChanging(m *book.Market) bool {
	return l.changesDay || m.Opening() || m.NextDay() != "" && l.ready
}

// follow takes the event of the next record that is awaited.
func (e *editor) follow(events []book.Event) {
	for i := range events {
		if event := &events[i]; (event.Kind == book.RecordDone || event.Kind == book.RecordRefused) &&
			event.InSeq == e.first+uint64(len(e.events)) && len(e.events) < len(e.records) {
			e.events = append(e.events, *event)
		}
	}
}
