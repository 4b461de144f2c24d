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
	// The market does not learn the ClOrdID of a replacement that is rejected for its rate, so the
	// client may send it again. But a cancel that is already under way may name the order by that
	// ClOrdID. The maps in targets lead from it to an id that the market knows. The second map has
	// the older entries.
	targets [2]map[book.ClientID]book.ClientID
}

// keptTargets is how many entries each map in overRate.targets has at most.
const keptTargets = 1 << 12

// keepTarget remembers which order a replacement above the rate has named.
func (o *overRate) keepTarget(replace *book.Command) {
	if replace.OrigID[0] == 0 || replace.ClientID[0] == 0 {
		return
	}
	if o.targets[0] == nil || len(o.targets[0]) == keptTargets {
		o.targets[1] = o.targets[0]
		o.targets[0] = map[book.ClientID]book.ClientID{}
	}
	o.targets[0][replace.ClientID] = replace.OrigID
}

// retarget makes a cancel or a replacement name its order by an id that the market knows. It does
// nothing unless the command is the request with the given MsgSeqNum.
func (o *overRate) retarget(c *book.Command, seq uint64) {
	if c.InSeq != seq || c.Kind != book.Enter && c.Kind != book.Replace && c.Kind != book.Cancel {
		return
	}
	for _, targets := range o.targets {
		if known, has := targets[c.OrigID]; has && c.Kind != book.Enter {
			c.OrigID = known
		}
	}
	o.forgetTarget(c.ClientID)
}

// forgetTarget is called when the market learns a ClOrdID.
func (o *overRate) forgetTarget(id book.ClientID) {
	delete(o.targets[0], id)
	delete(o.targets[1], id)
}

// mayLowerRisk reports whether a message above the rate is a cancel, a mass cancel or a possible
// reduction, and is within its allowance.
func (a *Acceptor) mayLowerRisk(now int64, in *inbound) bool {
	if in.fault.found || a.cfg.Application != nil {
		return false
	}
	o, perSecond := &a.overRate, a.session.MessagesPerSecond
	switch string(in.m.msgType()) {
	case "F":
		return o.cancels.TakeExtra(now, perSecond)
	case "q":
		return o.massCancels.TakeExtra(now, perSecond)
	case "G":
		market, knows := a.dir.(interface{ ReducesOverRate() bool })
		return knows && market.ReducesOverRate() && o.replaces.TakeExtra(now, perSecond)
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
	a.overRate.retarget(request, in.seq)
	a.overRate.keepTarget(request)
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
