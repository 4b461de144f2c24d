// Package rate limits how often something happens, by the generic cell rate algorithm: so many
// times a second in the long run, and so many at once. It reads no clock.
package rate

import "iter"

const second = 1_000_000_000

// Limiter is the state of one limit. The zero value has its whole burst left.
type Limiter struct {
	due int64 // ns: when the whole burst is left again
}

// Take counts n events at the time now, ns, if they are within the limit, and tells whether they
// are. With perSecond 0 all are. A burst below 1 counts as 1.
func (l *Limiter) Take(now int64, n, perSecond, burst int) bool {
	if perSecond <= 0 {
		return true
	}
	each := max(second/int64(perSecond), 1)
	due := max(l.due, now) + each*int64(n)
	if due-now > each*int64(max(burst, 1)) {
		return false
	}
	l.due = due
	return true
}

// Rested tells whether the whole burst is left, so that the limiter need not be remembered.
func (l *Limiter) Rested(now int64) bool { return l.due <= now }

// ClockStepped keeps what is left of the burst when the caller's clock steps by so many ns.
func (l *Limiter) ClockStepped(by int64) { l.due += by }

// TakeExtra counts one request that exceeds a client's rate but must not be rejected, such as a
// cancel. It reports whether the request is within the allowance for such requests. That allowance
// is 10,000 requests and a minute's worth at once, and refills at the client's rate.
func (l *Limiter) TakeExtra(now int64, perSecond int) bool {
	return l.Take(now, 1, perSecond, 10_000+60*perSecond)
}

// Resume counts a session's recent requests, so that a new connection gets no new burst. The
// function times yields the times of those requests, oldest first. Resume looks back for ten times
// as long as a burst takes to refill.
func (l *Limiter) Resume(times func(session uint16, since int64) iter.Seq[int64], session uint16, now int64,
	perSecond, burst int) {
	if perSecond <= 0 {
		return
	}
	refill := second / int64(perSecond) * int64(max(burst, 1))
	for at := range times(session, now-10*refill) {
		l.Take(min(at, now), 1, perSecond, burst)
	}
}
