package gateway

import (
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/planted"
)

// absences follow the sessions without a connection, by session number: those whose replica has
// stopped serving and that are to come back, and those that are disconnected and asked for cancel
// on disconnect. Only an accepted Logon ends an absence. One that is refused changes nothing,
// however often it comes; one that came in time and is still being checked puts the end off.
//
// Every replica that serves follows them, and the first grace to end counts: the commands that end
// an absence may come twice. The loop's own.
type absences []absence

// absence follows one session.
type absence struct {
	// epoch is that of the session's last accepted Logon; here: it was accepted since Entry.Open.
	epoch uint32
	here  bool
	kind  book.CommandKind // what the end of the grace asks for; 0: the session is not absent
	until int64            // monotonic ns at which the grace ends
	asked bool             // that was queued
}

// follow looks at all sessions, and appends what the absence of some of them has led to.
func (l *absences) follow(e *Entry, now int64, q []book.Command) []book.Command {
	market := e.on.Market()
	n, amongGateways := market.NumSessions(), market.GatewayStream(e.cfg.ID).Open
	if len(*l) == 0 {
		*l = append(*l, absence{})
	}
	for len(*l) <= n {
		*l = append(*l, absence{epoch: market.Session(uint16(len(*l))).Epoch})
	}
	for k := 1; k <= n; k++ {
		number, s, a := uint16(k), market.Session(uint16(k)), &(*l)[k]
		if a.epoch != s.Epoch {
			*a = absence{epoch: s.Epoch, here: true}
		}
		var kind book.CommandKind
		gateway := market.GatewayOf(number)
		here := gateway != 0 && gateway == e.cfg.ID || gateway == 0 && a.here && !amongGateways
		switch {
		case gateway != 0 && !here && !planted.Bug("sessions of other replicas are absent"):
		case s.Connected && !(here && e.connected(number)):
			kind = book.Disconnect
		case !s.Connected && s.Flags&book.CancelOnDisconnect != 0 && s.OpenOrders+s.Waiting > 0:
			kind = book.CancelSession
		}
		if a.kind != kind {
			a.kind, a.until, a.asked = kind, now+int64(e.grace(kind, number)), false
		}
		due := kind != 0 && !a.asked
		checking := due && now >= a.until-announceCheck && e.logons.cameBefore(number, a.until)
		if amongGateways {
			q = e.checks.announce(q, e.cfg.ID, number, checking)
		}
		if due && now >= a.until && !checking && !e.checks.elsewhere(e.cfg.ID, number) {
			a.asked = true
			q = e.endOfGrace(q, kind, number, &s)
		}
	}
	e.checks.again = false
	return q
}

// endOfGrace appends the command of a kind that ends a session's absence, unless the session's
// orders are spared. The book knows how the last connection ended, so every leader decides alike.
func (e *Entry) endOfGrace(q []book.Command, kind book.CommandKind, number uint16, s *book.Session) []book.Command {
	command := book.Command{Kind: kind, Session: number, Epoch: s.Epoch}
	if kind == book.CancelSession {
		rule := e.directory.cancelRule(number)
		if rule.sparesLogout && s.Flags&book.LoggedOut != 0 {
			return q
		}
		if rule.sparesGTC {
			command.Code = book.DayOrdersOnly
		}
	}
	return append(q, command)
}

// CancelOnDisconnect returns the command that ends the orders of a session which stays away, and
// its grace. applies is false if the session's last connection has ended in a way that spares them.
func (e *Entry) CancelOnDisconnect(session uint16) (c book.Command, grace time.Duration, applies bool) {
	s := e.on.Market().Session(session)
	if q := e.endOfGrace(nil, book.CancelSession, session, &s); len(q) > 0 {
		c, applies = q[0], true
	}
	return c, e.grace(book.CancelSession, session), applies
}

// AppendSparedCancels appends the commands that end the orders of the connected sessions which a
// Logout would spare. They follow a command that loses the connections, but notes a Logout.
func (e *Entry) AppendSparedCancels(q []book.Command, m *book.Market) []book.Command {
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		s := m.Session(number)
		if s.Connected && s.Flags&book.CancelOnDisconnect != 0 && e.directory.cancelRule(number).sparesLogout {
			q = e.endOfGrace(q, book.CancelSession, number, &s)
		}
	}
	return q
}

// TakeOverCancel takes over a command of CancelOnDisconnect that is due since an instant, monotonic
// ns, if a logon from before that instant is under way. It tells whether it did. The orders then
// end as soon as that logon fails.
func (e *Entry) TakeOverCancel(c *book.Command, due int64) bool {
	if int(c.Session) >= len(e.absent) {
		return false
	}
	a := &e.absent[c.Session]
	if a.kind != book.CancelSession || a.epoch != c.Epoch || !e.logons.cameBefore(c.Session, due) {
		return false
	}
	a.until = min(a.until, due)
	return true
}

// grace is how long a session may be absent before the kind of command follows; 0 for none.
func (e *Entry) grace(kind book.CommandKind, session uint16) time.Duration {
	switch kind {
	case book.Disconnect:
		return e.cfg.Gateway.ReconnectGrace.D()
	case book.CancelSession:
		return e.directory.cancelRule(session).grace
	}
	return 0
}

// announceCheck is how long before the end of a grace a gateway tells the others that it checks a
// logon of the session, ns. Most checks are over by then.
const announceCheck = int64(time.Second)

// logonChecks are the logons of absent sessions that gateways have announced in the log.
type logonChecks struct {
	by   map[uint16]uint32 // by session: a bit for each gateway that checks one
	sent map[uint16]bool   // the sessions that this gateway has announced
	// again: a gateway has opened, which may have missed these announcements.
	again bool
}

// announce appends the command by which this gateway begins or ends a check, if that is news.
func (l *logonChecks) announce(q []book.Command, gateway int, session uint16, checking bool) []book.Command {
	if l.sent[session] == checking && !(checking && l.again) {
		return q
	}
	c := book.GatewayCommand(book.GatewayChecked, gateway, book.GatewayStream{})
	c.Session = session
	if !checking {
		delete(l.sent, session)
		return append(q, c)
	}
	if l.sent == nil {
		l.sent = map[uint16]bool{}
	}
	c.Code, l.sent[session] = book.GatewayChecks, true
	return append(q, c)
}

// follow takes an applied Gateway command. own is the id of this gateway.
func (l *logonChecks) follow(c *book.Command, own int) {
	switch bit := uint32(1) << c.Gateway(); c.Code {
	case book.GatewayAdvances:
	case book.GatewayChecks:
		if l.by == nil {
			l.by = map[uint16]uint32{}
		}
		l.by[c.Session] |= bit
	case book.GatewayChecked:
		if l.by[c.Session]&bit != 0 {
			l.by[c.Session] &^= bit
		}
	default: // the gateway has lost its connections
		for session := range l.by {
			l.by[session] &^= bit
		}
		l.again = l.again || c.Code != book.GatewayCloses
		if c.Gateway() == own {
			clear(l.by) // it may have taken a state since it saw them
		}
	}
}

// elsewhere tells whether another gateway checks a logon of the session.
func (l *logonChecks) elsewhere(gateway int, session uint16) bool {
	return l.by[session]&^(1<<gateway) != 0 && !planted.Bug("a logon at another replica is an absence")
}

// logonsUnderWay are the sessions' Logons, and the logins of OUCH accounts, from their coming until
// the state machine has answered them. A password takes a while to check, and after a change of
// leader many come at once.
type logonsUnderWay struct {
	mu sync.Mutex
	of map[*client]int64 // when each came, monotonic ns
}

// begin notes the Logon of a client, whose session does not change until end.
func (l *logonsUnderWay) begin(c *client, now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.of[c] = now
}

// end forgets it.
func (l *logonsUnderWay) end(c *client) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.of, c)
}

// cameBefore tells whether a Logon of the session is under way that came before an instant.
func (l *logonsUnderWay) cameBefore(session uint16, at int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if planted.Bug("a Logon that is being checked is an absence") {
		return false
	}
	for c, since := range l.of {
		if c.session == session && since < at && !c.Abandoned() {
			return true
		}
	}
	return false
}
