package fix

// ClockStepped says that the caller's clock has stepped by so many ns, forward or back. Each timer
// and rate limit keeps the time that it has left. The caller calls it before it passes the new time
// to another method.
func (a *Acceptor) ClockStepped(by int64) {
	t := &a.timers
	for _, instant := range [...]*int64{
		&t.started, &t.lastIn, &t.lastOut, &t.logoutBy, &t.asked, &t.challenged,
		&a.logon.arrived, &a.contested.since, &a.contested.until, &a.gap.since,
		&a.receipts.nextAt, &a.receipts.lastAt,
	} {
		if *instant != 0 {
			*instant += by
		}
	}
	a.clientClock.behind += by
	a.throttle.rate.ClockStepped(by)
	a.throttle.allowance.ClockStepped(by)
}
