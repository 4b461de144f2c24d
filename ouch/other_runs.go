package ouch

// The exchange ignores two kinds of request without an answer: one whose UserRefNum is used, and
// one about an order that has ended. A client can foresee neither if an earlier run or another
// program has used its account. This file keeps such requests from vanishing.

// maxEarlierOrders is how many requests about orders of earlier runs may be unanswered in addition
// to InitiatorConfig.MaxPending. So a program can cancel all its old orders at once.
const maxEarlierOrders = 1 << 14

// learnNumber takes the exchange's word for a channel's next UserRefNum.
func (i *Initiator) learnNumber(channel uint8, next uint32) {
	l := &i.channelStates[channel]
	if i.cfg.Recover && next > l.written+1 {
		i.reject(func(q *Request) bool {
			return q.Tags.UserRefIdx() == channel && l.written < q.UserRefNum && q.UserRefNum < next
		})
	}
	l.next, l.known = max(l.next, next), true
	if !l.assumed {
		return
	}
	l.assumed, l.first = false, l.next
	if i.ready {
		l.written = l.next - 1
	}
}

// rejectIfAnswersAnother is called for an answer from before the login. If an unanswered request
// has its UserRefNum, but is not the request that it answers, then that UserRefNum is used.
func (i *Initiator) rejectIfAnswersAnother(r *Report) {
	unwritten := r.Tags.UserRefIdx() == 0 && r.UserRefNum > i.channelStates[0].written
	i.reject(func(q *Request) bool {
		if q.key() != r.key() {
			return false
		}
		sent := *q
		sent.Price = r.Price // The exchange may have moved the price.
		if q.ClOrdID.String() == r.ClOrdID.String() {
			sent.ClOrdID = r.ClOrdID // Only the padding may differ.
		}
		return unwritten || !r.mayAnswer(&sent)
	})
}

// reject gives up the requests whose UserRefNum is used. The requests about their orders go too,
// because they would change another program's order.
func (i *Initiator) reject(isUsed func(*Request) bool) {
	var used map[orderKey]bool
	for k := range i.pending.requests {
		if q := &i.pending.requests[k]; q.Type.Numbered() && (isUsed(q) || used[q.targetOrder()]) {
			if used == nil {
				used = map[orderKey]bool{}
			}
			used[q.key()] = true
			i.rejected = append(i.rejected, *q)
		}
	}
	if used != nil {
		i.pending.settle(func(q *Request) bool { return used[q.key()] })
	}
}

// reportRejected passes a Rejected to the program for each request that reject has given up.
func (i *Initiator) reportRejected() {
	for len(i.rejected) > 0 {
		q := &i.rejected[0]
		i.rejected = i.rejected[1:]
		r := Report{Type: Rejected, RejectReason: RejectOther, UserRefNum: q.UserRefNum, ClOrdID: q.ClOrdID,
			Tags: query(q.Tags.UserRefIdx()).Tags}
		if i.cfg.OnReport != nil {
			i.cfg.OnReport(i.NextMessage()-1, &r)
		}
	}
}

// settleEarlierOrders is called for the answer to an Account Query. The exchange works in order, so
// it has taken the earlier requests about unknown orders, whether or not it has answered them.
func (i *Initiator) settleEarlierOrders() {
	for order, queries := range i.earlierOrders {
		if queries >= i.connection.answers {
			continue
		}
		delete(i.earlierOrders, order)
		if i.pending.orders[order] == nil && !i.awaited(order) {
			i.pending.endOrder(order)
		}
	}
}

// unusedCheck looks at the messages from before the first login, for InitiatorConfig.Unused. Even
// an account that nobody has used has the System Events of each day.
type unusedCheck struct {
	active bool
	// The field carried is set if reports precede the session's first System Event, and begun once
	// that event has come.
	carried, begun bool
}

// take reports whether a message must be hidden from the program. The error is ErrUsed if that
// would skip a report about an order.
func (u *unusedCheck) take(r *Report, isOld bool) (hide bool, err error) {
	switch {
	case !u.active || !isOld:
		return false, nil
	case r.Type == SystemEvent:
		u.begun = true
		return !u.carried, nil // After carried reports, the program needs to see where they end.
	case r.Type == QueryAnswer:
		return true, nil
	case u.begun:
		return true, ErrUsed
	}
	u.carried = true
	return false, nil
}
