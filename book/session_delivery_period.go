package book

import (
	"math"
	"slices"

	"exchange/book/internal/session"
	"exchange/book/internal/state"
	"exchange/internal/planted"
)

// A session's sequence period is its messages from one reset of the sequence numbers to the next.
// Nothing that a FIX client sent before a reset may be carried out after it:
//
//  1. After a reset the period waits. Its messages have numbers that no client sees.
//  2. A Logon that continues the old numbers is refused, and the period goes on waiting.
//  3. Any other Logon begins the period, and is answered under the number 1. The undelivered
//     reports follow (session_delivery.go).
//  4. A Logon with a gap may have had old numbers all the same. Then its client logs out because
//     our number is too low, and the period waits again. If no such Logout comes and there are
//     reports to lose, the next Logon of that kind begins the period again.
//  5. The answer to each Logon tells the gateway when the period began, by the client's clock. The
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

// period is the state of a session's sequence period, besides the sequence numbers.
type period struct {
	// waiting: the numbers were reset at resetAt, and no client has logged on with the new ones.
	waiting bool
	resetAt int64
	// A Logon with a number from oldFirst to oldLast continues the old numbers. Such Logons have
	// been refused since refusedAt; 0: none was.
	oldFirst, oldLast uint64
	refusedAt         int64
	// doubted is the number of the last Logon that was accepted although it might be an old one.
	doubted uint64
	// began is when the period began by the client's clock, ns since the Unix epoch; 0: not known.
	began int64
	// refusal is the number of the last Logout that refused a Logon.
	refusal uint64
	// oldestDetails is the lowest number of details that its reports may have.
	oldestDetails uint32
	// Of OUCH: the period's name (empty: that of the last reset of all), and where the day begins
	// in it.
	name     ClientID
	dayStart uint64
	undelivered
}

// reset lets the period wait for a Logon with new numbers. nextIn was expected until now.
func (st *period) reset(nextIn uint64, now int64) {
	st.waiting, st.resetAt, st.refusedAt, st.doubted, st.refusal = true, now, 0, 0, 0
	if nextIn > 1 { // otherwise the client may still have the numbers of an earlier period
		st.oldFirst, st.oldLast = nextIn, 0
		st.expectOld(nextIn)
	}
}

// waitAgain takes the period back, since its client has shown old numbers.
func (st *period) waitAgain(now int64) {
	st.expectOld(st.doubted + 2) // after its Logon and its Logout
	st.waiting, st.refusedAt, st.doubted, st.refusal = true, now, 0, 0
}

// noteEarlierResets is called if secondDayBehaviour comes into force after a reset. A client that
// has sent nothing since an earlier reset may still have its old numbers, and the market does not
// know them.
func (d *delivery) noteEarlierResets(sessions []session.State, dayBegan, now int64) {
	for number := 1; number < len(sessions); number++ {
		switch s, st := &sessions[number], &d.periods[number]; {
		case !s.IsFIX() || s.Logons == 0 || s.NextIn > 1:
		case s.NextOut == 1:
			st.waiting, st.resetAt, st.oldFirst = true, dayBegan, 2
		default: // the period must go on, because its messages cannot be carried over
			st.began = now
		}
	}
}

// expectOld lets a number, and those that a client soon gets to from there, count as old ones.
func (st *period) expectOld(number uint64) { st.oldLast = max(st.oldLast, number+number/2) }

// continuesOldNumbers reports whether the Logon is to be refused because its client has missed the
// reset.
func (st *period) continuesOldNumbers(c *Command, now int64) bool {
	switch {
	case !st.waiting || c.InSeq == 1 || c.LogonTerms().NextExpected == 1 || planted.Bug("old numbers are let in"):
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

// beginPeriod lets a period that waits begin at 1, and sets its undelivered reports aside for
// takeMissed.
func (d *delivery) beginPeriod(c *Command, s *session.State, st *period) {
	follows := uint64(0)
	if s.Connected && s.Epoch == c.Epoch {
		follows = c.receipt().From
	}
	st.waiting, st.refusal, st.oldestDetails, s.NextOut = false, 0, math.MaxUint32, 1
	d.setAside(st, follows)
	// All messages after a Logon with the number 1 are of the new period. After a gap, the
	// period began as long before the Logon's SendingTime as the reset was before its arrival. That
	// is too early by the Logon's delay, and the two times may be of different leaders' clocks. So
	// it is not for a client that may still have the old period's requests.
	sent, arrived := c.SentAndArrived()
	st.began = sent
	if c.InSeq > 1 && sent > 0 && (!st.mayBeOld(c.InSeq) || planted.Bug("a late Logon dates the reset back")) {
		roundedOff := second * int64(state.Flag(sent%second == 0))
		st.began = min(sent, sent+roundedOff-(arrived-st.resetAt))
	}
}

// noteDoubt notes an accepted Logon whose number may be an old one.
func (st *period) noteDoubt(c *Command, s *session.State) {
	if s.NextIn == 1 && st.mayBeOld(c.InSeq) {
		st.doubted = c.InSeq
	}
}

// mayBeOld reports whether a client can have got to a number without a reset.
func (st *period) mayBeOld(number uint64) bool { return st.oldFirst > 0 && number >= st.oldFirst }

// mayPassReports reports whether the Logon follows a doubted one, whose client has shown neither
// old nor new numbers. With old ones it would skip the reports below the number that it expects.
func (st *period) mayPassReports(c *Command, s *session.State) bool {
	return st.doubted != 0 && s.NextIn == 1 && c.InSeq > st.doubted && c.LogonTerms().NextExpected == 0 && st.len() > 0 &&
		!planted.Bug("a lost Logout lets old numbers in")
}

// provesOldNumbers reports whether the command shows that the doubted Logon had old numbers.
func (st *period) provesOldNumbers(c *Command, s *session.State) bool {
	return c.Code == MsgLogout && c.Reason == NumberTooLow && st.doubted != 0 && s.NextIn == 1
}

// periodsSection returns the section of the periods, without their reports. It is also hashed.
func (d *delivery) periodsSection(sessions int) state.Section {
	used := slices.ContainsFunc(d.periods[:sessions+1], func(st period) bool { return st != period{} })
	return state.Section{Name: "streams", Empty: !used, Code: func(c *state.Codec) {
		for number := range state.Each[uint16](c, sessions, sessions, "streams") {
			st := &d.periods[number]
			c.Values(&st.waiting, &st.resetAt, &st.oldFirst, &st.oldLast, &st.refusedAt, &st.doubted, &st.began, &st.refusal,
				&st.oldestDetails, &st.offered, &st.lost, &st.lostUpTo, &st.dayStart)
			codeFeedSession(c, &st.name)
		}
	}}
}
