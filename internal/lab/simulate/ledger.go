package simulate

import (
	"fmt"

	"exchange/book"
)

// ledger is what the state machine has made for one session. Its client must receive each report,
// in this order, under whatever sequence numbers.
type ledger struct {
	// generations has the numbered messages from each sequence number 1 to the next.
	generations [][]message
	reports     []report
	byExecID    map[string]int // places in reports
	loggedOn    int            // the generation of the last accepted Logon

	// resets counts the resets of the sequence numbers, by the client or by a new day. afterDay is
	// the first generation after the last reset by a new day.
	resets, afterDay int
	// After a reset by a new day the next message must have the number 1. Until a number of the
	// client has been taken, the numbers may begin at 1 again.
	mustBegin, mayBegin bool
}

// message is what is remembered of a sequence number.
type message struct {
	kind   book.EventKind
	index  uint64 // of the command
	day    int
	report int // its place in ledger.reports; noReport: it changes no order and answers no request
}

const noReport = -1

// report is a message about an order, as the state machine first made it.
type report struct {
	book.Event
	execID                  string
	generation, resets, day int
	position                int // among the events of its command

	// How the client first received it: a checksum of its contents (0: not yet), and its place.
	sum       uint64
	cameIn    int
	cameUnder uint64
}

func (r *report) text() string {
	return fmt.Sprintf("report %s (event %d of order %d)", r.execID, r.Kind, r.OrderID)
}

// execID is the ExecID of a report. A drop copy has that of its original.
func execID(e *book.Event) string {
	session, outSeq := e.Source()
	return fmt.Sprintf("%d-%d-%d", e.Index, session, outSeq)
}

// generation is the present one.
func (l *ledger) generation() int { return max(len(l.generations)-1, 0) }

// last is the last sequence number of a generation.
func (l *ledger) last(generation int) uint64 {
	if generation >= len(l.generations) {
		return 0
	}
	return uint64(len(l.generations[generation]))
}

// resetByDay notes that a new day has to reset the sequence numbers.
func (l *ledger) resetByDay() {
	l.resets++
	l.afterDay, l.mustBegin, l.mayBegin = len(l.generations), true, true
}

// file takes an event of the session, on a day and with or without a connection.
func (l *ledger) file(e *book.Event, day, position int) error {
	if e.OutSeq != 0 {
		if err := l.number(e, day, position); err != nil {
			return err
		}
	}
	if e.Kind != book.CarriedOver && e.OutSeq != 0 && e.NextInbound() > 1 {
		l.mayBegin = false
	}
	if e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon {
		l.loggedOn = l.generation()
	}
	return nil
}

func (l *ledger) number(e *book.Event, day, position int) error {
	asked := e.OutSeq == 1 && e.Kind == book.SessionMessageSent && e.Flags&book.ResetNumbers != 0
	if asked {
		l.resets++
	}
	if l.mayBegin && e.OutSeq == 1 && !asked {
		l.afterDay = len(l.generations)
	}
	if len(l.generations) == 0 || asked || l.mustBegin || l.mayBegin && e.OutSeq == 1 {
		l.generations, l.mustBegin = append(l.generations, nil), false
	}
	messages := &l.generations[l.generation()]
	if e.OutSeq != uint64(len(*messages))+1 {
		return fmt.Errorf("session %d is given number %d after %d messages", e.Session, e.OutSeq, len(*messages))
	}
	m := message{kind: e.Kind, index: e.Index, day: day, report: noReport}
	switch e.Kind {
	case book.Accepted, book.Rejected, book.Filled, book.Cancelled, book.Reduced, book.Replaced, book.CancelRejected:
		if l.byExecID == nil {
			l.byExecID = map[string]int{}
		}
		r := report{Event: *e, execID: execID(e), generation: l.generation(), resets: l.resets, day: day, position: position}
		m.report, l.byExecID[r.execID] = len(l.reports), len(l.reports)
		l.reports = append(l.reports, r)
	case book.CarriedOver:
		original, known := e.Original(), false
		m.report, known = l.byExecID[execID(&original)]
		if !known {
			return fmt.Errorf("session %d: message %d repeats report %s, which was never made", e.Session, e.OutSeq,
				execID(&original))
		}
	}
	*messages = append(*messages, m)
	return nil
}

// numbered is what the state machine made for a sequence number that the client has received. It is
// nil, and a violation, if it has made nothing.
func (c *client) numbered(number uint64) *message {
	if last := c.ledger.last(c.generation); number > last {
		c.w.violated("%s got message %d, the state machine gave out %d", c.name, number, last)
		return nil
	}
	return &c.ledger.generations[c.generation][number-1]
}

// upToDate tells whether the client has had everything, with a sequence number as the last one.
func (c *client) upToDate(last uint64) bool {
	l := c.ledger
	return !c.missedReset() && c.generation == l.generation() && last == l.last(c.generation) && c.taken == len(l.reports)
}

// missedReset tells whether a new day has reset the sequence numbers since the client's last Logon.
func (c *client) missedReset() bool { return c.ledger.afterDay > c.generation }

// loggedOn is called when the client has the answer to a Logon. It tells whether the sequence
// numbers have begun at 1 since the one before.
func (c *client) loggedOn() (renumbered bool) {
	renumbered, c.generation = c.generation != c.ledger.loggedOn, c.ledger.loggedOn
	c.learnMissed()
	return renumbered
}

// arrives notes that a report has come, with a checksum of its contents. It tells whether the
// report is news. A repeated report has the same contents, and is marked as its new number
// requires.
func (c *client) arrives(said *message, number, sum uint64, resent, possResend bool) (news bool) {
	r := &c.ledger.reports[said.report]
	sameNumber := r.cameIn == c.generation && r.cameUnder == number
	switch {
	case r.sum == 0:
	case r.sum != sum:
		c.w.violated("%s: %s comes again with other contents, as message %d", c.name, r.text(), number)
		return false
	case sameNumber && !resent, !sameNumber && !possResend:
		c.w.violated("%s: %s comes again as message %d, and is not marked", c.name, r.text(), number)
		return false
	default:
		c.w.came[repeatedReports]++
		return false
	}
	r.sum, r.cameIn, r.cameUnder = sum, c.generation, number
	if said.kind == book.CarriedOver {
		c.w.came[carriedReports]++
	}
	if said.report > c.taken {
		c.w.violated("%s never got %s, and now gets %s", c.name, c.ledger.reports[c.taken].text(), r.text())
	}
	if said.report != c.taken {
		return false
	}
	c.taken++
	return true
}

// learnMissed gives the client the next reports, as far as a reset may have cost them. A real
// client would ask for the status of its orders.
func (c *client) learnMissed() {
	for c.taken < len(c.ledger.reports) && c.w.fail == nil {
		r := &c.ledger.reports[c.taken]
		if r.generation >= c.generation || !c.mayMiss(r) {
			return
		}
		c.taken++
		c.session.learn(r)
	}
}

// mayMiss tells whether a report need not be sent again after a reset.
func (c *client) mayMiss(r *report) bool {
	return !c.copies && r.Kind != book.Filled && r.Kind != book.Cancelled
}

// checkCopies: a drop copy has received all reports of the traders, but for refused changes.
func (w *world) checkCopies(of *client) {
	copies := 0
	for _, c := range w.clients {
		for i := range c.ledger.reports {
			r := &c.ledger.reports[i]
			if c == of || r.Kind == book.CancelRejected {
				continue
			}
			copies++
			if at, made := of.ledger.byExecID[r.execID]; !made || of.ledger.reports[at].sum == 0 {
				w.violated("%s never got a copy of %s", of.name, r.text())
			}
		}
	}
	if len(of.ledger.reports) != copies {
		w.violated("%s got %d copies of %d reports", of.name, len(of.ledger.reports), copies)
	}
	w.came[dropCopies] += copies
}
