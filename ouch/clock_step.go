package ouch

import "exchange/internal/optional"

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
	a.account.Earliest += min(by, 0) // lifetimes count from Earliest, so it must go back with the clock
}

// earliest returns the lower bound for the timestamps of new commands (see Account.Earliest). It
// asks the directory for the current value if the directory supports that. The value from the login
// may be out of date, because the market's time or the clock may have been set back since.
func (a *Acceptor) earliest() int64 {
	if market, follows := a.dir.(optional.MarketTime); follows {
		return market.Earliest()
	}
	return a.account.Earliest
}
