package book

import (
	"strconv"

	"exchange/book/internal/session"
	"exchange/internal/planted"
)

// Session is one counterparty's session: its numbers outlive its connections, and leaders.
type Session struct {
	Name        string
	Participant uint16
	Protocol    Protocol
	Flags       uint8
	Connected   bool
	// Epoch is the connection's number: that of the last Logon which was taken. Logons are numbered
	// from 1.
	Epoch uint32
	// NextIn is the inbound number expected next (of OUCH: in channel 0), NextOut the outbound
	// number given next.
	NextIn, NextOut uint64
	// OpenOrders is how many of its orders rest.
	OpenOrders int
	Heartbeat  uint16
	// LeftAt is when its last connection ended, ns since the Unix epoch; 0: not known. From
	// IsolationBehaviour on.
	LeftAt int64
	// Waiting is how many of its requests wait for their turn in a busy instrument.
	Waiting int
}

// NumSessions returns how many sessions there are; they are numbered from 1.
func (m *Market) NumSessions() int { return len(m.sessions.All) - 1 }

// Session returns a session.
func (m *Market) Session(number uint16) Session {
	s := &m.sessions.All[number]
	return Session{s.Name, s.Participant, Protocol(s.Protocol), s.Flags, s.Connected, s.Epoch, s.NextIn, s.NextOut, s.OpenOrders,
		s.Heartbeat, m.outage.left(number), m.waiting.ofSession[number]}
}

// SessionSettings are the Flags that AddSession changes where the session is there already.
const SessionSettings = CancelOnDisconnect | MayReset

// LoggedOut in a session's Flags: its last connection ends, or has ended, with the client's own
// Logout or with that of a new day. From secondDayBehaviour on.
const LoggedOut uint8 = 1 << 6

// DayOrdersOnly as the Code of a CancelSession spares the orders that outlive a day. Rules before
// secondDayBehaviour cancel those too.
const DayOrdersOnly = 'D'

// Proof returns what the last Logon of a session that was taken brought in ClientID: by it a new
// leader knows a password that was checked before. It means nothing to the book.
func (m *Market) Proof(number uint16) ClientID { return m.sessions.All[number].Proof }

// SessionByName finds a session's number.
func (m *Market) SessionByName(name string) (uint16, bool) { return m.reference.sessionNamed(name) }

// send gives the event its number in its session.
func (m *Market) send(e *Event, session uint16) {
	s := &m.sessions.All[session]
	e.Session, e.OutSeq, e.Epoch = session, s.NextOut, s.Epoch
	e.setNextInbound(s.NextIn)
	s.NextOut++
	if planted.Bug("outbound number skipped") && e.Kind == Replaced {
		s.NextOut++
	}
}

// sessionOf returns the command's session, nil if there is none.
func (m *Market) sessionOf() *session.State {
	if m.cmd.Session == 0 || int(m.cmd.Session) >= len(m.sessions.All) {
		return nil
	}
	return &m.sessions.All[m.cmd.Session]
}

// connection returns the command's session, if the command comes from its present connection. A
// request that has waited for its turn came from the connection of that time.
func (m *Market) connection() *session.State {
	if s := m.sessionOf(); s != nil && (s.Connected && s.Epoch == m.cmd.Epoch || m.turn.request != nil) {
		return s
	}
	return nil
}

// accept checks that the command comes from the session's present connection under the expected
// number, and consumes that. Otherwise nothing happens: the number was consumed before, or the
// connection is over.
func (m *Market) accept() bool {
	c, s := m.cmd, m.sessionOf()
	if s == nil {
		return false
	}
	if s.IsWeb() {
		return c.Protocol == Web
	}
	if m.turn.request != nil {
		return true // its number was consumed when it came
	}
	next := m.cmd.nextNumber(s)
	if c.Epoch != s.Epoch || !s.Connected || c.InSeq != 0 && c.InSeq != *next {
		if !m.gateways.hasMoved(m.cmd) {
			e := m.event(CommandDropped)
			e.Session, e.Epoch, e.InSeq = c.Session, c.Epoch, c.InSeq
			e.setNextInbound(*next)
		}
		return false
	}
	if c.InSeq != 0 {
		*next++
	}
	return true
}

// resetNumbers sets both numbers to 1 if the command asks for it and the session may, and returns
// the flag if so.
func (m *Market) resetNumbers(s *session.State) uint8 {
	if m.cmd.Flags&ResetNumbers == 0 || s.Flags&MayReset == 0 {
		return 0
	}
	m.noteReset(m.cmd.Session)
	s.Expect(1)
	s.NextOut = 1
	return ResetNumbers
}

// openPeriod answers the login of an OUCH session, whose inbound messages have no numbers and whose
// outbound messages are reports only: the answer has no number either; it says InSeq again, by
// which its connection knows it.
func (m *Market) openPeriod(s *session.State) {
	st, carried := &m.delivery.periods[m.cmd.Session], 0
	if st.waiting && st.len() > 0 {
		m.delivery.beginPeriod(m.cmd, s, st)
		carried = m.carryOver(m.cmd.Session)
		m.tellDaySoFar(m.cmd.Session)
	}
	st.waiting, s.Connected = false, true
	st.noteOffer(m.rules, m.counters.index)
	e := m.event(SessionMessageSent)
	e.setOUCHLogin(OUCHLogin{Carried: carried, DayStart: st.dayStart})
	e.Code, e.InSeq, e.Session, e.Epoch = MsgLogon, m.cmd.InSeq, m.cmd.Session, s.Epoch
	e.setNextInbound(s.NextIn)
}

// takeLogon opens a connection: a new epoch. If the one before was still open, the higher epoch is
// all that says it is over.
func (m *Market) takeLogon(s *session.State) {
	c := m.cmd
	m.keepReports()
	s.Logons++
	if s.IsOUCH() {
		if m.refusesLogin() {
			return
		}
		s.Epoch = s.Logons
		if m.rules.keepsOUCHProof() {
			s.Proof = c.ClientID
		}
		m.openPeriod(s)
		return
	}
	flags, st := m.resetNumbers(s), &m.delivery.periods[c.Session]
	if flags == 0 && st.continuesOldNumbers(m.cmd, m.counters.time) {
		m.refuseLogon([]byte(NumbersWereReset))
		return
	}
	begins := st.waiting || st.mayPassReports(m.cmd, s)
	if begins {
		m.delivery.beginPeriod(m.cmd, s, st)
	}
	m.answerLogon(s, st, flags)
	if begins {
		m.carryOver(c.Session)
	}
	if s.Connected {
		st.noteOffer(m.rules, m.counters.index)
	}
}

// answerLogon checks the numbers of a Logon of FIX, and accepts or refuses it.
func (m *Market) answerLogon(s *session.State, st *period, flags uint8) {
	c, terms := m.cmd, m.cmd.LogonTerms()
	if c.InSeq < s.NextIn && c.Flags&PossDup == 0 {
		m.refuseNumbers("MsgSeqNum too low, expecting ", s.NextIn, c.InSeq)
		return
	}
	gap := c.InSeq > s.NextIn
	if c.InSeq == s.NextIn {
		s.Expect(s.NextIn + 1)
	}
	if terms.NextExpected > s.NextOut {
		m.refuseNumbers("NextExpectedMsgSeqNum too high, expecting ", s.NextOut, terms.NextExpected)
		return
	}
	s.Connected, s.Heartbeat, s.Epoch = true, terms.Heartbeat, s.Logons
	if m.rules.tracksLogout() {
		s.Flags &^= LoggedOut
	}
	if c.ClientID[0] != 0 {
		s.Proof = c.ClientID
	}
	if flags == 0 {
		st.noteDoubt(m.cmd, s)
	}
	e := m.event(SessionMessageSent)
	e.Code, e.InSeq, e.Flags = MsgLogon, c.InSeq, flags
	requests := m.capture.resume(c.Session, flags&ResetNumbers != 0)
	e.setFIXLogon(FIXLogon{Heartbeat: terms.Heartbeat, ResetAt: st.began, TradeRequests: len(requests)})
	m.send(e, c.Session)
	for i := range requests {
		m.giveBack(&requests[i])
	}
	if gap && c.Flags&FillsGap == 0 {
		e := m.event(SessionMessageSent)
		e.Code, e.InSeq = MsgResendRequest, c.InSeq
		m.send(e, c.Session)
	}
}

// refuseNumbers refuses a Logon for a number that it has.
func (m *Market) refuseNumbers(why string, expected, received uint64) {
	var buf [MaxText]byte
	b := append(strconv.AppendUint(append(buf[:0], why...), expected, 10), " but received "...)
	m.refuseLogon(strconv.AppendUint(b, received, 10))
}

// refuseLogon answers with a Logout and leaves the session without a connection. Its epoch stays:
// who was away still is, and its orders are cancelled in time.
//
// Refusals in a row share one number, and those before a sequence period begins use none. Such a
// Logout has no OutSeq; LastOutbound is the number that it is sent under.
func (m *Market) refuseLogon(why []byte) {
	s, st := m.sessionOf(), &m.delivery.periods[m.cmd.Session]
	if planted.Bug("a refused Logon ends an absence") {
		s.Epoch = s.Logons
	}
	e := m.logOut(m.cmd.Session, why)
	if st.waiting || st.refusal != 0 && st.refusal == e.OutSeq-1 {
		e.setLastOutbound(max(st.refusal, 1))
		e.OutSeq = 0
		s.NextOut--
	} else if m.rules.reusesRefusalNumber() {
		st.refusal = e.OutSeq
	}
	e.InSeq, e.Epoch = m.cmd.InSeq, s.Logons
	m.sessionClosed(m.cmd.Session, e.Epoch)
}

func (m *Market) sessionClosed(session uint16, epoch uint32) {
	m.keepReports()
	s, e := &m.sessions.All[session], m.event(SessionClosed)
	if s.Connected && m.rules.handlesOutages() {
		m.outage.noteLeft(session, m.counters.time)
	}
	s.Connected = false
	m.gateways.unlink(session)
	e.Session, e.Epoch = session, epoch
	e.setNextInbound(s.NextIn)
}

func (m *Market) sessionMessage() {
	c, s := m.cmd, m.sessionOf()
	flags := c.Flags &^ ResetNumbers
	// a reset comes under the number 1, whatever was expected
	if m.connection() != nil && c.InSeq <= 1 {
		flags |= m.resetNumbers(s)
		if st := &m.delivery.periods[c.Session]; st.waiting {
			m.delivery.beginPeriod(m.cmd, s, st)
			defer m.carryOver(c.Session)
		}
	}
	if !m.accept() {
		return
	}
	if st := &m.delivery.periods[c.Session]; st.provesOldNumbers(m.cmd, s) {
		m.waitAgain(c.Session, st)
		return
	}
	if c.InSeq != 0 {
		s.NoRequest()
	}
	if c.Code == MsgLogout && c.InSeq != 0 && c.Reason == NoReason {
		m.rules.noteLogout(s)
	}
	if c.skipsTo() > s.NextIn {
		s.Expect(c.skipsTo())
	}
	if c.Code == 0 {
		return
	}
	e := m.event(SessionMessageSent)
	e.InSeq, e.Flags = c.InSeq, flags
	e.repeatMessage(c)
	m.send(e, c.Session)
}

func (rules rulesVersion) noteLogout(s *session.State) {
	if rules.tracksLogout() && s.IsFIX() {
		s.Flags |= LoggedOut
	}
}

func (m *Market) disconnect() {
	if s := m.connection(); s != nil {
		m.sessionClosed(m.cmd.Session, s.Epoch)
	}
}

// cancelSession ends the orders of a session that stayed away, in the order of the books. What is
// asked again, by the next leader, changes nothing.
func (m *Market) cancelSession() {
	s := m.sessionOf()
	if s == nil || s.Epoch != m.cmd.Epoch || s.Connected || !m.hasOrdersOrRequests(m.cmd.Session) {
		return
	}
	for i := range m.sweeps.asked {
		if w := &m.sweeps.asked[i]; w.why == SessionDisconnected && w.of == m.cmd.Session && w.inSeq == uint64(s.Epoch) {
			return
		}
	}
	w := sweep{whose: ofSession, of: m.cmd.Session, why: SessionDisconnected, inSeq: uint64(s.Epoch)}
	if m.cmd.Code == DayOrdersOnly && m.rules.canSpareGoodTillOrders() {
		w.only = onlyDayOrders
	}
	m.sweep(w)
}

// hasOrdersOrRequests reports whether a sweep of a session's orders could find any.
func (m *Market) hasOrdersOrRequests(session uint16) bool {
	return m.sessions.All[session].OpenOrders+m.waiting.ofSession[session] > 0
}

// closeSession ends the connection of a session from our side, if it has one. With reset the
// session's numbers begin at 1, behind the Logout.
func (m *Market) closeSession(number uint16, why string, reset bool) {
	s := &m.sessions.All[number]
	if s.Connected && s.IsFIX() {
		m.logOut(number, []byte(why))
	}
	if reset {
		s.Expect(1)
		s.NextOut = 1
	}
	if s.Connected {
		m.sessionClosed(number, s.Epoch)
		if reset && m.rules.flagsResetOnClose() {
			m.out[len(m.out)-1].Flags = ResetNumbers
			m.rules.noteLogout(s)
		}
	}
}

// logOut sends a session a Logout that says why.
func (m *Market) logOut(session uint16, why []byte) *Event {
	e := m.event(SessionMessageSent)
	e.Code = MsgLogout
	e.setText(why)
	m.send(e, session)
	return e
}
