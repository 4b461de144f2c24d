package fix

import (
	"exchange/book"
	"exchange/internal/rate"
)

// overRate bounds the requests that are executed above the session's rate, because they lower risk.
// Each kind has its own allowance, so that a flood of one kind does not block the others.
type overRate struct {
	cancels, massCancels, replaces rate.Limiter
	// undecided has the MsgSeqNums of the unanswered requests that replaceOverRate has submitted
	// since the last message within the rate, oldest first.
	undecided []uint64
}

// mayLowerRisk reports whether a message above the rate is a cancel of any kind, a possible
// reduction or a mass quote, which may only delete, and is within its allowance.
func (a *Acceptor) mayLowerRisk(now int64, in *inbound) bool {
	if in.fault.found || a.cfg.Application != nil {
		return false
	}
	o, perSecond := &a.overRate, a.session.MessagesPerSecond
	switch string(in.m.msgType()) {
	case "F", "Z":
		return o.cancels.TakeExtra(now, perSecond)
	case "q":
		return o.massCancels.TakeExtra(now, perSecond)
	case "G", "i":
		return o.replaces.TakeExtra(now, perSecond)
	}
	return false
}

// replaceOverRate submits a replace request and its reject. The market executes the request if it
// only lowers the quantity, and otherwise the reject (book/session_rate.go).
func (a *Acceptor) replaceOverRate(in *inbound) {
	a.exchange(in)
	request := &a.cmds[len(a.cmds)-1]
	if request.Kind != book.Replace { // The message was rejected for another reason.
		return
	}
	request.Conditions |= book.OverRate
	a.expected--
	a.refuseForRate(in)
	a.cmds[len(a.cmds)-1].Conditions |= book.OverRate
	if !a.throttle.replaced {
		a.throttle.replaced, a.overRate.undecided = true, nil
	}
	a.overRate.undecided = append(a.overRate.undecided, in.seq)
}

// countRejectedReplace counts a request of replaceOverRate towards MaxRefused, if the event is its
// reject.
func (a *Acceptor) countRejectedReplace(now int64, ev *book.Event) {
	o := &a.overRate
	for len(o.undecided) > 0 && o.undecided[0] <= ev.InSeq {
		rejected := o.undecided[0] == ev.InSeq && ev.Kind == book.SessionMessageSent
		o.undecided = o.undecided[1:]
		if rejected && a.state == stateActive {
			a.throttle.refused++
			a.endsFlood(now)
		}
	}
}
