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
	// Left reports whether the client of a session that Hold has blocked is gone.
	Left(session uint16) bool
}

const (
	// longestOrderWait is how long a FIX or OUCH session waits at most between two of its orders,
	// in ns. A Logon at another replica takes the session over if it sends nothing for a second.
	longestOrderWait = int64(time.Second / 2)
	// readAtMost is how many commands of a session wait before its connection stops reading. Until
	// then, the connection sees a Logout or a close, and checks the times and rates of arrival.
	readAtMost = 8192
	// passSteps is what a firm pays when a waiting order passes. The market reports an order's own
	// work only after the commit, so the whole backlog would otherwise enter the log first.
	passSteps = 16
)

// Queue stands behind the inbox, and holds back the new orders and replacements of overdrawn firms.
//
// A FIX or OUCH session's commands must keep their order, so all its later commands wait too. The
// firm's other sessions can still cancel. REST requests are independent of each other, so only the
// orders among them wait. No order waits once its client has left, because the session's
// disconnect may have to cancel orders, and must come before its next Logon.
type Queue struct {
	inbox    Inbox
	accounts *Accounts
	// The field undelivered returns how many of a session's reports a reset would repeat.
	undelivered func(session uint16) int
	most        int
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
	// The field until is when the next command passes although its firm is still overdrawn.
	until int64
	// The field left is true if the commands include the end of their connection.
	left bool
}

// NewQueue returns an empty queue. While it has most commands, it holds back no further session.
func NewQueue(inbox Inbox, accounts *Accounts, undelivered func(session uint16) int, most int) *Queue {
	return &Queue{inbox: inbox, accounts: accounts, undelivered: undelivered, most: most}
}

// Holds reports whether any command waits in the queue.
func (q *Queue) Holds() bool { return q.waiting != 0 }

// Ready reports whether the queue has a command that need not wait any longer.
func (q *Queue) Ready() bool { return q.waiting != 0 && q.nextTurn() >= 0 }

// Take moves the next command that need not wait into c, from the queue or from the inbox. It
// returns false if there is none.
func (q *Queue) Take(c *book.Command) bool {
	q.inboxFirst = !q.inboxFirst
	if !q.inboxFirst && q.takeHeld(c) {
		return true
	}
	return q.takeNew(c) || q.takeHeld(c)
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
		return q.undelivered(c.Session) > fewRepeats
	case book.SessionMessage:
		return c.Flags&book.ResetNumbers != 0 && q.undelivered(c.Session) > fewRepeats
	}
	return isOrder(c)
}

func isOrder(c *book.Command) bool { return c.Kind == book.Enter || c.Kind == book.Replace }

// isProbe reports whether the exchange sends a message that checks a connection or refuses a second
// one. Such a message has no place among the client's commands, and cannot wait.
func isProbe(c *book.Command) bool {
	const heartbeat = '0'
	return c.Kind == book.SessionMessage && c.InSeq == 0 &&
		(c.Code == heartbeat || c.Code == book.MsgTestRequest || c.Code == book.MsgLogout && c.Reason == book.ForRival)
}

// endsConnection reports whether the client of a session's earlier commands is leaving. An OUCH
// Logon replaces the old connection without a Disconnect.
func endsConnection(c *book.Command) bool {
	return c.Kind == book.Disconnect || c.Kind == book.Logon && c.Epoch == 0 ||
		c.Kind == book.SessionMessage && c.Code == book.MsgLogout
}

// hold keeps a copy of the command if it has to wait, and reports whether it did.
func (q *Queue) hold(c *book.Command) bool {
	if c.Session == 0 || c.Protocol == book.Web && !isOrder(c) || isProbe(c) {
		return false
	}
	at := slices.IndexFunc(q.sessions, func(s *heldSession) bool { return s.number == c.Session })
	if at < 0 {
		firm := q.inbox.Firm(c.Session)
		if !q.accounts.IsOverdrawn(firm) || !q.mayBeCostly(c) || q.waiting >= q.most {
			return false
		}
		at = len(q.sessions)
		q.sessions = append(q.sessions, &heldSession{number: c.Session, firm: firm, until: q.deadline(c)})
	}
	s := q.sessions[at]
	if c.Protocol == book.Web && len(s.commands) >= webAtOnce {
		return false
	}
	s.commands, s.left = append(s.commands, *c), s.left || endsConnection(c)
	q.waiting++
	if c.Protocol != book.Web && (len(s.commands) >= readAtMost || q.waiting >= q.most) {
		q.inbox.Hold(c.Session, true)
	}
	return true
}

// deadline returns until when a command may wait, if it is its session's next one from now on.
func (q *Queue) deadline(c *book.Command) int64 {
	if isOrder(c) && c.Protocol != book.Web {
		return q.accounts.now + longestOrderWait
	}
	return q.accounts.now + longestWait
}

// webAtOnce is how many REST orders of one firm wait at most. Each occupies one of the places that
// a gateway has for the REST requests of all firms, so a firm must not keep many of them.
const webAtOnce = 256

// nextTurn returns the position of the first session whose oldest command need not wait, or -1.
func (q *Queue) nextTurn() int {
	return slices.IndexFunc(q.sessions, func(s *heldSession) bool {
		next := &s.commands[0]
		return q.accounts.now >= s.until || !q.accounts.IsOverdrawn(s.firm) || !q.mayBeCostly(next) ||
			isOrder(next) && (s.left || q.inbox.Left(s.number))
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
	if isOrder(c) {
		q.accounts.Spend(q.accounts.now, s.firm, passSteps)
	}
	if c.Protocol != book.Web && len(s.commands) > 0 { // REST requests wait side by side
		s.until = q.deadline(&s.commands[0])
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
