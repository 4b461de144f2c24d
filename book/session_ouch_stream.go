package book

import "exchange/internal/planted"

// The sequence period of an OUCH session lasts from one reset of its sequence numbers to the next.
// SoupBinTCP calls such a period a session, and gives it a name. A period ends when a new day
// resets the sequence numbers, and the next period is named after that day's feed session.

// Stream returns the name of an OUCH account's current SoupBinTCP session. If a NewDay command last
// reset the account's sequence numbers, the name is the id of that day's feed session. If the
// account has got a new session number since, the name is "N" followed by digits. It is empty if
// neither has happened.
func (m *Market) Stream(session uint16) string {
	if p := &m.delivery.periods[session]; p.name != (ClientID{}) {
		return p.name.Text()
	}
	return m.Streams()
}

// endPeriod resets the sequence numbers of an OUCH session, and ends its connection. It appends a
// SessionClosed even if the session is not connected, because that event announces the name of the
// next SoupBinTCP session.
func (m *Market) endPeriod(number uint16, next ClientID) {
	s := &m.sessions.All[number]
	last := s.NextOut - 1
	s.Expect(1)
	s.NextOut = 1
	m.delivery.periods[number].name = next
	m.sessionClosed(number, s.Epoch)
	e := &m.out[len(m.out)-1]
	e.Flags, e.ClientID = ResetNumbers, next
	e.setLastOutbound(last)
}

// refusesLogin reports whether an OUCH login tries to continue a SoupBinTCP session that has ended.
// If so, it answers with a MsgLogout.
//
// NextExpected is the sequence number that a client asks for without naming a SoupBinTCP session.
// If this is the first login since a reset, a value above 1 must come from the old session. The
// client would then also resend requests of the old session.
func (m *Market) refusesLogin() bool {
	c := m.cmd
	continuesEnded := c.LogonTerms().NextExpected > 1 && m.delivery.periods[c.Session].waiting
	if !continuesEnded || planted.Bug("an OUCH login continues an ended stream") {
		return false
	}
	e := m.event(SessionMessageSent)
	e.Code, e.InSeq, e.Session = MsgLogout, c.InSeq, c.Session
	return true
}
