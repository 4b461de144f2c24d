package fix

import (
	"exchange/book"
	"exchange/internal/planted"
)

// A Logon for a session that has a connection already is a contest. Mostly that connection is dead
// and nobody has noticed: the client's host or its network is gone, or the client has just closed
// it. So it is asked for a sign of life, and the new one waits:
//
//  1. The new connection's Logon is complete and its credentials are right; Claim fails. It keeps
//     the Logon and asks its Directory for the other's state.
//  2. The other connection's acceptor is challenged: a TestRequest. Without an answer it ends, and
//     the new one goes on as if it had come later.
//  3. If the other one answers, the new one is refused with a Logout that says so. Its number is
//     one of the session, as of every message we send; the other connection fills it over.
//
// If the other connection is at another replica, the book takes steps 2 and 3, while the new
// connection repeats its Logon (acrossGateways).

const (
	// challengePatience is how long a connection may take to show that it lives, in ns.
	challengePatience = nanosPerSecond
	// contestPatience bounds the whole, in ns.
	contestPatience = 2 * nanosPerSecond
	// repeatAfter is the least time between two Logon commands for one Logon, in ns.
	repeatAfter  = nanosPerSecond / 20
	sessionInUse = book.RivalAnswered
	sessionTaken = "the session is in use: another connection has logged on meanwhile"
	refusedRival = book.ForRival
)

// Rival is what is known of the connection that has a session which another one asks for.
type Rival struct {
	// Alive: it has answered. Epoch is its epoch, 0 while it is not logged on.
	Alive bool
	Epoch uint32
	// AskedAt is when it was asked, if that was later than the caller has said.
	AskedAt int64
}

// Contest is a Directory that can tell whether a session's connection lives. Without it the second
// connection is closed at once, without a message.
type Contest interface {
	Directory
	// Rival challenges the connection that has the session on behalf of one that asks for it since
	// an instant. If that has an epoch, the caller gives what follows now in the session's stream
	// to the one that asks.
	Rival(session uint16, now, since int64) Rival
}

// contested is a Logon that waits for the end of another connection.
type contested struct {
	frame []byte
	since int64
	// until is when the contest is lost; 0: the other connection has not been asked yet.
	until int64
	// refused: a Logout is on its way; mark is what it is known by.
	refused bool
	mark    uint16
	// elsewhere: the other connection is at another replica, as the book said at since.
	elsewhere bool
}

// Contests tells whether the connection waits for another one's end.
func (a *Acceptor) Contests() bool { return a.state == stateContesting }

// contest begins when Claim has failed.
func (a *Acceptor) contest(now int64, m *Message) {
	if _, can := a.dir.(Contest); !can {
		a.close("the session already has a connection")
		return
	}
	a.state = stateContesting
	a.contested = contested{frame: append([]byte(nil), m.frame...), since: now}
	a.framer.enlarge(a.cfg.MaxFrame, framerBuffer)
	a.contestOn(now)
}

// contestOn looks how the contest stands.
func (a *Acceptor) contestOn(now int64) {
	c := &a.contested
	if c.elsewhere {
		if now-c.since >= repeatAfter || now < c.since {
			a.repeatLogon(now)
		}
		return
	}
	if c.refused {
		if now-c.since >= contestPatience {
			a.close(sessionInUse)
		}
		return
	}
	if a.dir.Claim(a.session.Number) {
		a.msg.salvage(c.frame)
		seq, _ := parseUint(a.msg.get(tagMsgSeqNum))
		a.submitLogon(c.since, &a.msg, seq)
		a.contested = contested{}
		return
	}
	rival := a.dir.(Contest).Rival(a.session.Number, now, c.since)
	if c.until == 0 {
		c.until = max(c.since, rival.AskedAt) + contestPatience
	}
	late := now >= c.until
	switch {
	case rival.Alive:
		a.refuseRival(now, &rival, sessionInUse)
	case late && rival.Epoch != 0: // the one that was there is gone, and one of several has its place
		a.refuseRival(now, &rival, sessionTaken)
	case late:
		a.close("the session already has a connection, which did not close in time")
	}
}

// refuseRival has this connection's client told why it is not let in.
func (a *Acceptor) refuseRival(now int64, rival *Rival, why string) {
	c := &a.contested
	c.refused, c.mark, c.since = true, uint16(now>>10), now
	m := a.sessionMessage(book.MsgLogout, 0)
	m.Epoch, m.Reason = rival.Epoch, refusedRival
	setRivalMark(m, c.mark)
	setText(m, []byte(why))
}

// refusal takes the Logout that refuses this connection.
func (a *Acceptor) refusal(now int64, ev *book.Event) {
	if !a.contested.refused || !forRival(ev) || rivalMark(ev) != a.contested.mark {
		return
	}
	a.out = EncodeEvent(a.out, ev, a.context(now, false))
	a.close(sessionInUse)
}

// acrossGateways takes the events by which the book decides between connections at two replicas. It
// tells whether the event was one of them.
func (a *Acceptor) acrossGateways(now int64, ev *book.Event) bool {
	if ev.ForOtherGateway(a.cfg.Gateway) && !planted.Bug("the answer to a Logon elsewhere is taken") {
		if a.epoch != 0 && ev.Kind == book.SessionMessageSent && ev.Epoch > a.epoch {
			a.sessionClosed, a.receipts.final = true, false
			a.close("replaced by a connection at another replica")
		}
		return !forRival(ev) || a.epoch == 0
	}
	answers := a.logon.inSeq != 0 && a.epoch == 0 && ev.InSeq == a.logon.inSeq
	switch {
	case answers && ev.Kind == book.CommandDropped && ev.Code == book.SessionInUse:
		a.logon.inSeq = 0
		if a.state != stateClosed {
			a.state, a.contested = stateContesting, contested{elsewhere: true, since: now}
		}
	case answers && forRival(ev):
		a.logon.inSeq = 0
		if a.state != stateClosed {
			a.out = EncodeEvent(a.out, ev, a.context(now, false))
			a.close(sessionInUse)
		}
	case a.state == stateContesting && a.contested.elsewhere && ev.Kind == book.SessionClosed:
		a.repeatLogon(now)
	default:
		return false
	}
	return true
}

// repeatLogon submits the Logon again, unless its time is over.
func (a *Acceptor) repeatLogon(now int64) {
	if now-a.logon.arrived >= max(a.cfg.LogonTimeout, contestPatience) {
		a.close("the session has a connection at another replica, which did not close in time")
		return
	}
	a.logon.command.Code = book.SessionInUse
	a.cmds = append(a.cmds, a.logon.command)
	a.state, a.logon.inSeq, a.contested = stateLogonPending, a.logon.command.InSeq, contested{}
}

// forRival tells whether an event is a Logout for a connection that was refused, and not for the
// session's own.
func forRival(ev *book.Event) bool {
	return ev.Kind == book.SessionMessageSent && ev.Code == book.MsgLogout && ev.Reason == refusedRival
}

// Challenge asks the client for a sign of life, for another connection that wants the session since
// an instant; it ends the connection if none comes in time. It tells whether one has come, and the
// connection's epoch.
func (a *Acceptor) Challenge(now, since int64) Rival {
	t := &a.timers
	switch {
	case a.state == stateLogoutPending, a.state == stateLogoutSent:
		a.close("replaced by another connection")
	case a.state != stateActive:
	case t.challenged < since && (t.challenged == 0 || t.lastIn > t.challenged):
		// one that is unanswered stays: a client that tries again and again in less time than the
		// answer may take would never get in
		t.challenged = now
		setText(a.sessionMessage(book.MsgTestRequest, 0), []byte("TEST"))
	case t.lastIn > t.challenged:
		return Rival{Alive: true, Epoch: a.epoch}
	case now-t.challenged >= challengePatience:
		a.close("replaced by another connection: no answer to a TestRequest")
	}
	if a.state != stateActive {
		return Rival{}
	}
	return Rival{Epoch: a.epoch}
}
