package ouch

// ClockStepped adjusts the acceptor after the caller's clock was set forward (by > 0) or back (by <
// 0), in nanoseconds. Each timer and rate limit keeps its remaining time. The caller must call
// ClockStepped before it passes the new time to any other method.
func (a *Acceptor) ClockStepped(by int64) {
	a.soup.ClockStepped(by)
	a.reductions.ClockStepped(by)
	a.throttle.ClockStepped(by)
	a.excess.ClockStepped(by)
	a.receipts.markedAt += by
	a.repeats.loginAt += by
}
