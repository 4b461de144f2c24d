package ouch

// UserRefNums begin anew each day, but a stream may go on over many days. A client that has lost
// its connection resends its unanswered requests before it learns that a new day has begun, and the
// state machine would take them for new ones. The answers to those requests are in the part of the
// stream that the client is about to get, so the acceptor finds them there. It does so within a
// day too, since the next day may begin while the resent requests are on their way.

// resendWithin is for how long after its login a client of the present day may resend, ns. Later,
// the same UserRefNum may be one of the next day.
const resendWithin = 15 * second

// repeats are the UserRefNums whose answers a connection was sent from before its login.
type repeats struct {
	// The answers have sequence numbers below end; 0: the connection continues no earlier one.
	end uint64
	// loginAt is the time of the login, ns since the Unix epoch.
	loginAt int64
	// dayStart is the sequence number of the present day's first message; 0: the connection does
	// not continue an earlier day.
	dayStart uint64
	answered [channels]struct{ first, last uint32 } // last 0: none
}

// begin takes a login for a sequence number, in a stream that has got to next.
func (p *repeats) begin(now int64, wanted, dayStart, next uint64) {
	p.loginAt = now
	switch {
	case wanted <= 1:
	case wanted < dayStart:
		p.dayStart, p.end = dayStart, dayStart
	case wanted < next:
		p.end = next
	}
}

// note takes a report that is being sent under a sequence number.
func (p *repeats) note(number uint64, r *Report) {
	if number >= p.end || !r.Type.answersNumber() {
		return
	}
	a := &p.answered[r.Tags.UserRefIdx()]
	if a.last == 0 || r.UserRefNum < a.first {
		a.first = r.UserRefNum
	}
	a.last = max(a.last, r.UserRefNum)
}

// has tells whether a request repeats an answered one. A client resends in the original
// order, and before anything new. So any other UserRefNum ends the channel's repetitions, unless it
// is that of a Replace, which may have had no answer at all.
func (p *repeats) has(now int64, r *Request) bool {
	if p.end == 0 || !r.Type.Numbered() || p.dayStart == 0 && now-p.loginAt > resendWithin {
		return false
	}
	a := &p.answered[r.Tags.UserRefIdx()]
	repeated := a.last != 0 && a.first <= r.UserRefNum && r.UserRefNum <= a.last
	if repeated && r.UserRefNum < a.last {
		a.first = r.UserRefNum + 1
	} else if repeated || r.Type != ReplaceOrder {
		a.last = 0
	}
	return repeated
}

// answersNumber tells whether reports of the type answer a request with a UserRefNum of its own.
func (t ReportType) answersNumber() bool {
	switch t {
	case Accepted, Replaced, Rejected, MassCancelAnswer, DisableAnswer, EnableAnswer:
		return true
	}
	return false
}
