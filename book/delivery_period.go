package book

import (
	"math"

	"exchange/book/internal/session"
	"exchange/book/internal/state"
)

// A session's stream is its messages from one reset of the sequence numbers to the next. Nothing
// that a FIX client sent before a reset may be carried out after it:
//
//  1. After a reset the stream waits. Its messages have numbers that no client sees.
//  2. A Logon that continues the old numbers is refused, and the stream goes on waiting.
//  3. Any other Logon begins the stream, and is answered under the number 1. The undelivered
//     reports follow (undelivered.go).
//  4. A Logon with a gap may have had old numbers all the same. Then its client logs out because
//     our number is too low, and the stream waits again. If no such Logout comes and there are
//     reports to lose, the next Logon of that kind begins the stream again.
//  5. The answer to each Logon tells the gateway when the stream began, by the client's clock. The
//     gateway refuses requests that were first sent earlier.

// NumbersWereReset is the text of the Logout for a client that has not reset its numbers.
const NumbersWereReset = "sequence numbers were reset: set both to 1, and log on again"

// NumberTooLow is the Reason of a MsgLogout that answers a client which has logged out
// because our sequence number was too low.
const NumberTooLow Reason = 2

const (
	second = int64(1_000_000_000)
	// doubtAfter is for how long Logons are refused before one is answered. A client that has reset
	// its numbers and lost many messages looks like one that has not.
	doubtAfter = 60 * second
)

// stream is what the market knows of a session's stream besides the sequence numbers.
type stream struct {
	// waits: the numbers were reset at resetAt, and no client has logged on with the new ones.
	waits   bool
	resetAt int64
	// A Logon with a number from oldFirst to oldLast continues the old numbers. Such Logons have
	// been refused since refusedAt; 0: none was.
	oldFirst, oldLast uint64
	refusedAt         int64
	// doubted is the number of the last Logon that was accepted although it might be an old one.
	doubted uint64
	// began is when the stream began by the client's clock, ns since the Unix epoch; 0: not known.
	began int64
	// refusal is the number of the last Logout that refused a Logon.
	refusal uint64
	// oldestDetails is the lowest number of details that its reports may have.
	oldestDetails uint32
	// Of OUCH: the stream's name (empty: Market.Streams), and where the day begins in it.
	name     ClientID
	dayStart uint64
	undelivered
}

// noteEarlierResets is called when secondDayBehaviour comes into force. A client that has sent
// nothing since an earlier reset may still have its old numbers, and the market does not know them.
func (m *Market) noteEarlierResets() {
	if m.day.streams == (ClientID{}) {
		return
	}
	for number := 1; number < len(m.sessions.All); number++ {
		switch s, st := &m.sessions.All[number], &m.streams[number]; {
		case !s.IsFIX() || s.Logons == 0 || s.NextIn > 1:
		case s.NextOut == 1:
			st.waits, st.resetAt, st.oldFirst = true, m.day.began, 2
		default: // the stream must go on, because its messages cannot be carried over
			st.began = m.counters.time
		}
	}
}

// expectOld lets a number, and those that a client soon gets to from there, count as old ones.
func (st *stream) expectOld(number uint64) { st.oldLast = max(st.oldLast, number+number/2) }

// continuesOldNumbers tells whether the Logon is to be refused because its client has missed the
// reset.
func (m *Market) continuesOldNumbers(st *stream) bool {
	c, now := m.cmd, m.counters.time
	switch {
	case !st.waits || c.InSeq == 1 || c.LogonTerms().NextExpected == 1 || planted("old numbers are let in"):
		return false
	case c.LogonTerms().NextExpected > 2: // quickfixgo says 2 where it expects 1
		return true
	case c.InSeq < st.oldFirst || c.InSeq > st.oldLast:
		return false
	case st.refusedAt == 0:
		st.refusedAt = now
	case now-st.refusedAt >= doubtAfter:
		return false
	}
	st.expectOld(c.InSeq + 1)
	return true
}

// beginStream lets a stream that waits begin at 1, and sets its undelivered reports aside for
// carryOver.
func (m *Market) beginStream(s *session.State, st *stream) {
	c, follows := m.cmd, uint64(0)
	if s.Connected && s.Epoch == c.Epoch {
		follows = c.receipt().From
	}
	st.waits, st.refusal, st.oldestDetails, s.NextOut = false, 0, math.MaxUint32, 1
	m.setAside(st, follows)
	// What a client sends after a Logon with the number 1 is of the new stream. Behind a gap, the
	// stream began as long before the Logon's SendingTime as the reset was before its arrival. That
	// is too early by the Logon's delay, and the two times may be of different leaders' clocks. So
	// it is not for a client that may still have the old stream's requests.
	sent, arrived := c.logonTimes()
	if st.began = sent; c.InSeq > 1 && sent > 0 && (!st.mayBeOld(c.InSeq) || planted("a late Logon dates the reset back")) {
		roundedOff := second * int64(state.Flag(sent%second == 0))
		st.began = min(sent, sent+roundedOff-(arrived-st.resetAt))
	}
}

// noteDoubt notes an accepted Logon whose number may be an old one.
func (m *Market) noteDoubt(s *session.State, st *stream) {
	if s.NextIn == 1 && st.mayBeOld(m.cmd.InSeq) {
		st.doubted = m.cmd.InSeq
	}
}

// mayBeOld tells whether a client can have got to a number without a reset.
func (st *stream) mayBeOld(number uint64) bool { return st.oldFirst > 0 && number >= st.oldFirst }

// mayPassReports tells whether the Logon follows a doubted one, whose client has shown neither old
// nor new numbers. With old ones it would skip the reports below the number that it expects.
func (m *Market) mayPassReports(s *session.State, st *stream) bool {
	c := m.cmd
	return st.doubted != 0 && s.NextIn == 1 && c.InSeq > st.doubted && c.LogonTerms().NextExpected == 0 && st.len() > 0 &&
		!planted("a lost Logout lets old numbers in")
}

// provesOldNumbers tells whether the command shows that the doubted Logon had old numbers.
func (m *Market) provesOldNumbers(s *session.State, st *stream) bool {
	return m.cmd.Code == MsgLogout && m.cmd.Reason == NumberTooLow && st.doubted != 0 && s.NextIn == 1
}

// hasStreams tells whether any stream has a state.
func (m *Market) hasStreams() bool {
	for number := range m.sessions.All {
		if m.streams[number] != (stream{}) {
			return true
		}
	}
	return false
}

// codeStreams is the section of the streams, without their undelivered reports.
func (m *Market) codeStreams(c *state.Codec) {
	for number := range state.Each[uint16](c, m.NumSessions(), m.NumSessions(), "streams") {
		st := &m.streams[number]
		c.Values(&st.waits, &st.resetAt, &st.oldFirst, &st.oldLast, &st.refusedAt, &st.doubted, &st.began, &st.refusal,
			&st.oldestDetails, &st.offered, &st.lost, &st.lostUpTo, &st.dayStart)
		codeFeedSession(c, &st.name)
	}
}
