package ouch

import (
	"errors"

	"exchange/book"
)

// Every request counts against an account's MaxRate. An order or a replacement that exceeds the
// rate is rejected. Other requests above the rate are not rejected, because a cancel must always
// get through. They use up an extra allowance instead, as do all heartbeats and debug packets. The
// acceptor closes the connection when that allowance is exhausted.

// The allowance for packets that are not rejected for their rate is excessAtOnce + excessSeconds *
// MaxRate packets. It refills at MaxRate packets a second.
const (
	excessAtOnce  = 10_000
	excessSeconds = 60
)

var errTooManyMessages = errors.New("far more messages than the account's max_rate: send fewer, or use Mass Cancel")

// limitRate counts an Enter or a Replace against MaxRate, and marks the command for rejection if it
// exceeds the rate. It uses the reason NotAuthorized, with which a rejected Replace leaves the
// existing order open.
func (a *Acceptor) limitRate(now int64, c *book.Command) {
	a.counted = true
	if !a.throttle.Take(now, 1, a.account.MaxRate, a.account.MaxRate) {
		c.RefuseOverOUCH(book.NotAuthorized, uint16(RejectTooManyMessages))
	}
}

// countOtherRequest counts a request that cannot be rejected for its rate, such as a cancel. If the
// request exceeds MaxRate, it uses up part of the allowance a.excess. The connection is closed when
// that allowance is exhausted.
func (a *Acceptor) countOtherRequest(now int64) {
	if !a.throttle.Take(now, 1, a.account.MaxRate, a.account.MaxRate) {
		a.countExcess(now)
	}
}

func (a *Acceptor) countExcess(now int64) {
	if rate := a.account.MaxRate; a.state == stateActive && !a.excess.Take(now, 1, rate, excessAtOnce+excessSeconds*rate) {
		a.refuse(now, errTooManyMessages)
	}
}
