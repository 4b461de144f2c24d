package share

import (
	"slices"
	"time"

	"exchange/book"
)

// Inbox is the gateway's queue of clients' commands.
type Inbox interface {
	// Take moves the next command into c, and returns false if there is none.
	Take(c *book.Command) bool
	// Firm returns the participant of a session.
	Firm(session uint16) uint16
	// Hold makes the inbox refuse a session's further commands, or accept them again.
	Hold(session uint16, holds bool)
	// Left reports whether the client of a held session has closed its connection, or is silent.
	Left(session uint16) bool
}

// Session is what a Queue must know of a session.
type Session struct {
	// Undelivered is how many reports a reset would repeat.
	Undelivered int
	// Heartbeat is the interval of a FIX session, and otherwise 0.
	Heartbeat time.Duration
}

// longestHold returns for how long a session may wait between two of its orders, in ns. The
// heartbeats for a FIX client wait too, so the client must get a report before it would give up.
func (s Session) longestHold() int64 {
	if s.Heartbeat > 0 {
		return min(int64(s.Heartbeat/2), longestWait)
	}
	return longestWait
}

// Queue stands behind the inbox, and holds back the new orders and replacements of overdrawn firms.
//
// A FIX or OUCH session's commands must keep their order, so all its later commands wait too. The
// firm's other sessions can still cancel. REST requests are independent of each other, so only the
// orders among them wait. No order waits once its client has left, because the session's
// disconnect may have to cancel orders, and must come before its next Logon.
type Queue struct {
	inbox    Inbox
	accounts *Accounts
	describe func(session uint16) Session
	most     int
	// The field sessions lists the sessions with waiting commands, in the order of their turns.
	sessions []*heldSession
	waiting  int
	// The field inboxFirst alternates, so that commands which have waited do not go before all
	// commands of other firms.
	inboxFirst bool
}

// heldSession has the waiting commands of one session, oldest first.
type heldSession struct {
	number, firm uint16
	commands     []book.Command
	// The field until is when the next order passes although its firm is still overdrawn.
	until int64
}

// NewQueue returns an empty queue. While it has most commands, it holds back no further session.
func NewQueue(inbox Inbox, accounts *Accounts, describe func(session uint16) Session, most int) *Queue {
	return &Queue{inbox: inbox, accounts: accounts, describe: describe, most: most}
}

// Holds reports whether any command waits in the queue.
func (q *Queue) Holds() bool { return q.waiting != 0 }

// Ready reports whether the queue has a command that need not wait any longer.
func (q *Queue) Ready() bool { return q.waiting != 0 && q.nextTurn() >= 0 }

// Take moves the next command that need not wait into c, from the queue or from the inbox. It
// returns false if there is none.
func (q *Queue) Take(c *book.Command) bool {
	q.inboxFirst = !q.inboxFirst
	if q.inboxFirst {
		return q.takeNew(c) || q.takeHeld(c)
	}
	return q.takeHeld(c) || q.takeNew(c)
}

func (q *Queue) takeNew(c *book.Command) bool {
	for q.inbox.Take(c) {
		if !q.hold(c) {
			return true
		}
	}
	return false
}

// fewRepeats is how many undelivered reports a session may have and still log on without waiting.
// So a firm's other sessions can log on to cancel.
const fewRepeats = 4096

// mayBeCostly reports whether a command can add costly work. A Logon or a reset can, because it may
// repeat all undelivered reports of its session.
func (q *Queue) mayBeCostly(c *book.Command) bool {
	switch c.Kind {
	case book.Logon:
		return q.describe(c.Session).Undelivered > fewRepeats
	case book.SessionMessage:
		return c.Flags&book.ResetNumbers != 0 && q.describe(c.Session).Undelivered > fewRepeats
	}
	return isOrder(c)
}

func isOrder(c *book.Command) bool { return c.Kind == book.Enter || c.Kind == book.Replace }

// hold keeps a copy of the command if it has to wait, and reports whether it did.
func (q *Queue) hold(c *book.Command) bool {
	if c.Session == 0 || c.Protocol == book.Web && !q.mayBeCostly(c) {
		return false
	}
	at := slices.IndexFunc(q.sessions, func(s *heldSession) bool { return s.number == c.Session })
	if at < 0 {
		firm := q.inbox.Firm(c.Session)
		if !q.accounts.IsOverdrawn(firm) || !q.mayBeCostly(c) || q.waiting >= q.most {
			return false
		}
		at = len(q.sessions)
		q.sessions = append(q.sessions, &heldSession{number: c.Session, firm: firm, until: q.deadline(c.Session)})
		q.inbox.Hold(c.Session, c.Protocol != book.Web)
	} else if c.Protocol == book.Web && len(q.sessions[at].commands) >= webAtOnce {
		return false
	}
	q.sessions[at].commands = append(q.sessions[at].commands, *c)
	q.waiting++
	return true
}

func (q *Queue) deadline(session uint16) int64 {
	return q.accounts.now + q.describe(session).longestHold()
}

// webAtOnce is how many REST orders of one firm wait at most. Each occupies one of the places that
// a gateway has for the REST requests of all firms, so a firm must not keep many of them.
const webAtOnce = 256

// nextTurn returns the position of the first session whose oldest command need not wait, or -1.
func (q *Queue) nextTurn() int {
	return slices.IndexFunc(q.sessions, func(s *heldSession) bool {
		next := &s.commands[0]
		return q.accounts.now >= s.until || !q.accounts.IsOverdrawn(s.firm) || !q.mayBeCostly(next) ||
			isOrder(next) && q.inbox.Left(s.number)
	})
}

func (q *Queue) takeHeld(c *book.Command) bool {
	at := q.nextTurn()
	if at < 0 {
		return false
	}
	s := q.sessions[at]
	*c, s.commands = s.commands[0], s.commands[1:]
	q.waiting--
	if c.Protocol != book.Web && q.mayBeCostly(c) { // a REST request must be answered in its own time
		s.until = q.deadline(s.number)
	}
	q.sessions = slices.Delete(q.sessions, at, at+1)
	if len(s.commands) > 0 {
		q.sessions = append(q.sessions, s)
	} else {
		q.inbox.Hold(s.number, false)
	}
	return true
}

// Drop discards all waiting commands. It is called when their connections have been closed.
func (q *Queue) Drop() {
	for _, s := range q.sessions {
		q.inbox.Hold(s.number, false)
	}
	q.sessions, q.waiting = nil, 0
}
