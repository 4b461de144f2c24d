package book

import (
	"iter"
	"math"

	"exchange/book/internal/state"
	"exchange/internal/planted"
)

// A reset ends what a client can ask for again. So the market keeps each report that its client may
// not have, and sends it once more in the next sequence period:
//
//  1. Each fill, cancel and expiry is kept, and each drop copy (keep).
//  2. The gateway confirms what its client has received, and that is dropped (confirm).
//  3. The Logon that begins a period is followed by all that is left (takeMissed).
//     These CarriedOver reports are kept in turn, until they are confirmed.

// Bounds of the undelivered reports, of which each takes 272 bytes. Beyond them the oldest go, of
// the session that has most. One command carries over all of a session's.
const (
	maxUndelivered      = 1 << 17
	maxUndeliveredOfAll = 1 << 20
)

// delivery keeps each session's sequence period (session_delivery_period.go) and undelivered reports. The
// market passes it reports, receipts and Logons (session_reset.go, session.go).
type delivery struct {
	periods []period // by session
	reports reportPool
}

func newDelivery(sessions int) delivery { return delivery{periods: make([]period, sessions+1)} }

// undelivered are the reports that a session's client may not have.
type undelivered struct {
	// missed are those that only the next period can bring. They are older than the pending ones.
	missed, pending reportQueue
	// offered is the Index of the last Logon: the client may have asked for the reports up to it.
	offered uint64
	// lost is how many went beyond the bounds; a receipt up to lostUpTo covers them all.
	lost, lostUpTo uint64
}

func (u *undelivered) queues() [2]*reportQueue { return [...]*reportQueue{&u.missed, &u.pending} }

func (u *undelivered) len() int { return u.missed.len + u.pending.len }

// madeWhen is the state of a report's session when the report was made.
type madeWhen uint8

const (
	madeAway      madeWhen = iota // the session had no connection: the client has to ask for it
	madeConnected                 // it may have been written
	madeWaiting                   // the period waited: no client knows its number
)

// outlivesReset reports whether a message is carried over. Other answers to requests are not: the
// client knows that it waits for one, and asks for the order's status.
func outlivesReset(e *Event) bool {
	return e.Flags&DropCopy != 0 && copied(e.Kind) || carriedKinds[e.Kind] ||
		e.Kind == Reduced && e.Reason == SelfTradePrevented
}

// carriedKinds are the kinds of reports that are always carried over.
var carriedKinds = [256]bool{Filled: true, Cancelled: true, Triggered: true, CarriedOver: true, TradeCancelled: true}

// keep notes a report, and keeps it if it outlives a reset. connected is true if the report's
// session has a connection, and sessions is how many periods are in use.
func (d *delivery) keep(e *Event, connected bool, sessions int) {
	st := &d.periods[e.Session]
	if e.OutSeq == 1 && st.len() == 0 {
		st.oldestDetails = math.MaxUint32
	}
	st.noteDetails(e.Details())
	if !outlivesReset(e) {
		return
	}
	made := madeAway
	if st.waiting {
		made = madeWaiting
	} else if connected {
		made = madeConnected
	}
	if st.len() >= maxUndelivered || d.reports.len >= maxUndeliveredOfAll {
		d.makeRoom(st, sessions)
	}
	r := d.reports.push(&st.pending)
	r.number, r.made = e.OutSeq, made
	r.set(e)
}

// noteDetails keeps the details of a report from being forgotten; number 0: it has none.
func (st *period) noteDetails(number uint32) {
	if number != 0 {
		st.oldestDetails = min(st.oldestDetails, number)
	}
}

// makeRoom drops reports of a period that is at its own bound, or else of the fullest period.
func (d *delivery) makeRoom(st *period, sessions int) {
	if st.len() < maxUndelivered {
		st = fullest(d.periods[:sessions])
	}
	d.loseOldest(st)
}

// fullest returns the first period that has most undelivered reports.
func fullest(periods []period) *period {
	most := &periods[0]
	for i := range periods {
		if periods[i].len() > most.len() {
			most = &periods[i]
		}
	}
	return most
}

// loseOldest drops several reports at a time, so that the fullest period is seldom looked for.
func (d *delivery) loseOldest(st *period) {
	for range min(reportsInChunk, st.len()) {
		q := &st.pending
		if st.missed.len > 0 {
			q = &st.missed
		}
		upTo := q.first().number
		if q == &st.missed || q.first().made == madeWaiting {
			upTo = math.MaxUint64
		}
		st.lost, st.lostUpTo = st.lost+1, max(st.lostUpTo, upTo)
		d.reports.pop(q)
	}
}

// confirm drops the reports that a receipt covers. A report that was made before the connection and
// has not been asked for is missed.
func (d *delivery) confirm(session uint16, receipt Receipt) {
	st := &d.periods[session]
	for st.pending.len > 0 {
		r := st.pending.first()
		if r.made == madeWaiting || r.number > receipt.To {
			break
		}
		if r.made == madeAway && r.number < receipt.From {
			*d.reports.push(&st.missed) = *r
		}
		d.reports.pop(&st.pending)
	}
	if receipt.To >= st.lostUpTo {
		st.lost, st.lostUpTo = 0, 0
	}
}

// drop drops all reports of a session.
func (d *delivery) drop(session uint16) {
	for _, q := range d.periods[session].queues() {
		for q.len > 0 {
			d.reports.pop(q)
		}
	}
}

// setAside makes the pending reports missed ones, at the beginning of a period. If the connection
// goes on, follows is the lowest number that it has written, else 0. Those reports arrive before
// the new period's first message, so a receipt for that covers them.
func (d *delivery) setAside(st *period, follows uint64) {
	for range st.pending.len {
		if r := *st.pending.first(); follows != 0 && r.number >= follows {
			r.number, r.made = 1, madeConnected
			if !planted.Bug("a reset inside a session drops details") {
				st.noteDetails(r.Details())
			}
			*d.reports.push(&st.pending) = r
		} else {
			*d.reports.push(&st.missed) = r
		}
		d.reports.pop(&st.pending)
	}
	if follows != 0 && st.lostUpTo != math.MaxUint64 {
		st.lost, st.lostUpTo = 0, 0
	}
}

// noteOffer is called when the Logon with an index has been accepted.
func (u *undelivered) noteOffer(rules rulesVersion, index uint64) {
	if rules.carriesReportsOver() {
		u.offered = index
	}
}

func (d *delivery) offerAll(rules rulesVersion, index uint64, sessions int) {
	for number := 1; number <= sessions; number++ {
		d.periods[number].noteOffer(rules, index)
	}
}

// takeLost returns how many reports went beyond the bounds, and forgets that.
func (u *undelivered) takeLost() (lost uint64) {
	lost = u.lost
	if lost > 0 {
		u.lost, u.lostUpTo = 0, 0
	}
	return lost
}

// takeMissed yields and drops a session's missed reports as they were first sent. Each comes with
// whether the client may have it already.
func (d *delivery) takeMissed(session uint16) iter.Seq2[Event, bool] {
	return func(yield func(Event, bool) bool) {
		for st := &d.periods[session]; st.missed.len > 0; d.reports.pop(&st.missed) {
			r := st.missed.first()
			if planted.Bug("reports made while away are forgotten") && r.made == madeAway {
				continue
			}
			if !yield(r.Original(), r.made == madeConnected || r.Index <= st.offered || r.Flags&PossResend != 0) {
				return
			}
		}
	}
}

// reportsSection returns the section of the undelivered reports. It is large, so hashReports takes
// its place in the state's hash.
func (d *delivery) reportsSection(sessions int) state.Section {
	return state.Section{Name: "undelivered", Empty: d.reports.len == 0, Large: true, Code: func(c *state.Codec) {
		for number := range state.Each[uint16](c, sessions, sessions, "sessions with reports") {
			for _, q := range d.periods[number].queues() {
				d.reports.code(c, q)
			}
		}
	}}
}

// hashReports takes the reports into a hash; ok is false if stop said so.
func (d *delivery) hashReports(h uint64, sessions int, stop func() bool) (_ uint64, ok bool) {
	for number := 0; d.reports.len > 0 && number <= sessions; number++ {
		for _, q := range d.periods[number].queues() {
			h, ok = q.hash(h, stop)
			if !ok {
				return 0, false
			}
		}
	}
	return h, true
}
