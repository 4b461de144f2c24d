package ouch

import "bytes"

// From cluster version 16 on, the state machine recognizes the resends of earlier days itself
// (book.Event.StopsResends). This file then only keeps today's answered requests out of the log, so
// that a request which an operator has set aside does not reach the replicas again.
//
// UserRefNums start again each day, but an account's stream of messages may continue for many days.
// A client that lost its connection resends its unanswered requests before it learns that a new day
// has begun. The state machine would execute them again, as new requests.
//
// The acceptor prevents this. If such a request was executed, its answer is among the old messages
// that the client gets after its login. So the acceptor records the UserRefNums in those messages,
// and ignores requests that repeat them. It also does this for a login within the same day, because
// the next day may begin while the resent requests are in transit.
//
// A client that resends nothing begins the new day with the same UserRefNum as the old one. So the
// acceptor also compares the request that has the lowest recorded UserRefNum with its old answer.
// If they differ, the request is new, and so are the requests that follow it.

// resendWithin is how long after a login the acceptor treats an already answered UserRefNum as a
// resend, in ns. The limit applies only if the client missed no messages of an earlier day. It is
// needed because a new day may begin during the connection, and new requests then reuse the
// numbers.
const resendWithin = 15 * second

// repeats lets the acceptor recognize requests that a client resends after a login. It records the
// UserRefNums in the old answers that the client has missed and now gets on this connection.
type repeats struct {
	// end is the sequence number after the last old message that is searched for answers. It is 0
	// if the acceptor does not look for resent requests. That is so if the client has missed no
	// messages, or if its login asked for the sequence number 0 or 1.
	end uint64
	// loginAt is the time of the login, in nanoseconds since the Unix epoch.
	loginAt int64
	// dayStart is the sequence number of the current day's first message, if the login asked for
	// messages of an earlier day. Otherwise it is 0.
	dayStart uint64
	answered [channels]answeredRange
}

// answeredRange is the range of UserRefNums that the old messages answer in one channel. The method
// repeats.check shrinks the range as the client's requests arrive.
type answeredRange struct {
	first, last uint32  // last is 0 if the range is empty
	lowest      *Report // the answer with the lowest UserRefNum
}

// begin decides at a login which old messages are searched for answers, so that resent requests can
// be recognized. Its last three parameters are sequence numbers: the one that the login asked for,
// the first of the current day, and that of the next new message.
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

// note records the UserRefNum of a report that is being sent, if the report answers a request and
// is one of the old messages before p.end. The argument number is the report's sequence number.
func (p *repeats) note(number uint64, r *Report) {
	if number < p.end {
		p.noteOld(r)
	}
}

// noteOld records the UserRefNum of an old report, if that report answers a request. It is separate
// from note so that note stays small enough for the compiler to inline.
func (p *repeats) noteOld(r *Report) {
	if !r.Type.answersNumber() {
		return
	}
	a := &p.answered[r.Tags.UserRefIdx()]
	if a.last == 0 || r.UserRefNum < a.first {
		a.first = r.UserRefNum
		a.lowest = new(*r)
		if p.dayStart == 0 { // the client may have begun again, so higher numbers may still be new
			a.last = 0
		}
	}
	a.last = max(a.last, r.UserRefNum)
}

// has reports whether r repeats a request that has been answered.
func (p *repeats) has(now int64, r *Request) bool { return p.end != 0 && p.check(now, r) }

// check does the work of has, and updates the channel's range of UserRefNums.
//
// A client resends in the original order, and before it sends anything new. So a UserRefNum outside
// the range ends the check for the channel. A Replace is the exception, because a Replace may have
// been processed without any answer.
func (p *repeats) check(now int64, r *Request) bool {
	if !r.Type.Numbered() || p.dayStart == 0 && now-p.loginAt > resendWithin {
		return false
	}
	a := &p.answered[r.Tags.UserRefIdx()]
	repeated := a.last != 0 && a.first <= r.UserRefNum && r.UserRefNum <= a.last
	if repeated && r.UserRefNum == a.lowest.UserRefNum {
		repeated = a.lowest.mayAnswer(r)
	}
	if repeated && r.UserRefNum < a.last {
		a.first = r.UserRefNum + 1
	} else if repeated || r.Type != ReplaceOrder {
		a.last = 0
	}
	return repeated
}

// mayAnswer reports whether r can be the answer to the request q, which has the same UserRefNum. It
// must never return false for the true answer, or the request would be executed twice.
func (r *Report) mayAnswer(q *Request) bool {
	switch r.Type {
	case Accepted:
		return q.Type == EnterOrder && q.ClOrdID == r.ClOrdID && q.Side == r.Side && q.Quantity == r.Quantity &&
			(q.Price == r.Price || r.Price == MarketPrice) && bytes.Equal(Trim(q.Symbol[:]), Trim(r.Symbol[:]))
	case Rejected:
		return q.Type != EnterOrder || bytes.Equal(Trim(q.ClOrdID[:]), Trim(r.ClOrdID[:]))
	case Replaced:
		return q.Type == ReplaceOrder
	}
	return q.Type != EnterOrder && q.Type != ReplaceOrder
}

// answersNumber reports whether a report of this type answers a request that has its own
// UserRefNum.
func (t ReportType) answersNumber() bool {
	switch t {
	case Accepted, Replaced, Rejected, MassCancelAnswer, DisableAnswer, EnableAnswer:
		return true
	}
	return false
}
