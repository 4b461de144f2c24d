package fix

import "exchange/internal/rate"

// throttle bounds the messages of a session: so many a second in the long run, and so many at once.
// Every frame counts, also a garbled one. Only application messages are refused for the rate,
// since the session's own rules have to go on. But too many of any kind end the session.
type throttle struct {
	rate rate.Limiter
	// allowance is for what passes beyond the rate: session messages, and messages that fill a gap.
	// A client can open a gap of any size.
	allowance rate.Limiter
	refused   int
	counted   bool // the present frame is
}

// allowanceSeconds is for how long a client may have sent at its full rate into a gap.
const allowanceSeconds = 60

func (t *throttle) allows(now int64, s *SessionConfig) bool {
	return t.allowance.Take(now, 1, s.MessagesPerSecond, s.MessageBurst+s.MaxRefused+allowanceSeconds*s.MessagesPerSecond)
}

// refusable tells whether a message can be refused for the rate: all can that are not the session's
// own, also those that are not supported or have a fault.
func (m *Message) refusable() bool {
	kind := m.msgType()
	return len(kind) != 1 || kind[0] != 'A' && kind[0] != 'j' && kind[0]-'0' > 5
}

// tooMany counts a message when it comes, and tells whether it is to be refused.
func (a *Acceptor) tooMany(now int64, in *inbound) bool {
	s, t := &a.session, &a.throttle
	if s.MessagesPerSecond <= 0 {
		return false
	}
	if in.seq <= a.gap.until && t.allows(now, s) {
		t.counted = true
		return false
	}
	return in.m.refusable() && !t.take(now, s.MessagesPerSecond, s.MessageBurst)
}

// countFrame counts a frame that tooMany has not counted, after it has been handled.
func (a *Acceptor) countFrame(now int64) {
	s, t := &a.session, &a.throttle
	if !t.counted && a.state == stateActive && !t.take(now, s.MessagesPerSecond, s.MessageBurst) && s.MaxRefused > 0 &&
		(t.refused > s.MaxRefused || !t.allows(now, s)) {
		a.logoutAndClose(now, "Message rate exceeded")
	}
	t.counted = false
}

// admitted tells whether a message is within the session's rate. One too many is answered here; too
// many of them in a row end the session.
func (a *Acceptor) admitted(now int64, in *inbound) bool {
	if !in.kept {
		in.refused = a.tooMany(now, in)
	}
	if !in.refused {
		return true
	}
	s := &a.session
	if s.MaxRefused > 0 && a.throttle.refused > s.MaxRefused {
		a.logoutAndClose(now, "Message rate exceeded")
		return false
	}
	a.refuseText(in, businessOther, "Message rate exceeded: at most "+string(appendUint(nil,
		uint64(s.MessagesPerSecond)))+" a second")
	return false
}

// take tells whether a message may pass now; it counts those in a row that may not.
func (t *throttle) take(now int64, perSecond, burst int) bool {
	t.counted = true
	if !t.rate.Take(now, 1, perSecond, burst) {
		t.refused++
		return false
	}
	t.refused = 0
	return true
}
