package book

import "exchange/internal/planted"

// SoupBinTCP calls the sequence period of an OUCH session a session, and gives it a name. A period
// ends when a new day resets the session's sequence numbers. The next one is named after the feed's
// session of that day.

// Stream returns the id of the feed's session on the day on which a session of OUCH began its
// present sequence period; empty: no NewDay has reset its sequence numbers.
func (m *Market) Stream(session uint16) string {
	if st := &m.delivery.periods[session]; st.name != (ClientID{}) {
		return st.name.Text()
	}
	return m.Streams()
}

// endPeriod resets the sequence numbers of a session of OUCH, and ends its connection. The
// SessionClosed also comes if there is no connection: it names the next sequence period.
func (m *Market) endPeriod(number uint16, next ClientID) {
	s := &m.sessions.All[number]
	last := s.NextOut - 1
	s.Expect(1)
	s.NextOut, m.delivery.periods[number].name = 1, next
	m.sessionClosed(number, s.Epoch)
	e := &m.out[len(m.out)-1]
	e.Flags, e.ClientID = ResetNumbers, next
	e.setLastOutbound(last)
}

// refusesLogin answers a Logon of OUCH with a MsgLogout if it continues a sequence period that has
// ended. NextExpected is the sequence number that a client asks for without naming the period. A
// number above 1 cannot be of a period that the account has never read, and the client's requests
// are as old.
func (m *Market) refusesLogin() bool {
	c := m.cmd
	if c.LogonTerms().NextExpected <= 1 || !m.delivery.periods[c.Session].waiting || planted.Bug("an OUCH login continues an ended stream") {
		return false
	}
	e := m.event(SessionMessageSent)
	e.Code, e.InSeq, e.Session = MsgLogout, c.InSeq, c.Session
	return true
}
