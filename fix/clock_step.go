package fix

// ClockStepped notifies the acceptor that the caller's clock has jumped by the given number of ns,
// which is negative for a jump back. Each timer and rate limit keeps its remaining time. Call it
// before you pass the new time to any other method.
func (a *Acceptor) ClockStepped(by int64) {
	t := &a.timers
	for _, instant := range [...]*int64{
		&t.started, &t.lastIn, &t.lastOut, &t.logoutBy, &t.asked, &t.challenged,
		&a.logon.arrived, &a.contested.since, &a.contested.until, &a.gap.since,
		&a.receipts.askAt,
	} {
		if *instant != 0 {
			*instant += by
		}
	}
	a.overRate.cancels.ClockStepped(by)
	a.overRate.massCancels.ClockStepped(by)
	a.overRate.replaces.ClockStepped(by)
	a.throttle.rate.ClockStepped(by)
	a.throttle.allowance.ClockStepped(by)
}
