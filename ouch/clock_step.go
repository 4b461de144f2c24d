package ouch

// ClockStepped says that the caller's clock has stepped by so many ns, forward or back. Each timer
// and rate limit keeps the time that it has left. The caller calls it before it passes the new time
// to another method.
func (a *Acceptor) ClockStepped(by int64) {
	a.soup.ClockStepped(by)
	a.throttle.ClockStepped(by)
	a.excess.ClockStepped(by)
	a.receipts.markedAt += by
	a.repeats.loginAt += by
	a.account.Earliest += min(by, 0) // otherwise the step would be added to the lifetime of orders
}
