package ouch

import (
	"errors"

	"exchange/book"
)

// Every request counts against an account's MaxRate. An order or a replacement that exceeds the
// rate is rejected. Other requests above the rate are not rejected, because a cancel must always
// get through. They use up an extra allowance instead, as do all heartbeats and debug packets. The
// acceptor closes the connection when that allowance is exhausted. A replacement that only lowers
// the quantity gets through too, within an allowance of its own (book/session_rate.go).

var errTooManyMessages = errors.New("far more messages than the account's max_rate: send fewer, or use Mass Cancel")

// limitRate counts an Enter or a Replace against MaxRate, and marks the command for rejection if it
// exceeds the rate. It uses the reason NotAuthorized, with which a rejected Replace leaves the
// existing order open.
func (a *Acceptor) limitRate(now int64, c *book.Command) {
	a.counted = true
	if a.throttle.Take(now, 1, a.account.MaxRate, a.account.MaxRate) {
		return
	}
	if c.Kind == book.Replace && c.Reason == book.NoReason && a.reductions.TakeExtra(now, a.account.MaxRate) {
		c.Conditions |= book.OverRate
	}
	c.RefuseOverOUCH(book.NotAuthorized, uint16(RejectTooManyMessages))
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
	if a.state == stateActive && !a.excess.TakeExtra(now, a.account.MaxRate) {
		a.refuse(now, errTooManyMessages)
	}
}
