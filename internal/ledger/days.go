package ledger

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/records"
)

// A replay costs a market's memory and up to minutes. So one runs at a time, and is followed by a
// pause of its own length. It notes what most queries need of the day, within these bounds.
const (
	// mostOfDay bounds the rows that are remembered of one day, and mostOfAllDays those of all. The
	// transfers have the same bounds of their own.
	mostOfDay     = 1 << 15
	mostOfAllDays = 1 << 17
	mostAnswers   = 64
)

// day is what a replay has found. It changes only under the Reader's lock.
type day struct {
	// first and last are the indexes of the commands that were replayed; 0: none was.
	first, last uint64
	// final: a further replay would find no more. afterFunds: there may be rows before the day.
	final, afterFunds bool
	missing           string
	// accounts has those with a row, also under an empty participant or currency.
	accounts        map[account]bool
	rows, transfers keptRows
}

type account struct {
	participant, currency string
	transfers             bool
}

// keptRows has all rows of a kind, the oldest first, unless they were dropped.
type keptRows struct {
	all     []Row
	dropped bool
}

func (k *keptRows) add(r Row) {
	if len(k.all) == mostOfDay {
		*k = keptRows{dropped: true}
	} else if !k.dropped {
		k.all = append(k.all, r)
	}
}

// question is a query about one day, and answer has its rows, the oldest first.
type question struct {
	session string
	Query
}

type answer struct {
	day  *day
	rows []Row
	err  error
}

// reaches reports whether the replay has come to the last row that a query may want of the day.
func (d *day) reaches(q *Query) bool { return d.final || !(ID{d.last + 1, 0}).before(q.High) }

// recall answers a query from what is remembered of the day, if it can.
func (d *day) recall(q *Query) (rows []Row, known bool) {
	kept := &d.rows
	if q.Transfers {
		kept = &d.transfers
	}
	switch {
	case !d.reaches(q):
		return nil, false
	case !d.accounts[account{q.Participant, q.Currency, q.Transfers}] || d.first > q.High.Index:
		return nil, true
	}
	for i := range kept.all {
		rows = q.collect(rows, &kept.all[i])
	}
	return rows, !kept.dropped
}

// collect adds a row that is newer than those so far, if the query wants it.
func (q *Query) collect(rows []Row, r *Row) []Row {
	switch {
	case !q.hasNamed(r) || q.Oldest && len(rows) == q.Limit:
		return rows
	case len(rows) == q.Limit:
		rows = rows[1:]
	}
	return append(rows, *r)
}

// rowsOfDay returns a day's rows for a query, the oldest first. It begins a replay if need be.
func (r *Reader) rowsOfDay(stored records.Day, q Query, deadline <-chan time.Time) (*day, []Row, error) {
	asked := question{stored.Session, q}
	for {
		r.mu.Lock()
		a, known := r.answers[asked]
		if d := r.days[stored.Session]; !known && d != nil {
			a.day = d
			a.rows, known = d.recall(&q)
		}
		if a.err != nil {
			delete(r.answers, asked)
		}
		if !known && r.replaying == nil {
			r.replaying = make(chan struct{})
			go r.replayAndNote(stored, asked, time.Until(r.restedAt))
		}
		replaying := r.replaying
		if r.mu.Unlock(); known {
			return a.day, a.rows, a.err
		}
		select {
		case <-replaying:
		case <-deadline:
			return nil, nil, ErrReading
		}
	}
}

func (r *Reader) replayAndNote(stored records.Day, asked question, pause time.Duration) {
	time.Sleep(pause)
	began := time.Now()
	a := r.replay(stored, &asked.Query)
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.replaying)
	r.replaying, r.restedAt = nil, time.Now().Add(max(time.Since(began), 10*time.Millisecond))
	if len(r.answers) == mostAnswers {
		clear(r.answers)
	}
	if a.err != nil {
		r.answers[asked] = a
		return
	}
	r.makeRoom(func(d *day) *keptRows { return &d.rows })
	r.makeRoom(func(d *day) *keptRows { return &d.transfers })
	r.days[asked.session] = a.day
	if _, known := a.day.recall(&asked.Query); !known && a.day.reaches(&asked.Query) {
		r.answers[asked] = a
	}
}

// makeRoom drops one kind of rows of as many days as are needed for another day.
func (r *Reader) makeRoom(kind func(*day) *keptRows) {
	room := mostOfAllDays - mostOfDay
	for _, d := range r.days {
		if k := kind(d); len(k.all) > room {
			*k = keptRows{dropped: true}
		} else {
			room -= len(k.all)
		}
	}
}

// forgetRemoved forgets the days that the records no longer have.
func (r *Reader) forgetRemoved(days []records.Day) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.days, func(session string, _ *day) bool {
		return !slices.ContainsFunc(days, func(d records.Day) bool { return d.Session == session })
	})
}

var errStopping = errors.New("the replica is stopping")

// replay executes a day again.
func (r *Reader) replay(stored records.Day, q *Query) (a answer) {
	all, err := r.open()
	if err != nil {
		return answer{err: err}
	}
	span := records.Span{Session: stored.Session}
	if span.Session == "" { // before the rules that name the first day
		span.First, span.Last = stored.First, stored.Last
	}
	d := &day{accounts: map[account]bool{}}
	result, err := all.Replay(context.Background(), span, records.Visitor{Step: func(s *records.Step) error {
		if d.last = s.Market.Index(); d.first == 0 {
			d.first, d.afterFunds = d.last, book.AccountsOf(s.Market).InUse()
		}
		for _, made := range RowsOf(s.Market, s.Events) {
			row := Named(s.Market, made)
			d.note(row)
			a.rows = q.collect(a.rows, &row)
		}
		if r.stopping() {
			return errStopping
		}
		return nil
	}})
	if len(result.Missing) > 0 {
		d.missing = "this replica's records lack a part of the day " + stored.Session
	}
	d.final, a.day, a.err = !stored.Ended.IsZero() || !result.Open, d, err
	return a
}

func (d *day) note(r Row) {
	if d.rows.add(r); r.TransferID != "" {
		d.transfers.add(r)
	}
	for _, transfers := range [...]bool{false, r.TransferID != ""} {
		if own := (account{r.Owner, r.Currency, transfers}); !d.accounts[own] {
			d.accounts[own], d.accounts[account{"", "", transfers}] = true, true
			d.accounts[account{r.Owner, "", transfers}], d.accounts[account{"", r.Currency, transfers}] = true, true
		}
	}
}
