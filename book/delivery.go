package book

import (
	"math"

	"exchange/book/internal/state"
)

// A reset ends what a client can ask for again. So the market keeps each report that its client may
// not have, and sends it once more in the next stream:
//
//  1. Each fill, cancel and expiry is kept, and each drop copy (keepReports).
//  2. The gateway confirms what its client has received, and that is dropped (takeReceipt).
//  3. The Logon that begins a stream (reset.go) is followed by all that is left, as CarriedOver.
//     These reports are kept in turn, until they are confirmed.

// Bounds of the undelivered reports, of which each takes 272 bytes. Beyond them the oldest go, of
// the session that has most. One command carries over all of a session's.
const (
	maxUndelivered      = 1 << 17
	maxUndeliveredOfAll = 1 << 20
)

// undelivered are the reports that a session's client may not have.
type undelivered struct {
	// missed are those that only the next stream can bring. They are older than the pending ones.
	missed, pending reportQueue
	// offered is the Index of the last Logon: the client may have asked for the reports up to it.
	offered uint64
	// lost is how many went beyond the bounds; a receipt up to lostUpTo covers them all.
	lost, lostUpTo uint64
}

func (u *undelivered) len() int { return u.missed.len + u.pending.len }

// delivery says how far a report has come.
type delivery uint8

const (
	madeAway      delivery = iota // the session had no connection: the client has to ask for it
	madeConnected                 // it may have been written
	madeWaiting                   // the stream waited: no client knows its number
)

// outlivesReset tells whether a message is carried over. Other answers to requests are not: the
// client knows that it waits for one, and asks for the order's status.
func outlivesReset(e *Event) bool {
	switch e.Kind {
	case Filled, Cancelled, Triggered, CarriedOver, TradeCancelled:
		return true
	}
	return copied(e.Kind) && (e.Flags&DropCopy != 0 || e.Kind == Reduced && e.Reason == SelfTradePrevented)
}

func (m *Market) keepReportFor(st *stream, e *Event) {
	if e.OutSeq == 1 && st.len() == 0 {
		st.oldestDetails = math.MaxUint32
	}
	st.noteDetails(e)
	s := &m.sessions.All[e.Session]
	if !outlivesReset(e) {
		return
	}
	if st.len() >= maxUndelivered {
		m.loseOldest(st)
	} else if m.reports.len >= maxUndeliveredOfAll {
		m.loseOldest(m.fullestStream())
	}
	r := m.reports.push(&st.pending)
	switch r.Event, r.number, r.delivery = *e, e.OutSeq, madeAway; {
	case st.waits:
		r.delivery = madeWaiting
	case s.Connected:
		r.delivery = madeConnected
	}
}

// noteDetails keeps a report's details from being forgotten.
func (st *stream) noteDetails(e *Event) {
	if number := e.Details(); number != 0 {
		st.oldestDetails = min(st.oldestDetails, number)
	}
}

func (m *Market) fullestStream() *stream {
	fullest := &m.streams[0]
	for number := range m.sessions.All {
		if st := &m.streams[number]; st.len() > fullest.len() {
			fullest = st
		}
	}
	return fullest
}

// loseOldest drops several reports at a time, so that the fullest stream is seldom looked for.
func (m *Market) loseOldest(st *stream) {
	for range min(reportsInChunk, st.len()) {
		q := &st.pending
		if st.missed.len > 0 {
			q = &st.missed
		}
		upTo := q.first().number
		if q == &st.missed || q.first().delivery == madeWaiting {
			upTo = math.MaxUint64
		}
		st.lost, st.lostUpTo = st.lost+1, max(st.lostUpTo, upTo)
		m.reports.pop(q)
	}
}

// setAside makes the pending reports missed ones, at the beginning of a stream. If the connection
// goes on, follows is the lowest number that it has written, else 0. Those reports arrive before
// the new stream's first message, so a receipt for that covers them.
func (m *Market) setAside(st *stream, follows uint64) {
	for range st.pending.len {
		if r := *st.pending.first(); follows != 0 && r.number >= follows {
			r.number, r.delivery = 1, madeConnected
			if !planted("a reset inside a session drops details") {
				st.noteDetails(&r.Event)
			}
			*m.reports.push(&st.pending) = r
		} else {
			*m.reports.push(&st.missed) = r
		}
		m.reports.pop(&st.pending)
	}
	if follows != 0 && st.lostUpTo != math.MaxUint64 {
		st.lost, st.lostUpTo = 0, 0
	}
}

// noteOffer is called when a Logon has been accepted.
func (m *Market) noteOffer(st *stream) {
	if m.day.behaviour >= secondDayBehaviour {
		st.offered = m.counters.index
	}
}

func (m *Market) offerAll() {
	for number := 1; number < len(m.sessions.All); number++ {
		m.noteOffer(&m.streams[number])
	}
}

// codeUndelivered is the section of the undelivered reports.
func (m *Market) codeUndelivered(c *state.Codec) {
	for number := range state.Each[uint16](c, m.NumSessions(), m.NumSessions(), "sessions with reports") {
		m.reports.code(c, &m.streams[number].missed)
		m.reports.code(c, &m.streams[number].pending)
	}
}

// hashUndelivered takes them into a rolling hash; ok is false if stop said so.
func (m *Market) hashUndelivered(h uint64, stop func() bool) (_ uint64, ok bool) {
	for number := 0; m.reports.len > 0 && number < len(m.sessions.All); number++ {
		for _, q := range [...]*reportQueue{&m.streams[number].missed, &m.streams[number].pending} {
			if h, ok = q.hash(h, stop); !ok {
				return 0, false
			}
		}
	}
	return h, true
}
