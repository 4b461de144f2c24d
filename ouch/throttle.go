package ouch

import (
	"errors"

	"exchange/book"
)

// Every request counts against an account's MaxRate. An order or a replacement beyond it is
// rejected. Other requests have no such reject, and a cancel must pass. They use up an allowance
// instead, and the connection ends when that is gone.

// The allowance is excessAtOnce packets, and what the rate gives in excessSeconds. It fills up at
// that rate.
const (
	excessAtOnce  = 10_000
	excessSeconds = 60
)

var errTooManyMessages = errors.New("far more messages than the account's max_rate: send fewer, or use Mass Cancel")

// limitRate refuses an order, not cancelling what it would have replaced, when too many come.
func (a *Acceptor) limitRate(now int64, c *book.Command) {
	a.counted = true
	if !a.throttle.Take(now, 1, a.account.MaxRate, a.account.MaxRate) {
		c.RefuseOverOUCH(book.NotAuthorized, uint16(RejectTooManyMessages))
	}
}

// countUnrefused counts a request that has been handled, and was no order or replacement.
func (a *Acceptor) countUnrefused(now int64) {
	if !a.throttle.Take(now, 1, a.account.MaxRate, a.account.MaxRate) {
		a.countExcess(now)
	}
}

func (a *Acceptor) countExcess(now int64) {
	if rate := a.account.MaxRate; a.state == stateActive && !a.excess.Take(now, 1, rate, excessAtOnce+excessSeconds*rate) {
		a.refuse(now, errTooManyMessages)
	}
}
